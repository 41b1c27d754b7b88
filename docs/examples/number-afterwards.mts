// Commit first, number afterwards, with pg. Your own transaction saves the invoice as final, and never calls Folio.
// Create the table with number-afterwards.sql. pg reads PGHOST, PGUSER and so on. docs/documents.md has the rules.
import { setTimeout as sleep } from "node:timers/promises";
import { FolioClient } from "folio-numbers";
import pg from "pg";

const addresses = ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"];
export const folio = new FolioClient({ addresses, apiKey: process.env.FOLIO_API_KEY, deadlineMs: 3000 });
// Never use your transaction's connection here: it would see an invoice that can still roll back.
export const db = new pg.Pool().on("error", (error) => console.error(error.message));

type Waiting = { id: string; prefix: string; dated: string | null };
type Numbered = { id: string; prefix: string; dated: string; number: string };

/** Call it after your commit. If it throws, the invoice is still saved: show "number pending", not an error. */
export async function numberInvoice(id: string): Promise<string> {
  const select = "SELECT id, prefix, number, dated::text FROM invoices WHERE id = $1 AND final_at IS NOT NULL";
  const [invoice] = (await db.query(select, [id])).rows;
  if (invoice === undefined) throw new Error(`invoice ${id} isn't committed as final`);
  if (invoice.number !== null) return invoice.number;

  const numbered = await draw(invoice);
  await save(numbered);
  return numbered.number;
}

/** Every call for an id gets the same number and date. Folio chooses the date, unless the invoice has one. */
async function draw({ id, prefix, dated }: Waiting): Promise<Numbered> {
  const drawn = await folio.next(prefix, { documentRef: id, documentDate: dated ?? undefined });
  if (drawn.dated === undefined) throw new Error("Folio returned no date: every node needs version 0.20.0 or later");
  return { id, prefix, dated: drawn.dated, number: drawn.fullNumber };
}

async function save({ id, prefix, dated, number }: Numbered): Promise<void> {
  // The timeout only applies to this statement, so it also works behind PgBouncer.
  const update = `UPDATE invoices SET number = $3, dated = $4 FROM set_config('lock_timeout', '1s', true)
    WHERE id = $1 AND prefix = $2 AND coalesce(number, $3) = $3 AND coalesce(dated, $4) = $4`;
  const { rowCount } = await db.query(update, [id, prefix, number, dated]);
  if (rowCount === 0) throw new Error(`invoice ${id} was changed after it drew ${number}, dated ${dated}`);
}

// The timer numbers a page of invoices at a time, with concurrent draws and one UPDATE.

const PAGE_LENGTH = 250;
const RETRY_FAILED_MS = 60_000;
/** After one of these errors, the draws of the next pages would fail too. */
const OUTAGES = ["NOT_EXECUTED", "OUTCOME_UNKNOWN", "RATE_LIMIT_EXCEEDED", "UNAUTHENTICATED"];
const recentlyFailed = new Set<string>();

/** Start it with your application. A busy one can skip `numberInvoice`, and pass a pause of 50 ms. */
export async function runTimer(stop?: AbortSignal, pauseMs = 5000): Promise<void> {
  while (!stop?.aborted) {
    await numberWaiting().catch(async (error) => {
      console.error(`the waiting invoices couldn't be numbered: ${error.message}`);
      await sleep(1000);
    });
    await sleep(pauseMs);
  }
}

/** Numbers the final invoices that have no number yet. Several processes may run it at once. */
export async function numberWaiting(report = logFailure): Promise<void> {
  const setAside = (id: string, error: Error) => {
    recentlyFailed.add(id);
    setTimeout(() => recentlyFailed.delete(id), RETRY_FAILED_MS).unref();
    report(id, error);
  };
  for await (const page of waitingPages()) {
    const numbered: Numbered[] = [];
    let outage: Error | undefined;
    const draws = page.map((invoice) =>
      draw(invoice).then(
        (result) => numbered.push(result),
        (error) => {
          if (OUTAGES.includes(error.code)) outage = error;
          else setAside(invoice.id, error);
        },
      ),
    );
    await Promise.all(draws);
    // If one row fails the page's UPDATE, saving row by row finds out which.
    const unsaved = await savePage(numbered).catch(() => numbered);
    for (const invoice of unsaved) await save(invoice).catch((error) => setAside(invoice.id, error));
    if (outage !== undefined) throw outage;
  }
}

function logFailure(id: string, error: Error): void {
  console.error(`invoice ${id} is still waiting: ${error.message}`);
}

/** Reads each page just before its draws. An invoice that was numbered and voided since would draw a new number. */
async function* waitingPages(): AsyncGenerator<Waiting[]> {
  // As a subquery, the limit makes PostgreSQL follow the index. With stale statistics, it would sort the whole backlog.
  const select = `SELECT id, prefix, dated::text, final_at::text AS position FROM invoices
    WHERE number IS NULL AND (final_at, id) > ($1, $2) ORDER BY final_at, id LIMIT (SELECT ${PAGE_LENGTH})`;
  let last = { position: "-infinity", id: "00000000-0000-0000-0000-000000000000" };
  while (true) {
    const { rows } = await db.query(select, [last.position, last.id]);
    yield rows.filter(({ id }) => !recentlyFailed.has(id));
    if (rows.length < PAGE_LENGTH) return;
    last = rows.at(-1);
  }
}

/** Leaves locked rows to the timer's next run. Returns the invoices that no longer match their draws. */
async function savePage(page: Numbered[]): Promise<Numbered[]> {
  if (page.length === 0) return [];
  // ARRAY (SELECT …) makes PostgreSQL look the rows up by their ids. For a join, it might read the whole table.
  const update = `WITH drawn (id, prefix, number, dated) AS (
      SELECT * FROM unnest($1::uuid[], $2::text[], $3::text[], $4::date[])
    ), unlocked AS (
      SELECT id FROM invoices WHERE id = ANY (ARRAY (SELECT id FROM drawn)) FOR UPDATE SKIP LOCKED
    ), saved AS (
      UPDATE invoices i SET number = d.number, dated = d.dated FROM drawn d
      WHERE i.id = ANY (ARRAY (SELECT id FROM unlocked)) AND i.id = d.id AND i.prefix = d.prefix
        AND coalesce(i.number, d.number) = d.number AND coalesce(i.dated, d.dated) = d.dated
      RETURNING i.id
    )
    SELECT id FROM unlocked EXCEPT SELECT id FROM saved`;
  const columns = (["id", "prefix", "number", "dated"] as const).map((name) => page.map((invoice) => invoice[name]));
  const { rows } = await db.query(update, columns);
  return page.filter(({ id }) => rows.some((row) => row.id === id));
}
