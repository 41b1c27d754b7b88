import type { Test } from "tap";
import { blocksOf, exampleOf } from "../page.js";
import { type Books, FORMAT, type Recipe } from "./books.js";

// The checks of the pg example's timer, which numbers a page of invoices at a time.

const PAGE_LENGTH = 250;

/** Empties the table, and commits this many invoices with the same `final_at`. @returns their ids in the timer's order */
async function backlog({ db }: Books, count: number, prefix = "INV"): Promise<readonly string[]> {
  await db.query("TRUNCATE invoices");
  await db.query("INSERT INTO invoices (prefix, final_at) SELECT $1, now() FROM generate_series(1, $2)", [
    prefix,
    count,
  ]);
  return (await db.query("SELECT id FROM invoices ORDER BY id")).rows.map(({ id }) => id);
}

async function waiting(books: Books): Promise<readonly string[]> {
  return (await books.invoices()).filter(({ number }) => number === null).map(({ id }) => id);
}

/** Runs the timer once. @returns the messages that it reported, by invoice */
async function runOnce(recipe: Recipe): Promise<Record<string, string>> {
  const reported: Record<string, string> = {};
  await recipe.numberWaiting((id, error) => {
    reported[id] = error.message;
  });
  return reported;
}

/** Does something between one invoice's draw and its write. */
function afterDrawOf(t: Test, { folio }: Recipe, id: string | undefined, act: () => Promise<unknown>): void {
  const next = folio.next.bind(folio);
  t.capture(folio, "next", async (...[prefix, options]: Parameters<typeof next>) => {
    const drawn = await next(prefix, options);
    if (options?.documentRef === id) await act();
    return drawn;
  });
}

/** The manual's statements that change a final invoice's prefix to INV. */
function repair({ db }: Books, id: string | undefined): Promise<unknown> {
  return db.query(
    blocksOf("docs/reference/documents.md", "sql")
      .join("")
      .replace(/(?<=id = ')[^']+/, String(id)),
  );
}

export async function clearsBacklog(t: Test, books: Books, recipe: Recipe): Promise<void> {
  await backlog(books, 2 * PAGE_LENGTH + 1);
  const queries = t.capture(recipe.db, "query", recipe.db.query);
  t.same(await runOnce(recipe), {});
  t.same(await waiting(books), []);
  const [select, update, ...others] = queries().map(({ args }) => args as unknown as [string, unknown[]]);
  t.equal(others.length, 4, "each of the three pages takes two statements");

  const numbered = "INSERT INTO invoices (prefix, number) SELECT 'INV', n FROM generate_series(1, 500) n";
  const statistics = {
    "no statistics": "",
    "those of an empty table": "ANALYZE invoices",
    "those of an emptied table": `${numbered}; DELETE FROM invoices; ANALYZE invoices`,
    "those of a table without waiting invoices": `${numbered}; ANALYZE invoices`,
  };
  for (const [name, analyse] of Object.entries(statistics)) {
    await books.db.query(`DROP TABLE invoices; ${exampleOf("number-afterwards.sql")}
      ALTER TABLE invoices SET (autovacuum_enabled = false); ${analyse};
      INSERT INTO invoices (prefix, final_at) SELECT 'INV', now() FROM generate_series(1, 20000)`);
    const planOf = async ([sql, values]: [string, unknown[]] = ["", []]) =>
      (await books.db.query(`EXPLAIN ${sql}`, values)).rows.map((row) => row["QUERY PLAN"]).join("\n");
    t.notMatch(await planOf(select), /Sort|Seq Scan|Bitmap/, `with ${name}, reading a page follows the index`);
    t.notMatch(await planOf(update), /Seq Scan|invoices_(?!pkey|\d)/, `with ${name}, saving it uses the primary key`);
  }
}

export async function sharesBacklog(t: Test, books: Books, recipe: Recipe): Promise<void> {
  await books.folio.updateConfig("MANY", FORMAT);
  await backlog(books, PAGE_LENGTH + 50, "MANY");
  t.same(await Promise.all([recipe, recipe, recipe].map(runOnce)), [{}, {}, {}], "no timer reports the others' work");
  t.same(await waiting(books), []);
  t.has(await books.folio.status("MANY"), { currentCounter: PAGE_LENGTH + 50 });
  t.has(await books.reconcile("MANY"), { code: 0 });
}

export async function readsEachPageLate(t: Test, books: Books, recipe: Recipe): Promise<void> {
  const ids = await backlog(books, PAGE_LENGTH + 1);
  const cancelled = String(ids.at(-1));
  afterDrawOf(t, recipe, ids[0], async () => {
    const fullNumber = await recipe.numberInvoice(cancelled);
    await books.folio.void({ prefix: "INV", fullNumber }, { reason: "cancelled" });
  });
  t.same(await runOnce(recipe), {});
  t.equal(await books.folio.find("INV", cancelled), undefined);
}

export async function savesOthers(t: Test, books: Books, recipe: Recipe): Promise<void> {
  await t.test("a row that another transaction refers to waits for the next run", async (t) => {
    const [locked] = await backlog(books, 3);
    const holder = await books.db.connect();
    t.teardown(() => holder.release(true));
    // A foreign key takes this lock. With an ORM's plain unique constraint, it blocks a change of the number.
    await holder.query("ALTER TABLE invoices ADD CONSTRAINT plain UNIQUE (prefix, number)");
    await holder.query(`BEGIN; SELECT FROM invoices WHERE id = '${locked}' FOR KEY SHARE`);
    t.same(await runOnce(recipe), {});
    t.same(await waiting(books), [locked]);
    await t.rejects(recipe.numberInvoice(String(locked)), /lock timeout/);
    await holder.query("ROLLBACK; ALTER TABLE invoices DROP CONSTRAINT plain");
    await runOnce(recipe);
    t.same(await waiting(books), [], "the next run numbers it");
  });

  await t.test("the timer reports an invoice that it can't save, and saves the others", async (t) => {
    const [, broken] = await backlog(books, 3);
    await books.db.query(`ALTER TABLE invoices ADD CONSTRAINT broken CHECK (number IS NULL OR id <> '${broken}')`);
    t.match(await runOnce(recipe), { [String(broken)]: 'constraint "broken"' });
    t.same(await waiting(books), [broken]);
    await books.db.query("ALTER TABLE invoices DROP CONSTRAINT broken");
  });

  await t.test("a row whose prefix changed after its draw is reported, and keeps waiting", async (t) => {
    await books.folio.updateConfig("CN", FORMAT);
    const [moved] = await backlog(books, 3, "CN");
    afterDrawOf(t, recipe, moved, () => repair(books, moved));
    t.match(await runOnce(recipe), { [String(moved)]: "was changed after it drew CN" });
    t.same(await waiting(books), [moved]);
  });
}

export async function setsRejectedAside(t: Test, books: Books, recipe: Recipe): Promise<void> {
  await books.folio.updateConfig("SALE", { ...FORMAT, perTenant: true });
  await books.folio.addTenant("acme");
  await books.folio.suspendTenant("acme", { reason: "unpaid bills" });
  await backlog(books, PAGE_LENGTH + 1, "acme:SALE");
  const mistyped = await books.commit("IVN");
  await books.commit();
  const log = t.capture(console, "error");
  const timeouts = t.capture(globalThis, "setTimeout", setTimeout);
  await recipe.numberWaiting();
  const lines = log().map(({ args }) => args.join(" "));
  t.equal(lines.filter((line) => /^invoice \S+ is still waiting: .*$/.test(line)).length, PAGE_LENGTH + 2);
  t.equal((await waiting(books)).length, PAGE_LENGTH + 2, "the invoice behind them has its number");

  const draws = t.capture(recipe.folio, "next", recipe.folio.next);
  await recipe.numberWaiting();
  t.same([draws().length, log().length], [0, 0], "the next run neither tries nor logs them");

  await books.folio.resumeTenant("acme", { reason: "paid" });
  t.has(await books.command("find", "IVN", "--document-ref", mistyped), { code: 3 });
  await repair(books, mistyped);
  await t.rejects(books.db.query("DELETE FROM invoices"), /is final/, "the repair turns the trigger on again");
  for (const { args } of timeouts()) if (args[1] === 60_000) args[0]();
  await recipe.numberWaiting();
  t.same(await waiting(books), [], "a minute later, they are numbered");
}

export async function needsDated(t: Test, books: Books, recipe: Recipe): Promise<void> {
  const [id = ""] = await backlog(books, 1);
  const next = recipe.folio.next.bind(recipe.folio);
  t.capture(recipe.folio, "next", async (...call: Parameters<typeof next>) => ({
    ...(await next(...call)),
    dated: undefined,
  }));
  await t.rejects(recipe.numberInvoice(id), /needs version 0\.20\.0/);
  t.match(await runOnce(recipe), { [id]: "needs version 0.20.0" });
  t.has(await books.invoice(id), { number: null, dated: null });
}
