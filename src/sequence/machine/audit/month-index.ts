import { eachRow, scanRows } from "../../../raft/state-machine/row-scan.js";
import type { StateRow, StateStore } from "../../../raft/storage/state-store.js";
import { FREEZE_LEVEL } from "../../definition/closed-periods.js";
import { NumbersByDate } from "../../report/numbers-by-date.js";
import { type ExportedRecord, monthText, readDay } from "../../report/records.js";
import { auditIndexOf, auditKey, auditRange, monthOfKey, monthRange } from "../codec/row-keys.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { EVERY_MONTH } from "./chain.js";
import { decodeAuditRow, entryLines } from "./export.js";
import type { Span } from "./journal-scan.js";
import type { Pause, ReadingNode } from "./reader.js";

const ROWS_PER_SCAN = 500;
/** Up to this many entries, reading each row is faster than a scan. */
const SHORT_SPAN = 32;
/** The records that are read without a pause: about a millisecond. */
const RECORDS_PER_SLICE = 64;
const DAY_MS = 86_400_000;

/** The entries of each month, ascending. */
type SpansByMonth = ReadonlyMap<string, readonly Span[]>;

/**
 * Finds the records that affect some months without reading the others. From level 7 on, the audit chain writes the index. Entries
 * from before are read once for each start of the node, and their index stays in memory.
 */
export class MonthIndex {
  readonly #state: StateStore;
  readonly #machine: SequenceMachine;
  readonly #node: ReadingNode;
  readonly #unindexed = new Map<string, { readonly until: number; readonly months: SpansByMonth }>();

  constructor(state: StateStore, machine: SequenceMachine, node: ReadingNode) {
    this.#state = state;
    this.#machine = machine;
    this.#node = node;
  }

  /**
   * Reads the entries that affect these months or every month, oldest first. Some others may be among them.
   * @param months YYYY-MM, both included; undefined: only the entries that affect every month
   */
  async read(
    prefix: string,
    months: { readonly first: string; readonly last: string } | undefined,
    visit: (records: readonly ExportedRecord[]) => void,
    pause: Pause,
  ): Promise<void> {
    const spans: (readonly Span[])[] = [];
    const older = await this.#readUnindexed(prefix, pause);
    for (const { first, last } of [{ first: EVERY_MONTH, last: EVERY_MONTH }, ...(months ? [months] : [])]) {
      for (const [month, found] of older) if (month >= first && month <= last) spans.push(found);
      spans.push(await this.#indexedSpans(prefix, first, last, pause));
    }
    await this.#visit(prefix, merge(spans.flat()), (_row, records) => visit(records), pause);
  }

  /** The latest month before the given one that has records. */
  async monthBefore(prefix: string, month: string, pause: Pause): Promise<string | undefined> {
    const range = { gte: monthRange(prefix, "0", "0").gte, lt: monthRange(prefix, month, month).gte };
    const rows = await scanRows(this.#state, { ...range, limit: 1, reverse: true });
    const months = [...rows.map(({ key }) => monthOfKey(key)), ...(await this.#readUnindexed(prefix, pause)).keys()];
    return months
      .filter((one) => one < month)
      .sort()
      .at(-1);
  }

  async #indexedSpans(prefix: string, from: string, to: string, pause: Pause): Promise<readonly Span[]> {
    const spans: Span[] = [];
    let openMonth: string | undefined;
    const range = { ...monthRange(prefix, from, to), limit: ROWS_PER_SCAN };
    for await (const { key, value } of eachRow(this.#state, range, pause)) {
      const [index, month] = [auditIndexOf(key), monthOfKey(key)];
      const first = (openMonth === month ? spans.pop()?.first : undefined) ?? index;
      openMonth = value.length > 0 ? month : undefined;
      spans.push({ first, last: openMonth === undefined ? index : this.#node.appliedIndex() });
    }
    return spans;
  }

  async #readUnindexed(prefix: string, pause: Pause): Promise<SpansByMonth> {
    const [head] = await scanRows(this.#state, {
      ...auditRange(prefix, { first: 0, last: this.#node.appliedIndex() }),
      limit: 1,
    });
    if (head === undefined || decodeAuditRow(head).level >= FREEZE_LEVEL) return new Map();
    const known = this.#unindexed.get(prefix);
    const newest = this.#machine.chain.head(prefix)?.index ?? this.#node.appliedIndex();
    if (known !== undefined && known.until >= newest) return known.months;
    const months = new Map<string, Span[]>();
    const numbers = new NumbersByDate((record) => possibleMonths(record).join());
    let previous = 0;
    const visit = (row: StateRow, records: readonly ExportedRecord[]) => {
      const index = auditIndexOf(row.key);
      for (const month of new Set(records.flatMap((record) => affectedMonths(record, numbers)))) {
        const spans = months.get(month) ?? [];
        const first = (spans.at(-1)?.last === previous ? spans.pop()?.first : undefined) ?? index;
        spans.push({ first, last: index });
        months.set(month, spans);
      }
      previous = index;
    };
    const isOver = await this.#visit(prefix, [{ first: 1, last: newest }], visit, pause, FREEZE_LEVEL);
    this.#unindexed.set(prefix, { until: isOver ? Number.POSITIVE_INFINITY : newest, months });
    return months;
  }

  /** @returns whether it stopped at an entry of `untilLevel` */
  async #visit(
    prefix: string,
    spans: readonly Span[],
    visit: (row: StateRow, records: readonly ExportedRecord[]) => void,
    pause: Pause,
    untilLevel = Number.POSITIVE_INFINITY,
  ): Promise<boolean> {
    let sincePause = 0;
    for (const span of spans) {
      for await (const rows of this.#auditRows(prefix, span)) {
        for (const row of rows) {
          if (decodeAuditRow(row).level >= untilLevel) return true;
          const lines = await entryLines(this.#state, this.#machine, { prefix, row }, pause);
          visit(
            row,
            lines.map((line) => JSON.parse(line)),
          );
          sincePause += lines.length;
          if (sincePause < RECORDS_PER_SLICE) continue;
          sincePause = 0;
          await pause();
        }
      }
    }
    return false;
  }

  async *#auditRows(prefix: string, { first, last }: Span): AsyncGenerator<readonly StateRow[]> {
    if (last - first < SHORT_SPAN) {
      const keys = Array.from({ length: last - first + 1 }, (_, place) => auditKey(prefix, first + place));
      yield keys.flatMap((key) => [this.#state.get(key)].flatMap((value) => (value ? [{ key, value }] : [])));
      return;
    }
    for (let from = first; from <= last; ) {
      const rows = await scanRows(this.#state, { ...auditRange(prefix, { first: from, last }), limit: ROWS_PER_SCAN });
      yield rows;
      const end = rows.at(-1);
      from = end === undefined || rows.length < ROWS_PER_SCAN ? last + 1 : auditIndexOf(end.key) + 1;
    }
  }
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
  // A fill changes a gap of an unknown month.
  return record["ranges"] === undefined || record["filled"] === true ? [...months, EVERY_MONTH] : months;
}

function merge(spans: Span[]): readonly Span[] {
  const merged: Span[] = [];
  for (const span of spans.sort((one, other) => one.first - other.first)) {
    const before = merged.at(-1);
    if (before === undefined || before.last + 1 < span.first) merged.push(span);
    else merged[merged.length - 1] = { first: before.first, last: Math.max(before.last, span.last) };
  }
  return merged;
}
