import t from "tap";
import { reset } from "../../../sequence/world.js";
import { WRITE } from "../harness/import-fixture.js";
import { BY_COMPANY, tenantOffice } from "../harness/tenant-office.js";

t.test("an import rejects a tenant id that matches another except for zeros, punctuation or case", async (t) => {
  const { script, list, callRest } = await tenantOffice(t, { tenant_required: true });
  t.match(await script("tenants add 0010 acme 7"), { code: 0, stderr: /^$/ });
  for (const [id, other] of [
    ["10", "0010"],
    ["007", "7"],
    ["acme.", "acme"],
    ["_Acme-", "acme"],
  ]) {
    const many = await script([
      "import",
      "*:INV",
      list("Company,Number", `${id},INV2026-0001`),
      ...BY_COMPANY,
      ...WRITE,
    ]);
    t.match(many, { code: 2, stderr: `"${id}" (line 2) and "${other}" (in Folio) differ only in` });
    const one = await script(["import", `${id}:INV`, list("Number", "INV2026-0001"), ...WRITE]);
    t.match(one, { code: 3, stderr: `existing tenant ${other}: correct the id, or create it on purpose` });
  }
  t.equal(((await callRest("GET", "/tenants")).body["tenants"] as unknown[]).length, 3);
  t.match(await script("tenants add 10"), { code: 0, stderr: /10 and 0010 differ only in leading zeros/ });
  const ids = ["10", "100", "70", "ac.me", "0"];
  const file = list("Company,Number", ...ids.map((id) => `${id},INV2026-0001`));
  t.match(await script(["import", "*:INV", file, ...BY_COMPANY, ...WRITE]), { code: 0 });
});

t.test("tenants add takes several ids, and checks them all first", async (t) => {
  const { script } = await tenantOffice(t);
  t.match(await script("tenants add a b/c"), { code: 2, stderr: /"b\/c" is not a tenant id/ });
  t.match(JSON.parse((await script("tenants add a t3")).stdout).tenants, [{ created: ["a:INV"] }, { tenant: "t3" }]);
  t.match(await script("tenants add T3 a -o csv"), {
    stdout: /restarted\r\nT3,.*T3:INV.*\r\na,\[\],.*a:INV.*\r\n$/,
    stderr: /^Warning: T3 and t3 differ only in letter case/,
  });
});

t.test("a list for tenants isn't imported into their shared definition", async (t) => {
  const { script, list, world } = await tenantOffice(t, { tenant_required: true });
  const words = ["import", "INV", list("Company,Number", "x,INV2026-0412", "y,INV2026-0007"), ...WRITE];
  const advice = /'\*:INV' FILE --tenant-column/;
  t.match(await script(words), { code: 2, stderr: advice });
  world.configured("INV", { tenantRequired: false });
  t.match(await script(words), { code: 0, stderr: advice });
  world.configured("INV", { tenantRequired: true });
  t.match(await script(words), { code: 0, stderr: /^$/ }, "its own numbers can be imported again");
});

t.test("commands that would recreate a deleted tenant explain how to continue its numbers", async (t) => {
  const { script, atTerminal, list, world } = await tenantOffice(t);
  for (let count = 0; count < 3; count++) world.number("acme:INV");
  await script("config delete acme:INV --force --reason left");
  const advice = /acme:INV was deleted.*folio (reset acme:INV 3 --period 2026 --reason TEXT)/;
  const refusal = await script("reset acme:INV 2 --reason back");
  t.match(refusal, { code: 4, stderr: advice });
  t.match(refusal.stderr, /had issued numbers up to 3 before it was deleted/);
  t.match(await atTerminal("tenants add acme", "n\n"), { code: 2, stderr: advice });
  const file = list("Company,Number", "acme,INV2026-0001");
  t.match(await script(["import", "acme:INV", file]), { code: 0, stderr: advice });
  t.match(await script(["import", "*:INV", file, ...BY_COMPANY, ...WRITE]), { code: 2, stderr: advice });
  t.match(await script(advice.exec(refusal.stderr)?.[1] ?? ""), { code: 0 });
  t.equal(world.number("acme:INV"), "INV2026-0004");
});

t.test("a reset of a deleted sequence needs force below that series' last number", async (t) => {
  const { script, world } = await tenantOffice(t);
  for (const tenant of ["a", "b"]) {
    world.number(`${tenant}:INV`);
    await script(`config delete ${tenant}:INV --force --reason left`);
  }
  t.match(world.refused(reset("a:INV", 0)), { code: "CONFLICT", field: "newValue" });
  t.match(world.reset("a:INV", 0, { force: true }), { newValue: 0 });
  t.match(world.reset("b:INV", 0, { period: "2025" }), { newValue: 0 });
});

t.test("an import suggests --only if a list's column has company names instead of tenant ids", async (t) => {
  const { script, list } = await tenantOffice(t);
  const file = list("Company,Number", "Acme Ltd,INV2026-0001", "Globex Inc,INV2026-0002");
  t.match(await script(["import", "*:INV", file, ...BY_COMPANY]), { code: 2, stderr: /--only "Company=Acme Ltd"/ });
  const notes = async (...more: string[]) =>
    JSON.parse((await script(["import", "acme:INV", file, ...more])).stdout).notes.join();
  t.match(await notes(), /has Acme Ltd, Globex Inc, but all rows count as acme's.*--only "Company=Acme Ltd"/);
  for (const more of [["--only", "Company=acme ltd"], ["--no-tenant-column"]])
    t.notMatch(await notes(...more), /all rows/);
});

t.test("an import prints the command that adds the tenants' other shared sequences", async (t) => {
  const { script, list, world } = await tenantOffice(t, { tenant_required: true });
  world.configured("CN", { perTenant: true, tenantRequired: true });
  await script("tenants add old");
  const file = list("Company,Number", ...["acme", "old", "globex"].map((id) => `${id},INV2026-0001`));
  const words = ["import", "*:INV", file, ...BY_COMPANY, ...WRITE];
  const command = /can't draw from CN yet.*\n {2}folio (.*)\n/.exec((await script(words)).stderr)?.[1] ?? "";
  t.equal(command, "tenants add acme globex");
  await script(command);
  t.equal(world.number("acme:CN"), "CN000001");
  t.notMatch((await script(words)).stderr, /tenants add/);
  t.match(await script(["import", "solo:INV", list("Number", "INV2026-0001"), ...WRITE]), {
    stderr: /folio tenants add solo\n/,
  });
});

t.test("a reset can't go below a deleted series' last number, even once the sequence exists again", async (t) => {
  const { script, world } = await tenantOffice(t);
  for (const documentDate of ["2025-12-31", "", ""]) world.number("acme:INV", { documentDate });
  await script("config delete acme:INV --force --reason left");
  world.reset("acme:INV", 1, { period: "2025" });
  t.match(world.refused(reset("acme:INV", 0)), { detail: /up to 2 before it was deleted/ });
  world.reset("acme:INV", 2);
  t.equal(world.number("acme:INV"), "INV2026-0003");
});

t.test("a reset can't go below the last number of a deleted tenant's unfinished import", async (t) => {
  const { script, world, callRest } = await tenantOffice(t);
  const list = { numbers: [{ full_number: "INV2025-0001" }], last_numbers: ["INV2025-0500", "INV2026-0070"] };
  await callRest("POST", "/import/acme:INV", { ...list, reason: "old" });
  await script("config delete acme:INV --force --reason left");
  t.match(world.refused(reset("acme:INV", 1, { period: "2025" })), { detail: /reset it to 500/ });
  t.match(world.refused(reset("acme:INV", 1)), { detail: /reset it to 70/ });
  world.reset("acme:INV", 70);
  // "m1/listed/" has the stored list ends of series that don't exist yet.
  t.same(await world.scan("m1/listed/", "m1/listed0"), [], "the new series replaces the old end");
});
