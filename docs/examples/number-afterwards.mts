// Commit first, number afterwards, with pg. Your own transaction saves the invoice as final, and never calls Folio.
// Create the table with number-afterwards.sql. pg reads PGHOST, PGUSER and so on. docs/documents.md has the rules.
import { setTimeout as sleep } from "node:timers/promises";
import { FolioClient } from "folio-numbers";
import pg from "pg";

const addresses = ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"];
export const folio = new FolioClient({ addresses, apiKey: process.env.FOLIO_API_KEY, deadlineMs: 3000 });
// Never use your transaction's connection here: it would see an invoice that can still roll back.
// With the lock timeout, a row that another transaction holds doesn't stop the timer.
export const db = new pg.Pool({ lock_timeout: 1000 }).on("error", (error) => console.error(error.message));

/** Call it after your commit. If it throws, the invoice is still saved: show "number pending", not an error. */
export async function numberInvoice(id: string): Promise<string> {
  const select = "SELECT id, prefix, number, dated::text FROM invoices WHERE id = $1 AND final_at IS NOT NULL";
  const [invoice] = (await db.query(select, [id])).rows;
  if (invoice === undefined) throw new Error(`invoice ${id} isn't committed as final`);
  if (invoice.number !== null) return invoice.number;

  const today = new Date().toLocaleDateString("sv", { timeZone: "UTC" }); // YYYY-MM-DD in the sequence's time zone
  const drawn = await folio.next(invoice.prefix, { documentRef: invoice.id, documentDate: invoice.dated ?? today });
  const date = drawn.documentDate ?? invoice.dated ?? today; // a retry on a later day gets the first draw's date

  const update = `UPDATE invoices SET number = $2, dated = $3
    WHERE id = $1 AND coalesce(number, $2) = $2 AND coalesce(dated, $3) = $3`;
  const { rowCount } = await db.query(update, [id, drawn.fullNumber, date]);
  if (rowCount === 0) throw new Error(`invoice ${id} was changed after it drew ${drawn.fullNumber}, dated ${date}`);
  return drawn.fullNumber;
}

/** Numbers the invoices that a crash or an outage left waiting. Several processes may run it at once. */
export async function numberWaiting(report: (id: string, error: Error) => void = console.error): Promise<void> {
  // No LIMIT, or invoices that Folio rejects could fill the page for good.
  const select = "SELECT id FROM invoices WHERE number IS NULL AND final_at IS NOT NULL ORDER BY dated, final_at";
  for (const { id } of (await db.query(select)).rows) {
    await numberInvoice(id).catch((error) => {
      // Folio is down, so each of the others would only wait for its deadline too.
      if (error.code === "NOT_EXECUTED" || error.code === "OUTCOME_UNKNOWN") throw error;
      report(id, error);
    });
  }
}

/** Start it with your application. */
export async function runTimer(stop?: AbortSignal, pauseMs = 5000): Promise<void> {
  while (!stop?.aborted) {
    await numberWaiting().catch(console.error);
    await sleep(pauseMs);
  }
}
