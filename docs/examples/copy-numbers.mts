// Copies every number into PostgreSQL. Create the tables with copy-numbers.sql, then run: npx tsx copy-numbers.mts
// pg reads PGHOST, PGUSER and so on, and FOLIO_API_KEY must be a key that can read all sequences.
// The cursor and the numbers are written in one transaction, so each number arrives exactly once, whatever fails.
import { FolioClient, FolioError, type FolioEvent } from "folio-numbers";
import pg from "pg";

const folio = new FolioClient({
  addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"],
  apiKey: process.env.FOLIO_API_KEY,
});

/** The events that change the state of existing numbers. Others, such as a corrected date, leave it as it is. */
const SETTLEMENTS = ["confirmed", "released", "voided"];

/** Runs until the signal ends it. After an error, call it again: it continues where it stopped. */
export async function copyNumbers(signal: AbortSignal): Promise<void> {
  const db = new pg.Client();
  // A connection error also fails the next query.
  db.on("error", () => {});
  await db.connect();
  try {
    while (!signal.aborted) await copyUntilRestore(db, signal);
  } finally {
    await db.end();
  }
}

async function copyUntilRestore(db: pg.Client, signal: AbortSignal): Promise<void> {
  let last = await lastCopied(db);
  try {
    for await (const event of folio.events({ after: last.cursor, expand: true, signal })) {
      await begin(db, last.cursor);
      last = { position: last.position + 1, cursor: event.cursor };
      await db.query("INSERT INTO numbers_cursors VALUES ($1, $2)", [last.position, last.cursor]);
      await copyEvent(db, event, last.position);
      await db.query("COMMIT");
    }
  } catch (error) {
    if (!isUnknownCursor(error)) throw error;
    const kept = await newestKept(db, last.position);
    if (kept === 0) {
      throw new Error("Folio knows none of the copied events. Is this the right cluster?", { cause: error });
    }
    await begin(db, last.cursor);
    await rollBack(db, kept);
    await db.query("COMMIT");
  }
}

async function lastCopied(db: pg.Client): Promise<{ position: number; cursor: string }> {
  const [row] = (await db.query("SELECT * FROM numbers_cursors ORDER BY position DESC LIMIT 1")).rows;
  return { position: Number(row?.position ?? 0), cursor: row?.cursor ?? "" };
}

/** Starts a transaction, unless the copy has moved on from the cursor. */
async function begin(db: pg.Client, cursor: string): Promise<void> {
  await db.query("BEGIN; SELECT pg_advisory_xact_lock(hashtext('copy-numbers'))");
  if ((await lastCopied(db)).cursor !== cursor) throw new Error("another program copies the numbers");
}

async function copyEvent(db: pg.Client, event: FolioEvent, position: number): Promise<void> {
  const { prefix, period, scopeKey, epoch, kind, documentRef, time, numbers, ranges, details } = event;
  const freeAt = kind === "reserved" ? new Date(Date.parse(time) + Number(details["limit_ms"])) : null;
  const values = [prefix, period, scopeKey, epoch, kind, documentRef, time, freeAt, position];
  const withHistory = (change: string) =>
    `WITH changed AS (${change} RETURNING *) INSERT INTO numbers_history SELECT * FROM changed`;
  if (numbers.length > 0) {
    const counters = numbers.map(({ counter }) => counter);
    const texts = numbers.map(({ fullNumber }) => fullNumber);
    // A number that was released may be drawn again.
    const issue = `
      INSERT INTO numbers
      SELECT $1, $2, $3, $4, counter, full_number, $5, $6, $7, $8::timestamptz, $9
      FROM unnest($10::bigint[], $11::text[]) AS n (counter, full_number)
      ON CONFLICT (prefix, period, scope, epoch, counter) DO UPDATE
      SET full_number = excluded.full_number, state = excluded.state, document_ref = excluded.document_ref,
        changed_at = excluded.changed_at, free_at = excluded.free_at, position = excluded.position`;
    await db.query(withHistory(issue), [...values, counters, texts]);
  } else if (SETTLEMENTS.includes(kind)) {
    const settle = `
      UPDATE numbers
      SET state = $5, document_ref = coalesce(nullif($6, ''), document_ref), changed_at = $7,
        free_at = $8::timestamptz, position = $9
      WHERE (prefix, period, scope, epoch) = ($1, $2, $3, $4) AND counter BETWEEN $10 AND $11`;
    for (const { firstCounter, lastCounter } of ranges) {
      await db.query(withHistory(settle), [...values, firstCounter, lastCounter]);
    }
  }
}

function isUnknownCursor(error: unknown): boolean {
  return error instanceof FolioError && error.code === "VALIDATION_ERROR" && error.field === "after";
}

/** The position of the newest event that Folio still has, or 0. It has all earlier ones too, so this can bisect. */
async function newestKept(db: pg.Client, newest: number): Promise<number> {
  let kept = 0;
  for (let lost = newest + 1; lost - kept > 1; ) {
    const middle = Math.floor((kept + lost) / 2);
    const [{ cursor }] = (await db.query("SELECT cursor FROM numbers_cursors WHERE position = $1", [middle])).rows;
    if (await isAccepted(cursor)) kept = middle;
    else lost = middle;
  }
  return kept;
}

async function isAccepted(after: string): Promise<boolean> {
  try {
    // A stream that can't be opened fails by its deadline. So one that stays silent for longer has no events yet.
    for await (const _ of folio.events({ after, deadlineMs: 15_000, signal: AbortSignal.timeout(20_000) })) break;
    return true;
  } catch (error) {
    if (isUnknownCursor(error)) return false;
    throw error;
  }
}

/** Moves the changes after a position to numbers_lost, and gives their numbers the state that they had before. */
async function rollBack(db: pg.Client, position: number): Promise<void> {
  await db.query("DELETE FROM numbers_cursors WHERE position > $1", [position]);
  await db.query("DELETE FROM numbers WHERE position > $1", [position]);
  const earlier = `
    INSERT INTO numbers
    SELECT DISTINCT ON (prefix, period, scope, epoch, counter) kept.*
    FROM numbers_history kept JOIN numbers_history lost USING (prefix, period, scope, epoch, counter)
    WHERE kept.position <= $1 AND lost.position > $1
    ORDER BY prefix, period, scope, epoch, counter, kept.position DESC`;
  await db.query(earlier, [position]);
  const move = `
    WITH lost AS (DELETE FROM numbers_history WHERE position > $1 RETURNING *)
    INSERT INTO numbers_lost SELECT * FROM lost`;
  const { rowCount } = await db.query(move, [position]);
  console.warn(`Folio was restored from a backup. Changes moved to numbers_lost: ${rowCount}`);
}

if (process.argv[1] === import.meta.filename) await copyNumbers(new AbortController().signal);
