import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { outputOf } from "../../../clients/language.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { once } from "../../../cluster/harness/wait.js";
import type { Books } from "../../../docs/afterwards/books.js";
import { exampleOf } from "../../../docs/page.js";
import { environmentOf, postgresWithStandby, withoutPostgres } from "../../../support/postgres.js";
import { folio } from "../harness/command-line.js";
import { tableTests } from "./harness.js";

const test = tableTests("folio table list writes a table's numbers and waiting rows");

const HEADER = "\ufefffull_number,document_date,document_ref,status,sequence,tenant";
const ROWS = `ALTER TABLE invoices ALTER id TYPE text;
  INSERT INTO invoices (id, prefix, final_at, dated, number, voided_at) VALUES
    ('a', 'INV', now(), '2026-11-30', 'INV-1', NULL), ('b', 'INV', now(), '2026-12-01', 'INV-2', now()),
    ('c', 'INV', NULL, NULL, 'R-9', NULL), ('d', 'INV', now(), '2026-12-02', '', NULL), ('e', 'INV', NULL, NULL, NULL, NULL),
    ('f', 'acme:INV', now(), '2027-01-01', 'INV-1', NULL), ('g', 'acme:CN', now(), NULL, NULL, NULL)`;

const list = (books: Books, ...options: readonly string[]) => books.command("table", "list", "invoices", ...options);
const linesOf = ({ stdout }: { readonly stdout: string }) => stdout.split("\r\n").slice(0, -1);

test("it needs only SELECT, and no setting changes its text", async (t, books) => {
  await books.db.query(`${ROWS}; CREATE ROLE reader LOGIN; GRANT SELECT ON invoices TO reader`);
  const env = { PGUSER: "reader", PGOPTIONS: "-c DateStyle=German -c TimeZone=Asia/Tokyo" };
  t.same(linesOf(await folio("table list invoices", env)), [
    HEADER,
    "INV-1,2026-11-30,a,valid,INV,",
    "INV-2,2026-12-01,b,void,INV,",
    "R-9,,c,valid,INV,",
    ",2026-12-02,d,waiting,INV,",
    "INV-1,2027-01-01,f,valid,INV,acme",
    ",,g,waiting,CN,acme",
  ]);
  await books.db.query("ALTER TABLE invoices ENABLE ROW LEVEL SECURITY");
  t.match(await folio("table list invoices", env), { code: 2, stdout: /^$/, stderr: "row-level security" });
});

/** The options, and the ids of the rows that they choose. */
const FILTERS = [
  [["--sequence", "INV"], "abcd"],
  [["--sequence", "*:INV"], "f"],
  [["--sequence", "acme:CN"], "g"],
  [["--sequence", "NONE"], ""],
  [["--period", "2026-12"], "b"],
  [["--period", "2026"], "ab"],
  [["--period", "2027-Q1"], "f"],
  [["--period", "2026-W53"], "f"],
  [["--period", "2026-11-30"], "a"],
  [["--period", "2026", "--sequence", "*:INV"], ""],
  [["--where", "number NOT LIKE 'R-%' -- the old format"], "abdfg"],
  [["--where", "id = 'a' OR id = 'e' OR id = 'f'", "--sequence", "INV"], "ad"],
] as const;

test("its options choose the rows", async (t, books) => {
  await books.db.query(ROWS);
  for (const [options, ids] of FILTERS) {
    const [header, ...lines] = linesOf(await list(books, ...options));
    t.same([header, lines.map((line) => line.split(",")[2]).join("")], [HEADER, ids], options.join(" "));
  }
});

const MISTAKES = [
  [["--sequence", "CN"], `only tenants have rows of CN. To list them, pass --sequence "*:CN"`],
  [["--sequence", "acme:*"], "It must be a sequence's prefix"],
  [["--period", "2026-13"], "Expected a period"],
  [["--period", ""], "Expected a period"],
  [["--where", "total > 0"], 'column "total" does not exist'],
  [["--where", "true)); DROP TABLE invoices; SELECT ((true"], "multiple commands"],
] as const;

test("table list prints no rows and changes no data if an option is invalid", async (t, books) => {
  await books.db.query(`${ROWS}; CREATE SEQUENCE counter`);
  for (const [options, stderr] of MISTAKES) t.match(await list(books, ...options), { code: 2, stdout: /^$/, stderr });
  t.match(await list(books, "--where", "nextval('counter') > 0"), { stdout: /^$/, stderr: "read-only transaction" });
});

test("voided_at is the guard's column, so no void number is listed as valid", async (t, books) => {
  await books.db.query(`ALTER TABLE invoices ADD cancelled date;
    INSERT INTO invoices (prefix, final_at, number, cancelled) VALUES ('INV', now(), 'INV-1', now());
    CREATE VIEW narrow AS SELECT id, prefix, final_at, dated, number FROM invoices`);
  t.match(await list(books), { stdout: ",valid," });
  t.match(await list(books, "--columns", "voided_at=cancelled"), { stdout: ",void," });
  await books.guard("invoices", "--columns", "voided_at=cancelled");
  t.match(await list(books), { stdout: ",void," });
  t.match(await list(books, "--columns", "voided_at="), { stdout: ",valid," });
  t.match(await books.command("table", "list", "narrow"), { code: 2, stderr: /cancelled \(voided_at\) .* missing/ });
  await books.db.query(
    "DROP TRIGGER zz_folio_guard ON invoices; UPDATE invoices SET voided_at = now(), cancelled = NULL",
  );
  t.match(await list(books), { stdout: ",void," }, "without a guard, it is the column of that name");
});

test("texts that look like formulas are escaped, and Folio reads them back", async (t, books) => {
  await books.folio.updateConfig("-odd:SIGN", { template: "+{SEQ:1}x" });
  await books.db.query(`ALTER TABLE invoices ALTER id TYPE text;
    INSERT INTO invoices (id, prefix, final_at) VALUES ('=1+1,"a"', '-odd:SIGN', now())`);
  t.has(await books.numberOnce(), { code: 0 });
  const { stdout } = await list(books);
  t.match(stdout, /\n'\+1x,[\d-]+,"'=1\+1,""a""",valid,SIGN,'-odd\r\n$/);
  const file = join(books.folder, "odd.csv");
  writeFileSync(file, stdout);
  t.has(await books.command("reconcile", "--complete", "--", "-odd:SIGN", file), { code: 0 });
  t.has(await books.command("finish-restore", file, "--dry-run"), { code: 0 });
});

test("a list that is larger than the heap comes from one snapshot, although its reader is slow", async (t, books) => {
  const COUNT = 150_000;
  await books.db.query(`DROP TABLE invoices; CREATE TABLE invoices AS SELECT repeat('x', 400) || n AS id, 'INV' AS prefix,
    now() AS final_at, current_date AS dated, 'INV-' || n AS number FROM generate_series(1, ${COUNT}) n`);
  const child = spawn(process.execPath, ["--max-old-space-size=48", cliEntry, "table", "list", "invoices"]);
  t.teardown(() => child.kill("SIGKILL"));
  const closed = once(child, "close");
  let lines = 0;
  for await (const chunk of child.stdout) {
    if (lines === 0) await books.db.query("DELETE FROM invoices");
    lines += String(chunk).split("\n").length - 1;
  }
  t.same([(await closed)[0], lines], [0, COUNT + 1]);
});

t.test("a standby gives the list and the guard", { skip: withoutPostgres() }, async (t) => {
  const { primary, standby, cutReplication } = await postgresWithStandby(t);
  const parameters = ["-X", "-c", exampleOf("number-afterwards.sql") + ROWS];
  await outputOf({ program: "psql", parameters, env: environmentOf(primary) });
  await cutReplication();
  const env = environmentOf(standby);
  t.match(await folio("table list invoices", env), { code: 0, stdout: "INV-2,", stderr: "this is a standby" });
  t.match(await folio("table guard invoices", env), { code: 0, stdout: "CREATE TRIGGER" });
});
