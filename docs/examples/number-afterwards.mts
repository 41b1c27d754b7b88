// For a pg application that needs an invoice's number at once. `folio number-rows invoices` must run too: it numbers
// the invoices that a crash or an outage leaves waiting. docs/number-rows.md has the steps.
// Create the table with number-afterwards.sql. pg reads PGHOST, PGUSER and so on.
import { FolioClient } from "folio-numbers";
import pg from "pg";

const addresses = ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"];
export const folio = new FolioClient({ addresses, apiKey: process.env.FOLIO_API_KEY, deadlineMs: 3000 });
// Never use your transaction's connection here: it would see an invoice that can still roll back.
// After a failover, an open connection may never answer, so each wait has a limit.
export const db = new pg.Pool({ connectionTimeoutMillis: 10_000, query_timeout: 10_000 });
db.on("error", (error) => console.error(error.message));

/** Call it after your commit. If it throws, the invoice is still saved: show "number pending", not an error. */
export async function numberInvoice(id: string): Promise<string> {
  // In JSON, a date doesn't depend on the server's DateStyle.
  const select = "SELECT to_json(invoices) AS invoice FROM invoices WHERE id = $1 AND final_at IS NOT NULL";
  const invoice = (await db.query(select, [id])).rows[0]?.invoice;
  if (invoice === undefined) throw new Error(`invoice ${id} isn't committed as final`);
  if (invoice.number) return invoice.number;

  // Every call for an id gets the same number and date. Folio chooses the date, unless the invoice has one.
  // Send the same columns as the command, if your table has them, or Folio rejects its retry.
  const drawn = await folio.next(invoice.prefix, {
    documentRef: invoice.id,
    documentDate: invoice.dated ?? undefined,
    site: invoice.site ?? undefined,
    partition: invoice.partition ?? undefined,
    documentType: invoice.document_type ?? undefined,
  });
  const { fullNumber: number, dated } = drawn;

  // The timeout only applies to this statement, so it also works behind PgBouncer.
  const update = `UPDATE invoices SET number = $3, dated = $4 FROM set_config('lock_timeout', '1s', true)
    WHERE id = $1 AND prefix = $2 AND coalesce(number, '') IN ('', $3) AND coalesce(dated, $4) = $4`;
  const { rowCount } = await db.query(update, [id, invoice.prefix, number, dated]);
  if (rowCount === 0) throw new Error(`invoice ${id} was changed after it drew ${number}, dated ${dated}`);
  return number;
}
