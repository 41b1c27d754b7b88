import { chmodSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { outputOf } from "../../../clients/language.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { DEFAULT_CREATION, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { until } from "../../../cluster/harness/wait.js";
import { Books } from "../../../docs/afterwards/books.js";
import * as existing from "../../../docs/afterwards/existing-table.js";
import { blocksOf, commandBlocksOf, root } from "../../../docs/page.js";
import { yearsAgo } from "../../../support/clock.js";
import { withoutPostgres } from "../../../support/postgres.js";
import { folio as commandLine } from "../harness/command-line.js";

// Follows the pages on `folio number-rows` with their own statements and commands. test/clients/frameworks.ts has the
// frameworks.

const PAGE = "docs/number-rows.md";
const YEAR = yearsAgo(1);
const [tryIt = [], runOnce = []] = commandBlocksOf(PAGE);
const [newUser = ""] = blocksOf(PAGE, "sql");
const { SALES, NOT_FINAL: notFinal, ISSUE: issue } = existing;
const [, view = "", notify = ""] = blocksOf("docs/reference/number-rows.md", "sql");
const skip = withoutPostgres();

/** A database without tables, and a shell in which `folio` and `psql -d "$DATABASE_URL"` work. */
async function openDesk(t: Test) {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }));
  const { db, folder, server } = books;
  await db.query("DROP TABLE invoices");
  writeFileSync(join(folder, "folio"), `#!/bin/sh\nexec '${process.execPath}' '${cliEntry}' "$@"\n`);
  chmodSync(join(folder, "folio"), 0o755);
  const env = {
    ...books.env,
    PATH: `${folder}:${process.env["PATH"]}`,
    DATABASE_URL: `postgres:///${server.database}`,
    NAMES: existing.NAMES,
    // psql then ignores the options that follow a database's name.
    POSIXLY_CORRECT: "1",
  };
  const type = (line: string, changes = {}) => {
    const parameters = ["-ec", line.replace("npx folio-numbers", "folio")];
    return outputOf({ program: "sh", parameters, cwd: folder, env: { ...env, ...changes } });
  };
  return { books, db, type };
}

/** The table `sales` after the page's migrations, and a function that numbers it as the command's own user. */
async function openSales(t: Test, oldRows = "") {
  const desk = await openDesk(t);
  await desk.db.query(`${SALES}; ${oldRows}; ${existing.MIGRATION} CREATE ROLE numbering LOGIN; ${existing.GRANT}`);
  await desk.books.guard(...(existing.GUARD.split(" ").slice(2) as [string]));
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
  t.match(await type(String(runOnce[0]?.line), { PGUSER: "numbering" }), '"numbered": 1');
  await until(() => notified.length > 0);
  t.same(notified, [id], "a listener only hears of new numbers");
});

/** Takes the checklist's steps up to the migrations, on a table with these rows. */
async function migrate(t: Test, rows: string) {
  const desk = await openDesk(t);
  await desk.books.command("config", "delete", "INV");
  await desk.db.query(`${SALES}; ${rows}; ${existing.MIGRATION}`);
  await desk.type(existing.script(/^folio table guard/) + existing.script(/-f guard.sql/));
  return {
    ...desk,
    /** Types a block whose old year is the one before last. */
    follow: (pattern: RegExp) =>
      desk.type(existing.script(pattern).replace(" 2025 --hard", ` ${YEAR - 1} --hard --yes`)),
    /** Takes the last steps, with the key in this output. @returns the dry run's report, and the numbers */
    async start(output: string) {
      const user = { FOLIO_API_KEY: /folio_[\w-]+/.exec(output)?.[0], PGUSER: "numbering" };
      const dryRun = JSON.parse(await desk.type(existing.script(/--dry-run/), user));
      await desk.type(`folio ${existing.COMMAND} --once`, user);
      const { rows } = await desk.db.query("SELECT invoice_no FROM sales ORDER BY id");
      return { dryRun, numbers: rows.map((row) => row.invoice_no) };
    },
  };
}

t.test("the checklist has at most eight steps", async (t) => {
  const steps = readFileSync(join(root, existing.PAGE), "utf8").match(/(?<=^\*\*)\d+(?=\. )/gm);
  t.same(steps, ["1", "2", "3", "4", "5", "6", "7", "8"]);
});

t.test("the checklist's path for tenants numbers each tenant's invoices", { skip }, async (t) => {
  const { db, type, follow, start } = await migrate(
    t,
    `INSERT INTO sales (series, status, invoice_no, invoice_date) VALUES
      ('acme:INV', 'paid', 'INV${YEAR}-0001', '${YEAR}-03-01'), ('globex:INV', 'paid', 'INV${YEAR}-0007', '${YEAR}-03-01'),
      ('acme:INV', 'issued', NULL, '${YEAR}-03-02'), ('globex:INV', 'issued', NULL, '${YEAR}-03-02')`,
  );
  const output = await follow(/--per-tenant/);
  await type(existing.script(/CREATE ROLE/).replace(/^folio keys.*/m, ""));
  await follow(/tenants add/);
  await db.query(
    `INSERT INTO sales (series, status, invoice_date, final_at) VALUES ('initech:INV', 'issued', '${YEAR}-03-02', now())`,
  );
  t.same((await start(output)).numbers.slice(2), [`INV${YEAR}-0002`, `INV${YEAR}-0008`, `INV${YEAR}-0001`]);
});

t.test("the checklist numbers a table with drafts, quotes and old numbers", { skip }, async (t) => {
  const { books, db, type, follow, start } = await migrate(
    t,
    `INSERT INTO sales (status, invoice_no, invoice_date) VALUES
      ('paid', 'R-1041', NULL), ('paid', 'INV${YEAR}-0001', '${YEAR}-03-01'), ('cancelled', 'INV${YEAR}-0002', '${YEAR}-03-02'),
      ('issued', '', '${YEAR}-03-03'), ('draft', 'DRAFT-5', '${YEAR}-03-04'), ('quote', '', NULL), ('cancelled', NULL, NULL),
      ('paid', 'INV${YEAR - 1}-0001', '${YEAR - 1}-12-01');
    UPDATE sales SET created_at = now() - interval '1 year' WHERE id IN (1, 8)`,
  );
  await db.query(issue, [5]);
  for (const step of [/config set/, /folio import/, /folio close/]) await follow(step);
  t.match(await books.command("periods", "list", "INV"), { stdout: '"mode": "hard"' });
  const { dryRun, numbers } = await start(await follow(/CREATE ROLE/));
  t.has(dryRun, { missing_indexes: [], guard_problem: null, sequences: [{ waiting: 2 }] });
  t.same(numbers.slice(3, 7), [`INV${YEAR}-0003`, `INV${YEAR}-0004`, "", null]);

  const monthEnd = String(blocksOf(PAGE, "text")[0])
    .replace("table list invoices", existing.LIST)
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
  await books.guard("invoices", "--free", "");
  await books.commit("INV", `${YEAR}-03-01`);
  t.has(await books.numberOnce(), { code: 0 });
  t.match(await books.invoices(), [{ number: `INV${YEAR}-0001` }]);
});
