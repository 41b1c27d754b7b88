import { type Definition, isSameScope } from "../../../sequence/public/definitions.js";
import { shownCounter } from "../../../sequence/public/formats.js";
import { foldedDocument } from "../../../sequence/public/names.js";
import { type Misfit, type PlacedNumber, type Placing, placeNumbers } from "../match-numbers.js";
import type { NearMisses } from "../near-misses.js";
import { plainName } from "../number-lists/column-names.js";
import { isEnding } from "../number-lists/folio-export.js";
import type { NumberList } from "../number-lists/number-list.js";
import { abridge, type Line } from "../spreadsheet/rows.js";
import { type Lacking, Tally } from "../tally.js";
import { groupBySeries, type SeriesList } from "./group-by-series.js";
import { type Calendar, isOutsidePeriod, withSubstituteDates } from "./nearest-day.js";

/** What importing a list would do, and what is wrong with it. */
export interface ImportPlan {
  /** One for each period, and for each site if sites have their own counters. */
  readonly series: readonly SeriesList[];
  /** The numbers to send, ascending within each series. */
  readonly runs: readonly ImportRun[];
  /** Full numbers to void once they are imported. */
  readonly voids: readonly string[];
  /** A document that appears with several numbers. If there is one, no documents are imported. */
  readonly shared: ScatteredDocument | undefined;
  /** Rows whose number the sequence could not have generated. */
  readonly misfits: readonly Misfit[];
  /** The misfits that look like numbers of the sequence. */
  readonly nearMisses: NearMisses;
  /** Documents whose numbers aren't consecutive, which no draw could have produced. */
  readonly scattered: readonly ScatteredDocument[];
  /** Rows without a number: a total, a remark or a forgotten cell. */
  readonly emptyLines: readonly Line[];
  /** Rows whose timestamp falls on another day in the sequence's time zone. */
  readonly movedDateLines: readonly Line[];
  /** Sites that differ only in spelling. Each would get its own counter. */
  readonly similarScopes: readonly (readonly string[])[];
  readonly tally: Tally;
  /** Writes a counter as the list's reader knows it. */
  readonly show: (counter: number) => string;
}

/** Consecutive numbers with the same date and the same document, if any. */
export interface ImportRun {
  readonly fullNumber: string;
  readonly count: number;
  readonly documentRef: string;
  /** YYYY-MM-DD; "" lets the server derive a date from the number. */
  readonly documentDate: string;
}

export interface ScatteredDocument {
  readonly documentRef: string;
  readonly fullNumbers: readonly string[];
}

interface PlanOptions {
  /** The document column is known to hold ids, so one document may have several numbers. */
  readonly hasDocumentIds: boolean;
  readonly lacking?: Lacking;
  readonly nearMisses?: NearMisses;
  /**
   * Used to choose a substitute for a date outside the number's period. Without it, such a number is imported undated.
   */
  readonly calendar?: Calendar;
}

/** @throws ListError */
export function planImport(
  definition: Definition,
  list: Pick<NumberList, "each" | "hasCounters">,
  { hasDocumentIds, lacking = {}, calendar, nearMisses = new Map() }: PlanOptions,
): ImportPlan {
  const numbers: PlacedNumber[] = [];
  const misfits: Misfit[] = [];
  const emptyLines: Line[] = [];
  const movedDateLines = new Set<Line>();
  const tally = new Tally("accepted");
  const placing: Placing = {
    placed: (number, { isDateMoved }) => {
      numbers.push(number);
      if (isDateMoved) movedDateLines.add(number.line);
    },
    misfit: (misfit) => misfits.push(misfit),
    empty: (line) => emptyLines.push(line),
    isNearMiss: (line) => nearMisses.has(line),
  };
  placeNumbers(definition, list, placing, tally);
  const shared = hasDocumentIds ? undefined : sharedDocument(numbers);
  countDetails(tally, numbers, shared === undefined ? lacking : { ...lacking, documents: "not_unique" });
  const kept = shared === undefined ? numbers : numbers.map((one) => ({ ...one, documentRef: "" }));
  const series = groupBySeries(kept, definition.step, definition.ranges).map((group) =>
    calendar === undefined ? group : { ...group, numbers: withSubstituteDates(definition, calendar, group.numbers) },
  );
  const runs = series.flatMap((group) => toRuns(group, definition.step));
  const voids = series.flatMap((group) =>
    group.numbers.filter(({ isVoid }) => isVoid).map(({ fullNumber }) => fullNumber),
  );
  return {
    series,
    runs,
    voids,
    shared,
    misfits,
    nearMisses,
    scattered: scattered(runs),
    emptyLines,
    movedDateLines: [...movedDateLines],
    similarScopes: similarScopes(series),
    tally,
    show: (counter) => shownCounter(definition, counter),
  };
}

/** Counts the accepted rows that are imported without their document or their date. */
function countDetails(tally: Tally, numbers: readonly PlacedNumber[], { documents, dates }: Lacking): void {
  for (const [index, number] of numbers.entries()) {
    const { line, documentRef, documentDate, isVoid, exported } = number;
    // A row with a range counts once.
    if (line === numbers[index - 1]?.line || isEnding(exported)) continue;
    const lacksDocument = documents === "not_unique" || (documentRef === "" && !isVoid);
    if (documents !== undefined && lacksDocument) tally.leaveOut("documents", documents, line);
    if (isOutsidePeriod(number)) tally.leaveOut("dates", "outside_period", line);
    else if (dates !== undefined && documentDate === "") tally.leaveOut("dates", dates, line);
  }
}

/** Finds a document that is listed with two numbers, which suggests that its column doesn't hold ids at all. */
function sharedDocument(numbers: readonly PlacedNumber[]): ScatteredDocument | undefined {
  const firsts = new Map<string, PlacedNumber>();
  let line: Line | undefined;
  for (const number of numbers) {
    const { documentRef, fullNumber } = number;
    // A row with a range gives several numbers one document on purpose, so only its first number is checked.
    if (documentRef === "" || number.line === line) continue;
    line = number.line;
    const first = firsts.get(foldedDocument(documentRef)) ?? number;
    if (first.fullNumber !== fullNumber) return { documentRef, fullNumbers: [first.fullNumber, fullNumber] };
    firsts.set(foldedDocument(documentRef), first);
  }
  return undefined;
}

/** Merges consecutive numbers with the same document, date and scope, so that each run is one entry of the request. */
function toRuns({ numbers }: SeriesList, step: number): readonly ImportRun[] {
  const runs: (ImportRun & { count: number })[] = [];
  let before: PlacedNumber | undefined;
  for (const number of numbers) {
    const { counter, documentRef, documentDate, fullNumber, place } = number;
    const run = runs.at(-1);
    const isNext =
      before !== undefined &&
      before.counter + step === counter &&
      foldedDocument(before.documentRef) === foldedDocument(documentRef) &&
      before.documentDate === documentDate &&
      before.place.date === place.date &&
      isSameScope(before.place.scope, place.scope);
    if (run !== undefined && isNext) run.count += 1;
    else runs.push({ fullNumber, count: 1, documentRef, documentDate });
    before = number;
  }
  return runs;
}

function scattered(runs: readonly ImportRun[]): readonly ScatteredDocument[] {
  const byDocument = new Map<string, { readonly documentRef: string; readonly fullNumbers: string[] }>();
  for (const { documentRef, fullNumber } of runs) {
    if (documentRef === "") continue;
    const id = foldedDocument(documentRef);
    const known = byDocument.get(id);
    if (known === undefined) byDocument.set(id, { documentRef, fullNumbers: [fullNumber] });
    else known.fullNumbers.push(fullNumber);
  }
  return [...byDocument.values()].filter(({ fullNumbers }) => fullNumbers.length > 1);
}

function similarScopes(series: readonly SeriesList[]): readonly (readonly string[])[] {
  const byPlainName = new Map<string, Set<string>>();
  for (const { scopeKey } of series) {
    const scope = scopeName(scopeKey);
    const plain = plainName(scope);
    byPlainName.set(plain, (byPlainName.get(plain) ?? new Set()).add(scope));
  }
  return [...byPlainName.values()].filter(({ size }) => size > 1).map((scopes) => [...scopes]);
}

/** "2025, SIN"; "" if the sequence has one counter. */
export function seriesName({ period, scopeKey }: Pick<SeriesList, "period" | "scopeKey">, separator = ", "): string {
  return [period, scopeName(scopeKey)].filter((text) => text !== "").join(separator);
}

/** Extracts "SIN" from the scope key "site=SIN". */
function scopeName(scopeKey: string): string {
  return scopeKey.slice(scopeKey.indexOf("=") + 1);
}

/** The states in Folio's own export that an import can't keep, by the kind of a number's latest record. */
const UNSETTLED = { released: "released", reserved: "reserved but unconfirmed" };

/** Says why the list can't be imported as it is. */
export function findProblem({ series, scattered }: ImportPlan): string | undefined {
  const [disputed] = series.flatMap((group) => group.disputed);
  if (disputed !== undefined) {
    return `${disputed.fullNumber} is listed for several documents: correct the list, or pass --no-documents`;
  }
  const [conflict] = series.flatMap((group) => group.dateConflicts);
  if (conflict !== undefined) {
    return `${conflict.fullNumber} has several dates, on lines ${abridge(conflict.lines)}: exclude rows such as payments with --skip COLUMN=VALUE, or pass --no-dates`;
  }
  for (const [kind, state] of Object.entries(UNSETTLED)) {
    const lost = series.flatMap(({ numbers }) => numbers.filter((one) => one.exported?.kind === kind && !one.isVoid));
    if (lost.length === 0) continue;
    const texts = abridge(lost.map(({ fullNumber }) => fullNumber));
    return `the export has ${state} numbers, which an import would turn into issued ones: ${texts}. Settle them and export again, or import them as void with --void kind=${kind}`;
  }
  const [split] = scattered;
  if (split === undefined) return undefined;
  return `${split.documentRef} has several numbers that aren't consecutive (${split.fullNumbers.slice(0, 3).join(", ")}): pass --no-documents, or choose another --document-column`;
}
