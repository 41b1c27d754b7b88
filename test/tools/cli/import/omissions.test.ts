import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

const lastLine = ({ stdout }: { readonly stdout: string }) => stdout.trimEnd().split("\n").at(-1);

t.test("reconcile counts unlisted periods and sites as not compared, or as missing within --period", async (t) => {
  const { file, run, runPlain, define, post } = await importFixture(t);
  await define("A", "{PREFIX}{YYYY}{MM}-{SITE}-{SEQ}", { reset_rule: "monthly", scope: "site" });
  for (const [month, site] of ["10 HQ", "11 HQ", "11 MUC", "12 HQ", "12 HQ", "12 HQ"].map((one) => one.split(" "))) {
    await post("next", { prefix: "A", site, document_date: `2026-${month}-05` });
  }
  await run("void", "A", "A202612-HQ-3", "--reason", "unused");
  const november = file("Number\nA202611-HQ-1");
  const verdict =
    "1 number in the list, 1 issued: no differences. Not compared: 4 numbers in 3 series: 2 later (2026-12 HQ), 1 of other sites (2026-11 MUC), 1 earlier (2026-10 HQ).";
  for (const options of [[], ["--period", "2026-11", "--partial"]]) {
    const shown = await run("reconcile", "A", november, ...options);
    t.strictSame([shown.code, lastLine(shown)], [0, verdict]);
  }
  t.match(await runPlain("reconcile", "A", november, "-o", "csv"), { code: 0, stderr: verdict });
  t.strictSame(JSON.parse((await runPlain("reconcile", "A", november, "-o", "json")).stdout).not_compared, [
    { period: "2026-12", scope_key: "site=HQ", reason: "later", count: 2 },
    { period: "2026-11", scope_key: "site=MUC", reason: "other_scope", count: 1 },
    { period: "2026-10", scope_key: "site=HQ", reason: "earlier", count: 1 },
  ]);
  t.match(await run("reconcile", "A", november, "--period", "2026-12"), { code: 4, stdout: /: 2 missing from/ });
  t.match(await run("reconcile", "A", november, "--period", "2026"), { code: 4, stdout: /: 4 missing from/ });
});

t.test("with --period, unlisted days of a daily sequence are missing, but undated numbers aren't", async (t) => {
  const { world, file, run, define, post } = await importFixture(t);
  await define("D", "{PREFIX}{YYYY}{MM}{DD}-{SEQ}", { reset_rule: "daily" });
  for (const day of [29, 30, 30]) await post("next", { prefix: "D", document_date: `2026-12-${day}` });
  const december = (prefix: string, number: string) =>
    run("reconcile", prefix, file(`Number\n${number}`), "--period", "2026-12", "--skip-others");
  t.match(await december("D", "D20261229-1"), { code: 4, stdout: /2 missing from the list\.\n$/ });
  t.match(
    await december("D", "CN-1"),
    { code: 4, stdout: /3 missing from the list\. Not compared: 1 row / },
    "another sequence's list",
  );
  await define("U", "{PREFIX}-{SEQ}");
  await run("import", "U", file("Number\nU-1\nU-2"), ...WRITE);
  world.time = Date.UTC(2026, 11, 31);
  t.match(await december("U", "U-1"), { code: 0, stdout: /Not compared: 1 number in 1 series: 1 undated\.\n$/ });
});

t.test("reconcile names tenants that aren't in the list, or whose document ids it didn't compare", async (t) => {
  const { file, run, runPlain, define, post } = await importFixture(t);
  await define("T", "{PREFIX}{YYYY}-{SEQ}", { reset_rule: "yearly", per_tenant: true, tenant_required: false });
  for (const [tenant, year] of ["a 2026", "a 2027", "b 2026", "c 2026"].map((one) => one.split(" "))) {
    await post("next", { prefix: `${tenant}:T`, document_date: `${year}-01-02`, document_ref: `${tenant}-${year}` });
  }
  const list = file("Company,Number,id\na,T2026-1,a-2026\nb,T2026-1,b-9");
  const shown = await run("reconcile", "*:T", list, "--tenant-column", "Company");
  const report = await runPlain("reconcile", "*:T", list, "--tenant-column", "Company", "-o", "json");
  t.strictSame(JSON.parse(report.stdout).documents_not_compared, ["b:T"]);
  t.equal(shown.code, 0);
  t.match(
    lastLine(shown),
    /^2 of 2 .* Not compared: 1 tenant .*\(c\); .* 1 later \(a:T 2027\); the documents of 1 row \(no column.*line 3/,
  );
});
