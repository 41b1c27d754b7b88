import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { type Books, FORMAT } from "../../../docs/afterwards/books.js";
import * as existing from "../../../docs/afterwards/existing-table.js";
import { blocksOf, root } from "../../../docs/page.js";
import { yearsAgo } from "../../../support/clock.js";
import { commitMany, tableTests } from "./harness.js";

// The guard's behaviour in the database, its limits, and the manual's tables with other types.

const { SALES, MIGRATION, ISSUE, COMMAND, NAMES } = existing;
const PAGE = "docs/reference/number-rows.md";
const REFERENCE = readFileSync(join(root, PAGE), "utf8");
const test = tableTests("the guard protects a final invoice");

/** The table `sales` with one issued invoice of 100. Each test has its own sequence. */
async function openSales(t: Test, books: Books, prefix: string) {
  await books.folio.updateConfig(prefix, FORMAT);
  const sql = async (text: string) => (await books.db.query(text)).rows;
  await sql(`DROP TABLE IF EXISTS sales CASCADE; ${SALES}; ${MIGRATION}
    ALTER TABLE sales ADD pdf text, ADD note text, ADD qty int DEFAULT 1, ADD voided_at timestamptz;
    INSERT INTO sales (series, status) VALUES ('${prefix}', 'draft')`);
  await books.guard("sales", "--columns", NAMES, "--touch", "updated_at", "--free", "status", "--fill-once", "pdf");
  await books.db.query(ISSUE, [1]);
  const numberOnce = async () => t.has(await books.command(...COMMAND.split(" "), "--once"), { code: 0 });
  await numberOnce();
  const rejects = (text: string, error = /is final/) => t.rejects(sql(text), error, text);
  return { sql, rejects, numberOnce, invoice: async () => (await sql("SELECT * FROM sales WHERE id = 1"))[0] };
}

test("every column is frozen unless it was named, and the row can't be deleted", async (t, books) => {
  const { sql, rejects, invoice } = await openSales(t, books, "FROZEN");
  await sql("ALTER TABLE sales ADD sent_at timestamptz");
  const issued = await invoice();
  const changes = {
    final_at: "NULL",
    total: "999",
    qty: "NULL",
    note: "'late'",
    sent_at: "now()",
    series: "'CN'",
    uuid: "gen_random_uuid()",
    invoice_no: "'FROZEN-9'",
    invoice_date: "invoice_date + 5",
  };
  for (const [column, value] of Object.entries(changes)) {
    await rejects(`UPDATE sales SET ${column} = ${value}`, RegExp(`is final, so its ${column} cannot change`));
  }
  await rejects("UPDATE sales SET status = 'draft', total = 999, final_at = NULL, invoice_no = NULL");
  await rejects("DELETE FROM sales", /DELETE is rejected/);
  await rejects("TRUNCATE sales", /TRUNCATE is rejected/);
  t.same(await invoice(), issued);

  await sql(`INSERT INTO sales (status) VALUES ('draft');
    UPDATE sales SET total = 5 WHERE id = 2; DELETE FROM sales WHERE id = 2`);
  t.same(await sql("SELECT id FROM sales"), [{ id: 1 }], "a draft can be changed and deleted");
});

test("a stale save and a double click succeed, and the invoice keeps what it has", async (t, books) => {
  const { sql, rejects, invoice } = await openSales(t, books, "STALE");
  await sql("UPDATE sales SET pdf = 'one.pdf'");
  const issued = await invoice();
  for (const empty of ["NULL", "''"]) {
    await sql(
      `UPDATE sales SET status = 'paid', final_at = now(), invoice_no = ${empty}, invoice_date = NULL, pdf = ${empty}`,
    );
    t.same(await invoice(), { ...issued, status: "paid" });
  }
  await rejects("UPDATE sales SET pdf = 'two.pdf'");
  await t.resolves(sql("UPDATE sales SET note = ''"), "a form may turn NULL into an empty text");
});

test("a void invoice stays void", async (t, books) => {
  const { sql, rejects, invoice } = await openSales(t, books, "VOID");
  await sql("UPDATE sales SET voided_at = now()");
  const voided = await invoice();
  await rejects("UPDATE sales SET voided_at = NULL, invoice_no = NULL, invoice_date = NULL", /its voided_at cannot/);
  await sql("UPDATE sales SET voided_at = now() + interval '1 day'");
  t.same(await invoice(), voided);
});

test("an invoice that still waits is protected, except for its date", async (t, books) => {
  const { sql, rejects } = await openSales(t, books, "WAITS");
  await sql("INSERT INTO sales (status, final_at, invoice_date) VALUES ('issued', now(), '1999-01-01')");
  await rejects("DELETE FROM sales WHERE id = 2", /DELETE is rejected/);
  await rejects("UPDATE sales SET total = 999 WHERE id = 2");
  for (const day of ["2000-01-01", null]) {
    const update = "UPDATE sales SET invoice_date = $1 WHERE id = 2 RETURNING invoice_date::text AS day";
    t.same((await books.db.query(update, [day])).rows, [{ day }]);
  }
});

test("a table's guard checks the changes of other triggers, and survives migrations", async (t, books) => {
  const { sql, rejects, numberOnce } = await openSales(t, books, "OWN");
  await sql(`CREATE FUNCTION set_total() RETURNS trigger LANGUAGE plpgsql AS
      $$ BEGIN NEW.total = 100 * NEW.qty; RETURN NEW; END $$;
    CREATE TRIGGER set_total BEFORE UPDATE ON sales FOR EACH ROW EXECUTE FUNCTION set_total()`);
  await books.guard("sales", "--columns", NAMES, "--touch", "updated_at", "--free", "status,qty");
  await rejects("UPDATE sales SET qty = 9", /its total cannot change/);
  await sql(`DROP FUNCTION set_total CASCADE; ALTER TABLE sales DROP pdf CASCADE, DROP total CASCADE, ALTER invoice_no TYPE text;
    ALTER TABLE sales RENAME note TO remark`);
  await rejects("UPDATE sales SET remark = 'late'");
  await numberOnce();
});

test("folio.allow frees what it names, for one transaction", async (t, books) => {
  await books.db.query(`ALTER TABLE invoices ADD customer_id int DEFAULT 8, ADD note text, ADD "net sum" int`);
  await books.commit();
  await books.db.query(String(blocksOf(PAGE, "sql")[0]));
  t.same((await books.db.query("SELECT customer_id, note FROM invoices")).rows, [{ customer_id: 7, note: "merged" }]);
  await t.rejects(books.db.query("UPDATE invoices SET note = 'again'"), /is final/);
  const allowing = (names: string, change: string) => books.db.query(`SET LOCAL folio.allow = '${names}'; ${change}`);
  await t.rejects(allowing("note", "UPDATE invoices SET customer_id = 1"), /is final/);
  await t.rejects(allowing("TRUNCATE", "DELETE FROM invoices"), /DELETE is rejected/);
  await allowing("note, net sum", `UPDATE invoices SET "net sum" = 1`);
  await allowing("DELETE,TRUNCATE", "DELETE FROM invoices");
  t.same(await books.invoices(), []);
});

test("an update doesn't store a large value again", async (t, books) => {
  await books.db.query(`ALTER TABLE invoices ADD scan bytea, ALTER scan SET STORAGE EXTERNAL;
    INSERT INTO invoices (prefix, final_at, scan) VALUES ('INV', now(), convert_to(repeat('x', 200000), 'UTF8'))`);
  const [{ toast }] = (
    await books.db.query("SELECT reltoastrelid::regclass AS toast FROM pg_class WHERE relname = 'invoices'")
  ).rows;
  const chunks = async () => (await books.db.query(`SELECT DISTINCT chunk_id FROM ${toast}`)).rows;
  const before = await chunks();
  t.equal(before.length, 1);
  t.has(await books.numberOnce(), { code: 0 });
  await books.db.query("UPDATE invoices SET voided_at = now()");
  t.same(await chunks(), before);
});

test("a row whose json the guard can't read waits alone, with its cause", async (t, books) => {
  await books.db.query("ALTER TABLE invoices ADD lines json");
  const insert = "INSERT INTO invoices (prefix, final_at, lines) VALUES ('INV', now(), $1) RETURNING id";
  const [{ id }] = (await books.db.query(insert, [JSON.stringify("a\u0000b")])).rows;
  await commitMany(books, 4);
  const { stdout, stderr } = await books.numberOnce();
  t.same(JSON.parse(stdout), { numbered: 4, waiting: 1 });
  t.match(stderr, RegExp(`1 row is waiting, ${id}: .*can't read a json column that has \\\\u0000`));
});

test("its limits are those of the reference", async (t, books) => {
  const { sql, rejects, invoice } = await openSales(t, books, "LIMIT");
  await rejects(
    "INSERT INTO sales (status, final_at, total) VALUES ('issued', now(), NULL); UPDATE sales SET total = 100",
  );
  await sql("UPDATE sales SET status = 'draft'; ALTER TABLE sales ALTER total TYPE int USING 7");
  t.match(await invoice(), { status: "draft", final_at: Date, total: 7 });
  await rejects("ALTER TABLE sales ALTER final_at TYPE timestamp", /used in a trigger definition/);

  await sql(`DROP TABLE invoices;
    CREATE TABLE invoices (id uuid, prefix text, final_at timestamptz, dated date, number text) PARTITION BY LIST (dated);
    CREATE TABLE undated PARTITION OF invoices FOR VALUES IN (NULL); CREATE TABLE others PARTITION OF invoices DEFAULT;
    INSERT INTO invoices (final_at) VALUES (now())`);
  await books.guard("invoices", "--free", "");
  await rejects("UPDATE invoices SET dated = current_date", /DELETE is rejected/);
  await t.resolves(sql("TRUNCATE undated"));
});

test("a draft of last year gets last year's number, unless issuing sets or clears its date", async (t, books) => {
  const { sql, numberOnce } = await openSales(t, books, "LATE");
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

test("the manual's repair of a prefix works on an existing table", async (t, books) => {
  const repair = existing.onSales(String(blocksOf("docs/reference/documents.md", "sql")[0]));
  const { sql } = await openSales(t, books, "REPAIR");
  const [{ uuid }] = await sql(`INSERT INTO sales (series, status, invoice_no, final_at)
    VALUES ('IVN', 'issued', '', now()) RETURNING uuid`);
  await sql(repair.replace(/(?<=uuid = ')[^']+/, uuid));
  t.same(await sql("SELECT series FROM sales WHERE id = 2"), [{ series: "INV" }]);
});

test("a prefix can be generated from a company's id, which then can't be free", async (t, books) => {
  const column = String(/prefix text GENERATED [^`]*/.exec(REFERENCE)).replaceAll("\\|", "|");
  await books.folio.updateConfig("c7:INV", FORMAT);
  await books.db.query(`DROP TABLE IF EXISTS sales CASCADE; ${SALES}; ${MIGRATION}
    ALTER TABLE sales ADD company_id integer DEFAULT 7, ADD ${column};
    INSERT INTO sales (status, final_at) VALUES ('issued', now())`);
  const columns = ["--columns", NAMES.replace("prefix=series,", "")];
  t.match(await books.command("table", "guard", "sales", ...columns, "--free", "company_id"), {
    code: 2,
    stderr: "company_id must stay protected",
  });
  await books.guard("sales", ...columns, "--free", "status");
  t.has(await books.command("number-rows", "sales", ...columns, "--once"), { code: 0 });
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
  await books.guard("to_number", "--free", "");
  t.has(await books.numberOnce({}, "to_number"), { code: 0 });
  t.match((await books.db.query("SELECT number FROM notes")).rows, [{ number: /^CN\d{4}-0001$/ }]);
});
