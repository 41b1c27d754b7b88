import t from "tap";
import { listDesk } from "../harness/import-fixture.js";

const REASON = ["--reason", "redated"];

t.test("every command that reconcile prints for redated documents works", async (t) => {
  const { file, run, runPlain, define, post } = await listDesk(t);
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
    "correct-date A A2026-HQ-1 2026-11-03 --reason TEXT",
    "void A A2026-HQ-2 --reason TEXT",
    "next A --document-ref moved --document-date 2027-01-02 --site HQ",
    "void A A2026-HQ-3 --reason TEXT",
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
