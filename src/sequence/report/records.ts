import { civilFromDays, daysFromCivil, formatCivilDate, parseCivilDate } from "../definition/civil-date.js";
import type { SlotRange } from "../state/slot-ranges.js";

/** A parsed line of an export. */
export type ExportedRecord = Readonly<Record<string, unknown>>;

/** The reason of a gap that an expired reservation left. No record says so, because nothing is written then. */
export const RESERVATION_EXPIRED = "the reservation ran out";

/** One epoch of a series, with the field names of records. */
export interface SeriesName {
  readonly period: string;
  readonly scope_key: string;
  readonly epoch: number;
}

export function seriesName({ period = "", scope_key = "", epoch = 0 }: ExportedRecord | SeriesName): SeriesName {
  return { period: String(period), scope_key: String(scope_key), epoch: Number(epoch) };
}

export function seriesId({ period = "", scope_key = "", epoch = 0 }: ExportedRecord | SeriesName): string {
  return `${period}/${epoch}/${scope_key}`;
}

/** Reads a field that holds a range or a list of ranges. */
export function readRanges(record: ExportedRecord, field = "ranges", step = Number(record["step"] ?? 1)): SlotRange[] {
  const value = record[field];
  const ranges: SlotRange[] = [];
  for (const range of Array.isArray(value) ? value : [value]) {
    const { first_counter: first, last_counter: last } = range ?? {};
    if (typeof first === "number" && typeof last === "number") ranges.push({ first, last, step });
  }
  return ranges;
}

/** Reads a field that holds a date, as days since 1970-01-01. */
export function readDay(record: ExportedRecord, field: string): number | undefined {
  const text = record[field];
  const date = typeof text === "string" ? parseCivilDate(text) : undefined;
  return date && daysFromCivil(date);
}

/** Whether the record issues numbers: a draw, an import, a reservation, or the confirmation of a late reservation. */
export function isDraw({ kind, drawn }: ExportedRecord): boolean {
  return kind === "drawn" || kind === "takenOver" || kind === "reserved" || (kind === "confirmed" && drawn === true);
}

/** Formats the month of a day as YYYY-MM. */
export function monthText(day: number): string {
  return formatCivilDate(civilFromDays(day)).slice(0, "YYYY-MM".length);
}

/** The position in the log that a message id names. */
export function positionOf(messageId: string): { readonly index: number; readonly ordinal: number } {
  const [index = 0, ordinal = 0] = messageId.split("-").map(Number);
  return { index, ordinal };
}

/** Orders message ids as the log does. */
export function compareMessageIds(a: string, b: string): number {
  const [one, other] = [positionOf(a), positionOf(b)];
  return one.index - other.index || one.ordinal - other.ordinal;
}
