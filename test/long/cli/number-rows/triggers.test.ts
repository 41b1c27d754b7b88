import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { tableTests } from "../../../cli/number-rows/harness.js";
import { outputOf } from "../../../clients/language.js";
import { type Books, FORMAT } from "../../../docs/afterwards/books.js";
import * as existing from "../../../docs/afterwards/existing-table.js";
import { blocksOf, root } from "../../../docs/page.js";
import { yearsAgo } from "../../../support/clock.js";

// What the manual says about its triggers and their limits, and about tables with other types.

const { SALES, MIGRATION, TRIGGERS, KEEP_FINAL, ISSUE, COMMAND } = existing;
const REFERENCE = readFileSync(join(root, "docs/reference/number-rows.md"), "utf8");
const test = tableTests("the manual's triggers protect a final invoice");

/** The table `sales` with one issued invoice of 100. Each test has its own sequence. */
async function openSales(t: Test, books: Books, prefix: string, triggers = TRIGGERS) {
  await books.folio.updateConfig(prefix, FORMAT);
  const sql = async (text: string) => (await books.db.query(text)).rows;
  await sql(`DROP TABLE IF EXISTS sales CASCADE; ${SALES}; ${MIGRATION} ${triggers}
    INSERT INTO sales (series, status) VALUES ('${prefix}', 'draft')`);
  await books.db.query(ISSUE, [1]);
  const numberOnce = async () => t.has(await books.command(...COMMAND.split(" "), "--once"), { code: 0 });
  await numberOnce();
  const rejects = (text: string, error = /is final/) => t.rejects(sql(text), error, text);
  return { sql, rejects, numberOnce, invoice: async () => (await sql("SELECT * FROM sales WHERE id = 1"))[0] };
}

/** The triggers, with another column in place of the total. */
const listing = (column: string) => `DROP TRIGGER IF EXISTS keep_row ON sales;
  DROP TRIGGER IF EXISTS keep_contents ON sales; ${TRIGGERS.replaceAll(".total", `.${column}`)}`;

for (const [name, triggers] of Object.entries({ TWO: TRIGGERS, THREE: KEEP_FINAL + TRIGGERS })) {
  test(`${name.toLowerCase()} triggers reject a second tab's draft, and accept a double click`, async (t, books) => {
    const { sql, rejects, numberOnce, invoice } = await openSales(t, books, name, triggers);
    const issued = await invoice();
    await rejects("UPDATE sales SET status = 'draft', total = 999, final_at = NULL, invoice_no = NULL");
    for (const change of [
      "final_at = NULL",
      "total = 999",
      "total = NULL",
      "series = 'CN'",
      "uuid = gen_random_uuid()",
    ]) {
      await rejects(`UPDATE sales SET ${change}`);
    }
    await rejects("DELETE FROM sales");
    t.same(await invoice(), issued);

    await sql("UPDATE sales SET total = 100, final_at = now(), invoice_no = NULL, invoice_date = NULL");
    await numberOnce();
    t.has(await invoice(), { invoice_no: issued.invoice_no, invoice_date: issued.invoice_date, total: "100" });
    await sql(`INSERT INTO sales (status) VALUES ('draft');
      UPDATE sales SET total = 5 WHERE id = 2; DELETE FROM sales WHERE id = 2`);
    t.same(await sql("SELECT id FROM sales"), [{ id: 1 }], "a draft can be changed and deleted");
  });
}

test("an invoice is protected while it still waits for its number", async (t, books) => {
  const { sql, rejects } = await openSales(t, books, "WAITS");
  await sql("INSERT INTO sales (status, final_at) VALUES ('issued', now())");
  await rejects("DELETE FROM sales WHERE id = 2");
  await rejects("UPDATE sales SET total = 999 WHERE id = 2");
});

test("a draft of last year gets last year's number, unless issuing sets or clears its date", async (t, books) => {
  const { sql, numberOnce } = await openSales(t, books, "LATE", TRIGGERS + KEEP_FINAL);
  const lastYear = yearsAgo(1);
  for (const date of ["invoice_date", `'${lastYear + 1}-01-01'`, "NULL"]) {
    const [{ id }] = await sql(`INSERT INTO sales (series, status, invoice_date)
      VALUES ('LATE', 'draft', '${lastYear}-12-20') RETURNING id`);
    await books.db.query(ISSUE.replace("SET ", `SET invoice_date = ${date}, `), [id]);
  }
  await numberOnce();
  const rows = await sql("SELECT substring(invoice_no, 5, 4)::int AS year FROM sales WHERE id > 1 ORDER BY id");
  t.same(rows, [{ year: lastYear }, { year: lastYear + 1 }, { year: lastYear + 1 }]);
});

test("without them, reconcile finds a lost number, but not changed contents", async (t, books) => {
  const { sql, numberOnce, invoice } = await openSales(t, books, "BARE", "");
  const { invoice_no } = await invoice();
  writeFileSync(join(books.folder, "export.sql"), existing.EXPORT);
  const reconcile = async () => {
    const parameters = ["-X", "--csv", "-f", "export.sql", "-o", "sales.csv"];
    await outputOf({ program: "psql", parameters, cwd: books.folder });
    return books.command("reconcile", "BARE", join(books.folder, "sales.csv"));
  };
  await sql("INSERT INTO sales (series, status, final_at) VALUES ('BARE', 'issued', now())");
  await numberOnce();
  await sql("UPDATE sales SET status = 'draft', total = 999, final_at = NULL, invoice_no = NULL WHERE id = 1");
  t.match(await reconcile(), { code: 4, stdout: invoice_no });
  await books.db.query(ISSUE, [1]);
  await numberOnce();
  t.has(await invoice(), { invoice_no, total: "999" });
  t.has(await reconcile(), { code: 0 });
});

test("their limits are those of the reference", async (t, books) => {
  const { sql, rejects, invoice } = await openSales(t, books, "LIMIT");
  await rejects(
    "INSERT INTO sales (status, final_at, total) VALUES ('issued', now(), NULL); UPDATE sales SET total = 100",
  );
  await sql("UPDATE sales SET status = 'draft'");
  t.match(await invoice(), { status: "draft", final_at: Date }, "the status alone isn't protected");

  await sql("ALTER TABLE sales RENAME total TO amount");
  await rejects("UPDATE sales SET amount = 999");
  await rejects("ALTER TABLE sales ALTER amount TYPE integer", /used in a trigger definition/);

  await sql(`ALTER TABLE sales ADD lines json, ADD deleted_at timestamptz,
    ADD tax numeric GENERATED ALWAYS AS (amount / 5) STORED`);
  await t.rejects(sql(listing("lines")), /operator does not exist: json/);
  await t.rejects(sql(listing("tax")), /generated columns/);
  await sql(listing("lines::jsonb"));
  await rejects("UPDATE sales SET lines = '[]'");
  await sql(listing("deleted_at"));
  await rejects("UPDATE sales SET deleted_at = now()");

  await sql("ALTER TABLE sales DROP deleted_at CASCADE");
  t.same(await sql("SELECT tgname FROM pg_trigger WHERE tgrelid = 'sales'::regclass"), [{ tgname: "keep_row" }]);
  await t.resolves(sql("TRUNCATE sales"));

  await sql(`DROP TABLE sales;
    CREATE TABLE sales (uuid uuid, series text, total numeric, final_at timestamptz, day date) PARTITION BY LIST (day);
    CREATE TABLE undated PARTITION OF sales FOR VALUES IN (NULL); CREATE TABLE dated PARTITION OF sales DEFAULT;
    ${TRIGGERS} INSERT INTO sales (final_at) VALUES (now())`);
  await rejects("UPDATE sales SET day = current_date");
});

test("the repair of a prefix works on an existing table, with or without keep_final", async (t, books) => {
  const repair = existing.onSales(String(blocksOf("docs/reference/documents.md", "sql")[0]));
  for (const [triggers, statements] of [
    [TRIGGERS + KEEP_FINAL, repair],
    [TRIGGERS, repair.replace(/, \w+ TRIGGER keep_final/g, "")],
  ] as const) {
    const { sql, rejects } = await openSales(t, books, "REPAIR", triggers);
    const [{ uuid }] = await sql(`INSERT INTO sales (series, status, invoice_no, final_at)
      VALUES ('IVN', 'issued', '', now()) RETURNING uuid`);
    await sql(statements.replace(/(?<=uuid = ')[^']+/, uuid));
    t.same(await sql("SELECT series FROM sales WHERE id = 2"), [{ series: "INV" }]);
    await rejects("UPDATE sales SET total = 999");
  }
});

test("a prefix can be generated from a company's id", async (t, books) => {
  const column = String(/prefix text GENERATED [^`]*/.exec(REFERENCE)).replaceAll("\\|", "|");
  await books.folio.updateConfig("c7:INV", FORMAT);
  const triggers = (TRIGGERS + KEEP_FINAL).replaceAll(".series", ".company_id");
  await books.db.query(`DROP TABLE IF EXISTS sales CASCADE; ${SALES}; ${MIGRATION}
    ALTER TABLE sales ADD company_id integer DEFAULT 7, ADD ${column}; ${triggers}
    INSERT INTO sales (status, final_at) VALUES ('issued', now())`);
  t.has(await books.command(...COMMAND.replace("prefix=series,", "").split(" "), "--once"), { code: 0 });
  t.has(await books.folio.status("c7:INV"), { currentCounter: 1 });
  await t.rejects(books.db.query("UPDATE sales SET company_id = 8"), /is final/);
});

test("an enum is numbered through a view, whose expression can be indexed", async (t, books) => {
  const prefix = String(/CASE series [^`]* END/.exec(REFERENCE));
  await books.folio.updateConfig("CN", FORMAT);
  await books.db.query(`CREATE TYPE kind AS ENUM ('INV', 'CN');
    CREATE TABLE notes (id uuid DEFAULT gen_random_uuid(), series kind, final_at timestamptz, dated date, number text);
    CREATE INDEX ON notes ((${prefix}), final_at, id) WHERE number <> '';
    CREATE VIEW to_number AS SELECT id, ${prefix} AS prefix, final_at, dated, number FROM notes;
    INSERT INTO notes (series, final_at) VALUES ('CN', now())`);
  await t.rejects(books.db.query("CREATE INDEX ON notes ((series::text))"), /IMMUTABLE/);
  t.has(await books.numberOnce({}, "to_number"), { code: 0 });
  t.match((await books.db.query("SELECT number FROM notes")).rows, [{ number: /^CN\d{4}-0001$/ }]);
});
