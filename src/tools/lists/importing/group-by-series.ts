import { type GrantedRanges, grantedParts, NO_RANGES, ungrantedParts } from "../../../sequence/public/definitions.js";
import { foldedDocument } from "../../../sequence/public/names.js";
import type { NumberRange } from "../../../sequence/public/requests.js";
import type { PlacedNumber } from "../match-numbers.js";
import { isEnding } from "../number-lists/folio-export.js";
import type { Line } from "../spreadsheet/rows.js";

/** A list's numbers in one series. */
export interface SeriesList {
  readonly period: string;
  readonly scopeKey: string;
  /** Ascending, each number once. */
  readonly numbers: readonly PlacedNumber[];
  /** Numbers that are in several rows for the same document. */
  readonly twice: readonly Repeated[];
  /** Numbers listed for several documents, so their document is ambiguous. */
  readonly disputed: readonly Repeated[];
  /** Numbers listed with several dates, as when a payment's row names its invoice. */
  readonly dateConflicts: readonly Repeated[];
  /** How many numbers are missing between the first and the last. */
  readonly missing: number;
  /** The first few missing counters. */
  readonly missingCounters: readonly number[];
  /** The counters between the first and the last that are in no granted range. They aren't missing. */
  readonly notGranted: readonly NumberRange[];
}

export interface Repeated {
  readonly fullNumber: string;
  readonly lines: readonly Line[];
}

const SHOWN_MAX = 10;

/** Groups numbers by series. @param step the sequence's step; counters between two steps aren't missing */
export function groupBySeries(
  numbers: readonly PlacedNumber[],
  step: number,
  ranges = NO_RANGES,
): readonly SeriesList[] {
  const bySeries = new Map<string, PlacedNumber[]>();
  for (const number of numbers) {
    const key = `${number.place.period}/${number.place.scopeKey}`;
    const same = bySeries.get(key);
    if (same === undefined) bySeries.set(key, [number]);
    else same.push(number);
  }
  const keys = [...bySeries.keys()].sort();
  return keys.map((key) => seriesList(bySeries.get(key) ?? [], step, ranges));
}

function seriesList(listed: readonly PlacedNumber[], step: number, ranges: GrantedRanges): SeriesList {
  const sorted = [...listed].sort((a, b) => a.counter - b.counter || compareTexts(a.fullNumber, b.fullNumber));
  const numbers: PlacedNumber[] = [];
  const repeated: Record<"twice" | Clash, Repeated[]> = { twice: [], disputed: [], dateConflicts: [] };
  for (let begin = 0, end = 0; begin < sorted.length; begin = end) {
    const first = sorted[begin] as PlacedNumber;
    // Rows are merged by full number, not by counter. If two different numbers share a counter, both are kept, so that
    // the node rejects the list. Merging them would silently drop one.
    while (sorted[end]?.fullNumber === first.fullNumber) end++;
    const rows = sorted.slice(begin, end);
    // `exported` is set if the list is Folio's own export. There a release or void (`isEnding`) has its own row, which
    // doesn't count as listing the number twice.
    const { number, clash } = first.exported === undefined ? mergeRows(first, rows) : mergeRecords(first, rows);
    if (clash !== undefined || rows.filter(({ exported }) => !isEnding(exported)).length > 1)
      repeated[clash ?? "twice"].push({ fullNumber: first.fullNumber, lines: rows.map(({ line }) => line) });
    numbers.push(number);
  }
  const { period = "", scopeKey = "" } = numbers[0]?.place ?? {};
  return { period, scopeKey, numbers, ...repeated, ...findHoles(numbers, step, ranges) };
}

/**
 * Finds the counters that the list lacks between its first and last number. Those outside all granted ranges are
 * returned separately.
 */
function findHoles(numbers: readonly PlacedNumber[], step: number, ranges: GrantedRanges) {
  const missingCounters: number[] = [];
  const notGranted: NumberRange[] = [];
  let missing = 0;
  for (const [index, { counter: next }] of numbers.entries()) {
    const hole = { first: (numbers[index - 1]?.counter ?? next) + step, last: next - 1 };
    notGranted.push(...ungrantedParts(ranges, hole));
    for (const part of ranges.length === 0 ? [hole] : grantedParts(ranges, hole)) {
      for (let counter = part.first; counter <= part.last && missingCounters.length < SHOWN_MAX; counter += step) {
        missingCounters.push(counter);
      }
      missing += Math.max(0, Math.floor((part.last - part.first) / step) + 1);
    }
  }
  return { missing, missingCounters, notGranted };
}

function compareTexts(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

type Clash = "disputed" | "dateConflicts";

/**
 * Merges one number's rows in Folio's own export, which has a row for each event. The latest event gives the number's
 * state. If the number was released and then drawn again, the document from before the release is ignored.
 */
function mergeRecords(first: PlacedNumber, rows: readonly PlacedNumber[]): ReturnType<typeof mergeRows> {
  const sorted = rows.toSorted((a, b) => compareTexts(a.exported?.time ?? "", b.exported?.time ?? ""));
  const latest = sorted.findLast(({ exported }) => exported?.kind !== "dateCorrected") ?? first;
  const lastUse = sorted.slice(sorted.findLastIndex((row) => row !== latest && isEnding(row.exported)) + 1);
  const { number, clash } = mergeRows(lastUse[0] ?? first, lastUse);
  const isVoid = number.isVoid || latest.isVoid;
  const documentRef = isVoid ? "" : number.documentRef;
  const documentDate = sorted.findLast((row) => row.documentDate !== "")?.documentDate ?? "";
  return {
    number: { ...number, isVoid, documentRef, documentDate, exported: latest.exported },
    ...(clash && { clash }),
  };
}

/** Merges the rows of one number, and says whether they disagree on its document or its date. */
function mergeRows(first: PlacedNumber, rows: readonly PlacedNumber[]): { number: PlacedNumber; clash?: Clash } {
  if (rows.length === 1) return { number: first };
  // If a number has both a cancelled row and a valid one, it stays in use.
  const valid = rows.some(({ isVoid }) => !isVoid) ? rows.filter(({ isVoid }) => !isVoid) : rows;
  const distinct = (texts: readonly string[]) => [...new Set(texts)].filter((text) => text !== "");
  const documents = distinct(valid.map((row) => row.documentRef));
  const [documentRef = ""] = documents;
  // In Folio's own export, a later row corrects the date.
  const documentDate = valid.findLast((row) => row.documentDate !== "")?.documentDate ?? "";
  const listedDates = distinct(valid.map((row) => row.listedDate));
  const number = { ...(valid[0] ?? first), documentRef, documentDate, listedDate: listedDates.at(-1) ?? "" };
  if (distinct(documents.map(foldedDocument)).length > 1) return { number, clash: "disputed" };
  return listedDates.length > 1 ? { number, clash: "dateConflicts" } : { number };
}
