import t from "tap";
import { draw } from "../../../sequence/world.js";
import { importFixture } from "../harness/import-fixture.js";

t.test("reconcile fails if --period can't be the list's", async (t) => {
  const { world, file, run, runPlain, define } = await importFixture(t);
  await define("A", "{PREFIX}-{SEQ}");
  await define("FY", "{PREFIX}{FY}-{SEQ}", { reset_rule: "yearly", fiscal_year_start: 4 });
  await define("T", "{PREFIX}-{SEQ}", { per_tenant: true, tenant_required: false });
  world.time = Date.UTC(2027, 0, 2);
  for (const prefix of ["A", "FY", "acme:T"])
    for (const day of [10, 11, 12]) world.apply(draw(prefix, { documentDate: `2026-12-${day}` }));
  // Each list lacks the second number.
  const plain = file("Invoice\nA-1\nA-3", "plain.csv");
  const fiscal = file("Invoice\nFY2027-1\nFY2027-3", "fiscal.csv");

  await t.test("reconcile fails for a period that hasn't begun", async (t) => {
    for (const more of [[], ["--period-only"]]) {
      t.match(await run("reconcile", "A", plain, "--period", "2027-12", ...more), {
        code: 4,
        stdout: /2027-12-01 to 2027-12-31.* no numbers.*nothing was compared, because .* hasn't begun/s,
      });
    }
    const wrong = ["reconcile", "A", plain, "--period", "2027-12", "-o"];
    t.match(await runPlain(...wrong, "csv"), { code: 4, stderr: /2027-12-01 to.*nothing was compared/s });
    t.match(JSON.parse((await runPlain(...wrong, "json")).stdout), {
      notes: [/nothing was compared/],
      periods: [{ first_day: "2027-12-01", last_day: "2027-12-31", is_empty: true }],
    });
    t.match(await run("reconcile", "A", plain, "--period", "2026-12"), {
      code: 4,
      stdout: /2026-12-01 to 2026-12-31\.\n.*1 missing from the list/,
    });
  });

  await t.test("reconcile fails for a year that ends before the list begins", async (t) => {
    const { code, stdout } = await run("reconcile", "FY", fiscal, "--period", "2026");
    t.equal(code, 4);
    t.match(stdout, /2025-04-01 to 2026-03-31.*nothing was compared, because .* list begins on 2026-12-10/s);
    t.match(stdout, "named after the year in which it ends");
    t.match(await run("reconcile", "FY", fiscal, "--period", "2027"), { code: 4, stdout: /1 missing from the list/ });
  });

  await t.test("reconcile passes for a quiet month, or a year that has only just begun", async (t) => {
    for (const period of ["2026-11", "2027-01", "2027"]) {
      const stdout = /has no numbers.*no differences/s;
      t.match(await run("reconcile", "A", plain, "--period", period), { code: 0, stdout }, period);
    }
  });

  await t.test("reconcile passes for a future period that has numbers", async (t) => {
    world.apply(draw("A", { documentDate: "2027-02-01" }));
    t.match(await run("reconcile", "A", file("Invoice\nA-4"), "--period", "2027-02"), { code: 0 });
  });

  await t.test("tenants' lists are judged as a whole", async (t) => {
    world.apply(draw("globex:T", { documentDate: "2025-06-01" }));
    const rows = file("Company,Invoice\nacme,T-1\nacme,T-3\nglobex,T-1");
    const compare = (period: string) => run("reconcile", "*:T", rows, "--tenant-column", "Company", "--period", period);
    t.match(await compare("2025"), { code: 0, stdout: /2025-01-01 to 2025-12-31\.\n2 of 2 tenants have no diff/ });
    for (const period of ["2024", "2027-12"]) {
      const { code, stdout } = await compare(period);
      t.match({ code, stdout }, { code: 4, stdout: /Nothing was compared/ }, period);
      t.notMatch(stdout, "no differences");
    }
  });
});
