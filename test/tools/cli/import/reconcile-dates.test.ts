import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

interface Report {
  readonly notes: readonly string[];
  readonly findings: readonly Readonly<Record<string, unknown>>[];
}

t.test("reconcile reports any dates in a list that it doesn't compare", async (t) => {
  const { file, run, runPlain, define } = await importFixture(t);
  const list = (prefix: string, dates: readonly string[], first = 1) =>
    file(
      ["Invoice,Date", ...dates.map((date, index) => `${prefix}-${first + index},${date}`)].join("\n"),
      `from-${first}.csv`,
    );
  const issued = async (prefix: string, dates: readonly string[], settings = {}) => {
    await define(prefix, "{PREFIX}-{SEQ}", settings);
    t.match(await run("import", prefix, list(prefix, dates), ...WRITE), { code: 0 });
  };
  const compare = async (...words: string[]) => {
    const { code, stdout } = await runPlain("reconcile", ...words, "-o", "json");
    const { notes, findings } = JSON.parse(stdout) as Report;
    const found = findings.map((one) => `${one["kind"]} ${one["first_full_number"]} ${one["listed_dates"]}`);
    return { code, found, notes: notes.join("\n") };
  };
  await issued("A", ["2025-12-01", "2025-12-15", "2025-12-28"]);
  await issued("B", ["2026-02-03", "2026-02-04", "2026-03-05", "2026-03-06"]);

  await t.test("ambiguous dates pass if one reading matches them all", async (t) => {
    for (const [prefix, ...dates] of [
      ["A", "01-12-25", "15-12-25", "28-12-25"],
      ["A", "25-12-01", "25-12-15", "25-12-28"],
      ["B", "03/02/2026", "04/02/2026", "05/03/2026", "06/03/2026"],
      ["B", "02/03/2026 09:30", "02/04/2026 10:00", "03/05/2026", ""],
    ] as const) {
      const { code, found } = await compare(prefix, list(prefix, dates));
      t.strictSame({ code, found }, { code: 0, found: [] }, dates.join(" "));
    }
  });

  await t.test("if no date order matches, the differences are reported for the closest one", async (t) => {
    const wrong = list("A", ["01-12-25", "15-12-25", "20-12-25"]);
    const { code, found, notes } = await compare("A", wrong);
    t.strictSame({ code, found }, { code: 4, found: ["date A-3 2025-12-20"] });
    t.match(notes, /"01-12-25" is an ambiguous date.*--date-order/);
    t.notMatch(
      (await run("reconcile", "A", wrong)).stdout,
      /correct-date/,
      "no correction is suggested while the date order is a guess",
    );
    t.match((await run("reconcile", "A", wrong, "--date-order", "dmy")).stdout, /correct-date A A-3 2025-12-20/);
    const mixed = await compare("B", list("B", ["02/03/2026", "02/04/2026", "03/05/2026", "06/03/2026"]));
    t.strictSame(mixed.found, ["date B-4 2026-06-03"], "all dates in a file are read in the same order");
  });

  await t.test("the date order is inferred separately for each file", async (t) => {
    const [dayFirst, monthFirst] = [
      list("B", ["03/02/2026", "04/02/2026"]),
      list("B", ["03/05/2026", "03/07/2026"], 3),
    ];
    t.strictSame((await compare("B", dayFirst, monthFirst)).found, ["date B-4 2026-03-07"]);
  });

  await t.test("a number with two different ambiguous dates is reported as a duplicate", async (t) => {
    const twice = file("Invoice,Date\nB-1,03/02/2026\nB-1,04/02/2026");
    t.strictSame((await compare("B", twice, "--period", "2026-02-03")).found, ["twice B-1 2026-02-03,2026-02-04"]);
  });

  await t.test("a chronological sequence compares ambiguous dates too", async (t) => {
    await issued("C", ["2026-02-03", "2026-02-04"], { chronological: true });
    t.match(await compare("C", list("C", ["03/02/2026", "04/02/2026"])), { code: 0 });
    t.strictSame((await compare("C", list("C", ["03/02/2026", "05/02/2026"]))).found, ["date C-2 2026-02-05"]);
  });

  await t.test("unreadable dates don't fail the comparison, and the JSON has a note", async (t) => {
    for (const [dates, note, ...options] of [
      [["45992", "46006", "46019"], /dates are ignored: .*serial date/],
      [["13/12/2025", "12/15/2025", "12/28/2025"], /dates are ignored: .*mix day-first and month-first/],
      [["01/12/2025", "15/12/2025", "28/12/2025"], /dates are ignored: .*month, day, year/, "--date-order", "mdy"],
      [["2025-12-01", "2025-12-32", "soon"], /unreadable dates are ignored: lines 3, 4$/],
    ] as const) {
      const { code, found, notes } = await compare("A", list("A", dates), ...options);
      t.strictSame({ code, found }, { code: 0, found: [] });
      t.match(notes, note);
    }
    const second = await compare("A", list("A", ["2025-12-01"]), list("A", ["46006", "46019"], 2));
    t.match(second.notes, /from-2\.csv: dates are ignored/);
    const csv = await runPlain("reconcile", "A", list("A", ["45992", "46006", "46019"]), "-o", "csv");
    t.match(csv, { code: 0, stderr: /dates are ignored/ });
  });

  await t.test("totals and skipped rows need no date", async (t) => {
    const rows = "A-1,2025-12-01,a\nA-2,2025-12-15,a\nA-3,2025-12-28,a\nA-4,never,b\nTotal,three,a";
    const result = await compare("A", file(`Invoice,Date,Kind\n${rows}`), "--skip", "Kind=b");
    t.equal(result.code, 0);
    t.notMatch(result.notes, /date/);
  });

  await t.test("no correction is advised for a number that Folio issued for another document", async (t) => {
    await define("E", "{PREFIX}-{SEQ}");
    const rows = (...lines: string[]) => file(["Invoice,Date,document_ref", ...lines].join("\n"));
    await run("import", "E", rows("E-1,2025-12-01,order-1", "E-2,2025-12-02,order-2"), ...WRITE);
    const { code, stdout } = await run("reconcile", "E", rows("E-1,2025-12-05,order-1", "E-2,2025-12-06,order-9"));
    t.equal(code, 4);
    t.match(stdout, /issued for a different document/);
    t.match(stdout, "correct-date E E-1 2025-12-05");
    t.notMatch(stdout, /correct-date E E-2|all at once/);
  });

  await t.test("the JSON also notes documents that weren't compared", async (t) => {
    await define("D", "{PREFIX}-{SEQ}");
    await run("import", "D", file("Invoice,Order\nD-1,order-1\nD-2,order-2"), ...WRITE);
    const result = await compare("D", file("Invoice,Reference\nD-1,rent-1\nD-2,rent-2"));
    t.match(result, { code: 0, notes: /Column Reference was not compared/ });
  });
});
