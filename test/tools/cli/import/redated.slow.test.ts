import t, { type Test } from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

const REASON = ["--reason", "redated"];

t.test("every command that reconcile prints for redated documents works", async (t) => {
  const { file, run, runPlain, define, post } = await importFixture(t);
  await define("A", "{PREFIX}{YYYY}-{SITE}-{SEQ}", { reset_rule: "yearly", scope: "site" });
  const next = (date: string, ...more: string[]) => run("next", "A", "--site", "HQ", "--document-date", date, ...more);
  await next("2026-11-02", "--document-ref", "kept");
  await next("2026-12-31", "--document-ref", "moved");
  await next("2026-12-31");
  await next("2026-09-30");
  await next("2026-10-31");
  await post("periods/A/close", { period: "2026-09", mode: "hard", reason: "audited" });
  await post("periods/A/close", { period: "2026-10", mode: "soft", reason: "audited" });
  t.match(
    (await next("2027-01-02", "--document-ref", "moved")).stderr,
    /moved, and is dated 2026-12-31, not 2027-01-02/,
  );

  const dates = ["2026-11-03", "2027-01-02", "2027-01-03", "2026-11-04", "2026-11-05"];
  const list = (rows: readonly string[]) => file(["full_number,document_date", ...rows].join("\n"));
  const rows = dates.map((date, index) => `A2026-HQ-${index + 1},${date}`);
  const { stdout } = await run("reconcile", "A", list(rows));
  const commands = [...stdout.matchAll(/^ {2}folio (.*)$/gm)].map(([, line = ""]) => line);
  t.strictSame(commands, [
    "void A A2026-HQ-2 --reason TEXT",
    "next A --document-ref moved --document-date 2027-01-02 --site HQ",
    "void A A2026-HQ-3 --reason TEXT",
    "correct-date A A2026-HQ-1 2026-11-03 --reason TEXT",
  ]);
  t.match(stdout, /A2026-HQ-4: 2026-09-01 to 2026-09-30 is closed permanently/);
  t.match(stdout, /A2026-HQ-5: 2026-10-01 to 2026-10-31 is closed until/);
  t.notMatch(stdout, /import the list/);
  const mistyped = await run("reconcile", "A", list(["A2026-HQ-1,2099-11-03"]));
  t.match(mistyped.stdout, /A2026-HQ-1: .*2099-11-03/);
  t.notMatch(mistyped.stdout, /folio void/, "no number is voided for a date that can't be drawn");
  for (const line of commands) t.match(await run(...line.split(" ")), { code: 0 }, line);

  t.match(await run("periods", "open", "A", "2026-10", ...REASON), { code: 0 });
  const books = list([...rows.toSpliced(1, 3), "A2026-HQ-4,2026-09-30", "A2027-HQ-1,2027-01-02"]);
  const [, last = ""] =
    /^ {2}folio (correct-date A A2026-HQ-5 .*)$/m.exec((await run("reconcile", "A", books)).stdout) ?? [];
  t.match(await run(...last.split(" ")), { code: 0 });
  t.match(JSON.parse((await runPlain("reconcile", "A", books, "-o", "json")).stdout), { findings: [] });
});

/** A yearly sequence whose documents d1, d2, … were drawn for these dates. */
async function drawnFor(t: Test, settings: object, dates: readonly string[]) {
  const { file, run, define } = await importFixture(t);
  await define("C", "{PREFIX}{YYYY}-{SEQ}", { reset_rule: "yearly", ...settings });
  for (const [index, date] of dates.entries()) {
    t.match(await run("next", "C", "--document-date", date, "--document-ref", `d${index + 1}`), { code: 0 });
  }
  /** Runs every command that reconcile prints for the rows. */
  return async (...rows: string[]) => {
    const { stdout } = await run("reconcile", "C", file(["full_number,document_date", ...rows].join("\n")));
    const commands = [...stdout.matchAll(/^ {2}folio (.*)$/gm)].map(([, line = ""]) => line);
    for (const line of commands) t.match(await run(...line.split(" ")), { code: 0 }, line);
    return { stdout, commands };
  };
}

t.test("reconcile doesn't suggest a void if a chronological sequence would reject the new date", async (t) => {
  const runSuggestions = await drawnFor(t, { chronological: true }, ["2025-12-30", "2025-12-31", "2026-01-05"]);
  const { stdout, commands } = await runSuggestions("C2025-1,2026-01-04", "C2025-2,2026-01-05");
  t.strictSame(commands, ["void C C2025-2 --reason TEXT", "next C --document-ref d2 --document-date 2026-01-05"]);
  t.match(
    stdout,
    /C2025-1: C is chronological: 2026-01-04 is earlier than 2026-01-05.*Keep the number.*an explanation/,
  );
});

t.test("reconcile prints its commands in an order that a chronological sequence accepts", async (t) => {
  const runSuggestions = await drawnFor(t, { chronological: true }, ["2025-12-30", "2025-12-31", "2026-01-02"]);
  const { commands } = await runSuggestions("C2025-1,2026-01-07", "C2025-2,2026-01-06", "C2026-1,2026-01-09");
  t.equal(commands.length, 5);
});

t.test("reconcile suggests no more draws than the series has numbers left", async (t) => {
  const runSuggestions = await drawnFor(t, { maximum: 2 }, ["2025-12-30", "2025-12-31", "2026-01-02"]);
  const { stdout, commands } = await runSuggestions("C2025-1,2026-01-06", "C2025-2,2026-01-07");
  t.equal(commands.length, 2);
  t.match(stdout, /C2025-2: too few numbers are left for 2026-01-07/);
});

t.test("reconcile never suggests a new number for an imported document", async (t) => {
  const { file, run, define } = await importFixture(t);
  await define("S", "{PREFIX}{YYYY}-{SITE}-{SEQ}", { reset_rule: "yearly", scope: "site" });
  const list = (date: string) => file(`full_number,document_date,document_ref\nS2025-HQ-1,${date},order-1`);
  t.match(await run("import", "S", list("2025-12-31"), ...WRITE), { code: 0 });
  const { stdout } = await run("reconcile", "S", list("2026-01-02"));
  t.match(stdout, /S2025-HQ-1: it was imported.*Keep the number/);
  t.notMatch(stdout, /folio (?:void|next)/);
});
