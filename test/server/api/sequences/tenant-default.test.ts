import t, { type Test } from "tap";
import type { Backend } from "../../../../src/server/api/backend.js";
import { readInitialSequences } from "../../../../src/server/node/bootstrap/initial-sequences.js";
import { TestFolio } from "../../../../src/server/node/embedded/testing.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { fileKeeper } from "../../../tools/cli/harness/sequences-file.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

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

t.test("leaving tenant_required out never changes a definition that is already shared", async (t) => {
  const post = await startServer(t);
  await post("sequences/OPEN", { per_tenant: true, tenant_required: false });
  await post("sequences/STRICT", { per_tenant: true });
  t.has(await post("sequences/OPEN", { per_tenant: true }), { body: { tenant_required: false, version: 1 } });
  t.has(await post("sequences/STRICT", { per_tenant: true }), { body: { tenant_required: true, version: 1 } });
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

t.test("a plan shows the default only where it turns per_tenant on", async (t) => {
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

t.test("sharing an unused sequence requires tenants to be added, and sharing a used one must choose", async (t) => {
  const { world, run, apply, definition } = await fileKeeper(t);
  world.configured("SO", {});
  world.configured("QUO", {});
  t.has(await run("config set SO --per-tenant"), { code: 0 });
  t.has(await run("next acmee:SO"), { code: 3 });
  t.has(await apply(["QUO: { per_tenant: true }"]), { code: 0 });
  t.has(await definition("QUO"), { tenant_required: true });

  world.number("USED");
  const rejected = { code: 2, stderr: /USED has issued numbers.*tenant_required/ };
  t.match(await run("config set USED --per-tenant"), rejected);
  t.match(await apply(["USED: { per_tenant: true }"], "--dry-run"), rejected);
  t.has(await definition("USED"), { per_tenant: false });
  t.has(await run("config set USED --per-tenant --no-tenant-required"), { code: 0 });
});

t.test(
  "a change of settings, a reset or a close creates no copy for a mistyped tenant until it is added",
  async (t) => {
    const post = await startServer(t);
    await post("sequences/SALE", { per_tenant: true });
    await post("tenants/acme", {});
    const calls = (prefix: string) => [
      () => post(`sequences/${prefix}`, { description: "sales" }),
      () => post("reset", { prefix, new_value: 10, reason: "old system" }),
      () => post(`periods/${prefix}/close`, { period: "2020-01", mode: "soft", reason: "month end" }),
    ];
    for (const tenant of ["Acme", "acme.", "undefined"]) {
      const rejected = { status: 404, body: { detail: `folio tenants add ${tenant}` } };
      for (const send of calls(`${tenant}:SALE`)) t.match(await send(), rejected);
    }
    await post("tenants/Acme", {});
    for (const send of [...calls("Acme:SALE"), ...calls("globex:SALE")]) t.has(await send(), { status: 200 });
    t.has(await post("sequences/ACME:OWN", {}), { status: 200 }, "there is no shared OWN that could be added");
  },
);

t.test("an import creates no copy for a usual misspelling of a tenant until it is added", async (t) => {
  const { callRest, make } = await startServerWithKeys(t);
  await callRest("POST", "/sequences/SALE", { format_template: "S-{SEQ:4}", per_tenant: true });
  for (const tenant of ["acme", "Globex", "IBM"]) await callRest("POST", `/tenants/${tenant}`, {});
  const list = { numbers: [{ full_number: "S-0001" }], reason: "old system" };
  for (const tenant of ["Acme", "acme.", "GLOBEX", "ibm", "NULL"]) {
    const rejected = { status: 404, body: { detail: `folio tenants add ${tenant}` } };
    t.match(await callRest("POST", `/import/${tenant}:SALE`, list), rejected);
    t.match(await callRest("POST", `/import/${tenant}:SALE`, { ...list, dry_run: true }), rejected);
  }
  await callRest("POST", "/tenants/Acme", {});
  for (const tenant of ["Acme", "acme", "initech", "initech"]) {
    t.has(await callRest("POST", `/import/${tenant}:SALE`, list), { status: 200 }, tenant);
  }
  const wide = await make("sales", "operator", { prefixes: ["*:SALE"] });
  t.has(await callRest("POST", "/import/Ibm:SALE", list, wide), { status: 404 });
  const own = await make("other", "operator", { prefixes: ["Ibm:*"] });
  t.has(await callRest("POST", "/import/Ibm:SALE", list, own), { status: 200 }, "it isn't told about IBM");
});

t.test("nor does a change over gRPC, and folio apply rejects a file with two spellings as a whole", async (t) => {
  const folio = new TestFolio();
  await folio.updateConfig("SALE", { perTenant: true });
  await folio.addTenant("acme");
  await t.rejects(folio.updateConfig("ACME:SALE", { start: 5 }), { code: "NOT_FOUND", message: /letter case/ });

  const { run, apply } = await fileKeeper(t);
  const file = ["SALE: { per_tenant: true }", '"acme:SALE": { start: 5 }', '"Acme:SALE": { start: 7 }'];
  t.match(await apply(file), { code: 3, stderr: /nothing was changed.*line 4.*folio tenants add Acme/ });
  t.has(await run("config get SALE"), { code: 3 });
  t.has(await apply(file.slice(0, 2)), { code: 0 });
});

t.test("a restricted key isn't told about another tenant whose id resembles its own", async (t) => {
  const { callRest, make } = await startServerWithKeys(t);
  await callRest("POST", "/sequences/SALE", { per_tenant: true });
  await callRest("POST", "/tenants/acme", {});
  const key = await make("other", "operator", { prefixes: ["Acme:*"] });
  t.has(await callRest("POST", "/sequences/Acme:SALE", { start: 5 }, key), { status: 200 });
});
