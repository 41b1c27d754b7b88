// Numbers invoices that are kept in PostgreSQL. Create the table with invoices.sql; pg reads PGHOST, PGUSER and so on.
import { FolioClient } from "folio-numbers";
import pg from "pg";

export const folio = new FolioClient({ addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"] });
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

/** Gives a saved draft its number. After an error, call it again. */
export function issue(id: string): Promise<string> {
  return inTransaction(async (transaction) => {
    const select = "SELECT number, dated::text FROM invoices WHERE id = $1 AND NOT dropped FOR UPDATE";
    const [invoice] = (await transaction.query<{ number: string | null; dated: string }>(select, [id])).rows;
    if (invoice === undefined) throw new Error(`there is no invoice ${id}`);
    if (invoice.number !== null) return invoice.number;

    // Here: bookings, stock, and all else that can fail.

    const { fullNumber } = await folio.next("INV", { documentRef: id, documentDate: invoice.dated, deadlineMs: 5000 });
    await transaction.query("UPDATE invoices SET number = $2 WHERE id = $1", [id, fullNumber]);
    return fullNumber;
  });
}

/** Issues an invoice, and tells Folio once it is committed. After an error, call it again. */
export async function issueAndConfirm(id: string): Promise<string> {
  const fullNumber = await issue(id);
  await folio.confirm({ prefix: "INV", fullNumber });
  return fullNumber;
}

/** Drops a draft, and releases the number that a failed `issue` may have drawn for it. After an error, call it again. */
export async function drop(id: string, reason: string): Promise<void> {
  // This waits for the lock of a running `issue`, and keeps any later one from using the number.
  const { rowCount } = await db.query("UPDATE invoices SET dropped = true WHERE id = $1 AND number IS NULL", [id]);
  if (rowCount === 0) throw new Error(`there is no draft ${id}`);
  const drawn = await folio.find("INV", id);
  if (drawn === undefined) return;
  await folio.release({ prefix: "INV", fullNumber: drawn.fullNumbers[0], messageId: drawn.batchId }, { reason });
}

/**
 * Numbers all drafts of a day, `YYYY-MM-DD`. Safe to run again, also after an interruption.
 * The pool handles ten invoices at a time. To number them in order, sort the query and await each `issue(id)`.
 */
export async function issueAll(day: string): Promise<number> {
  const drafts = "SELECT id FROM invoices WHERE number IS NULL AND NOT dropped AND dated = $1";
  const { rows } = await db.query<{ id: string }>(drafts, [day]);
  const outcomes = await Promise.allSettled(rows.map(({ id }) => issue(id)));
  const reasons = outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [outcome.reason] : []));
  if (reasons.length > 0) throw new AggregateError(reasons, `${reasons.length} invoices of ${day} have no number yet`);
  return rows.length;
}

/** Handles the form. Its id was created when the form was shown, so a double click or a reload sends the same one. */
export async function submitted(form: { readonly id: string; readonly amount: string }): Promise<string> {
  const draft = "INSERT INTO invoices (id, amount) VALUES ($1, $2) ON CONFLICT (id) DO NOTHING";
  await db.query(draft, [form.id, form.amount]);
  return issue(form.id);
}
