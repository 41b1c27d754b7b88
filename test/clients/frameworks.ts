import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { cliEntry } from "../cluster/harness/folio-cluster.js";
import { DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { until } from "../cluster/harness/wait.js";
import { Books } from "../docs/afterwards/books.js";
import { startTimer } from "../docs/afterwards/contract.js";
import { COMMAND, GRANT, GUARD, LIST } from "../docs/afterwards/existing-table.js";
import { yearsAgo } from "../support/clock.js";
import { withoutPostgres } from "../support/postgres.js";
import { folio as commandLine } from "../tools/cli/harness/command-line.js";
import { django } from "./frameworks/django.js";
import { type Framework, migrationsIn, startSession } from "./frameworks/framework.js";
import { rails } from "./frameworks/rails.js";
import { typeorm } from "./frameworks/typeorm.js";

// Real applications follow docs/existing-table.md, with the page's own code. Not part of `npm test`, because TypeORM is
// a download.

const LAST_YEAR = yearsAgo(1);
const OLD_NUMBER = `INV${LAST_YEAR}-0001`;

type Session = ReturnType<typeof startSession>;

/** The application's `staleDraft` is this invoice, as it was before it was issued. */
async function keepsContents(t: Test, app: Session, sql: (text: string) => Promise<unknown[]>, id: string) {
  const invoice = () => sql(`SELECT * FROM sales WHERE id = ${id}`);
  const issued = await invoice();
  t.has(issued, [{ status: "issued", total: 100 }]);
  t.equal(await app.ask("save staleDraft"), "rejected", "a stale draft can't be saved over an issued invoice");
  t.equal(await app.ask("reprice staleDraft"), "rejected", "nor can one with another total");
  t.equal(await app.ask(`reprice issued ${id}`), "rejected", "the issued invoice's own total can't change");
  await t.rejects(sql(`DELETE FROM sales WHERE id = ${id}`), /DELETE is rejected/);
  t.same(await invoice(), issued, "every column of the invoice is as it was issued");
}

async function adoptsFolio(t: Test, framework: Framework): Promise<void> {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }));
  const sql = async (text: string) => (await books.db.query(framework.spell(text, '"'))).rows;
  const numberOf = async (id: string) => (await sql(`SELECT invoice_no AS n FROM sales WHERE id = ${id}`))[0].n;
  const list = join(books.folder, "sales.csv");
  // TypeORM also has its own name for final_at.
  const wordsOf = (line: string) => framework.spell(line.replace("--columns ", "$&final_at=final_at,")).split(" ");
  const outputOf = async (line: string) => {
    const { code, stdout, stderr } = await books.command(...wordsOf(line));
    if (code !== 0) throw new Error(stderr);
    return stdout;
  };
  const exportList = async () => writeFileSync(list, await outputOf(LIST));
  const reconcile = () => exportList().then(() => books.command("reconcile", "INV", list));

  const project = framework.project(join(books.folder, "application"));
  await project.create();
  let app = startSession(t, project.program);
  const [old, oldDraft] = [await app.ask("create old"), await app.ask("create draft")];
  await sql(`UPDATE sales SET status = 'paid', invoice_no = '${OLD_NUMBER}', invoice_date = '${LAST_YEAR}-03-01'
    WHERE id = ${old}`);
  await app.stop();

  await project.adopt();
  t.same(
    await sql("SELECT id::text FROM sales WHERE final_at IS NOT NULL"),
    [{ id: old }],
    "the migration makes the old invoice final, and not the draft",
  );
  await project.guard(await outputOf(GUARD));
  await sql(`CREATE ROLE numbering LOGIN; ${GRANT}`);
  await exportList();
  t.has(await books.command("import", "INV", list, "--write", "--reason", "numbered before Folio"), { code: 0 });

  app = startSession(t, project.program);
  const first = await app.ask("create first");
  await app.ask("issue first");
  t.equal(await app.ask(`show page ${first}`), "number pending");

  const words = wordsOf(COMMAND);
  const env = { ...books.env, PGUSER: "numbering" };
  const command = startTimer(t, { program: process.execPath, parameters: [cliEntry, ...words], env });
  const untilNumbered = async (id: string): Promise<string> => {
    await command.achieve(until(async () => (await numberOf(id)) !== null, { what: command.log }));
    return numberOf(id);
  };
  const number = await untilNumbered(first);
  t.equal(await app.ask(`show page ${first}`), number, "the page shows the number, also through Rails's cache");

  await app.ask("pay first");
  await app.ask("save first");
  t.equal(await numberOf(first), number, "stale saves don't erase an invoice's number");

  const copy = await app.ask(`copy copy ${old}`);
  await app.ask(`load staleDraft ${copy}`);
  await app.ask("issue copy");
  const copyNumber = await untilNumbered(copy);
  t.notMatch(copyNumber, `INV${LAST_YEAR}`, "a copy of last year's invoice is numbered in this year");

  /** Saves a new invoice, and then saves it again as paid, without having read its number. */
  const sell = async (name: string) => {
    const id = await app.ask(`create ${name}`);
    await app.ask(`issue ${name}`);
    const drawn = await untilNumbered(id);
    await app.ask(`pay ${name}`);
    t.equal(await numberOf(id), drawn, `${name} keeps its number`);
  };
  await sell("third");

  await keepsContents(t, app, sql, copy);
  await sell("fourth");
  await app.stop();

  const indexes = "SELECT indexname FROM pg_indexes WHERE tablename = 'sales' ORDER BY 1";
  const adopted = await sql(indexes);
  await project.widenAndRename();
  await project.addNote();
  t.notMatch(readFileSync(String(migrationsIn(project.migrations).at(-1)), "utf8"), /index|uuid/i);
  t.same(await sql(indexes), adopted, "later migrations keep the indexes");
  t.same(await sql(`SELECT state, note FROM sales WHERE id = ${old}`), [{ state: "paid", note: null }]);
  const widened = "SELECT FROM information_schema.columns WHERE table_name = 'sales' AND character_maximum_length = 60";
  t.equal((await sql(widened)).length, 1, "the number's column is wider");
  await t.rejects(sql(`UPDATE sales SET note = 'late' WHERE id = ${old}`), /is final/, "a new column is frozen");
  await books.db.query(await outputOf(GUARD.replace("--free status", "--free state")));
  app = startSession(t, project.program);
  await sell("fifth");
  t.equal(await app.ask(`reprice issued ${copy}`), "rejected", "the guard outlasts later migrations");

  t.same(
    await sql("SELECT id::text FROM sales WHERE invoice_no IS NULL"),
    [{ id: oldDraft }],
    "only a draft has no number",
  );
  t.has(await reconcile(), { code: 0 }, "Folio has issued exactly the table's numbers");
  t.has(await books.folio.status("INV"), { currentCounter: 5 });
  t.notMatch(command.log(), /index/i, "the command finds the indexes that it needs");
  const dryRun = await commandLine([...words, "--dry-run"], env);
  t.has(dryRun, { code: 0 });
  t.notMatch(dryRun.stdout + dryRun.stderr, /CREATE (UNIQUE )?INDEX/);
}

for (const framework of [django, rails, typeorm]) {
  const skip = withoutPostgres() || framework.skip;
  t.test(`an existing ${framework.name} application adopts folio number-rows`, { skip }, (t) =>
    adoptsFolio(t, framework),
  );
}
