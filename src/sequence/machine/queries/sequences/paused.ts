import { StoredPause } from "../../../../generated/folio/sequence/v1/sequence.js";
import { deferredSkipOf } from "../../../bounds/bounds.js";
import { lastIssued } from "../../../slots/fills.js";
import { NO_FLOOR, type SeriesRef } from "../../../state/series.js";
import { selects } from "../../../tenants.js";
import { decodeCommand } from "../../codec/commands.js";
import { lastNumberOf, pauseRange, prefixOfKey, sequenceRange, seriesRange } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import { SEQUENCE_MACHINE_ID } from "../../sequence-machine.js";
import { seriesOfDeferredSkip } from "../../tables/pauses.js";

const ROWS_PER_SCAN = 100;
/** How many of a sequence's newest entries are searched for a draw of the shop. */
const ENTRIES_MAX = 1000;
const ENTRIES_PER_SLICE = 10;

export interface PausedPage {
  /** The safety distance that follows an import. */
  readonly distance: number;
  /** In the order of a list of definitions. `gap` is the most numbers that one of its counters would skip. */
  readonly sequences: readonly { readonly prefix: string; readonly gap: number }[];
  readonly next: string | undefined;
}

/**
 * A page of the sequences that can resume on their own; undefined if the cluster isn't paused, or a restore below level
 * 18 has paused it as a whole. With `patterns`, it only lists the sequences that one of them selects.
 */
export async function listPaused(
  reading: Reading,
  { after, limit, patterns }: { after: string; limit: number; patterns?: readonly string[] | undefined },
): Promise<PausedPage | undefined> {
  const { tables } = reading;
  const distance = tables.restore()?.pause?.distance;
  if (distance === undefined) return undefined;
  const sequences: PausedPage["sequences"][number][] = [];
  for await (const { key, value } of reading.rows({
    ...pauseRange(after),
    limit: Math.max(limit + 1, ROWS_PER_SCAN),
  })) {
    const prefix = prefixOfKey(key);
    // A lost sequence can only resume once it has been created again.
    if (tables.sequence(prefix) === undefined) continue;
    if (patterns?.some((pattern) => selects(pattern, prefix)) === false) continue;
    if (sequences.length === limit) return { distance, sequences, next: sequences.at(-1)?.prefix };
    sequences.push({ prefix, gap: StoredPause.decode(value).gap });
  }
  return { distance, sequences, next: undefined };
}

/** The reasons why a sequence's lists can't be complete. */
export interface Incompleteness {
  /** A plugin has drawn from it, whose lost documents are in no list. */
  readonly isDrawnByPlugin: boolean;
  /** The series that issued `counter` in the lost data, which no import has brought back. */
  readonly lacking: readonly (SeriesRef & { readonly counter: number })[];
}

export async function readIncompleteness(reading: Reading, { prefix }: { prefix: string }): Promise<Incompleteness> {
  const { tables } = reading;
  const lacking: Incompleteness["lacking"][number][] = [];
  const check = ({ period, scopeKey }: SeriesRef) => {
    const [name, series] = [{ prefix, period, scopeKey }, tables.series(prefix, period, scopeKey)];
    const { issued: counter = NO_FLOOR } = deferredSkipOf(tables, name, series) ?? {};
    if (counter > (series === undefined ? NO_FLOOR : lastIssued(tables, series))) lacking.push({ ...name, counter });
  };
  for await (const row of reading.rows({ ...seriesRange(prefix), limit: ROWS_PER_SCAN })) check(seriesOfRow(row));
  for await (const row of reading.rows({ ...sequenceRange("deferred", prefix), limit: ROWS_PER_SCAN })) {
    check(seriesOfDeferredSkip(row));
  }
  return { isDrawnByPlugin: await isDrawnByPlugin(reading, prefix), lacking };
}

/** A plugin draws in a transaction, so its own command follows the draw. */
async function isDrawnByPlugin(reading: Reading, prefix: string): Promise<boolean> {
  const pace = reading.pace(ENTRIES_PER_SLICE);
  const range = { ...sequenceRange("a", prefix), limit: ROWS_PER_SCAN };
  for await (const rows of reading.lastPages(range, ENTRIES_MAX)) {
    for (const row of rows) {
      const { commands = [] } = reading.entry(lastNumberOf(row.key)) ?? {};
      const joined = commands.filter(
        ({ machine, ordinal }) => machine === SEQUENCE_MACHINE_ID && commands[ordinal + 1]?.joined,
      );
      const drawn = joined.map(({ payload }) => decodeCommand(payload));
      if (drawn.some((command) => command.kind === "draw" && command.prefix === prefix)) return true;
      await pace();
    }
  }
  return false;
}
