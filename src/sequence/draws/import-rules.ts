import type { CommandContext } from "../apply-context.js";
import { awaitsList, deferredSkipOf, rejectsImportsAboveCounter, textFloor } from "../bounds/bounds.js";
import { EMPTY_SCOPE, type ScopeValues } from "../definition/template/template.js";
import { numberRenderer } from "../format/render.js";
import { invalid, messageOf, type Refused, refused } from "../refusal.js";
import { currentRecord, documentRecords, numberedIn } from "../retries/documents.js";
import { type DocumentAndScope, replay, toEarlierDraw } from "../retries/earlier-draw.js";
import { findDocumentNumbers } from "../retries/retry.js";
import {
  FILLS_MAX,
  findOffStep,
  hasRoomFor,
  isOfEpoch,
  PARTS_MAX,
  type Parts,
  splitIntoParts,
} from "../slots/fills.js";
import { fillFrom, isImportedSlot, markOf, runFrom, runOf, stateOf, stretchesOf } from "../slots/slots.js";
import type { Drawn } from "../state/draw-request.js";
import type { Sequence } from "../state/ledger.js";
import { hasDrawn, NO_FLOOR, type NumberRange, nextCounter, type Series, type SeriesRef } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { ChangePosition } from "../state/slot-mark.js";
import { type SlotRange, within } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { ownRangeRefusal } from "./ranges.js";
import type { DrawTarget } from "./select-series.js";

// The checks of an import (commands/import.ts). The list comes from another system, or from the operator's own records
// after a restore. The checks make sure that no number ends up on two documents, and that none is drawn again later.

/** The numbers of one import command, and the series they belong to. */
export interface ImportRequest {
  /** The command as it was sent. `behind` is the list's previous number in this series. */
  readonly given: DocumentAndScope & { readonly behind?: number };
  readonly sequence: Sequence;
  readonly place: DrawTarget;
  /** The scope and the document are normalized. */
  readonly scope: ScopeValues;
  readonly documentRef: string;
  readonly range: NumberRange;
  /** The stored series; undefined if it doesn't exist yet. */
  readonly found: Series | undefined;
  /**
   * An earlier import added these numbers without this document id, because the document had already drawn another
   * number.
   */
  readonly wasLeftOut: boolean;
}

/**
 * Splits the imported numbers into known and new ones. Rejects them if they contradict what the series has recorded.
 */
export function importParts(state: SequenceState, list: ImportRequest, context: CommandContext): Parts | Refused {
  const { given, sequence, documentRef, range, found } = list;
  const slots = { ...range, step: sequence.definition.step };
  const document = documentRef === "" ? undefined : findDocumentNumbers(state, { ...given, scope: EMPTY_SCOPE });
  if (found === undefined) {
    return secondNumberRefusal(list, document) ?? { known: [], skipped: [], unreached: slots };
  }
  const parts = splitIntoParts(state, found, slots);
  if (parts.known.length + parts.skipped.length > PARTS_MAX) {
    return invalid("count", "tooManyParts", { max: PARTS_MAX });
  }
  if (parts.known.length === 0) return secondNumberRefusal(list, document) ?? parts;
  if (vouchesFor(document, list)) return parts;
  for (const known of parts.known) {
    const refusal = knownRefusal(state, list, found, known, context);
    if (refusal !== undefined) return refusal;
  }
  return parts;
}

/**
 * If the listed document drew a number from Folio during the import or after a restore, returns that number. The
 * document then has two numbers, which can't be undone. So instead of being rejected, the listed number is imported
 * without the document id.
 */
export function drawnMeanwhile(state: SequenceState, list: ImportRequest): string | undefined {
  const { given, documentRef, range, wasLeftOut } = list;
  if (documentRef === "") return undefined;
  if (!wasLeftOut && !drewBeforeItsRow(state, list)) return undefined;
  const document = findDocumentNumbers(state, { ...given, scope: EMPTY_SCOPE });
  if (document === undefined || hasNumbers(document, list.place, range) || wasImported(state, document))
    return undefined;
  return firstNumberOf(document);
}

/**
 * Whether the document drew a number from Folio before its row of the list arrived: during an unfinished import, or
 * after a restore.
 */
function drewBeforeItsRow(state: SequenceState, list: ImportRequest): boolean {
  const { sequence, documentRef, range, found } = list;
  const { prefix, step } = sequence.definition;
  const listEnd = found === undefined ? state.listEnd({ prefix, ...list.place }) : found.listEnd;
  const listedSince = listEnd === undefined || range.last > listEnd.counter ? NEVER : listEnd.since;
  const since = Math.min(listedSince, restoredSince(state, { prefix, ...list.place }, found));
  if (since === NEVER) return false;
  const exact = state.documentDraw(prefix, documentRef);
  const record = currentRecord(state, { prefix, documentRef, scope: EMPTY_SCOPE }, exact);
  if (record === undefined || numberedIn(record) < since) return false;
  // If the series already has a listed number, it may belong to another document. Keep the id, so that this gets
  // checked.
  return found === undefined || splitIntoParts(state, found, { ...range, step }).known.length === 0;
}

const NEVER = Number.POSITIVE_INFINITY;

/** The entry from which on a document may have drawn again because a restore lost its first number. */
function restoredSince(state: SequenceState, name: SeriesRef, series: Series | undefined): number {
  const skip = deferredSkipOf(state, name, series) ?? state.restore()?.skips.at(-1);
  return Math.min(skip?.since ?? NEVER, series?.restoredIndex || NEVER);
}

function wasImported(state: SequenceState, { prefix, period, epoch, definition, scope, ranges }: Drawn): boolean {
  const current = state.series(prefix, period, scopeKeyOf(definition.scope, scope));
  const series = current && state.validEpoch(current, epoch);
  return series !== undefined && isImportedSlot(state, series, ranges[0]?.first ?? 0);
}

function firstNumberOf({ definition, date, scope, ranges }: Drawn): string {
  return numberRenderer(definition, date, scope)(ranges[0]?.first ?? 0);
}

/**
 * Checks listed numbers that the series already has, when the listed document's record doesn't show that they are its
 * own. Rejects the import if the same number may have gone to two documents.
 */
function knownRefusal(
  state: SequenceState,
  list: ImportRequest,
  series: Series,
  known: SlotRange,
  { steadyTime }: CommandContext,
): Refused | undefined {
  const { first, last } = known;
  const run = runOf(state, series, first);
  if (run === undefined) return refused("CONFLICT", "first", "betweenSteps", { number: numberText(list, first) });
  // Imported slots are those up to `takenUntil`, and the fills.
  const isImported = last <= (series.takenUntil ?? NO_FLOOR) || run === fillFrom(state, series, first);
  const mark = list.range.first === list.range.last ? markOf(state, series, first) : undefined;
  const voidMatch = mark?.state === "void" ? matchVoidNumber(state, list, series, mark.change) : "no";
  if (voidMatch === "yes") return undefined;
  // A run can begin with imported numbers and continue with drawn ones.
  const firstDrawn = (series.takenUntil ?? NO_FLOOR) + 1;
  const drawn = within(known, { first: firstDrawn, last }) ?? known;
  const refusal = isImported
    ? undefined
    : (twoSystemsRefusal(state, list, series, known) ?? unusedRefusal(state, list, series, drawn, steadyTime));
  if (refusal !== undefined) return refusal;
  if (list.documentRef === "" || voidMatch === "unknown") return undefined;
  if (isImported) return importedForOtherDocument(list, first);
  return refused("CONFLICT", "documentRef", "drawnForOtherDocument", {
    number: numberText(list, first),
    documentRef: list.documentRef,
  });
}

/** Whether the void number was the listed document's. "unknown" if the document has drawn again, which replaced its record. */
function matchVoidNumber(
  state: SequenceState,
  list: ImportRequest,
  series: Series,
  voided: ChangePosition,
): "yes" | "no" | "unknown" {
  const { prefix } = series;
  const records = documentRecords(state, prefix, list.documentRef);
  for (const record of records) {
    const drawn = replay(state, { prefix, count: 1 }, toEarlierDraw(record));
    if (record.epoch === series.epoch && hasNumbers(drawn, list.place, list.range)) return "yes";
  }
  return records.some((record) => numberedIn(record) >= voided.index) ? "unknown" : "no";
}

/**
 * Rejects a listed number that Folio drew itself, since two systems would then have issued it. Numbers drawn before a
 * restore are allowed: after a restore, operators import a list of all their documents, which includes those.
 */
function twoSystemsRefusal(
  state: SequenceState,
  list: ImportRequest,
  series: Series,
  known: SlotRange,
): Refused | undefined {
  if (awaitsList(state, series)) return undefined;
  const drawnTwice = (counter: number) =>
    refused("CONFLICT", "first", "drawnByTwoSystems", { number: numberText(list, counter) });
  const { firstAfterRestore: first = known.last + 1 } = series;
  const sinceRestore = within(known, { first, last: known.last });
  if (sinceRestore !== undefined) return drawnTwice(sinceRestore.first);
  if (series.wasRestored) return undefined;
  if (!wasMoved(series, list.sequence.definition.start)) return drawnByFolio(list, series);
  return drawnTwice(known.first);
}

/** Rejects a listed number that is released or reserved in Folio, because it could still go to another document. */
function unusedRefusal(
  state: SequenceState,
  list: ImportRequest,
  series: Series,
  known: SlotRange,
  steadyTime: number,
): Refused | undefined {
  if (series.pooled + series.gaps === 0) return undefined;
  for (const { first, mark } of stretchesOf(state, series, known)) {
    const status = stateOf(mark, steadyTime);
    if (status !== "released" && status !== "reserved") continue;
    const id = status === "reserved" ? "listedButReserved" : "listedButReleased";
    return refused("CONFLICT", "first", id, { number: numberText(list, first) });
  }
  return undefined;
}

/** Whether the counter has skipped slots since the last import, or since the series began. */
function wasMoved({ run, current, takenUntil }: Series, start: number): boolean {
  return run === undefined || current > run.last || run.first > (takenUntil ?? start);
}

/**
 * The slots between the imported numbers and the lowest slot that the series has drawn or skipped. If a series began at
 * 100 and 1 to 40 are imported, this is 41 to 99. No earlier command recorded those as skipped, so the import must.
 */
export function holeAfter(
  state: SequenceState,
  list: Pick<ImportRequest, "sequence" | "found" | "range">,
): NumberRange | undefined {
  const { found, range } = list;
  if (found === undefined) return undefined;
  const { prefix, version, step } = list.sequence.definition;
  const issuedFrom = runFrom(state, found, 0)?.first ?? found.current + 1;
  let knownFrom = Math.min(issuedFrom, state.dates.skipped(found)[0]?.first ?? issuedFrom);
  // Resets from before level 7 may be missing from `dates.skipped`. Their only trace is an index row
  // under the first slot that they skipped, which was the series' next number at the time. Apply can't scan for that
  // row, so try each value that the next number could have been.
  for (let earlier = version; earlier >= 1 && knownFrom > range.last + 1; earlier--) {
    const then = state.definitionVersion(prefix, earlier);
    const aboveFloor = nextCounter(then, undefined, list.sequence.ledger.floor.counter) ?? then.start;
    const firsts = [then.start, aboveFloor, found.guard + then.step];
    for (const first of firsts) if (first < knownFrom && state.fills.mayBeUndated(found, first)) knownFrom = first;
  }
  const bounds = { first: range.last + 1, last: knownFrom - 1 };
  const hole = within({ first: range.first, last: bounds.last, step }, bounds);
  return hole && { first: hole.first, last: hole.last };
}

/** Rejects new numbers that are outside the granted ranges, or whose range isn't valid on their date. */
export function grantRefusal(list: ImportRequest, { skipped, unreached }: Parts): Refused | undefined {
  const added = [...skipped, unreached ?? []].flat();
  const refusal = ownRangeRefusal(list.sequence.definition, added, list.place.date, "first");
  if (refusal?.field !== "documentDate") return refusal;
  const number = numberText(list, list.range.first);
  return refused(refusal.code, refusal.field, "importNotValid", { why: messageOf(refusal), number });
}

/** Rejects new numbers that don't fit into the series: they come too late, between two steps, or out of order. */
export function orderRefusal(
  state: SequenceState,
  list: ImportRequest,
  { skipped, unreached }: Parts,
  floor: number,
): Refused | undefined {
  const { found: series } = list;
  const fills = [...skipped];
  if (unreached !== undefined) {
    if (series !== undefined && hasDrawn(series)) {
      if (rejectsImportsAboveCounter(state, series)) return drawnByFolio(list, series);
      fills.push(unreached);
    }
    const reached = Math.max(series?.current ?? NO_FLOOR, series?.guard ?? NO_FLOOR, floor);
    if (unreached.first <= reached) {
      return refused("CONFLICT", "first", "importTooLate", { number: numberText(list, unreached.first), reached });
    }
  }
  const added = unreached === undefined ? skipped : [...skipped, unreached];
  return offStepRefusal(state, list, added) ?? fillRefusal(state, list, fills) ?? behindRefusal(state, list);
}

/** Rejects a number between two consecutive ones, such as 15 between 10 and 20 with a step of 10. */
function offStepRefusal(state: SequenceState, list: ImportRequest, added: readonly SlotRange[]): Refused | undefined {
  if (list.found === undefined) return undefined;
  for (const part of added) {
    const counter = findOffStep(state, list.found, list.range, part);
    if (counter === undefined) continue;
    return refused("CONFLICT", "first", "importOffStep", { number: numberText(list, counter) });
  }
  return undefined;
}

/** Rejects numbers for skipped slots if their texts may have been issued, or the series has too many fills. */
function fillRefusal(state: SequenceState, list: ImportRequest, fills: readonly SlotRange[]): Refused | undefined {
  const { given, sequence, found } = list;
  const { definition } = sequence;
  const first = fills[0]?.first;
  if (first === undefined || found === undefined) return undefined;
  // The slots below a floor are in no run either, but they can't be filled: other series may have issued their texts.
  const floor = textFloor(state, sequence, list, undefined);
  if (first <= floor || !isOfEpoch(state, found, first, definition.start)) {
    return refused("CONFLICT", "first", "importBelowFloor", { number: numberText(list, first), prefix: given.prefix });
  }
  if (hasRoomFor(state, found, fills)) return undefined;
  return refused("CONFLICT", "first", "tooManyFills", { max: FILLS_MAX });
}

/**
 * Rejects a command that overtook its predecessor: the series must already have `behind`, the list's previous number.
 */
function behindRefusal(state: SequenceState, list: ImportRequest): Refused | undefined {
  const {
    given: { behind },
    range: { first },
    found,
  } = list;
  if (behind === undefined) return undefined;
  if (behind >= first) {
    return refused("CONFLICT", "first", "importNotAscending", {
      number: numberText(list, first),
      previous: numberText(list, behind),
    });
  }
  const isThere = found !== undefined && runOf(state, found, behind) !== undefined;
  if (isThere) return undefined;
  return refused("CONFLICT", "behind", "importOutOfOrder", {
    previous: numberText(list, behind),
    number: numberText(list, first),
  });
}

/** Whether the document already has exactly the listed numbers. */
function vouchesFor(document: Drawn | undefined, { sequence, place, range, found }: ImportRequest): boolean {
  if (document === undefined || !hasNumbers(document, place, range)) return false;
  // After the counter restarted in a new format, the document may hold the same counters from an earlier epoch.
  if (document.epoch !== found?.epoch) return false;
  // After a change of step, a list can have the same ends as the document's batch, and other numbers in between.
  return range.first === range.last || document.definition.step === sequence.definition.step;
}

function hasNumbers(
  document: Drawn | undefined,
  { period, scopeKey }: DrawTarget,
  { first, last }: NumberRange,
): boolean {
  if (document === undefined || document.period !== period) return false;
  const { definition, scope, ranges } = document;
  return scopeKeyOf(definition.scope, scope) === scopeKey && ranges[0]?.first === first && ranges[0].last === last;
}

function secondNumberRefusal(list: ImportRequest, document: Drawn | undefined): Refused | undefined {
  if (document === undefined) return undefined;
  return refused("CONFLICT", "documentRef", "importSecondNumber", {
    documentRef: list.documentRef,
    other: firstNumberOf(document),
    number: numberText(list, list.range.first),
  });
}

function importedForOtherDocument(list: ImportRequest, counter = list.range.first): Refused {
  return refused("CONFLICT", "documentRef", "importedForOtherDocument", {
    number: numberText(list, counter),
    documentRef: list.documentRef,
  });
}

function drawnByFolio(list: ImportRequest, { run }: Series): Refused {
  return refused("CONFLICT", "first", "importAfterDraw", {
    prefix: list.given.prefix,
    number: numberText(list, run?.last ?? 0),
  });
}

/** Formats a number. Call it only to build a rejection, since formatting is half the work of importing a number. */
function numberText({ sequence, place, scope }: ImportRequest, counter: number): string {
  return numberRenderer(sequence.definition, place.date, scope)(counter);
}
