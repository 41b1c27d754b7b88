import { chmodSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { folio as commandLine } from "../../../cli/harness/command-line.js";
import { outputOf } from "../../../clients/language.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { until } from "../../../cluster/harness/wait.js";
import { Books } from "../../../docs/afterwards/books.js";
import * as existing from "../../../docs/afterwards/existing-table.js";
import { blocksOf, commandBlocksOf, root } from "../../../docs/page.js";
import { yearsAgo } from "../../../support/clock.js";
import { withoutPostgres } from "../../../support/postgres.js";

// Follows the pages on `folio number-rows` with their own statements and commands. test/clients/frameworks.ts has the
// frameworks.

const PAGE = "docs/number-rows.md";
const YEAR = yearsAgo(1);
const [tryIt = [], ...firstStart] = commandBlocksOf(PAGE);
const [newUser = ""] = blocksOf(PAGE, "sql");
const { SALES, NOT_FINAL: notFinal, ISSUE: issue } = existing;
const migration = existing.MIGRATION + existing.TRIGGERS;
const [, view = "", notify = ""] = blocksOf("docs/reference/number-rows.md", "sql");
const skip = withoutPostgres();

/** A database without tables, and a shell in which `folio` and `psql "$DATABASE_URL"` work. */
async function openDesk(t: Test) {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1 }));
  const { db, folder, server } = books;
  await db.query("DROP TABLE invoices");
  writeFileSync(join(folder, "folio"), `#!/bin/sh\nexec '${process.execPath}' '${cliEntry}' "$@"\n`);
  chmodSync(join(folder, "folio"), 0o755);
  const env = {
    ...books.env,
    PATH: `${folder}:${process.env["PATH"]}`,
    DATABASE_URL: `postgres:///${server.database}`,
  };
  const type = (line: string, changes = {}) => {
    const parameters = ["-ec", line.replace("npx folio-numbers", "folio")];
    return outputOf({ program: "sh", parameters, cwd: folder, env: { ...env, ...changes } });
  };
  return { books, db, type };
}

/** The table `sales` after the page's migration, and a function that numbers it as the command's own user. */
async function openSales(t: Test, oldRows = "") {
  const desk = await openDesk(t);
  await desk.db.query(`${SALES}; ${oldRows}; ${migration} CREATE ROLE numbering LOGIN; ${existing.GRANT}`);
  const numberOnce = (line = existing.COMMAND) =>
    commandLine(`${line} --once`, { ...desk.books.env, PGUSER: "numbering" });
  const numbers = async () =>
    (await desk.db.query("SELECT * FROM sales ORDER BY id")).rows.map((row) => row.invoice_no);
  return { ...desk, numberOnce, numbers };
}

t.test("the manual's first commands number an invoice in a new table", { skip }, async (t) => {
  const { books, db, type } = await openDesk(t);
  symlinkSync(join(root, "docs"), join(books.folder, "docs"));
  let output = "";
  for (const { line } of tryIt) output = await type(line);
  t.match(output, /^INV\d{4}-0001\n$/);

  await db.query(newUser + notify);
  const listener = await db.connect();
  const notified: unknown[] = [];
  await listener.on("notification", ({ payload }) => notified.push(payload)).query("LISTEN numbered");
  t.teardown(() => listener.release(true));
  await db.query("UPDATE invoices SET number = NULL");
  const id = await books.commit();
  t.has(await books.numberOnce({ PGUSER: "numbering" }), { code: 0 });
  await until(() => notified.length > 0);
  t.same(notified, [id], "a listener only hears of new numbers");
});

t.test("the manual's steps number a table with drafts, quotes and old numbers", { skip }, async (t) => {
  const { books, db, type, numbers } = await openSales(
    t,
    `INSERT INTO sales (status, invoice_no, invoice_date) VALUES
      ('paid', 'R-1041', NULL), ('paid', 'INV${YEAR}-0001', '${YEAR}-03-01'), ('cancelled', 'INV${YEAR}-0002', '${YEAR}-03-02'),
      ('issued', '', '${YEAR}-03-03'), ('draft', NULL, '${YEAR}-03-04'), ('quote', '', NULL), ('cancelled', NULL, NULL);
    UPDATE sales SET created_at = now() - interval '1 year' WHERE id = 1`,
  );
  await books.command("config", "delete", "INV");
  await db.query(issue, [5]);
  writeFileSync(join(books.folder, "export.sql"), existing.EXPORT);

  let user = {};
  for (const { line } of firstStart.flat()) {
    const output = await type(line.replace("number-rows invoices", existing.COMMAND), user);
    if (line.includes("keys create")) user = { FOLIO_API_KEY: /folio_[\w-]+/.exec(output)?.[0], PGUSER: "numbering" };
    if (line.includes("--dry-run")) t.has(JSON.parse(output), { missing_indexes: [], sequences: [{ waiting: 2 }] });
  }
  t.same((await numbers()).slice(3), [`INV${YEAR}-0003`, `INV${YEAR}-0004`, "", null]);

  const monthEnd = String(blocksOf(PAGE, "text")[0])
    .replaceAll("2026-12", `${YEAR}-03`)
    .replace(/close .*/, "$& --yes");
  await t.resolves(type(monthEnd), "the month closes");
  await t.resolves(type(monthEnd.replaceAll(`${YEAR}-03`, `${YEAR}-04`)), "so does a month without invoices");

  await db.query("INSERT INTO sales (status) VALUES ('sent')");
  const statuses = (await db.query(notFinal)).rows.map(({ status }) => status);
  t.same(statuses.sort(), ["cancelled", "quote", "sent"], "the query shows a status that doesn't set final_at");
});

t.test("the manual's line numbers a billing run in its order", { skip }, async (t) => {
  const { db, numberOnce, numbers } = await openSales(t);
  await db.query("INSERT INTO sales (status) SELECT 'draft' FROM generate_series(1, 100)");
  const inOneTransaction = Array.from({ length: 100 }, (_, place) => issue.replace("$1", String(place + 1)));
  await db.query(inOneTransaction.join(""));
  t.has(await numberOnce(), { code: 0 });
  const drawn = await numbers();
  t.same(drawn, drawn.toSorted());
});

t.test("an erased void number is replaced, unless the table has keep_final", { skip }, async (t) => {
  const { books, db, numberOnce, numbers } = await openSales(t, "INSERT INTO sales (status) VALUES ('issued')");
  const voidAndErase = async () => {
    await numberOnce();
    const [number] = await numbers();
    t.has(await books.command("void", "INV", number, "--reason", "cancelled"), { code: 0 });
    await db.query("UPDATE sales SET invoice_no = NULL, invoice_date = NULL");
    await numberOnce();
    return number;
  };
  await voidAndErase();
  t.match(await numbers(), [/-0002$/]);
  await db.query(existing.KEEP_FINAL);
  t.same([await voidAndErase()], await numbers());
  for (const change of ["UPDATE sales SET uuid = gen_random_uuid()", "UPDATE sales SET series = 'CN'"]) {
    await t.rejects(db.query(change), /is final/, change);
  }
});

t.test("the command reads a table with policies, and its view gives no other role access", { skip }, async (t) => {
  const { db, numberOnce, numbers } = await openSales(t, "INSERT INTO sales (status) VALUES ('issued')");
  await db.query(`ALTER TABLE sales ENABLE ROW LEVEL SECURITY;
    CREATE ROLE web; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO web`);
  t.match(await numberOnce(), { code: 2, stderr: /row-level security/ });
  await db.query("ALTER ROLE numbering BYPASSRLS");
  t.has(await numberOnce(), { code: 0 });

  const throughView = "number-rows folio_views.sales --touch updated_at";
  await db.query(`ALTER ROLE numbering NOBYPASSRLS; ${view}
    INSERT INTO sales (status, invoice_no, final_at) VALUES ('paid', 'R-1041', now()), ('issued', NULL, now())`);
  t.has(await numberOnce(throughView), { code: 0 });
  await t.rejects(db.query("SET LOCAL ROLE web; SELECT FROM folio_views.sales"), /permission denied for schema/);

  const widen = "ALTER TABLE sales ALTER invoice_no TYPE varchar(60);";
  await t.rejects(db.query(widen), /used by a view/);
  await db.query(`DROP VIEW folio_views.sales; ${widen} ${view.replace("CREATE SCHEMA folio_views;", "")}
    INSERT INTO sales (status, final_at) VALUES ('issued', now())`);
  t.has(await numberOnce(throughView), { code: 0 }, "it works again after the steps for a migration");
  t.match(await numbers(), [/-0001$/, "R-1041", /-0002$/, /-0003$/]);
});

t.test("a table that is partitioned by date is numbered if its invoices have their dates", { skip }, async (t) => {
  const { books, db } = await openDesk(t);
  await db.query(`CREATE TABLE invoices (id uuid DEFAULT gen_random_uuid(), prefix text, final_at timestamptz,
      dated date, number text) PARTITION BY RANGE (dated);
    CREATE TABLE last_year PARTITION OF invoices FOR VALUES FROM ('${YEAR}-01-01') TO ('${YEAR + 1}-01-01')`);
  await books.commit("INV", `${YEAR}-03-01`);
  t.has(await books.numberOnce(), { code: 0 });
  t.match(await books.invoices(), [{ number: `INV${YEAR}-0001` }]);
});
