import t from "tap";
import { importFixture } from "../harness/import-fixture.js";

// test/sequence/period-only.slow.test.ts compares the option's findings with the default's on random histories.

t.test("reconcile --period-only", async (t) => {
  const { world, file, run, runPlain, define, post } = await importFixture(t);
  const draw = (prefix: string, ...dates: string[]) =>
    dates.map((documentDate) => world.number(prefix, { documentDate }));
  const list = (...numbers: string[]) => file(["Invoice", ...numbers].join("\n"));
  const FEBRUARY = ["--period", "2020-02", "--period-only"];

  await t.test("finds the differences, also among listed numbers of other months, and counts no others", async (t) => {
    await define("A", "{PREFIX}-{SEQ}");
    draw("A", "2020-01-30", "2020-01-31", "2020-02-01", "2020-02-02", "2020-03-01");
    t.match(await post("void", { prefix: "A", full_number: "A-2", reason: "cancelled" }), { status: 200 });
    const { code, stdout } = await runPlain("reconcile", "A", list("A-2", "A-3", "A-9"), ...FEBRUARY, "-o", "json");
    t.equal(code, 4);
    t.match(JSON.parse(stdout), {
      findings: [
        { kind: "absent", first_full_number: "A-4" },
        { kind: "unknown", first_full_number: "A-9" },
        { kind: "ended", first_full_number: "A-2", reason: "cancelled" },
      ],
      not_compared: [],
    });
    t.match(await run("reconcile", "A", list("A-3", "A-4"), ...FEBRUARY), {
      code: 0,
      stdout: /no differences.*other periods \(not counted\)/s,
    });
  });

  await t.test("needs a period", async (t) => {
    t.match(await run("reconcile", "A", list("A-3"), "--period-only"), { code: 2, stderr: /needs --period/ });
  });

  await t.test("compares each tenant's rows", async (t) => {
    await define("T", "{PREFIX}-{SEQ}", { per_tenant: true, tenant_required: false });
    for (const tenant of ["acme", "globex"]) draw(`${tenant}:T`, "2020-01-31", "2020-02-01", "2020-02-02");
    const rows = file("Company,Invoice\nacme,T-2\nacme,T-3\nglobex,T-2");
    t.match(await run("reconcile", "*:T", rows, "--tenant-column", "Company", ...FEBRUARY), {
      code: 4,
      stdout: /globex:T\W+missing from the list\W+T-3.*1 of 2 tenants have no differences.*not counted/s,
    });
  });

  await t.test("reads all periods, and says why, if a new time zone has moved a draw into the month", async (t) => {
    world.time = Date.UTC(2090, 0, 31, 23);
    await define("Z", "{PREFIX}-{SEQ}");
    draw("Z", "", "2090-02-01");
    await define("Z", "{PREFIX}-{SEQ}", { time_zone: "Asia/Tokyo" });
    const compare = (month: string) => run("reconcile", "Z", list("Z-2"), "--period", month, "--period-only");
    t.match(await compare("2090-02"), { code: 4, stdout: /missing from the list\W+Z-1.*time zone has changed/s });
    world.time = Date.UTC(2090, 2, 1);
    t.match(await compare("2090-03"), { code: 0, stdout: /not counted/ });
  });
});
