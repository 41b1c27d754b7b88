import t, { type Test } from "tap";
import type { Backend } from "../../../src/api/backend.js";
import { readInitialSequences } from "../../../src/node/bootstrap/initial-sequences.js";
import { TestFolio } from "../../../src/node/embedded/testing.js";
import { fileKeeper } from "../../cli/harness/sequences-file.js";
import { NumberingWorld } from "../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

/** @param beforeProposal runs between a request's reads and each of its proposals */
async function startServer(t: Test, beforeProposal: (world: NumberingWorld) => void = () => undefined) {
  const world = new NumberingWorld();
  const real = await domainBackend(t, world);
  const propose: Backend["propose"] = (command) => {
    beforeProposal(world);
    return real.propose(command);
  };
  const { app } = await startTestServer(t, { backend: { ...real, propose } });
  return (path: string, payload: object, headers = {}) =>
    call(app, { method: "POST", url: `/api/v1/${path}`, payload, headers: { ...ADMIN, ...headers } });
}

t.test("a mistyped tenant gets no number from a new per-tenant definition", async (t) => {
  const post = await startServer(t);
  const definition = { format_template: "{PREFIX}-{SEQ:4}", per_tenant: true };
  t.has(await post("sequences/SALE", definition), { body: { tenant_required: true } });
  await post("tenants/acme", {});
  t.has(await post("next", { prefix: "acme:SALE" }), { body: { full_number: "SALE-0001" } });
  t.match(await post("next", { prefix: "Acme:SALE" }), { status: 404, body: { detail: /check the tenant's id/ } });
});

t.test("the default also applies over gRPC, and in TestFolio, which keeps creating other sequences", async (t) => {
  const folio = new TestFolio();
  t.has(await folio.updateConfig("SALE", { perTenant: true }), { tenantRequired: true });
  await t.rejects(folio.next("acme:SALE"), { code: "NOT_FOUND" });
  t.has(await folio.next("INV"), { fullNumber: "INV000001" });
});

t.test("SEQUENCES_FILE has the same default", async (t) => {
  const text = "sequences:\n  A: { per_tenant: true }\n  B: { per_tenant: true, tenant_required: false }\n  C:\n";
  const sequencesFile = `${t.testdir({ "sequences.yaml": text })}/sequences.yaml`;
  const { definitions } = await readInitialSequences({ sequencesFile, timeZone: "" }, 0);
  t.strictSame(
    definitions.map(({ change }) => change.tenantRequired),
    [true, false, undefined],
  );
});

t.test("leaving tenant_required out never changes a stored definition", async (t) => {
  const post = await startServer(t);
  await post("sequences/OPEN", { per_tenant: true, tenant_required: false });
  await post("sequences/STRICT", { per_tenant: true });
  await post("sequences/PLAIN", { per_tenant: false });
  t.has(await post("sequences/OPEN", { per_tenant: true }), { body: { tenant_required: false, version: 1 } });
  t.has(await post("sequences/STRICT", { per_tenant: true }), { body: { tenant_required: true, version: 1 } });
  t.has(await post("sequences/PLAIN", { per_tenant: true }), { body: { tenant_required: false, per_tenant: true } });
  t.has(await post("next", { prefix: "acme:OPEN" }), { status: 200 });
  t.has(await post("sequences/OPEN", { per_tenant: true }, { "if-none-match": "*" }), { status: 412 });
});

t.test("nor does it change a definition that another caller has just created", async (t) => {
  const post = await startServer(t, (world) => world.configured("SALE", { perTenant: true, tenantRequired: false }));
  t.has(await post("sequences/SALE", { per_tenant: true }), { status: 200, body: { tenant_required: false } });
});

t.test("a change gives up if other callers always get ahead of it", async (t) => {
  let changes = 0;
  const post = await startServer(t, (world) => world.configured("SALE", { description: `change ${changes++}` }));
  t.has(await post("sequences/SALE", { per_tenant: true }), { status: 503, body: { code: "NOT_EXECUTED" } });
});

t.test("a plan shows the default only where it creates the sequence", async (t) => {
  const post = await startServer(t);
  const sequences = [
    { prefix: "NEW", per_tenant: true },
    { prefix: "TWICE", per_tenant: true, tenant_required: false },
    { prefix: "TWICE", per_tenant: true },
  ];
  const [created, , repeated] = Object((await post("sequences/plan", { sequences })).body).sequences;
  t.match(created.changes, [{ setting: "per_tenant" }, { setting: "tenant_required", to: true }]);
  t.has(repeated, { outcome: "unchanged" });
});

t.test("folio apply gives new definitions the default, and finds no drift in stored ones", async (t) => {
  const { world, apply, definition } = await fileKeeper(t);
  world.configured("OLD", { perTenant: true });
  const file = ["OLD: { per_tenant: true }", "NEW: { per_tenant: true }"];
  t.has(await apply(file.slice(0, 1), "--check"), { code: 0 });
  t.has(await apply(file), { code: 0 });
  t.has(await definition("OLD"), { tenant_required: false, version: 1 });
  t.has(await definition("NEW"), { tenant_required: true });
  t.has(await apply(file, "--check"), { code: 0 });
});
