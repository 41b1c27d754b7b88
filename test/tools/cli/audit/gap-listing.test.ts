import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

t.test("an import and the list of gaps show a missing counter's text", async (t) => {
  const { file, run, runPlain, define } = await importFixture(t);
  await define("H", "H-{SEQ:0000..FFFF}");
  const list = file("Number\nH-0013\nH-0015");
  t.has(JSON.parse((await runPlain("import", "H", list, "-o", "json")).stdout).series, [
    { first_missing_counters: [20], first_missing_counter_texts: ["0014"] },
  ]);
  t.match((await run("import", "H", list)).stdout, /missing: no. 0014.* to 0012 would be marked/s);
  await run("import", "H", list, ...WRITE);
  t.match((await run("gaps", "H")).stdout, /0014 .* 0014 .* skipped/);
  t.match((await runPlain("gaps", "H", "-o", "csv")).stdout, /,20,20,.*0014.*0014/);
});

t.test("gaps can be listed for the series that share a day with a period", async (t) => {
  const { file, run, runPlain, define, world } = await importFixture(t);
  await define("T", "T-{SITE}-{YYYY}-{MM}-{DD}-{SEQ}", { reset_rule: "daily", scope: "site" });
  const days = ["2025-01-31", "2025-02-01", "2025-02-28", "2025-04-01"];
  const numbers = days.flatMap((day) => ["A", "B"].flatMap((site) => [`T-${site}-${day}-1`, `T-${site}-${day}-3`]));
  t.match(await run("import", "T", file(["Number", ...numbers].join("\n")), ...WRITE), { code: 0 });
  const listed = async (period: string, ...after: string[]): Promise<string[]> => {
    const { gaps, next } = JSON.parse(
      (await runPlain("gaps", "T", "--period", period, "--limit", "3", ...after)).stdout,
    );
    return [
      ...gaps.map((gap: { period: string }) => gap.period),
      ...(next ? await listed(period, "--after", next) : []),
    ];
  };
  const atBothSites = (from: number, to: number) => days.slice(from, to).flatMap((day) => [day, day]);
  t.same(await listed("2025-02"), atBothSites(1, 3));
  t.same(await listed("2025-W05"), atBothSites(0, 2));
  t.same(await listed("2024"), []);
  world.configured("T", { template: "U-{SITE}-{YYYY}-{SEQ}", resetRule: "yearly" });
  t.same(await listed("2025-Q1"), atBothSites(0, 3), "the series of an earlier reset rule count too");
  t.match(await run("gaps", "T", "--period", "2025-13"), { code: 2, stderr: /period/ });
});
