// An invoicing service for several companies, on PostgreSQL. Each company is a tenant with its own numbers.
// Create the tables with invoices.sql. pg reads PGHOST, PGUSER and so on, and FOLIO_API_KEY must be an operator's key.
import { FolioClient, type UnconfirmedNumbers, type UnconfirmedPage } from "folio-numbers";
import pg from "pg";

export const folio = new FolioClient({
  addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"],
  apiKey: process.env.FOLIO_API_KEY,
});
export const db = new pg.Pool();
// An idle connection was lost: the pool opens another one.
db.on("error", (error) => console.error(error.message));

export async function inTransaction<Result>(work: (transaction: pg.PoolClient) => Promise<Result>): Promise<Result> {
  const transaction = await db.connect();
  // Without a listener, a connection that ends between two queries would end the program. The next query fails instead.
  const ignore = () => undefined;
  transaction.on("error", ignore);
  try {
    await transaction.query("BEGIN");
    const result = await work(transaction);
    await transaction.query("COMMIT");
    transaction.off("error", ignore).release();
    return result;
  } catch (error) {
    // PostgreSQL rolls back when the connection ends, whatever state it is in.
    transaction.release(true);
    throw error;
  }
}

// Companies

/** Defines the sequence that each company gets a copy of. With `tenantRequired`, a mistyped company gets no numbers. */
export async function setUp(): Promise<void> {
  const format = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" };
  await folio.updateConfig("INV", { ...format, perTenant: true, tenantRequired: true, documentRequired: true });
}

/** Signs a company up. Folio comes first, so that every saved company can draw. After an error, call it again. */
export async function signUp(company: string, name: string): Promise<void> {
  await folio.addTenant(company);
  await db.query("INSERT INTO companies (id, name) VALUES ($1, $2) ON CONFLICT (id) DO NOTHING", [company, name]);
}

// Invoices

export interface Draft {
  /** A UUID that was created when the form was shown, so a double click or a reload sends the same one. */
  readonly id: string;
  readonly amount: string;
  /** YYYY-MM-DD; today if omitted. */
  readonly dated?: string;
}

/** Saves a draft in its own transaction, so that its id survives a rollback of `issue`. */
export async function saveDraft(company: string, { id, amount, dated }: Draft): Promise<void> {
  const insert = `INSERT INTO invoices (id, company, amount, dated) VALUES ($1, $2, $3, coalesce($4, current_date))
    ON CONFLICT (id) DO NOTHING`;
  await db.query(insert, [id, company, amount, dated]);
}

/** Gives a saved draft its number; undefined if there is no such invoice. After an error, call it again. */
export function issue(company: string, id: string): Promise<string | undefined> {
  return inTransaction(async (transaction) => {
    const select = "SELECT number, dated::text FROM invoices WHERE company = $1 AND id = $2 AND NOT dropped FOR UPDATE";
    const [invoice] = (await transaction.query<{ number: string | null; dated: string }>(select, [company, id])).rows;
    if (invoice === undefined) return undefined;
    if (invoice.number !== null) return invoice.number;

    // Here: bookings, stock, and all else that can fail.

    const fullNumber = await numberFor(`${company}:INV`, id, invoice.dated);
    await transaction.query("UPDATE invoices SET number = $2 WHERE id = $1", [id, fullNumber]);
    return fullNumber;
  });
}

/** Draws an invoice's number. If the draft drew before and was redated since, Folio returns the earlier date too. */
async function numberFor(prefix: string, id: string, dated: string): Promise<string> {
  const options = { documentRef: id, documentDate: dated, deadlineMs: 5000 };
  const { fullNumber, documentDate, period, messageId, generatedAt } = await folio.next(prefix, options);
  if (documentDate === undefined) return fullNumber;
  // After a restore of this database, a draft may be an invoice that was already sent.
  if (!(await isUnconfirmed(prefix, messageId, generatedAt))) {
    throw new Error(
      `this invoice was already issued as ${fullNumber}, dated ${documentDate}: give the draft that date`,
    );
  }
  const change = { reason: `the draft was redated from ${documentDate} to ${dated}`, deadlineMs: 5000 };
  // The sequence restarts yearly, so its period is a year.
  if (dated.startsWith(period)) {
    await folio.correctDate(prefix, dated, { ...change, fullNumber });
    return fullNumber;
  }
  await folio.void({ prefix, fullNumber, messageId }, change);
  return (await folio.next(prefix, options)).fullNumber;
}

/** Looks for a draw among the unconfirmed ones of its millisecond. Imported numbers are never among them. */
async function isUnconfirmed(prefix: string, messageId: string, drawnSince: string): Promise<boolean> {
  const drawnBefore = new Date(Date.parse(drawnSince) + 1).toISOString();
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: UnconfirmedPage = await folio.unconfirmed(prefix, { drawnSince, drawnBefore, after, deadlineMs: 5000 });
    if (page.numbers.some((entry) => entry.messageId === messageId)) return true;
    after = page.next;
  }
  return false;
}

/** Issues an invoice, and tells Folio once it is committed. After an error, call it again. */
export async function issueAndConfirm(company: string, id: string): Promise<string | undefined> {
  const fullNumber = await issue(company, id);
  if (fullNumber !== undefined) await folio.confirm({ prefix: `${company}:INV`, fullNumber });
  return fullNumber;
}

/** Handles the form. */
export async function submitted(company: string, form: Draft): Promise<string | undefined> {
  await saveDraft(company, form);
  return issueAndConfirm(company, form.id);
}

/** Drops a draft, and releases the number that a failed `issue` may have drawn for it. After an error, call it again. */
export async function drop(company: string, id: string, reason: string): Promise<void> {
  // This waits for the lock of a running `issue`, and keeps any later one from using the number.
  const update = "UPDATE invoices SET dropped = true WHERE company = $1 AND id = $2 AND number IS NULL";
  if ((await db.query(update, [company, id])).rowCount === 0) throw new Error(`there is no draft ${id}`);
  const prefix = `${company}:INV`;
  const drawn = await folio.find(prefix, id);
  if (drawn === undefined) return;
  await folio.release({ prefix, fullNumber: drawn.fullNumbers[0], messageId: drawn.batchId }, { reason });
}

/**
 * Numbers a company's drafts of a day, `YYYY-MM-DD`. Safe to run again, also after an interruption.
 * The pool handles ten invoices at a time. To number them in order, sort the query and await each one.
 */
export async function issueAll(company: string, day: string): Promise<number> {
  const drafts = "SELECT id FROM invoices WHERE company = $1 AND number IS NULL AND NOT dropped AND dated = $2";
  const { rows } = await db.query<{ id: string }>(drafts, [company, day]);
  const outcomes = await Promise.allSettled(rows.map(({ id }) => issueAndConfirm(company, id)));
  const reasons = outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [outcome.reason] : []));
  if (reasons.length > 0) throw new AggregateError(reasons, `${reasons.length} invoices of ${day} are unfinished`);
  return rows.length;
}

// The nightly job

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
const HOUR_MS = 3_600_000;

/** Confirms or voids a number that was drawn and never confirmed. */
async function settle(entry: UnconfirmedNumbers): Promise<"confirmed" | "voided"> {
  const { prefix, documentRef: id, firstFullNumber: fullNumber, messageId } = entry;
  const company = prefix.slice(0, prefix.indexOf(":"));
  // Such a number may be on paper, and no row can prove otherwise.
  if (!UUID.test(id) || entry.count > 1) throw new Error("this service didn't draw it: confirm or void it yourself");
  // If the row is gone, a dropped one takes its place, so that a resubmitted form can't use the number.
  const block =
    "INSERT INTO invoices (id, company, amount, dropped) VALUES ($1, $2, 0, true) ON CONFLICT (id) DO NOTHING";
  await db.query(block, [id, company]);
  // This waits for a running `issue`. An invoice keeps its number, and a draft gets the one that was drawn for it.
  const number = await issueAndConfirm(company, id);
  if (number === fullNumber) return "confirmed";
  const reason = number ? `the invoice has ${number}` : "the draft was deleted before it was issued";
  await folio.void({ prefix, fullNumber, messageId }, { reason });
  return "voided";
}

export interface Settled {
  confirmed: number;
  voided: number;
  /** The numbers that are still unconfirmed, and why. Alert on these: the next run tries them again. */
  readonly problems: string[];
}

/**
 * Settles the unconfirmed numbers of all companies. Run it every night, and before you close a month.
 * It is safe to interrupt, and to run beside `issue`, `drop` or itself.
 */
export async function settleAll(drawnBefore = new Date(Date.now() - HOUR_MS).toISOString()): Promise<Settled> {
  const settled: Settled = { confirmed: 0, voided: 0, problems: [] };
  // A page can be empty and still have a `next`.
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: UnconfirmedPage = await folio.unconfirmed("*:INV", { drawnBefore, after });
    for (const entry of page.numbers) {
      try {
        const outcome = await settle(entry);
        settled[outcome] += 1;
      } catch (error) {
        settled.problems.push(`${entry.firstFullNumber} of ${entry.prefix}: ${(error as Error).message}`);
      }
    }
    after = page.next;
  }
  return settled;
}

/** Lists the issued invoices as CSV, for `folio reconcile '*:INV' FILE --tenant-column company`. */
export async function invoiceList(): Promise<string> {
  // None of these values can contain a comma.
  const select = `SELECT concat_ws(',', company, number, dated, id) AS line FROM invoices WHERE number IS NOT NULL
    ORDER BY company, number`;
  const { rows } = await db.query<{ line: string }>(select);
  return ["company,full_number,document_date,document_ref", ...rows.map(({ line }) => line), ""].join("\n");
}
