import { join } from "node:path";
import t, { type Test } from "tap";
import { FolioTransactions, type UnsettledNumber } from "../../src/client/index.js";
import { ANY_TIME } from "../client/transactions/desk.js";
import { DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { yearsAgo } from "../support/clock.js";
import { withoutPostgres } from "../support/postgres.js";
import { Books, FORMAT, RECIPE, type Recipe } from "./afterwards/books.js";
import {
  exportList,
  exportsList,
  seesWhatIsMissing,
  survivesFailover,
  voidsLostInvoices,
} from "./afterwards/routine.js";
import { blocksOf } from "./page.js";

// Takes the manual's recipe to a month's close: alone, beside FolioTransactions, and after the switch from it.

const MAY = `${yearsAgo(1)}-05`;
const JUNE = `${yearsAgo(1)}-06`;

/** Commits an invoice of 1 June that draws its number, and fails to write it. @returns its id */
async function interrupted(t: Test, books: Books, recipe: Recipe, prefix: string): Promise<string> {
  const id = await books.commit(prefix, `${JUNE}-01`);
  await books.db.query("ALTER TABLE invoices ADD CONSTRAINT broken CHECK (number IS NULL) NOT VALID");
  await t.rejects(recipe.numberInvoice(id), /constraint "broken"/);
  await books.db.query("ALTER TABLE invoices DROP CONSTRAINT broken");
  return id;
}

/** Closes June, and expects this many invoices, no gap and no warning. */
async function closesCleanly(t: Test, books: Books, prefix: string, count: number): Promise<void> {
  const closed = await books.command("close", prefix, JUNE, "--hard", "--yes", "--folder", books.folder);
  t.equal(closed.code, 0);
  t.notMatch(closed.stderr, /confirmed/);
  const report = await books.command("report", prefix, JUNE);
  t.has(JSON.parse(report.stdout), { mode: "hard", in_use: count, void: 0, released: 0 });
  const verified = await books.command("verify", join(books.folder, `${prefix.replace(":", "@")}-${JUNE}.json`));
  t.has(JSON.parse(verified.stdout), { valid: true, checked_reports: 1 });
}

t.test("a month that was numbered afterwards closes cleanly", { skip: withoutPostgres() }, async (t) => {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }));
  const { db, folio } = books;
  const recipe = await books.load(t);
  const transactions = new FolioTransactions(folio, { clientId: "billing" });
  const lookUp = async ({ fullNumber, documentRef = "" }: UnsettledNumber) => {
    if ((await books.invoices()).some(({ number }) => number === fullNumber)) return "saved";
    return (await books.invoice(documentRef))?.number === null ? "pending" : "abandoned";
  };

  await t.test("the month closes for each of several companies", async (t) => {
    await folio.updateConfig("SALE", { ...FORMAT, perTenant: true });
    for (const tenant of ["acme", "globex"]) await folio.addTenant(tenant);
    for (const prefix of ["acme:SALE", "globex:SALE"]) {
      await interrupted(t, books, recipe, prefix);
      const id = await books.commit(prefix, `${JUNE}-02`);
      const clicks = await Promise.all([id, id, id.toUpperCase()].map(recipe.numberInvoice));
      t.same([...new Set(clicks)], [`SALE${yearsAgo(1)}-0002`], "simultaneous calls get one number");
      t.has(await books.reconcile(prefix), { code: 4 }, "reconcile finds the unwritten number");
      await books.numberOnce();
      t.has(await books.reconcile(prefix), { code: 0 });
      await closesCleanly(t, books, prefix, 2);
    }
  });

  await t.test("the switch from FolioTransactions voids no valid number, and the month closes", async (t) => {
    await folio.updateConfig("INV", { gapPolicy: "reuse" });
    // The old code's last four postings never reach their confirm.
    const documentDate = `${MAY}-31`;
    const saved = await transactions.begin().next("INV", { documentDate });
    await db.query("INSERT INTO invoices (prefix, number, dated) VALUES ('INV', $1, $2)", [
      saved.fullNumber,
      documentDate,
    ]);
    const abandoned = await transactions.begin().next("INV", { documentDate });
    const stored = await books.commit();
    const kept = await transactions.begin().next("INV", { documentDate, documentRef: stored });
    const rolledBack = transactions.begin();
    const released = await rolledBack.next("INV", { documentDate });
    await rolledBack.rolledBack();

    const waiting = await interrupted(t, books, recipe, "INV");
    await recipe.numberInvoice(await books.commit("INV", `${JUNE}-01`));
    const only = ({ fullNumber }: { fullNumber: string }) => [{ fullNumber }];
    const settle = () => transactions.settle("INV", lookUp, ANY_TIME);
    t.has(await settle(), { confirmed: only(saved), voided: only(abandoned), pending: only(kept), problems: [] });
    await books.numberOnce();
    t.has(await settle(), { confirmed: only(kept), voided: [], pending: [], problems: [] });
    await folio.updateConfig("INV", { gapPolicy: "keep" });

    t.has(await books.invoice(waiting), { number: released.fullNumber }, "a reused number is no longer the job's");
    t.has(await books.invoice(stored), { number: kept.fullNumber, dated: documentDate });
    t.has((await folio.gaps("INV")).gaps, [{ firstCounter: abandoned.counter, lastCounter: abandoned.counter }]);
    await closesCleanly(t, books, "INV", 2);
  });

  await t.test("the month closes in a series that is shared with a system that confirms", async (t) => {
    await folio.updateConfig("BOTH", { ...FORMAT, gapPolicy: "reuse" });
    const confirming = await books.load(t, RECIPE.replace("const { fullNumber", "await folio.confirm(drawn);\n$&"));
    const other = transactions.begin();
    await other.next("BOTH", { documentDate: `${JUNE}-01` });
    await other.committed();
    const id = await interrupted(t, books, confirming, "BOTH");
    t.has(await transactions.settle("BOTH", () => "abandoned", ANY_TIME), { voided: [], problems: [] });
    t.equal(await confirming.numberInvoice(id), `BOTH${yearsAgo(1)}-0002`);
    await closesCleanly(t, books, "BOTH", 2);
  });

  await t.test("the month closes if the command's numbers are confirmed from the exported list", async (t) => {
    await folio.updateConfig("LIST", FORMAT);
    const other = transactions.begin();
    await other.next("LIST", { documentDate: `${JUNE}-01` });
    await other.committed();
    await books.commit("LIST", `${JUNE}-01`);
    await books.numberOnce();
    await exportList(books, books.server, "shop.csv");
    const [, ...words] = String(blocksOf("docs/number-rows.md", "text").at(-1))
      .trim()
      .replaceAll("INV", "LIST")
      .split(" ");
    const list = join(books.folder, "shop.csv");
    t.has(await books.command(...words.map((word) => word.replace("shop.csv", list))), { code: 0 });
    await closesCleanly(t, books, "LIST", 2);
  });

  await t.test("folio reconcile and import read the manual's invoice export", (t) => exportsList(t, books, recipe));
  await t.test("the comparison passes an empty month, and finds a company without rows", (t) =>
    seesWhatIsMissing(t, books),
  );
  await t.test("folio void takes the lost invoices from a comparison", (t) => voidsLostInvoices(t, books));
  await t.test("reconcile finds the commits that one of two services lost in a failover", (t) =>
    survivesFailover(t, books),
  );
});
