import { StoredAuditLink, StoredSlotIndex } from "../../../../generated/folio/sequence/v1/sequence.js";
import type { StateRange, StateRow } from "../../../../raft/machine.js";
import type { AuditRecord } from "../../../audit-trail.js";
import { SKIP_REASONS } from "../../../bounds/bounds.js";
import { type CivilDate, parseCivilDate } from "../../../definition/civil-date.js";
import type { Definition } from "../../../definition/definition.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import type { NumberSlot } from "../../../format/parse.js";
import type { FoundNumber } from "../../../found-number.js";
import { indexedEveryReset } from "../../../levels.js";
import { compareMessageIds, positionOf } from "../../../report/records.js";
import {
  EXPIRED_REASON,
  type Explainable,
  explainSkipped,
  type SkippedPart,
  skippedParts,
} from "../../../report/skipped-parts.js";
import type { NumberRange } from "../../../result.js";
import { type ChangePosition, hasSlot, isImportedSlot, markOf } from "../../../slots/slots.js";
import type { Series, SeriesRef } from "../../../state/series.js";
import { scopeKeyOf } from "../../../state/series-identity.js";
import { indexFrom, replaceSlots, type SlotRange, within } from "../../../state/slot-ranges.js";
import {
  allEpochsRange,
  auditKey,
  auditRange,
  epochOfRow,
  explainedDrawRange,
  filledSlotRangeUpTo,
  marksRangeUpTo,
  positionOfKey,
  resetRange,
  slotKey,
  slotRangeUpTo,
} from "../../codec/row-keys.js";
import { decodeMarks } from "../../codec/rows.js";
import type { Pace, Reading } from "../../reading.js";
import { isSameSeries } from "./series-scan.js";
import { type DrawnNumbers, type SlotEvent, SlotEvents } from "./slot-events.js";

/** One use of a number: its draw, and every change up to its next draw. */
export interface SlotUse {
  readonly epoch: number;
  readonly definition: Definition;
  readonly date: CivilDate;
  readonly scope: ScopeValues;
  readonly draw: AuditRecord;
  /** Oldest first. */
  readonly changes: readonly AuditRecord[];
  /** For a reserved number: the steady time at which it expires, ms. */
  readonly freeAt: number;
  /** If the number was drawn in a transaction: the state machines of its other parts. */
  readonly joinedMachines: readonly number[];
}

/** Slots that a command skipped, or whose range it added after the counter had passed them. */
export interface SkippedSlots extends Explainable<AuditRecord> {
  readonly record: AuditRecord;
}

type FirstDraw = SlotEvent & { readonly taking: DrawnNumbers };

type Move = SlotEvent & { readonly isOldReset?: true };

/** After more forced resets than this, only the newest draws of a number are shown. */
const EPOCHS_MAX = 100;
/** Only this many of a number's newest changes are shown. */
const CHANGES_MAX = 200;
/**
 * How many rows of marks to search backwards for a slot of an ended epoch. The nearest row isn't always the right one,
 * because old versions let runs interleave. If 10, 20 and 30 were imported around a run at 15, the mark of 30 is in the
 * row keyed by 10, but a backward search reaches the row keyed by 15 first.
 */
const SPANNED_RUNS_MAX = 10;
const BEFORE_ALL: ChangePosition = { index: 0, ordinal: 0 };
const ROWS_PER_SCAN = 100;
/** A lookup may decode a whole row of marks, or a large entry. */
const LOOKUPS_PER_SLICE = 4;

/**
 * Reads the history of slots. A "slot row" is an index row: its key is the first counter that a log entry drew or
 * skipped, and its value is that entry's index. It leads to a slot's first draw. The slot's mark leads to its last
 * change, and each change to the previous one. An instance serves one query, and caches what it reads.
 */
export class SlotHistory {
  readonly #reading: Reading;
  readonly #pace: Pace;
  readonly #changesMax: number;
  readonly #entries: SlotEvents;
  /** The last answer of `mayHaveUnindexedResets`, which is asked for each series of a sequence. */
  #unindexed = { prefix: "", mayHaveResets: false };
  /** The entry that the last scan found. One entry often drew hundreds of a series' numbers, which are asked for in turn. */
  #scanned: { readonly series: SeriesRef; readonly index: number } | undefined;
  /** Slot rows read ahead, because callers usually continue with the next ones. */
  #ahead: { readonly gte: string; readonly lt: string; readonly rows: readonly StateRow[] } = {
    gte: "",
    lt: "",
    rows: [],
  };

  constructor(reading: Reading, changesMax = CHANGES_MAX) {
    this.#reading = reading;
    this.#changesMax = changesMax;
    this.#pace = reading.pace(LOOKUPS_PER_SLICE);
    this.#entries = new SlotEvents(reading);
  }

  /**
   * Lists a slot's uses, oldest first.
   * @param most keeps only this many of the newest
   * @throws StorageFailure when the state cannot be read
   */
  async of(prefix: string, slot: NumberSlot, most = Number.POSITIVE_INFINITY): Promise<readonly SlotUse[]> {
    await this.#pace();
    const uses: SlotUse[] = [];
    for (const first of await this.#allFirstDraws(prefix, slot)) {
      const { events, freeAt } = await this.#laterEvents(prefix, slot, first.taking, most);
      uses.push(...groupByUse([first, ...events], freeAt));
    }
    return uses.slice(-most);
  }

  /** A slot's newest use in the series' epoch. */
  async latestUse({ prefix, period, scopeKey, epoch }: Series, counter: number): Promise<SlotUse | undefined> {
    return (await this.of(prefix, { period, scopeKey, counter })).findLast((use) => use.epoch === epoch);
  }

  /** The use of a number that a record belongs to, with its changes up to that record. */
  async useUpTo(record: AuditRecord, counter: number): Promise<SlotUse | undefined> {
    await this.#pace();
    const events: SlotEvent[] = [];
    for (let event = await this.#entries.at(positionOf(record.messageId)); event !== undefined; ) {
      events.push(event);
      if (event.taking !== undefined) break;
      const place = rangeWith(event.earlier, counter) ?? BEFORE_ALL;
      event = await (place.index > 0 ? this.#entries.at(place) : this.#firstDrawInEpoch(record, counter));
    }
    return groupByUse(events.reverse(), 0)[0];
  }

  async recordOf(messageId: string): Promise<AuditRecord | undefined> {
    return (await this.#entries.at(positionOf(messageId)))?.record;
  }

  async #firstDrawInEpoch({ prefix, period = "", scopeKey = "", epoch = 0 }: AuditRecord, counter: number) {
    const slot = { period, scopeKey, counter };
    const among = async (entries: readonly number[]) => {
      for (const index of entries) {
        const draw = (await this.#firstDraws(index, prefix, slot)).find(({ taking }) => taking.epoch === epoch);
        if (draw !== undefined) return draw;
      }
      return undefined;
    };
    const nearest = await this.#nearestEntries({ prefix, period, scopeKey }, epoch, counter);
    return (await among(nearest)) ?? among(await this.#entriesOf(prefix, slot));
  }

  /** Lists the newest explanations of a number and of its document, oldest first. */
  async explanations({ draw, counter }: FoundNumber): Promise<readonly AuditRecord[]> {
    const records: AuditRecord[] = [];
    for (const about of [counter, undefined]) {
      const range = { ...explainedDrawRange(positionOf(draw.messageId), about), limit: CHANGES_MAX, reverse: true };
      for (const { key } of await this.#reading.page(range)) {
        const event = await this.#entries.at(positionOfKey(key));
        if (event?.record.prefix === draw.prefix) records.push(event.record);
      }
    }
    return records.sort((a, b) => compareMessageIds(a.messageId, b.messageId));
  }

  /**
   * Lists the skipped slots of a hole between two runs, ascending, each with the command that skipped it and its newest
   * explanation. Any other counters there were jumped over after a change of settings.
   * @param hole begins right after a run, or at 0
   */
  async skippedIn(series: Series, hole: NumberRange): Promise<readonly SkippedSlots[]> {
    const passed: SkippedSlots[] = [];
    for (const move of await this.#movesIn(series, hole)) {
      const { record } = move;
      if (record.gap === undefined) addMove(passed, move, hole);
      else explainSkipped(passed, record.gap, record);
    }
    return passed.flatMap((slots) => {
      const part = within(slots, hole);
      return part === undefined ? [] : { ...slots, ...part };
    });
  }

  /** Splits slots of a hole by their explanations, if no record says that they were skipped. */
  async explainedIn(series: Series, hole: NumberRange, slots: SlotRange): Promise<readonly Explainable<AuditRecord>[]> {
    const parts: Explainable<AuditRecord>[] = [{ ...slots, record: undefined }];
    for (const { record } of await this.#movesIn(series, hole)) {
      if (record.gap !== undefined) explainSkipped(parts, record.gap, record);
    }
    return parts;
  }

  /**
   * The audit record that explains skipped slots. Usually that is `passing`, the record of the command that skipped
   * them. But if an import of 1 to 500 stops at 300, the next draw skips 301 to 500, and the import's record is
   * returned instead, with a reason that says it is unfinished. Once 500 is imported, any slots still skipped were
   * missing from the list, so the record keeps the reason that the import gave.
   */
  async causeOf(series: Series, passing: AuditRecord): Promise<AuditRecord> {
    const end = (await this.#entries.at(positionOf(passing.messageId)))?.skipped?.end;
    const noting = end?.note && (await this.#entries.at(positionOf(end.note.messageId)))?.record;
    if (end === undefined || noting === undefined || passing.reason === EXPIRED_REASON) return passing;
    const isFinished = isImportedSlot(this.#reading.tables, series, end.counter);
    return { ...noting, time: passing.time, ...(!isFinished && { reason: SKIP_REASONS.import }) };
  }

  /** Lists the commands that skipped slots of the hole, explained them or went back over them, oldest first. */
  async #movesIn(series: Series, hole: NumberRange): Promise<readonly Move[]> {
    const moves: Move[] = [...(await this.#rangesAddedIn(series, hole))];
    // Every series that starts at 1 has this hole, so it mustn't cost a scan.
    if (hole.last === 0 && moves.length === 0 && !this.#reading.tables.fills.isSlotIndexed(series, 0)) return [];
    const { prefix } = series;
    const rows = await this.#slotRows(series, hole);
    for (const index of new Set(rows.map(({ value }) => StoredSlotIndex.decode(value).index))) {
      for (const event of await this.#entries.naming(index, prefix, "skipped", hole)) {
        const { kind, period, scopeKey, epoch } = event.record;
        if (period !== series.period || scopeKey !== series.scopeKey || epoch !== series.epoch) continue;
        if (kind !== "reset") moves.push(event);
        else if (!indexedEveryReset(this.#levelOfEntry(prefix, index))) moves.push({ ...event, isOldReset: true });
      }
    }
    const resets = { ...resetRange(series, hole.first), limit: ROWS_PER_SCAN };
    for await (const { key } of this.#reading.rows(resets)) {
      const event = await this.#entries.at(positionOfKey(key));
      if (event !== undefined) moves.push(event);
    }
    return moves.sort((a, b) => compareMessageIds(a.record.messageId, b.record.messageId));
  }

  /** Lists the commands that added a range in the hole after the counter had passed it. */
  async #rangesAddedIn(series: Series, { first, last }: NumberRange): Promise<ReadonlySet<SlotEvent>> {
    const dated = this.#reading.tables.dates.skipped(series);
    const events = new Set<SlotEvent>();
    for (const { addedBy } of dated.slice(indexFrom(dated, first), indexFrom(dated, last) + 1)) {
      const event = addedBy && (await this.#entries.at(addedBy));
      if (event !== undefined) events.add(event);
    }
    return events;
  }

  #levelOfEntry(prefix: string, index: number): number {
    const link = this.#reading.get(auditKey(prefix, index));
    return link?.length ? StoredAuditLink.decode(link).level : 1;
  }

  async #slotRows(series: Series, { first, last }: NumberRange): Promise<readonly StateRow[]> {
    const [gte, lt] = [slotKey(series, first), `${slotKey(series, last)}!`];
    if (gte < this.#ahead.gte || lt > this.#ahead.lt) {
      const end = slotKey(series, Number.MAX_SAFE_INTEGER);
      const rows = await this.#reading.page({ gte, lt: end, limit: ROWS_PER_SCAN });
      const next = rows.length < ROWS_PER_SCAN ? undefined : rows.at(-1);
      this.#ahead = { gte, lt: next === undefined ? end : `${next.key}!`, rows };
    }
    const rows = this.#ahead.rows.filter(({ key }) => key >= gte && key < lt);
    if (lt <= this.#ahead.lt) return rows;
    const rest = { gte: this.#ahead.lt, lt, limit: ROWS_PER_SCAN };
    for await (const row of this.#reading.rows(rest)) rows.push(row);
    return rows;
  }

  /**
   * Whether the sequence has records from before level 3, when resets weren't indexed by
   * slot. Audit rows from that time are empty: the hash chain that they hold now came with the same level.
   */
  async mayHaveUnindexedResets(prefix: string): Promise<boolean> {
    if (this.#unindexed.prefix === prefix) return this.#unindexed.mayHaveResets;
    const range = { ...auditRange(prefix, { first: 0, last: Number.MAX_SAFE_INTEGER - 1 }), limit: 1 };
    const [row] = await this.#reading.page(range);
    this.#unindexed = { prefix, mayHaveResets: row?.value.length === 0 };
    return this.#unindexed.mayHaveResets;
  }

  /** Lists the slot's first draw in each epoch. */
  async #allFirstDraws(prefix: string, slot: NumberSlot) {
    const series = this.#reading.tables.series(prefix, slot.period, slot.scopeKey);
    // With only one epoch, there is only one such draw, so finding it in a likely entry saves the scan.
    for (const likely of series?.epoch === 0 ? this.#likelyEntries(series, slot.counter) : []) {
      const draws = await this.#firstDraws(likely, prefix, slot);
      if (draws.length > 0) return draws;
    }
    const draws: FirstDraw[] = [];
    for (const index of await this.#entriesOf(prefix, slot)) {
      draws.push(...(await this.#firstDraws(index, prefix, slot)));
      this.#scanned = { series: { ...slot, prefix }, index };
    }
    return draws;
  }

  *#likelyEntries(series: Series, counter: number): Generator<number> {
    const scanned = this.#scanned;
    if (scanned !== undefined && !series.hasFills && isSameSeries(series, scanned.series)) yield scanned.index;
    const recent = this.#reading.tables.recentSlots.likelyEntry(series, counter);
    if (recent !== undefined) yield recent;
  }

  /**
   * Lists the entries that may have drawn the slot first, ascending. In each epoch, that is the entry of the last slot
   * row at or below the counter. But at old levels, an entry that drew 90, forced a reset to 0 and drew 1 wrote only
   * one row, under 90 in the earlier epoch. So each epoch's last row is a candidate too.
   */
  async #entriesOf(prefix: string, { period, scopeKey, counter }: NumberSlot): Promise<readonly number[]> {
    const series = { prefix, period, scopeKey };
    const found = this.#reading.tables.series(prefix, period, scopeKey);
    if (found?.epoch === 0 && !found.hasFills) return [...new Set(await this.#nearestEntries(series, 0, counter))];
    const entries = new Set<number>();
    let newest = await this.#lastRow(allEpochsRange("i", series));
    for (let epochs = 0; newest !== undefined && epochs < EPOCHS_MAX; epochs++) {
      const epoch = epochOfRow(newest.key);
      entries.add(StoredSlotIndex.decode(newest.value).index);
      for (const index of await this.#nearestEntries(series, epoch, counter)) entries.add(index);
      newest = await this.#lastRow(slotRangeUpTo(series, epoch));
    }
    // An epoch can have fills without a slot row.
    const fills = allEpochsRange("j", series);
    newest = await this.#lastRow(fills);
    for (let epochs = 0; newest !== undefined && epochs < EPOCHS_MAX; epochs++) {
      const upToCounter = filledSlotRangeUpTo(series, epochOfRow(newest.key), counter);
      const filled = await this.#lastRow(upToCounter);
      if (filled !== undefined) entries.add(StoredSlotIndex.decode(filled.value).index);
      newest = await this.#lastRow({ gte: fills.gte, lt: upToCounter.gte });
    }
    return [...entries].sort((a, b) => a - b);
  }

  /**
   * Lists the entry of the epoch's last row up to the counter. A reset that was undone leaves its row behind, say at 8.
   * If a batch then draws 5 to 12, the last row up to 9 is the reset's. So the row before a reset's is a candidate too.
   */
  async #nearestEntries(series: SeriesRef, epoch: number, counter: number): Promise<number[]> {
    const entries: number[] = [];
    const { gte, lt } = slotRangeUpTo(series, epoch, counter);
    // A number that was drawn alone has its own row, and reading that costs a fraction of a scan.
    const key = slotKey({ ...series, epoch }, counter);
    const value = this.#reading.get(key);
    for (
      let row = value ? { key, value } : await this.#lastRow({ gte, lt });
      row !== undefined;
      row = await this.#lastRow({ gte, lt: row.key })
    ) {
      const { index } = StoredSlotIndex.decode(row.value);
      entries.unshift(index);
      const skipping = await this.#entries.naming(index, series.prefix, "skipped", { first: 0, last: counter });
      if (entries.length === ROWS_PER_SCAN || !skipping.some(({ record }) => record.kind === "reset")) break;
    }
    return entries;
  }

  async #firstDraws(index: number, prefix: string, slot: NumberSlot) {
    const events = await this.#entries.naming(index, prefix, "drawn", { first: slot.counter, last: slot.counter });
    return events.filter((event) => isFirstDraw(event, slot));
  }

  /** Lists the slot's changes after its first draw, oldest first. */
  async #laterEvents(
    prefix: string,
    slot: NumberSlot,
    firstDraw: DrawnNumbers,
    maxDraws: number,
  ): Promise<{ readonly events: readonly SlotEvent[]; readonly freeAt: number }> {
    const { counter } = slot;
    const mark = await this.#markOf(prefix, slot, firstDraw);
    const events: SlotEvent[] = [];
    let isFirst = false;
    let draws = 0;
    const isEnough = () => events.length === this.#changesMax || draws === maxDraws;
    for (let place: ChangePosition = mark?.change ?? BEFORE_ALL; place.index > 0 && !isEnough(); ) {
      const event = await this.#entries.at(place);
      if (event === undefined) break;
      events.push(event);
      if (event.taking !== undefined) draws++;
      place = rangeWith(event.earlier, counter) ?? BEFORE_ALL;
      // The changes can lead back to the first draw itself, as for a reserved number. `of` has that event already.
      isFirst = event.taking !== undefined && place.index === 0;
    }
    if (isFirst) events.pop();
    return { events: events.reverse(), freeAt: mark?.freeAt ?? 0 };
  }

  async #markOf(prefix: string, { period, scopeKey, counter }: NumberSlot, { epoch, definition }: DrawnNumbers) {
    const { tables } = this.#reading;
    const series = tables.series(prefix, period, scopeKey);
    if (series?.epoch === epoch) return markOf(tables, series, counter);
    // With a step above 1, an old import may interleave with other runs, so the nearest row may be another run's. See
    // SPANNED_RUNS_MAX.
    const limit = definition.step === 1 ? 1 : SPANNED_RUNS_MAX;
    const range = marksRangeUpTo({ prefix, period, scopeKey }, epoch, counter);
    for (const { value } of await this.#reading.page({ ...range, limit, reverse: true })) {
      const mark = rangeWith(decodeMarks(value), counter);
      if (hasSlot(mark, counter)) return mark;
    }
    return undefined;
  }

  async #lastRow(range: Pick<StateRange, "gte" | "lt">): Promise<StateRow | undefined> {
    const [row] = await this.#reading.page({ ...range, limit: 1, reverse: true });
    return row;
  }
}

/** Updates a hole's skipped slots for a command that skipped some, or went back over them. */
function addMove(passed: SkippedSlots[], { record, skipped, isOldReset }: Move, hole: NumberRange): void {
  let { first } = hole;
  if (isOldReset) first = Math.max(first, skipped === undefined ? 0 : mergeOldReset(passed, skipped, record));
  else if (record.kind === "reset") {
    // After number 4, resets to 10 and to 20 record 5-10 and 5-20. Only the part above the old value, 11-20, is new.
    const { oldValue = 0, newValue = 0 } = record;
    undoAbove(passed, Math.min(oldValue, newValue), record);
    first = Math.max(first, oldValue + 1);
  }
  // Resets to 20 and back to 10 leave the hole 5-10. Keep 5-20 for now, so that `undoAbove` sees the second one cut it.
  const slots = skipped && within(skipped, { first, last: skipped.last });
  const unused = (record.unused ?? []).flatMap((range) => within({ ...range, step: 1 }, hole) ?? []);
  const parts: readonly SkippedPart[] = slots === undefined ? unused : skippedParts(slots, record);
  for (const { isExpired, ...part } of parts) {
    const cause = isExpired ? { ...record, reason: EXPIRED_REASON } : record;
    replaceSlots(passed, part, { ...part, record: cause }, () => false);
  }
}

/**
 * Merges a reset from before level 9 into the skipped slots. Such a reset could overwrite the slot
 * row of an earlier one. Its record also lists what the earlier resets skipped, and may be the only trace of them, so
 * its whole range is used. The exception is a change of step: after a reset that skipped 5 to 10, a reset to 20 with a
 * step of 2 records 6, 8, … 20. Then 5 to 10 stay as they are, and only 12 to 20 are added.
 * @returns the first counter that the reset adds
 */
function mergeOldReset(passed: SkippedSlots[], { first, step }: SlotRange, record: AuditRecord): number {
  const { oldValue = 0, newValue = 0 } = record;
  const before = passed.at(-1);
  if (before === undefined) return 0;
  const isRepeated = (other: SlotRange) => other.step === step && (other.first - first) % step === 0;
  if (passed.every(isRepeated)) {
    undoAbove(passed, newValue, record);
    return Math.min(oldValue + 1, passed[0]?.first ?? 0);
  }
  const end = Math.min(oldValue, newValue, before.record.newValue ?? before.last);
  undoAbove(passed, end, record);
  return end + 1;
}

/** Removes the slots that a reset goes back over. Below level 18, what is left of a range gets the reset's reason. */
function undoAbove(passed: SkippedSlots[], counter: number, reset: AuditRecord): void {
  const [cut] = replaceSlots(passed, { first: counter + 1, last: Number.MAX_SAFE_INTEGER }, undefined, () => false);
  if (reset.undone !== undefined) return;
  const rest = passed.at(-1);
  if (cut !== undefined && rest?.record === cut.record) passed[passed.length - 1] = { ...rest, record: reset };
}

/** The document's date: the one that the number was drawn for, unless it was corrected. */
export function documentDate({ date, changes }: SlotUse): CivilDate {
  return parseCivilDate(changes.findLast(({ kind }) => kind === "dateCorrected")?.documentDate ?? "") ?? date;
}

/** Whether the command took the slot as a new number, rather than reusing it. */
export function isFirstDraw(event: SlotEvent, { period, scopeKey, counter }: NumberSlot): event is FirstDraw {
  const { taking } = event;
  if (taking === undefined || rangeWith(taking.reused, counter) !== undefined || !holds(taking, counter)) return false;
  return taking.period === period && scopeKeyOf(taking.definition.scope, taking.scope) === scopeKey;
}

function holds({ ranges, definition }: DrawnNumbers, counter: number): boolean {
  const range = rangeWith(ranges, counter);
  return range !== undefined && (counter - range.first) % definition.step === 0;
}

function rangeWith<Range extends NumberRange>(ranges: readonly Range[], counter: number): Range | undefined {
  return ranges.find(({ first, last }) => counter >= first && counter <= last);
}

/**
 * Groups events by use.
 * @param events of one slot in one epoch, starting with a draw
 * @param freeAt when the last use's reservation expires
 */
export function groupByUse(events: readonly SlotEvent[], freeAt: number): SlotUse[] {
  const uses: (SlotUse & { readonly changes: AuditRecord[] })[] = [];
  for (const { record, taking, joinedMachines } of events) {
    if (taking === undefined) {
      uses.at(-1)?.changes.push(record);
      continue;
    }
    const { epoch, definition, date, scope } = taking;
    uses.push({ epoch, definition, date, scope, draw: record, changes: [], freeAt, joinedMachines });
  }
  return uses;
}
