// An invoicing service for several companies, on PostgreSQL. Each company is a tenant with its own numbers.
// Create the tables with invoices.sql. pg reads PGHOST, PGUSER and so on.
// FOLIO_API_KEY must be an operator's key for `setUp` and `signUp`. For the rest, a drawer's key is enough.
import {
  FolioClient,
  FolioTransactions,
  type ReplayReason,
  type SettleOptions,
  type UnsettledNumber,
} from "folio-numbers";
import pg from "pg";

export const folio = new FolioClient({
  addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"],
  apiKey: process.env.FOLIO_API_KEY,
});
// The deadline limits how long an invoice's row stays locked if Folio doesn't answer.
const transactions = new FolioTransactions(folio, { clientId: "invoicing", deadlineMs: 5000 });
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
export function issue(company: string, id: string, accept: ReplayReason[] = []): Promise<string | undefined> {
  const select = "SELECT number, dated::text FROM invoices WHERE company = $1 AND id = $2 AND NOT dropped FOR UPDATE";
  return transactions.run((withDraws) =>
    inTransaction(
      withDraws(async (draws, transaction) => {
        const [invoice] = (await transaction.query(select, [company, id])).rows;
        if (invoice === undefined) return undefined;
        if (invoice.number !== null) return invoice.number;

        // Here: bookings, stock, and all else that can fail.

        const drawn = await draws.next(`${company}:INV`, { documentRef: id, documentDate: invoice.dated, accept });
        await transaction.query("UPDATE invoices SET number = $2 WHERE id = $1", [id, drawn.fullNumber]);
        return drawn.fullNumber;
      }),
    ),
  );
}

/** Handles the form. */
export async function submitted(company: string, form: Draft): Promise<string | undefined> {
  await saveDraft(company, form);
  return issue(company, form.id);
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
  const outcomes = await Promise.allSettled(rows.map(({ id }) => issue(company, id)));
  const reasons = outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [outcome.reason] : []));
  if (reasons.length > 0) throw new AggregateError(reasons, `${reasons.length} invoices of ${day} are unfinished`);
  return rows.length;
}

// The nightly job

/** A number stays with its draft until the draft is issued or dropped, however long that takes. */
async function lookUp({ fullNumber, documentRef }: UnsettledNumber) {
  const [invoice] = (await db.query("SELECT number, dropped FROM invoices WHERE id = $1", [documentRef])).rows;
  // This service never deletes a row, so the number may be on an invoice that a restore lost.
  if (invoice === undefined) throw new Error(`there is no invoice ${documentRef}: was the database restored?`);
  if (invoice.number === fullNumber) return "saved";
  return invoice.number === null && !invoice.dropped ? "pending" : "abandoned";
}

/** Settles all companies' numbers. Run it every night, and before you close a month. Alert on its `problems`. */
export function settleInvoices(options?: SettleOptions) {
  return transactions.settle("*:INV", lookUp, options);
}

/** Lists the issued invoices as CSV, for `folio reconcile '*:INV' FILE --tenant-column company`. */
export async function invoiceList(): Promise<string> {
  // None of these values can contain a comma.
  const select = `SELECT concat_ws(',', company, number, dated, id) AS line FROM invoices WHERE number IS NOT NULL
    ORDER BY company, number`;
  const { rows } = await db.query<{ line: string }>(select);
  return ["company,full_number,document_date,document_ref", ...rows.map(({ line }) => line), ""].join("\n");
}
