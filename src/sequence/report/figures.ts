import { instantText } from "../../lib/time.js";
import { type SlotRange, sizeOf } from "../state/slot-ranges.js";
import { type DatedNumbers, stateAt } from "./numbers-by-date.js";
import { type Change, LISTED_MAX, type PeriodRecords } from "./period-records.js";
import { type ExportedRecord, type SeriesName, seriesName } from "./records.js";

/** A period's figures, computed from records alone: a node adds texts to them, and `folio verify` compares a saved report with them. */
export type Figures = ReturnType<typeof computeFigures>;

export interface PeriodRange extends SlotRange {
  readonly state: DatedNumbers["state"] | "skipped";
  /** The record that put the numbers in this state; undefined for numbers in use. */
  readonly cause: ExportedRecord | undefined;
  readonly freeAt?: number | undefined;
}

/** What one counter contributes to a period. */
export interface PeriodSeries {
  readonly name: SeriesName;
  /** Ascending. */
  readonly ranges: readonly PeriodRange[];
}

/** @param now ms since the epoch: reservations that expired by then count as released */
export function periodSeries({ numbers, skipped }: PeriodRecords, now: number): readonly PeriodSeries[] {
  const all = new Map<string, { name: SeriesName; ranges: PeriodRange[] }>();
  for (const [id, { name, numbers: drawn }] of numbers.series) {
    const ranges = drawn.map((range) =>
      range.freeAt === undefined ? range : { ...range, state: stateAt(range, now) },
    );
    all.set(id, { name, ranges });
  }
  for (const [id, { name, ranges }] of skipped) {
    const gaps = ranges.map(({ record, explanation, ...slots }): PeriodRange => {
      // An explanation replaces the reason and its author, but not the time at which the numbers were skipped.
      const cause = explanation === undefined ? record : { ...explanation, time: record?.["time"] };
      return { ...slots, state: "skipped", cause };
    });
    all.set(id, {
      name,
      ranges: [...(all.get(id)?.ranges ?? []), ...gaps].sort((a, b) => a.first - b.first),
    });
  }
  return [...all.values()];
}

export function computeFigures(records: PeriodRecords, all: readonly PeriodSeries[]) {
  const outline = outlineFigures(records, all);
  return { ...outline, gaps: outline.gaps.map(gapFigures), open: outline.open.map(gapFigures) };
}

/** The figures, with `gaps` and `open` still to be passed through `gapFigures`. A node does that a few at a time. */
export function outlineFigures(records: PeriodRecords, all: readonly PeriodSeries[]) {
  let { omitted } = records;
  const limited = <Item>(items: readonly Item[]): Item[] => {
    omitted += Math.max(0, items.length - LISTED_MAX);
    return items.slice(0, LISTED_MAX);
  };
  const inState = (...states: readonly PeriodRange["state"][]) =>
    limited(
      all.flatMap(({ name, ranges }) =>
        ranges.filter(({ state }) => states.includes(state)).map((range) => ({ name, range })),
      ),
    );
  const { closed, unconfirmed } = records;
  const lists = {
    series: limited(all.flatMap(seriesFigures)),
    gaps: inState("void", "released", "skipped"),
    open: inState("reserved"),
    changes: records.changes.map(changeFigures),
    closed: closed === undefined ? null : changeFigures({ record: closed }),
    after_close: records.afterClose.map(changeFigures),
  };
  return { ...countByState(all.flatMap(({ ranges }) => ranges)), unconfirmed, ...lists, ...records.closing, omitted };
}

/**
 * A series' line in the report. A series that only skipped numbers in the period gets none, though its gaps are listed.
 */
function seriesFigures({ name, ranges }: PeriodSeries) {
  const drawn = ranges.filter(({ state }) => state !== "skipped");
  const [first, last] = [drawn.at(0)?.first, drawn.at(-1)?.last];
  if (first === undefined || last === undefined) return [];
  return [{ ...name, first_counter: first, last_counter: last, ...countByState(ranges) }];
}

export function gapFigures({ name, range }: { readonly name: SeriesName; readonly range: PeriodRange }) {
  const { state, cause = {}, freeAt } = range;
  const expiresAt = freeAt === undefined ? null : instantText(freeAt);
  const figures = causeFigures(cause);
  if (state === "released" && expiresAt !== null)
    [figures.time, figures.reason] = [expiresAt, "the reservation expired"];
  // A report has thousands of these, and spreading several objects would take much longer.
  return Object.assign(seriesName(name), rangeFigures(range), figures, { state, expires_at: expiresAt });
}

/** The count is rounded because a range that was cut after a change of step may not end on a step. */
export function rangeFigures(range: SlotRange) {
  return { first_counter: range.first, last_counter: range.last, count: Math.floor(sizeOf(range)) };
}

function changeFigures({ record }: Change) {
  return { ...causeFigures(record), kind: String(record["kind"]) };
}

export function causeFigures(record: ExportedRecord) {
  const text = (name: string) => String(record[name] ?? "");
  return {
    record: Number(record["record"]),
    time: text("time"),
    principal: text("principal"),
    generated_by: text("generated_by"),
    reason: text("reason"),
  };
}

function countByState(ranges: readonly PeriodRange[]) {
  const counts = { in_use: 0, void: 0, released: 0, reserved: 0, skipped: 0 };
  for (const range of ranges) counts[range.state] += rangeFigures(range).count;
  return { total: counts.in_use + counts.void + counts.released + counts.reserved, ...counts };
}
