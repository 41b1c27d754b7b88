import pg from "pg";
import type { Test } from "tap";
import type { Books } from "../../../docs/afterwards/books.js";
import { exampleOf } from "../../../docs/page.js";
import { folio } from "../harness/command-line.js";
import { SteppedCopy, tableTests, waitingIds } from "./harness.js";

const test = tableTests("folio table guard prints the guard, and number-rows requires it");

const DROP_GUARD = "DROP TRIGGER zz_folio_guard ON invoices; DROP TRIGGER zz_folio_truncate ON invoices";
const MORE_COLUMNS = "ALTER TABLE invoices ADD status text, ADD pdf text, ADD updated_at timestamptz";

const print = (books: Books, ...options: readonly string[]) => books.command("table", "guard", "invoices", ...options);

/** The arguments of the row trigger that the command prints. */
async function argumentsOf(books: Books, ...options: readonly string[]) {
  const { stdout, stderr } = await print(books, ...options);
  return /EXECUTE FUNCTION folio_guard_v1\((.+)\);/.exec(stdout)?.[1]?.replace(/["']/g, "") ?? stderr;
}

/** Runs the command at the end of a message, and the SQL that it prints. */
async function cure(books: Books, message: string): Promise<void> {
  const [table = "", ...options] = String(/(?<=folio table guard ).*/.exec(message)).split(" ");
  await books.guard(table, ...options.map((word) => (word === "''" ? "" : word)));
}

test("the example table ends with the SQL that the command prints", async (t, books) => {
  const { code, stdout } = await print(books);
  t.same([code, exampleOf("number-afterwards.sql").slice(-stdout.length)], [0, stdout]);
});

test("the first guard needs --free, and the command changes nothing", async (t, books) => {
  await books.db.query(`${DROP_GUARD}; ${MORE_COLUMNS}`);
  const stderr = /with --free\. For none, pass --free ''\. .*are: status, pdf, updated_at\n$/;
  t.match(await print(books, "--fill-once", "pdf"), { code: 2, stdout: /^$/, stderr });
  t.equal(await argumentsOf(books, "--free", ""), "final_at, number, dated, voided_at, {}, {}");
  t.same((await books.db.query("SELECT FROM pg_trigger WHERE tgname ~ 'folio'")).rows, []);
});

test("an installed guard keeps each list that isn't given", async (t, books) => {
  await books.db.query(`${MORE_COLUMNS}, ADD cancelled date`);
  await books.guard("invoices", "--free", "status", "--fill-once", "pdf", "--columns", "voided_at=cancelled");
  const lists = async (...options: string[]) =>
    (await argumentsOf(books, ...options)).replace("final_at, number, dated, ", "");
  t.equal(await lists(), "cancelled, {pdf}, {status}");
  t.equal(await lists("--touch", "updated_at"), "cancelled, {pdf}, {status,updated_at}");
  t.equal(await lists("--free", ""), "cancelled, {pdf}, {}");
  t.equal(await lists("--fill-once", ""), "cancelled, {}, {status}");
  t.equal(await lists("--free", "status", "--free", "pdf"), "cancelled, {}, {status,pdf}");
  t.equal(await lists("--columns", "voided_at="), ", {pdf}, {status}");

  await books.db.query("ALTER TABLE invoices RENAME status TO state");
  t.match(await books.numberOnce(), { code: 0, stderr: "warning: the guard names status, which invoices lacks" });
  t.match(await print(books), { stdout: `'{"pdf"}', '{}'`, stderr: "invoices has no column status, so the new" });
  await books.db.query("ALTER TABLE invoices RENAME cancelled TO annulled");
  t.match(await print(books), { code: 2, stderr: /cancelled \(voided_at\) must be .* is missing/ });
});

const MISTAKES = {
  "--free state": "invoices has no column state. The columns that you can name are: status, pdf, updated_at",
  "--free status --fill-once status": "status can't be both free and filled once",
  "--touch updated_at --fill-once updated_at": "updated_at can't be both",
  "--columns voided_at=status": "status (voided_at) must be timestamp",
  ...Object.fromEntries(
    ["id", "prefix", "number", "dated", "final_at", "voided_at", "site"].flatMap((column) =>
      ["--free", "--fill-once"].map((option) => [`${option} ${column}`, `${column} must stay protected`]),
    ),
  ),
};

test("it rejects lists that don't fit the table, and warns of a bytea column", async (t, books) => {
  await books.db.query(`${MORE_COLUMNS}, ADD site text`);
  for (const [options, stderr] of Object.entries(MISTAKES)) {
    t.match(await print(books, ...options.split(" ")), { code: 2, stdout: /^$/, stderr }, options);
  }
  await books.db.query("ALTER TABLE invoices ADD scan bytea");
  t.match(await print(books, "--free", "scan"), { code: 0, stderr: /^warning: scan is a bytea column/ });
});

test("names stay names, in any schema, and the SQL can run again", async (t, books) => {
  const names = { number: 'no"; --', final_at: "$$", dated: "it's", free: 'a\\"{b}', once: "NULL", total: "Größe" };
  const [number, finalAt, dated, free, once, total] = Object.values(names).map(pg.escapeIdentifier);
  const table = `"my app"."Sale; --"`;
  await books.db.query(`CREATE SCHEMA "my app"; CREATE TABLE ${table} AS SELECT gen_random_uuid() AS id, '' AS ${number},
    now() AS ${finalAt}, NULL::date AS ${dated}, 1 AS ${free}, '' AS ${once}, 1 AS ${total}`);
  const layout = ["--prefix", "INV", "--columns", `number=${names.number},final_at=$$,dated=it's`];
  await books.guard(table, ...layout, "--free", `${names.free},Größe`, "--fill-once", "NULL");
  await books.guard(table, ...layout);
  t.match(await books.command("number-rows", table, ...layout, "--once"), { code: 0, stdout: '"numbered": 1' });
  await books.db.query(`UPDATE ${table} SET ${free} = 2, ${total} = 2, ${once} = 'set'`);
  await t.rejects(books.db.query(`UPDATE ${table} SET ${once} = 'again'`), /is final/);
  await books.db.query(`DROP SCHEMA "my app" CASCADE`);
});

const rowTrigger = (events: string, condition: string, lists = "'{}', '{updated_at}'") =>
  `DROP TRIGGER zz_folio_guard ON invoices; CREATE TRIGGER zz_folio_guard BEFORE ${events} ON invoices FOR EACH ROW
   WHEN (${condition}) EXECUTE FUNCTION folio_guard_v1('final_at', 'number', 'dated', 'voided_at', ${lists})`;
const [EVENTS, IS_FINAL] = ["UPDATE OR DELETE", "OLD.final_at IS NOT NULL"];
const swap = (column: string, type: string) =>
  `ALTER TABLE invoices RENAME ${column} TO other; ALTER TABLE invoices ADD ${column} ${type}`;

/** The statements that spoil the guard, the message, and the command's own columns. */
const FAULTS: Readonly<Record<string, readonly [string, string, string?]>> = {
  "is missing": [DROP_GUARD, "invoices has no guard"],
  "is disabled": ["ALTER TABLE invoices DISABLE TRIGGER zz_folio_guard", "is disabled"],
  "only runs on replicas": ["ALTER TABLE invoices ENABLE REPLICA TRIGGER zz_folio_guard", "is disabled"],
  "lets the table be truncated": ["DROP TRIGGER zz_folio_truncate ON invoices", "incomplete"],
  "lets rows be deleted": [rowTrigger("UPDATE", IS_FINAL), "incomplete"],
  "only watches one column": [rowTrigger("UPDATE OF id OR DELETE", IS_FINAL), "incomplete"],
  "has another condition": [rowTrigger(EVENTS, "OLD.number <> ''"), "was made for other columns"],
  "has another number": [swap("number", "text"), "was made for other columns", "number=other"],
  "has another date": [swap("dated", "date"), "was made for other columns", "dated=other"],
  "has another final_at": [swap("final_at", "timestamptz"), "was made for other columns", "final_at=other"],
  "has another voided_at": [swap("voided_at", "date"), "was made for other columns", "voided_at=other"],
  "frees the prefix": [rowTrigger(EVENTS, IS_FINAL, "'{}', '{prefix,updated_at}'"), "lets prefix change"],
  "lets the id be filled": [rowTrigger(EVENTS, IS_FINAL, "'{id}', '{updated_at}'"), "lets id change"],
  "freezes --touch": [rowTrigger(EVENTS, IS_FINAL, "'{updated_at}', '{}'"), "freezes updated_at"],
};

for (const [name, [statements, message, columns = "id=id"]] of Object.entries(FAULTS)) {
  test(`if the guard ${name}, number-rows draws nothing, and prints the cure`, async (t, books) => {
    await books.db.query(MORE_COLUMNS);
    await books.guard("invoices", "--touch", "updated_at");
    const id = await books.commit();
    await books.db.query(statements);
    const run = (...options: string[]) =>
      books.command("number-rows", "invoices", "--touch", "updated_at", "--columns", columns, ...options);
    const refusal = await run();
    t.match(refusal, { code: 2, stderr: message });
    const dryRun = await run("--dry-run");
    t.match([dryRun.code, JSON.parse(dryRun.stdout)], [4, { guard_problem: message, sequences: [{ waiting: 1 }] }]);
    t.equal(await books.folio.find("INV", id), undefined);
    await cure(books, refusal.stderr);
    t.match(await run("--once"), { code: 0, stdout: '"numbered": 1' });
  });
}

test("--unguarded numbers a table without a guard, and a dry run's text has the cure", async (t, books) => {
  await books.db.query(DROP_GUARD);
  await books.commit();
  const run = (...options: string[]) => books.command("number-rows", "invoices", ...options);
  t.match(await run("--dry-run", "-o", "table"), {
    code: 4,
    stdout: /wouldn't start: .*folio table guard invoices --free ''\n/,
  });
  t.has(await run("--dry-run", "--unguarded"), { code: 0 });
  t.match(await run("--once", "--unguarded"), { code: 0, stdout: '"numbered": 1' });
});

test("a table's trigger that runs after Folio's guard is rejected, and one that runs before it is kept", async (t, books) => {
  const trigger = (name: string, time: string) =>
    `CREATE TRIGGER ${name} ${time} UPDATE ON invoices FOR EACH ROW EXECUTE FUNCTION pass();`;
  await books.db.query(`CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
    ${trigger("zzz_total", "BEFORE")} ${trigger("zzz_audit", "AFTER")}`);
  const refusal = { code: 2, stderr: "ALTER TRIGGER zzz_total ON invoices RENAME TO" };
  t.match([await books.numberOnce(), await print(books)], [refusal, refusal]);
  await books.db.query("ALTER TRIGGER zzz_total ON invoices RENAME TO keep_row");
  await books.guard("invoices");
  t.equal((await books.db.query("SELECT FROM pg_trigger WHERE tgname = 'keep_row'")).rowCount, 1);
  const { code, stderr } = await books.numberOnce();
  t.equal(code, 0);
  t.notMatch(stderr, "keep_row");
});

test("every partition needs the guard, and a table with children can't have one", async (t, books) => {
  const columns = "(id uuid, prefix text, final_at timestamptz, dated date, number text)";
  await books.db.query(`DROP TABLE invoices; CREATE TABLE invoices ${columns} PARTITION BY LIST (prefix)`);
  await books.guard("invoices", "--free", "");
  await books.db.query("CREATE TABLE rest PARTITION OF invoices DEFAULT");
  t.match([await books.numberOnce(), await books.numberOnce({}, "rest")], [{ code: 0 }, { code: 0 }]);
  await books.db.query("ALTER TABLE rest DISABLE TRIGGER zz_folio_guard");
  const { stderr } = await books.numberOnce();
  t.match(stderr, "is disabled");
  await cure(books, stderr);
  t.has(await books.numberOnce(), { code: 0 });

  await books.db.query(
    `DROP TABLE invoices; CREATE TABLE invoices ${columns}; CREATE TABLE child () INHERITS (invoices)`,
  );
  t.match(await books.numberOnce(), { code: 2, stderr: /one plain or partitioned table.*--unguarded/ });
});

test("a running copy waits from the minute's check until the guard is back", async (t, books) => {
  const copy = new SteppedCopy(t, books);
  await copy.catchUp();
  await books.db.query(DROP_GUARD);
  const id = await books.commit();
  await t.rejects(copy.after(60_000), /invoices has no guard/);
  await t.rejects(copy.after(2000), /invoices has no guard/);
  t.same(await waitingIds(books), [id]);
  await books.guard("invoices", "--free", "");
  await copy.after(2000);
  t.same(await waitingIds(books), []);
});

/** A view with other names than its table's, in a schema that is all that the role `viewer` can see. */
async function openView(t: Test, books: Books, { prefix = "series", finalAt = "posted_at", options = "" }) {
  await books.db.query(`CREATE SCHEMA hidden; CREATE SCHEMA shown; CREATE ROLE viewer LOGIN;
    CREATE TABLE hidden.kinds AS SELECT 'sale' AS kind, 'INV' AS name, 'on' AS status;
    CREATE TABLE hidden."Sales" AS SELECT gen_random_uuid() AS uuid, 'INV' AS series, 'sale' AS kind, 'issued' AS status,
      now() AS posted_at, NULL::date AS day, '' AS "No", now() AS changed_at;
    CREATE VIEW shown.sales ${options} AS SELECT uuid AS id, ${prefix} AS prefix, ${finalAt} AS final_at, day AS dated,
      "No" AS number, changed_at AS updated_at FROM hidden."Sales" s WHERE status <> 'quote';
    GRANT USAGE ON SCHEMA shown TO viewer; GRANT SELECT, UPDATE (number, dated, updated_at) ON shown.sales TO viewer`);
  t.teardown(() => books.db.query("DROP SCHEMA hidden, shown CASCADE; DROP ROLE viewer"));
  const words = ["number-rows", "shown.sales", "--touch", "updated_at", "--once"];
  return {
    numberOnce: (...more: string[]) => folio([...words, ...more], { ...books.env, PGUSER: "viewer" }),
    print: (free: string) => books.command("table", "guard", "shown.sales", "--touch", "updated_at", "--free", free),
  };
}

const PREFIXES = {
  "an expression": { prefix: "CASE kind WHEN 's.status' THEN 'CN' ELSE 'INV' END" },
  "a subquery": { prefix: "(SELECT name FROM hidden.kinds k WHERE k.kind = s.kind AND k.status = 'on')" },
  "an expression behind a barrier": { prefix: "replace(kind, 'sale', 'INV')", options: "WITH (security_barrier)" },
};

for (const [name, view] of Object.entries(PREFIXES)) {
  test(`a view's table gets the guard, which protects the sources of ${name}`, async (t, books) => {
    const { numberOnce, print } = await openView(t, books, view);
    t.match(await numberOnce(), { code: 2, stderr: `hidden."Sales" has no guard` });
    t.match(await print("kind"), { code: 2, stderr: "kind must stay protected" });
    const { stdout } = await print("status");
    t.match(stdout, `('posted_at', 'No', 'day', '', '{}', '{"status","changed_at"}')`);
    await books.db.query(stdout.replace('"status"', '"kind"'));
    t.match(await numberOnce(), { code: 2, stderr: "lets kind change" });
    await books.db.query(stdout);
    t.match(await numberOnce(), { code: 0, stdout: '"numbered": 1' });
  });
}

test("a view that computes final_at needs --unguarded", async (t, books) => {
  const { numberOnce, print } = await openView(t, books, { finalAt: "CASE status WHEN 'issued' THEN posted_at END" });
  const refusal = { code: 2, stderr: /the view shown.sales computes its final_at.*--unguarded/ };
  t.match([await numberOnce(), await print("")], [refusal, refusal]);
  t.match(await numberOnce("--unguarded"), { code: 0, stdout: '"numbered": 1' });
});
