import t from "tap";
import { outputOf } from "../clients/language.js";
import { DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { yearsAgo } from "../support/clock.js";
import { pgBouncer, withoutPgBouncer, withoutPostgres } from "../support/postgres.js";
import { Books, FORMAT, RECIPE, TRUNCATE_INVOICES } from "./afterwards/books.js";
import { datesInSequenceZone, skipsStuckInvoices, survivesCrash } from "./afterwards/contract.js";
import { djangoApp, goTimer, withoutDjango, withoutGo } from "./afterwards/other-timers.js";
import { blocksOf, compiledProgram } from "./page.js";

// test/clients/prisma.ts has the example for Prisma, and test/clients/examples.ts those for REST.

t.test("the examples number committed invoices", { skip: withoutPostgres() }, async (t) => {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }));
  const program = await compiledProgram(t, RECIPE, books.addresses);

  await t.test("the pg example works behind PgBouncer in transaction mode", { skip: withoutPgBouncer() }, async (t) => {
    const { db, numberInvoice } = await books.loadCompiled(t, program);
    Object.assign(db.options, await pgBouncer(t, books.server));
    t.match(await numberInvoice(await books.commit()), /^INV/);
    await t.rejects(numberInvoice((await books.commitLocked(t)).id), /lock timeout/);
    t.same((await db.query("SHOW lock_timeout")).rows, [{ lock_timeout: "0" }], "the shared connection has no timeout");
  });

  await t.test("the Django example waits for the commit and survives a crash", { skip: withoutDjango }, async (t) => {
    await books.folio.updateConfig("EDITED", FORMAT);
    const app = djangoApp(t, books);
    t.match(await outputOf(app), /^Ran 4 tests .*\n\nOK$/m);
    const timer = { ...app, parameters: [...app.parameters, "timer"] };
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);
    await datesInSequenceZone(t, books, timer);
  });

  await t.test("the Go example survives a crash and skips stuck invoices", { skip: withoutGo }, async (t) => {
    const timer = await goTimer(books);
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);
    await datesInSequenceZone(t, books, timer);
  });

  const recipe = await books.loadCompiled(t, program);

  await t.test("the pg example and the command send the same columns, in any DateStyle", async (t) => {
    await books.db.query(`${TRUNCATE_INVOICES}; ALTER TABLE invoices ADD site text DEFAULT 'SG'`);
    t.teardown(() => books.db.query("ALTER TABLE invoices DROP site"));
    const german = await books.loadCompiled(t, program);
    Object.assign(german.db.options, { options: "-c DateStyle=German" });
    const dated = `${yearsAgo(1)}-02-03`;
    const id = await books.commit("INV", dated);
    await books.db.query("ALTER TABLE invoices ADD CONSTRAINT broken CHECK (number IS NULL)");
    await t.rejects(german.numberInvoice(id), /constraint "broken"/);
    await books.db.query("ALTER TABLE invoices DROP CONSTRAINT broken");
    const [number] = (await books.folio.find("INV", id))?.fullNumbers ?? [];
    t.has(await books.numberOnce(), { code: 0 });
    t.has(await books.invoice(id), { number, dated });
  });

  await t.test("the manual's repair frees an invoice that drew an old invoice's number", async (t) => {
    await books.folio.updateConfig("OLD", { template: "{PREFIX}-{SEQ:4}" });
    await books.db.query(`${TRUNCATE_INVOICES}; INSERT INTO invoices (prefix, final_at, number)
      SELECT 'OLD', now(), 'OLD-000' || counter FROM generate_series(1, 5) counter`);
    const id = await books.commit("OLD");
    await t.rejects(recipe.numberInvoice(id), /invoices_numbered/);
    t.has(await books.command("reset", "OLD", "OLD-0005", "--reason", "the last old number"), { code: 0 });
    t.has(await books.command("void", "OLD", "OLD-0001", "--reason", "an old invoice has it"), { code: 0 });
    t.equal(await recipe.numberInvoice(id), "OLD-0006");
  });

  await t.test("the table's guard protects a final invoice", async (t) => {
    const id = await books.commit();
    const refuses = (sql: string) => t.rejects(books.db.query(`${sql} WHERE id = $1`, [id]), /is final/, sql);
    await t.rejects(books.db.query("DELETE FROM invoices WHERE id = $1", [id]), /DELETE is rejected/);
    for (const change of ["prefix = 'CN'", "id = gen_random_uuid()", "final_at = NULL"])
      await refuses(`UPDATE invoices SET ${change}`);
    await recipe.numberInvoice(id);
    await refuses("UPDATE invoices SET number = 'INV-other'");
  });

  await t.test("the table's guard keeps what a stale save would erase", async (t) => {
    const id = await books.commit("INV", `${yearsAgo(1)}-02-03`);
    const change = async (set: string) =>
      (await books.db.query(`UPDATE invoices SET ${set} WHERE id = $1 RETURNING *`, [id])).rows[0];
    await t.rejects(change("final_at = NULL, dated = NULL"), /is final/, "a stale draft is rejected");
    t.has(await change("dated = NULL"), { dated: null }, "a waiting invoice's date can be cleared");
    await recipe.numberInvoice(id);
    const numbered = await change("voided_at = NULL");
    for (const set of ["number = NULL", "number = ''", "dated = NULL", "number = NULL, dated = NULL"]) {
      t.same(await change(set), numbered, set);
    }
    await t.rejects(
      change(`dated = '${yearsAgo(1)}-02-04', number = NULL`),
      /is final/,
      "a numbered row keeps its date",
    );
  });

  await t.test("the manual's query counts the overdue invoices", async (t) => {
    await books.db.query(`${TRUNCATE_INVOICES}; INSERT INTO invoices (prefix, final_at, number) VALUES
      ('INV', now() - interval '11 minutes', NULL), ('INV', now() - interval '11 minutes', ''),
      ('INV', now() - interval '11 minutes', 'INV-1'), ('INV', now(), NULL), ('INV', NULL, NULL)`);
    const [overdue = ""] = blocksOf("docs/documents.md", "sql");
    t.same((await books.db.query(overdue)).rows, [{ count: "2" }]);
  });
});
