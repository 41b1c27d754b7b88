import t from "tap";
import { importFixture } from "../harness/import-fixture.js";

const HEADER = "full_number,document_date,document_ref,status,sequence,tenant\n";
const MONTH = ["--period", "2026-11", "--void", "status=void"];

t.test("in a complete list, a site or year that has numbers and no rows is a difference", async (t) => {
  const { file, run, define, post } = await importFixture(t);
  await define("A", "{PREFIX}{YYYY}-{SITE}-{SEQ}", { reset_rule: "yearly", scope: "site", any_date: true });
  const draws = { "2025-12-05": "HQ", "2026-11-05": "HQ", "2026-11-06": "MUC", "2027-01-05": "HQ" };
  for (const [date, site] of Object.entries(draws)) await post("next", { prefix: "A", site, document_date: date });
  const list = file("Number\nA2026-HQ-1");
  t.match(await run("reconcile", "A", list), { code: 0 });
  t.match(await run("reconcile", "A", list, "--complete"), { code: 4, stdout: /: 3 missing from the list\.\n$/ });
  for (const options of [[], ["--period-only"], ["--complete"]]) {
    const november = (path: string) => run("reconcile", "A", path, "--period", "2026-11", ...options);
    t.match(await november(list), { code: 4, stdout: /A2026-MUC-1.*: 1 missing from the list\./s });
    t.match(await november(file("Number\nA2026-HQ-1\nA2026-MUC-1", "all.csv")), { code: 0 });
    t.match(await november(file(HEADER, "empty.csv")), { code: 4, stdout: ": 2 missing from the list." });
  }
  t.match(await run("reconcile", "A", file("Number\nA2026-HQ-1"), "--period", "2026-11", "--partial"), {
    code: 0,
    stdout: "1 of other sites (2026 MUC)",
  });
  t.match(await run("reconcile", "A", list, "--complete", "--partial"), { code: 2, stderr: /--partial.*--complete/ });
});

t.test("with --period, a tenant without rows is a difference if it has numbers in the period", async (t) => {
  const { file, run, runPlain, define, post } = await importFixture(t);
  await define("T", "{PREFIX}-{SEQ}", { per_tenant: true, tenant_required: false });
  const draws = { a: "2026-11-02", b: "2026-11-03", c: "2026-10-30" };
  for (const [tenant, date] of Object.entries(draws))
    await post("next", { prefix: `${tenant}:T`, document_date: date });
  const words = (rows: string) => ["reconcile", "*:T", file(HEADER + rows), "--tenant-column", "tenant", ...MONTH];
  const [a, b] = ["T-1,2026-11-02,,valid,T,a\n", "T-1,2026-11-03,,valid,T,b\n"];
  t.match(await run(...words(a), "--partial"), { code: 0, stdout: "1 of 1 tenants have no differences" });
  const { code, stdout } = await runPlain(...words(a));
  t.equal(code, 4);
  t.has(JSON.parse(stdout), { findings: [{ prefix: "b:T", kind: "absent" }], tenants_not_compared: [] });
  t.match(await run(...words(a + b), "--complete"), { code: 0, stdout: "3 of 3 tenants have no differences" });
  t.match(await run(...words("")), { code: 4, stdout: "1 of 3 tenants have no differences" });
  t.match(await run(...words(""), "--complete", "--period", "2026-09"), { code: 0 }, "an empty month");
});

t.test("with --period, a header alone passes for a month without numbers in use", async (t) => {
  const { file, run, define, post } = await importFixture(t);
  await define("CN", "{PREFIX}-{SEQ}");
  for (const date of ["2026-10-30", "2026-11-02"]) await post("next", { prefix: "CN", document_date: date });
  await run("void", "CN", "CN-2", "--reason", "unused");
  const month = (text: string, ...options: string[]) => run("reconcile", "CN", file(text), ...MONTH, ...options);
  t.match(await month(HEADER, "--partial"), { code: 2, stderr: "no rows found" });
  t.match(await month(HEADER), { code: 0, stdout: "0 numbers in the list, 0 issued: no differences." });
  t.match(await month(HEADER, "--complete", "--period-only"), { code: 0 });
  t.match(await month("", "--complete"), { code: 2 }, "a failed export has no header");
  t.match(await month(HEADER, "--complete", "--period", "2099-11"), { code: 4, stdout: "hasn't begun" });
});

t.test("with --period, a definition that only tenants draw from isn't compared in their place", async (t) => {
  const { file, run, define, post } = await importFixture(t);
  await define("T", "{PREFIX}-{SEQ}", { per_tenant: true, tenant_required: false });
  const month = (prefix: string) => run("reconcile", prefix, file(HEADER), ...MONTH);
  t.match(await month("T"), { code: 0 }, "no tenant has the sequence yet");
  await post("next", { prefix: "a:T", document_date: "2026-11-02" });
  t.match(await month("T"), { code: 2, stderr: "compare '*:T' with --tenant-column" });
  t.match(await month("a:T"), { code: 4 });
  await post("next", { prefix: "T", document_date: "2026-10-30" });
  t.match(await month("T"), { code: 0 }, "it has numbers of its own, but none in this month");
});
