// Copies every number into PostgreSQL. Create the tables with copy-numbers.sql, then run: npx tsx copy-numbers.mts
// The cursor and the numbers are written in one transaction, so each number arrives exactly once, whatever fails.
import { FolioClient, type FolioEvent } from "folio-numbers";
import pg from "pg";

const folio = new FolioClient({ addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"] });

/** Runs until the signal ends it. After an error, call it again: it continues where it stopped. */
export async function copyNumbers(signal: AbortSignal): Promise<void> {
  const db = new pg.Client();
  // A connection error also fails the next query.
  db.on("error", () => {});
  await db.connect();
  try {
    let [{ cursor: after }] = (await db.query("SELECT cursor FROM numbers_place")).rows;
    for await (const event of folio.events({ after, expand: true, signal })) {
      await db.query("BEGIN");
      const moved = "UPDATE numbers_place SET cursor = $1 WHERE cursor = $2";
      const { rowCount } = await db.query(moved, [event.cursor, after]);
      if (rowCount !== 1) throw new Error("another program copies the numbers");
      await copyEvent(db, event);
      await db.query("COMMIT");
      after = event.cursor;
    }
  } finally {
    await db.end();
  }
}

async function copyEvent(db: pg.Client, event: FolioEvent): Promise<void> {
  const { prefix, period, scopeKey, epoch, kind, documentRef, time, numbers, ranges, details } = event;
  const freeAt = kind === "reserved" ? new Date(Date.parse(time) + Number(details["limit_ms"])) : null;
  const values = [prefix, period, scopeKey, epoch, kind, documentRef, time, freeAt];
  if (numbers.length > 0) {
    const counters = numbers.map(({ counter }) => counter);
    const texts = numbers.map(({ fullNumber }) => fullNumber);
    // A number that was released may be drawn again.
    const given = `
      INSERT INTO numbers
      SELECT $1, $2, $3, $4, counter, full_number, $5, $6, $7, $8::timestamptz
      FROM unnest($9::bigint[], $10::text[]) AS n (counter, full_number)
      ON CONFLICT (prefix, period, scope, epoch, counter) DO UPDATE
      SET full_number = excluded.full_number, state = excluded.state, document_ref = excluded.document_ref,
        changed_at = excluded.changed_at, free_at = excluded.free_at`;
    await db.query(given, [...values, counters, texts]);
    return;
  }
  // Other events change the state of numbers that are already in the table.
  for (const { firstCounter, lastCounter } of ranges) {
    const changed = `
      UPDATE numbers SET state = $5, document_ref = coalesce(nullif($6, ''), document_ref), changed_at = $7, free_at = $8::timestamptz
      WHERE (prefix, period, scope, epoch) = ($1, $2, $3, $4) AND counter BETWEEN $9 AND $10`;
    await db.query(changed, [...values, firstCounter, lastCounter]);
  }
}

if (process.argv[1] === import.meta.filename) await copyNumbers(new AbortController().signal);
