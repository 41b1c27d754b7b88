import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Database, type Query } from "../../../../src/tools/number-rows/database.js";
import { readDatabaseSettings } from "../../../../src/tools/number-rows/database-settings.js";
import { readPage } from "../../../../src/tools/number-rows/read.js";
import { savePage } from "../../../../src/tools/number-rows/save.js";
import { findTable } from "../../../../src/tools/number-rows/table.js";
import { Waits } from "../../../../src/tools/number-rows/waits.js";
import { WAIT_MS } from "../../../cluster/harness/wait.js";
import { type Books, FORMAT, TRUNCATE_INVOICES } from "../../../docs/afterwards/books.js";
import { yearsAgo } from "../../../support/clock.js";
import { folio } from "../harness/command-line.js";
import { commitMany, SteppedCopy, tableTests, waitingIds } from "./harness.js";

const YEAR = yearsAgo(1);
const test = tableTests("the command checks its table, and that Folio knows the table's latest number");

test("an empty table has nothing to number", async (t, books) => {
  await books.db.query(`CREATE ROLE limited LOGIN; ${GRANT}`);
  const { code, stdout } = await books.numberOnce({ PGUSER: "limited" });
  t.same([code, JSON.parse(stdout)], [0, { numbered: 0, waiting: 0 }]);
});

const GRANT = "GRANT SELECT, UPDATE (number, dated) ON invoices TO limited";
const SECURED = `${GRANT}; ALTER TABLE invoices ENABLE ROW LEVEL SECURITY`;
const viewOf = (columns: string) =>
  `CREATE VIEW renamed AS SELECT ${columns} FROM invoices; GRANT ALL ON renamed TO limited`;

/** The statements that make the table unusable, and the message. */
const FAULTS = {
  "dated is a timestamp": ["ALTER TABLE invoices ALTER dated TYPE timestamptz", "dated must be date, but is timestamp"],
  "number is padded": ["ALTER TABLE invoices ALTER number TYPE char(12)", /number must be .*, but is character\./],
  "id is a serial": [
    "ALTER TABLE invoices DROP id CASCADE, ADD id serial",
    /id must be uuid or text.*, but is integer/,
  ],
  "a column is missing": ["ALTER TABLE invoices RENAME final_at TO posted_at", /final_at must be .*, but is missing/],
  "site is a number": ["ALTER TABLE invoices ADD site int", "site must be text or character varying, but is integer"],
  "the table is missing": ["DROP TABLE invoices", "there is no table or view invoices"],
  "it can't be read": ["", "permission denied for table invoices"],
  "dated can't be written": ["GRANT SELECT, UPDATE (number) ON invoices TO limited", "permission denied"],
  "a policy hides other tenants' rows": [
    `${SECURED}; CREATE POLICY own ON invoices USING (false)`,
    "row-level security",
  ],
  "a policy only lets drafts be updated": [
    `${SECURED}; CREATE POLICY everything ON invoices FOR SELECT USING (true);
     CREATE POLICY drafts ON invoices FOR UPDATE USING (final_at IS NULL)`,
    "row-level security",
  ],
  "a policy applies to the view's owner": [
    `${SECURED}; ${viewOf("*")}; ALTER VIEW renamed OWNER TO limited`,
    "row-level security",
  ],
  "the view's number is an expression": [
    viewOf("id, prefix, final_at, dated, nullif(number, '') AS number"),
    'cannot update column "number"',
  ],
  "the view has a join": [
    `CREATE VIEW renamed AS SELECT invoices.* FROM invoices JOIN pg_am ON amname = 'heap'; GRANT ALL ON renamed TO limited`,
    "Use a subquery instead of a join",
  ],
  "the view has a UNION": [viewOf("* FROM invoices UNION SELECT *"), "a command for each table of a UNION"],
} as const;

test("each command says how to write a table's name that isn't valid SQL", async (t, books) => {
  for (const command of ["number-rows", "table guard", "table list"]) {
    t.match(await books.command(...command.split(" "), "My Invoices"), { code: 2, stderr: "Write it as in SQL" });
  }
});

for (const [name, [statements, stderr]] of Object.entries(FAULTS)) {
  test(`the command exits with 2 before its first draw if ${name}`, async (t, books) => {
    const id = await books.commit();
    await books.db.query(statements);
    const table = statements.includes("VIEW") ? "renamed" : "invoices";
    t.match(await folio(["number-rows", table], { ...books.env, PGUSER: "limited" }), { code: 2, stderr });
    t.equal(await books.folio.find("INV", id), undefined);
  });
}

test("a grant that is revoked later stops the draws, and no row is blamed", async (t, books) => {
  await books.db.query(GRANT);
  process.env["PGUSER"] = "limited";
  const copy = new SteppedCopy(t, books);
  process.env["PGUSER"] = books.server.user;
  await commitMany(books, 3);
  copy.beforeFirstDraw(() => books.db.query("REVOKE UPDATE ON invoices FROM limited"));
  await t.rejects(copy.catchUp(), /permission denied/);
  copy.calls.length = 0;
  await t.rejects(copy.catchUp(), /permission denied/);
  t.same(copy.calls, []);
  await books.db.query(GRANT);
  t.same([await copy.catchUp(), await waitingIds(books)], [[], []]);
});

test("names and ids stay text, an empty number is none, and the optional columns are sent", async (t, books) => {
  await books.folio.updateConfig("SITE", { template: "{SITE}/{SEQ:1}", scope: "site" });
  const table = `"my app"."Invoice; --"`;
  await books.db.query(`CREATE SCHEMA "my app"; CREATE TABLE ${table} (
    id text, prefix varchar(9), final_at timestamp, dated date, number varchar(9) NOT NULL DEFAULT '',
    site varchar, partition text, document_type text)`);
  await books.guard(table, "--free", "");
  const ids = ["it's", '{"a",\\b}', "constructor", "NULL, 1", "0"];
  await books.db.query(
    `INSERT INTO ${table} (id, prefix, final_at, site, document_type) SELECT unnest($1::text[]), 'SITE', now(), 'SG', 'sale'`,
    [ids],
  );
  const stderr = `numbering ${table}, with the columns id, prefix, number, final_at, dated, site, partition, document_type\n`;
  t.match(await books.numberOnce({}, table), { code: 0, stderr });
  for (const { id, number } of (await books.db.query(`SELECT id, number FROM ${table}`)).rows) {
    const retry = await books.folio.next("SITE", { documentRef: id, site: "SG", documentType: "sale" });
    t.has(retry, { fullNumber: number, replayed: true }, id);
  }
});

for (const style of ["DateStyle=German", "DateStyle=SQL,DMY -c TimeZone=Asia/Kolkata"]) {
  test(`every row gets its number and keeps its date with ${style}`, async (t, books) => {
    await commitMany(books, 1100, "INV", `${YEAR}-02-03`);
    t.has(await books.numberOnce({ PGOPTIONS: `-c ${style}` }), { code: 0 });
    const invoices = await books.invoices();
    t.equal(invoices.filter(({ number, dated }) => number !== null && dated === `${YEAR}-02-03`).length, 1100);
  });
}

/** Imports the table's numbers of one sequence. */
async function importNumbers(books: Books, prefix: string): Promise<number> {
  const numbers = (await books.invoices()).filter((row) => row.prefix === prefix && row.number !== null);
  const list = join(books.folder, "old.csv");
  writeFileSync(list, `full_number\n${numbers.map(({ number }) => `${number}\n`).join("")}`);
  return (await books.command("import", prefix, list, "--write", "--reason", "old numbers")).code;
}

test("a sequence whose latest number Folio doesn't know draws nothing until a restart", async (t, books) => {
  const prefixes = ["OLD", "OLDER", "LOST", "NEVER"];
  for (const prefix of prefixes.slice(0, 3)) await books.folio.updateConfig(prefix, { template: "{PREFIX}-{SEQ:4}" });
  // Folio knows the first of LOST's numbers, as after a restore. OLDER's rows have no final_at.
  await books.folio.next("LOST");
  await books.db.query(
    `INSERT INTO invoices (prefix, number, final_at)
     SELECT prefix, prefix || '-000' || n, CASE WHEN prefix <> 'OLDER' THEN now() - (9 - n) * interval '1 hour' END
     FROM unnest($1::text[]) prefix, generate_series(1, 5) n`,
    [prefixes],
  );
  const ids: string[] = [];
  for (const prefix of [...prefixes, "INV"]) ids.push(await books.commit(prefix));
  const copy = new SteppedCopy(t, books);
  const lines = (await copy.catchUp()).join("\n");
  t.same(await waitingIds(books), ids.slice(0, 4), "the other sequences go on");
  t.equal(copy.calls.filter((name) => name === "numberDocuments").length, 1);
  t.match(lines, `1 row is waiting, ${ids[2]}: Folio doesn't know the table's number LOST-0005`);
  t.match(
    lines,
    /never imported, or Folio was restored, or this is the wrong cluster, .* See docs\/reference\/number-rows.md#if-a/,
  );
  t.notMatch(lines, "folio import");

  t.equal(await importNumbers(books, "OLD"), 0);
  t.equal((await copy.after(60_000)).length, 4, "each is logged again after a minute");
  t.same(await waitingIds(books), ids.slice(0, 4), "an import doesn't resume it, since another table may share it");
  t.has(await books.numberOnce(), { code: 4 });
  t.has(await books.invoice(String(ids[0])), { number: "OLD-0006" }, "a restart does");
  t.same(await waitingIds(books), ids.slice(1, 4), "but only for the imported sequence");
});

test("a sequence that a foreign number stops names that row, and that cause", async (t, books) => {
  const insert = "INSERT INTO invoices (prefix, final_at, number) VALUES ('INV', now(), '2019/77') RETURNING id";
  const [{ id }] = (await books.db.query(insert)).rows;
  await books.commit();
  const { code, stderr } = await books.numberOnce();
  t.equal(code, 4);
  t.match(stderr, `Folio doesn't know the table's number 2019/77 (id ${id})`);
  t.match(stderr, "that row's number didn't come from Folio");
});

test("a view can read another table with a subquery", async (t, books) => {
  await books.db.query(`CREATE TABLE kinds AS SELECT 'sale' AS kind, 'INV' AS series;
    CREATE VIEW renamed AS SELECT id, (SELECT series FROM kinds WHERE kind = prefix) AS prefix, final_at, dated, number FROM invoices`);
  const id = await books.commit("sale");
  t.has(await books.numberOnce({}, "renamed"), { code: 0 });
  t.match(await books.invoice(id), { number: /^INV/ });
});

test("Folio still knows a latest number that is void, and an idle copy makes no call", async (t, books) => {
  const id = await books.commit();
  const copy = new SteppedCopy(t, books);
  await copy.catchUp();
  await books.folio.void({ prefix: "INV", fullNumber: String((await books.invoice(id))?.number) }, { reason: "wrong" });
  await books.commit();
  t.same([await copy.catchUp(), await waitingIds(books)], [[], []]);
  copy.calls.length = 0;
  t.same([await copy.after(60_000), copy.calls], [[], []]);
});

test("an outage in one of many sequences doesn't discard the others' draws", async (t, books) => {
  await books.folio.updateConfig("EACH", { ...FORMAT, perTenant: true, tenantRequired: false });
  await books.db.query(`INSERT INTO invoices (prefix, final_at)
    SELECT 't' || n || ':EACH', now() + n * interval '1 microsecond' FROM generate_series(1, 40) n`);
  const copy = new SteppedCopy(t, books);
  copy.beforeCall = (_name, request) => {
    if ("prefix" in request && request.prefix === "t30:EACH") throw new Error("the outage");
  };
  await t.rejects(copy.catchUp(), /the outage/);
  t.ok(copy.numbering.numbered >= 29, `${copy.numbering.numbered} rows are saved`);
});

const NUMBERED = `INSERT INTO invoices (prefix, final_at, number) SELECT 'INV', now(), n FROM generate_series(1, 5000) n`;
const STATISTICS = {
  "no statistics": "",
  "the statistics of an empty table": "ANALYZE invoices",
  "the statistics of a table without waiting rows": `${NUMBERED}; ANALYZE invoices; ${TRUNCATE_INVOICES}`,
};

for (const [name, analyse] of Object.entries(STATISTICS)) {
  test(`with ${name}, a page only reads its own rows`, async (t, books) => {
    await books.db.query(`ALTER TABLE invoices SET (autovacuum_enabled = false); ${analyse}; ${NUMBERED}`);
    await commitMany(books, 10_000);
    const database = new Database(() => readDatabaseSettings(process.env), WAIT_MS);
    t.teardown(() => database.close());
    const rowsRead = async (query: Query) => {
      const sum = `SELECT sum(pg_stat_get_xact_tuples_returned(oid))::int AS count FROM pg_class WHERE relname ~ '^invoices'`;
      return (await query<{ count: number }>(sum))[0]?.count;
    };
    const count = await database.transaction(async (query) => {
      const table = await findTable(query, { name: "invoices" });
      const { rows } = await readPage(query, table, {
        length: 100,
        until: "infinity",
        exceptIds: [],
        exceptPrefixes: [],
      });
      const drawn = rows.map((row) => ({ row, number: row.id, dated: `${YEAR}-01-01` }));
      t.equal(await savePage(query, table, drawn, new Waits(() => 0, t.fail)), 100);
      return rowsRead(query);
    });
    t.ok(count !== undefined && count >= 100 && count < 600, `it read ${count} rows and index entries`);
  });
}
