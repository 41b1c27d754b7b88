import t from "tap";
import type { Backend } from "../../../../src/server/api/backend.js";
import { readInitialSequences } from "../../../../src/server/node/bootstrap/initial-sequences.js";
import { TestFolio } from "../../../../src/server/node/embedded/testing.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { fileKeeper } from "../../../tools/cli/harness/sequences-file.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const TEMPLATE = "IN-{YYYY}-{SEQ:4}";

async function seedSamples(world: NumberingWorld): Promise<void> {
  const { definitions } = await readInitialSequences(
    { sequencesFile: "cluster/sequences.yaml", timeZone: "Asia/Tokyo" },
    0,
  );
  for (const command of definitions) world.apply(command);
}

t.test("a new format for the sample INVOICE must say whether released numbers are still reused", async (t) => {
  const { world, run, apply, definition } = await fileKeeper(t);
  await seedSamples(world);
  const rejected = { code: 2, stderr: /INVOICE reuses released numbers.*gap_policy/ };
  t.match(await run(`config set INVOICE --template ${TEMPLATE}`), rejected);
  t.has(await run("config set INVOICE --description Invoices --start 100 --template %s%06d"), { code: 0 });
  t.match(
    await apply([`INVOICE: { format_template: "${TEMPLATE}" }`], "--dry-run"),
    rejected,
    "after other changes too",
  );
  t.has(await run(`config set INVOICE --template ${TEMPLATE} --gap-policy reuse`), { code: 0 });
  t.has(await run("config set INVOICE --template IN-{SEQ:5}"), { code: 0 }, "the choice is only needed once");
  t.has(await definition("INVOICE"), { gap_policy: "reuse" });
});

t.test("so must one over gRPC, for an INVOICE that has the default format", async (t) => {
  const folio = new TestFolio();
  await folio.updateConfig("INVOICE", { gapPolicy: "reuse" });
  await t.rejects(folio.updateConfig("INVOICE", { padding: 4 }), { code: "VALIDATION_ERROR", message: /gap_policy/ });
  t.has(await folio.updateConfig("INVOICE", { template: TEMPLATE, gapPolicy: "keep" }), { gapPolicy: "keep" });
});

t.test("so must one for a tenant's copy of the sample, also if the change creates the copy", async (t) => {
  const folio = new TestFolio();
  await folio.updateConfig("INVOICE", { gapPolicy: "reuse", perTenant: true });
  await folio.addTenant("acme");
  for (const prefix of ["acme:INVOICE", "globex:INVOICE"]) {
    const rejected = { code: "VALIDATION_ERROR", message: /gap_policy/ };
    await t.rejects(folio.updateConfig(prefix, { template: TEMPLATE }), rejected);
    t.has(await folio.updateConfig(prefix, { template: TEMPLATE, gapPolicy: "keep" }), { gapPolicy: "keep" });
  }
  await folio.updateConfig("INVOICE", { gapPolicy: "keep" });
  t.has(await folio.updateConfig("initech:INVOICE", { template: TEMPLATE }), { gapPolicy: "keep" });
});

t.test("in a demo, INVOICE can only be reset without a key while it has the sample's settings", async (t) => {
  for (const change of [{ template: TEMPLATE }, { gapPolicy: "keep" }, { documentRequired: true }, { start: 100 }]) {
    const world = new NumberingWorld();
    await seedSamples(world);
    const { app } = await startTestServer(t, {
      backend: await domainBackend(t, world),
      demo: { kill: () => undefined },
    });
    const reset = (headers = {}) => call(app, { method: "POST", url: "/api/v1/sequence/reset", headers });
    world.number("INVOICE");
    t.has(await reset(), { status: 200 });
    world.configured("INVOICE", change);
    t.match(await reset(), { status: 403, body: { detail: /operator/ } });
    t.has(await reset(ADMIN), { status: 200 });
  }
});

t.test("a reset without a key fails if INVOICE gets its own settings while the request runs", async (t) => {
  const world = new NumberingWorld();
  await seedSamples(world);
  world.number("INVOICE");
  const real = await domainBackend(t, world);
  const propose: Backend["propose"] = (command) => {
    world.configured("INVOICE", { gapPolicy: "keep" });
    return real.propose(command);
  };
  const { app } = await startTestServer(t, { backend: { ...real, propose }, demo: { kill: () => undefined } });
  t.not((await call(app, { method: "POST", url: "/api/v1/sequence/reset" })).status, 200);
  t.equal(world.number("INVOICE"), "INVOICE000002");
});
