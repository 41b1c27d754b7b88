import { StoredAuditLink } from "../../../generated/folio/sequence/v1/sequence.js";
import { instantText } from "../../../lib/time.js";
import type { JournalEntry, StateRow } from "../../../raft/machine.js";
import { type AuditEntry, canonicalAuditLine } from "../../audit-line.js";
import type { NumberRange } from "../../state/series.js";
import { indexFrom } from "../../state/slot-ranges.js";
import { decodeCommand } from "../codec/commands.js";
import { decodeResult } from "../codec/results.js";
import { auditKey, auditRange, lastNumberOf } from "../codec/row-keys.js";
import type { Reading } from "../reading.js";
import { auditRows, commandsFor, entryOfRow } from "./audit-rows.js";
import { withLinks } from "./hash-link.js";
import { type Span, spansOf, spansWithin } from "./journal-scan.js";
import { auditEntryOf } from "./record.js";

const ENTRIES_PER_PAGE = 32;
/**
 * A page ends with the entry that reaches this many characters. Small pages are short-lived, so they are cheap to collect
 * even with many readers.
 */
const PAGE_LENGTH = 32 * 1024;
/** The commands that are decoded without a pause: a fraction of a millisecond. */
const COMMANDS_PER_SLICE = 64;

export interface ExportSelection {
  readonly prefix: string;
  /** ms since the epoch, inclusive / exclusive. */
  readonly from?: number;
  readonly to?: number;
  /** The previous page's `next`; 0 for the first page. */
  readonly after: number;
  /** The previous page's `until`; 0 means the newest entry now. */
  readonly until: number;
  /** Only these ranges of log entries, ascending. */
  readonly entries?: readonly NumberRange[];
}

export interface ExportPage {
  /** One JSON record per line. */
  readonly lines: readonly string[];
  readonly next: number | undefined;
  readonly until: number;
}

/**
 * Reads a sequence's records in the form that its chain hashes: whole entries, with none left out between the first and
 * the last, unless the query selects some. Every page but the last has at least one record.
 */
export async function readExportPage(reading: Reading, query: ExportSelection): Promise<ExportPage> {
  const { after } = query;
  const until = query.until === 0 ? reading.node.appliedIndex() : query.until;
  let first = after === 0 ? firstEntry(reading, query, until) : after + 1;
  for (;;) {
    const rows = await rowsOfPage(reading, query, { first, last: until });
    const { lines, isOver, reached } = await readLines(reading, rows, query);
    const last = rows.at(-1);
    const isLast = last === undefined || (rows.length < ENTRIES_PER_PAGE && lastNumberOf(last.key) === reached);
    if (isOver || isLast) return { lines, next: undefined, until };
    if (lines.length > 0) return { lines, next: reached, until };
    first = reached + 1;
  }
}

async function rowsOfPage(
  reading: Reading,
  { prefix, entries }: ExportSelection,
  bounds: Span,
): Promise<readonly StateRow[]> {
  const rows: StateRow[] = [];
  for await (const more of auditRows(reading, prefix, spansWithin(entries ?? [bounds], bounds), ENTRIES_PER_PAGE)) {
    if (rows.push(...more) >= ENTRIES_PER_PAGE) break;
  }
  return rows;
}

/** Finds the first entry that may be in the requested time range. */
function firstEntry(reading: Reading, { from }: ExportSelection, newest: number): number {
  const clockSetBackAt = reading.tables.clockSetBackAt();
  // If the clock was ever set back, times may not ascend.
  if (from === undefined || clockSetBackAt > 0) return 1;
  return spansOf(reading, { from }, { newest, clockSetBackAt }).at(-1)?.first ?? 1;
}

async function readLines(
  reading: Reading,
  rows: readonly StateRow[],
  { prefix, from = 0, to = Number.POSITIVE_INFINITY, after, entries = [] }: ExportSelection,
): Promise<{ readonly lines: readonly string[]; readonly isOver: boolean; readonly reached: number }> {
  const lines: string[] = [];
  let length = 0;
  let reached = 0;
  let previous = "";
  const pace = reading.pace(COMMANDS_PER_SLICE);
  for (const row of rows) {
    if (length >= PAGE_LENGTH) break;
    const entry = entryOfRow(reading, row);
    const beginsSpan = reached === 0 || indexFrom(entries, reached) !== indexFrom(entries, entry.index);
    if (beginsSpan) previous = await linkBefore(reading, prefix, entry.index);
    reached = entry.index;
    if (entry.time >= to && entry.index > reading.tables.clockSetBackAt()) return { lines, isOver: true, reached };
    const link = linkOf(row);
    // Once the export has begun, every later entry belongs to it, so that the chain has no holes.
    if (after > 0 || lines.length > 0 || entry.time >= from) {
      const read = await entryLines(reading, { prefix, row, entry });
      const linked = link === "" ? -1 : read.length - 1;
      lines.push(...read.map((line, index) => (index === linked ? withLinks(line, { previous, link }) : line)));
      length += read.reduce((sum, line) => sum + line.length, 0);
    }
    previous = link;
    await pace(entry.commands.length);
  }
  return { lines, isOver: false, reached };
}

/** The link before an entry; "" if there is none. */
async function linkBefore(reading: Reading, prefix: string, index: number): Promise<string> {
  const key = auditKey(prefix, index - 1);
  const value = reading.get(key);
  if (value !== undefined) return linkOf({ key, value });
  const range = { ...auditRange(prefix, { first: 0, last: index - 1 }), limit: 1, reverse: true };
  const [row] = await reading.page(range);
  return row === undefined ? "" : linkOf(row);
}

/** Renders the records that an audit row stands for, without their links. */
export async function entryLines(
  reading: Reading,
  { prefix, row, entry }: { prefix: string; row: StateRow; entry: JournalEntry },
): Promise<string[]> {
  const { index, time } = entry;
  const audited: AuditEntry[] = [];
  for (const { ordinal, payload, record } of commandsFor(prefix, entry)) {
    const one = auditEntryOf(
      decodeCommand(payload),
      decodeResult(record),
      { index, ordinal, time },
      reading.machine.history,
    );
    if (one !== undefined && audited.push(one) % COMMANDS_PER_SLICE === 0) await reading.pause();
  }
  const { records } = decodeAuditRow(row);
  const instant = instantText(time);
  return audited.map((item, index) =>
    canonicalAuditLine(item, { record: records === 0 ? 0 : records - audited.length + index + 1, instant }),
  );
}

/** Audit rows from before the chain are empty, which decodes as level 0 without records. */
export function decodeAuditRow({ value }: StateRow): StoredAuditLink {
  return StoredAuditLink.decode(value);
}

function linkOf(row: StateRow): string {
  return Buffer.from(decodeAuditRow(row).link).toString("hex");
}
