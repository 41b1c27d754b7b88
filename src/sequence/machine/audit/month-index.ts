import { invariant } from "../../../lib/assert.js";
import { DAY_MS } from "../../../lib/time.js";
import type { StateRow } from "../../../raft/machine.js";
import { indexedMonths } from "../../levels.js";
import { NumbersByDate } from "../../report/numbers-by-date.js";
import { type ExportedRecord, monthText, readDay, readRanges } from "../../report/records.js";
import { auditRange, lastNumberOf, monthOfKey, monthRange } from "../codec/row-keys.js";
import type { Reading } from "../reading.js";
import { auditRows, entryOfRow } from "./audit-rows.js";
import { EVERY_MONTH } from "./chain.js";
import { decodeAuditRow, entryLines } from "./export.js";
import { mergeSpans, type Span } from "./journal-scan.js";

const ROWS_PER_SCAN = 500;
/** The records that are read without a pause: about a millisecond. */
const RECORDS_PER_SLICE = 64;

interface Selection {
  /** YYYY-MM, both included; absent: only the entries that affect every month. */
  readonly months?: { readonly first: string; readonly last: string };
  /** The last record of the last entry to read. */
  readonly lastRecord?: number;
  /** While this is true, consecutive draws for one day and counter may arrive as one record. */
  readonly mayMergeDraws?: () => boolean;
}

/** The entries of each month, ascending. */
type SpansByMonth = ReadonlyMap<string, readonly Span[]>;

/**
 * Finds the records that affect some months without reading the others. The audit chain writes the index. Entries from
 * before level 7 aren't in it. They are indexed in memory instead, on first use after the node starts.
 */
export class MonthIndex {
  readonly #unindexed = new Map<string, { readonly until: number; readonly months: SpansByMonth }>();

  /** Reads the entries that affect the selected months or every month, oldest first. Some others may be among them. */
  async read(
    reading: Reading,
    prefix: string,
    selection: Selection,
    visit: (records: readonly ExportedRecord[]) => void,
  ): Promise<void> {
    await readEntries(
      reading,
      prefix,
      { ...selection, spans: await this.spans(reading, prefix, selection.months) },
      visit,
    );
  }

  /** The latest month before the given one that has records. */
  async monthBefore(reading: Reading, prefix: string, month: string): Promise<string | undefined> {
    const range = { gte: monthRange(prefix, "0", "0").gte, lt: monthRange(prefix, month, month).gte };
    const rows = await reading.page({ ...range, limit: 1, reverse: true });
    const months = [...rows.map(({ key }) => monthOfKey(key)), ...(await this.#readUnindexed(reading, prefix)).keys()];
    return months
      .filter((candidate) => candidate < month)
      .sort()
      .at(-1);
  }

  /**
   * The entries that affect every month, such as resets; undefined if finding them would take a scan, because the
   * sequence is older than the index.
   */
  async everyMonth(reading: Reading, prefix: string): Promise<readonly Span[] | undefined> {
    if (await hasUnindexed(reading, prefix)) return undefined;
    return mergeSpans(await indexedSpans(reading, prefix, EVERY_MONTH, EVERY_MONTH));
  }

  /** The entries that `read` reads, ascending. */
  async spans(reading: Reading, prefix: string, months: Selection["months"]): Promise<readonly Span[]> {
    const spans: (readonly Span[])[] = [];
    const unindexed = await this.#readUnindexed(reading, prefix);
    for (const { first, last } of [{ first: EVERY_MONTH, last: EVERY_MONTH }, ...(months ? [months] : [])]) {
      for (const [month, found] of unindexed) if (month >= first && month <= last) spans.push(found);
      spans.push(await indexedSpans(reading, prefix, first, last));
    }
    return mergeSpans(spans.flat());
  }

  /** Builds the in-memory index for the sequence's entries from before level 7. */
  async #readUnindexed(reading: Reading, prefix: string): Promise<SpansByMonth> {
    if (!(await hasUnindexed(reading, prefix))) return new Map();
    const known = this.#unindexed.get(prefix);
    const newest = reading.chain.head(prefix)?.index ?? reading.node.appliedIndex();
    if (known !== undefined && known.until >= newest) return known.months;
    const months = new Map<string, Span[]>();
    const numbers = new NumbersByDate((record) => possibleMonths(record).join());
    let previous = 0;
    let until = newest;
    const read = entryReader(reading, prefix);
    scan: for await (const rows of auditRows(reading, prefix, [{ first: 1, last: newest }])) {
      for (const row of rows) {
        if (indexedMonths(decodeAuditRow(row).level)) {
          until = Number.POSITIVE_INFINITY;
          break scan;
        }
        const index = lastNumberOf(row.key);
        const affected = (await read(row)).flatMap((record) => affectedMonths(record, numbers));
        for (const month of new Set(affected)) months.set(month, extend(months.get(month) ?? [], previous, index));
        previous = index;
      }
    }
    this.#unindexed.set(prefix, { until, months });
    return months;
  }
}

/** Reads a sequence's entries in ascending spans. No span may begin inside a run of draws. */
export async function readEntries(
  reading: Reading,
  prefix: string,
  selection: Omit<Selection, "months"> & { readonly spans: Iterable<Span> },
  visit: (records: readonly ExportedRecord[]) => void,
): Promise<void> {
  const { spans, lastRecord = Number.POSITIVE_INFINITY, mayMergeDraws = () => false } = selection;
  const read = entryReader(reading, prefix);
  let previous: readonly ExportedRecord[] = [];
  /** The last of the entries that continue the run of `previous`. */
  let runEnd: StateRow | undefined;
  const endRun = async () => {
    if (runEnd !== undefined) visit(extendRun(previous, await read(runEnd)));
    runEnd = undefined;
  };
  scan: for await (const rows of auditRows(reading, prefix, spans)) {
    for (const row of rows) {
      const { records, continuesRun } = decodeAuditRow(row);
      if (records > lastRecord) break scan;
      if (continuesRun && mayMergeDraws()) {
        runEnd = row;
        continue;
      }
      await endRun();
      previous = await read(row);
      visit(previous);
    }
  }
  await endRun();
}

/**
 * Turns the stored index rows into ranges of entries. A non-empty row opens a range, and the month's next row ends
 * it.
 */
async function indexedSpans(reading: Reading, prefix: string, from: string, to: string): Promise<readonly Span[]> {
  const spans: Span[] = [];
  let openMonth: string | undefined;
  const range = { ...monthRange(prefix, from, to), limit: ROWS_PER_SCAN };
  for await (const { key, value } of reading.rows(range)) {
    const [index, month] = [lastNumberOf(key), monthOfKey(key)];
    const first = (openMonth === month ? spans.pop()?.first : undefined) ?? index;
    openMonth = value.length > 0 ? month : undefined;
    spans.push({ first, last: openMonth === undefined ? index : reading.node.appliedIndex() });
  }
  return spans;
}

async function hasUnindexed(reading: Reading, prefix: string): Promise<boolean> {
  const [head] = await reading.page({
    ...auditRange(prefix, { first: 0, last: reading.node.appliedIndex() }),
    limit: 1,
  });
  return head !== undefined && !indexedMonths(decodeAuditRow(head).level);
}

/** Returns a function that reads an entry's records, and pauses now and then. */
function entryReader(reading: Reading, prefix: string): (row: StateRow) => Promise<readonly ExportedRecord[]> {
  const pace = reading.pace(RECORDS_PER_SLICE);
  return async (row) => {
    const entry = entryOfRow(reading, row);
    const lines = await entryLines(reading, { prefix, row, entry });
    await pace(entry.commands.length);
    return lines.map((line) => JSON.parse(line));
  };
}

/**
 * Accounts for the entries of a run of draws that weren't read. Returns the records of the run's last entry, with its
 * first draw extended back to just after the last number in `before`.
 */
function extendRun(
  before: readonly ExportedRecord[],
  [draw = {}, ...rest]: readonly ExportedRecord[],
): readonly ExportedRecord[] {
  const [start, end] = [before.at(-1) ?? {}, draw].map((record) => readRanges(record).at(-1));
  invariant(
    start !== undefined && end !== undefined,
    "a range of consecutive draws must have a first and a last number",
  );
  return [{ ...draw, ranges: [{ first_counter: start.last + start.step, last_counter: end.last }] }, ...rest];
}

/** Adds an entry to a month's spans. @param previous the sequence's entry before it */
function extend(spans: Span[], previous: number, index: number): Span[] {
  const first = (spans.at(-1)?.last === previous ? spans.pop()?.first : undefined) ?? index;
  spans.push({ first, last: index });
  return spans;
}

/** Without a document date, the month depends on the time zone. Both candidates are indexed. */
function possibleMonths(record: ExportedRecord): readonly string[] {
  const given = readDay(record, "document_date");
  if (given !== undefined) return [monthText(given)];
  const day = Math.floor(Date.parse(String(record["time"])) / DAY_MS);
  return [...new Set([monthText(day - 1), monthText(day + 1)])];
}

function affectedMonths(record: ExportedRecord, numbers: NumbersByDate): readonly string[] {
  if (record["kind"] === "explained") return possibleMonths(record);
  const months = numbers.read(record).flatMap(({ group }) => group.split(","));
  // A record without numbers may affect any month. So may an import that filled a gap, because its record doesn't say
  // which month the gap counted for.
  return record["ranges"] === undefined || record["filled"] === true ? [...months, EVERY_MONTH] : months;
}
