import { invariant } from "../../assert.js";
import type { CommandContext } from "../apply-context.js";
import type { CommandKind } from "../command-kind.js";
import { daysFromCivil } from "../definition/civil-date.js";
import { closedProblem } from "../definition/closings.js";
import type { Definition } from "../definition/definition.js";
import { periodStartDays } from "../definition/period.js";
import { NOWHERE, presentScope, type ScopeValues } from "../definition/template.js";
import { localDate } from "../definition/zone.js";
import { versionProblem } from "../definition-checks/definition-rules.js";
import { profiledDrawProblem } from "../definition-checks/profiles.js";
import { type DrawPlace, dateOf, drawPlace, farDateProblem, validityProblem } from "../draws/draw-place.js";
import { type Taking, takeNumbers } from "../draws/number-taking.js";
import { numbersOf } from "../draws/repeated-draw.js";
import { reachedElsewhere } from "../draws/series-spellings.js";
import { numberRenderer } from "../format/number-renderer.js";
import { invalid, type Refused, refused } from "../refusal.js";
import { runOf } from "../slots/slots.js";
import { documentFingerprint, messageIdOf } from "../state/draw-memo.js";
import { type Drawn, drawProblem } from "../state/draw-request.js";
import { equalDocument, equalScope, type NormalForms, normalForms } from "../state/equal-text.js";
import { floorFor, type Sequence } from "../state/ledger.js";
import type { Provenance } from "../state/provenance.js";
import { NO_FLOOR, type NumberRange, nextCounter, type Series, stepTold } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";

/** Numbers that another system issued, one after the other for one document or for none: the series counts on behind them. */
export interface TakeOver extends NormalForms {
  readonly kind: "takeOver";
  readonly provenance: Provenance;
  readonly prefix: string;
  readonly first: number;
  /** 1 to 1 000 000. */
  readonly count: number;
  readonly scope: ScopeValues;
  /** As in a draw, but it may lie as far back as it likes. */
  readonly documentDate: string;
  /** Nobody knows the documents' dates: it is one that the numbers can be of. */
  readonly isDateAssumed: boolean;
  readonly documentRef: string;
  readonly reason: string;
  /** Of the definition that the numbers were read by. */
  readonly expectedVersion: number;
  /** The number of the same series that has to be there: without it these would leave a gap for good. */
  readonly behind?: number;
}

export interface TakenOver extends Omit<Drawn, "kind" | "replayed" | "reused"> {
  readonly kind: "takenOver";
  /** It had been done before: nothing changed. */
  readonly repeated: boolean;
  /** Slots before them that the other system has no number for. */
  readonly skipped: NumberRange | undefined;
}

const AUDIT_FIELDS = {
  period: "text",
  epoch: "integer",
  scopeKey: "text",
  ranges: "ranges",
  firstFullNumber: "text",
  lastFullNumber: "text",
  count: "integer",
  documentRef: "text",
  documentDate: "text",
  skipped: "range",
  step: "integer",
  reason: "text",
} as const;

export const TAKE_OVER: CommandKind<TakeOver, TakenOver, typeof AUDIT_FIELDS> = {
  result: "takenOver",
  level: 3,
  toMessage: (command) => ({
    ...command,
    behind: command.behind,
    scope: presentScope(command.scope),
    ...normalForms(command.scope, command.documentRef),
  }),
  fromMessage: ({ composed, decomposed, ...message }, provenance) => ({
    kind: "takeOver",
    provenance,
    ...message,
    behind: message.behind,
    scope: message.scope ?? NOWHERE,
    ...(composed === undefined || decomposed === undefined ? {} : { composed, decomposed }),
  }),
  apply: applyTakeOver,
  toRecord: ({ period, epoch, ranges: [range], definition, scope, repeated, skipped }) => ({
    period,
    epoch,
    range,
    definitionVersion: definition.version,
    scopeKey: scopeKeyOf(definition.scope, scope),
    repeated,
    skipped,
    scope: presentScope(scope),
  }),
  fromRecord: (record, { prefix, count, documentDate }, place, history) => {
    const { period, epoch, range, definitionVersion, repeated, skipped, scope = NOWHERE } = record;
    const definition = history.definitionVersion(prefix, definitionVersion);
    const date = dateOf(definition, documentDate, place.time);
    invariant(date !== undefined && range !== undefined, "numbers that were taken over have a date");
    const { time } = place;
    const taken = {
      definition,
      period,
      epoch,
      date,
      scope,
      ranges: [range],
      count,
      time,
      messageId: messageIdOf(place),
    };
    return { kind: "takenOver", prefix, ...taken, created: false, repeated, skipped };
  },
  audit: {
    fields: AUDIT_FIELDS,
    tell: (record, { prefix, count, documentRef, documentDate, reason }, place, history) => {
      const { period, epoch, scopeKey, range, repeated, skipped, definitionVersion, scope = NOWHERE } = record;
      if (repeated) return undefined;
      const definition = history.definitionVersion(prefix, definitionVersion);
      const date = dateOf(definition, documentDate, place.time);
      invariant(date !== undefined && range !== undefined, "numbers that were taken over have a date");
      const render = history.renderers.renderer(definition, date, scope);
      const [firstFullNumber, lastFullNumber] = [render(range.first), render(range.last)];
      const numbers = { ranges: [range], firstFullNumber, lastFullNumber, count };
      const step = stepTold(definition);
      return { period, epoch, scopeKey, ...numbers, documentRef, documentDate, skipped, step, reason };
    },
  },
};

/**
 * Old numbers come before those that a series draws itself. So whatever was drawn up to the last one that was taken over was taken over, and to
 * send it again changes nothing.
 */
function applyTakeOver(state: SequenceState, given: TakeOver, context: CommandContext): TakenOver | Refused {
  const { prefix, first, count, documentDate } = given;
  const problem = drawProblem(given);
  if (problem !== undefined) return problem;
  const sequence = state.sequence(prefix);
  if (sequence === undefined) return refused("NOT_FOUND", "prefix", `there is no sequence ${prefix}`);
  const { definition, template, closings, ledger } = sequence;
  const stale = versionProblem(prefix, definition.version, given.expectedVersion);
  if (stale !== undefined) return stale;
  const { step, maximum } = definition;
  if (first > maximum - (count - 1) * step) {
    return invalid("first", `the numbers of ${prefix} end at ${maximum}`);
  }
  const range = { first, last: first + (count - 1) * step };
  const scope = equalScope(given, context.level);
  const place = drawPlace(definition, template, { documentDate, scope }, context.time);
  if ("kind" in place) return place;
  const found = state.series(prefix, place.period, place.scopeKey);
  const documentRef = equalDocument(given, context.level);
  const old: OldNumbers = { given, sequence, place, scope, documentRef, range, found };
  const before = earlierNumbers(state, old, context);
  if (before !== undefined) return before;
  const floor = Math.max(
    floorFor(ledger, found, periodStartDays(place.date, definition)),
    reachedElsewhere(state, { definition, place, scope, found }, given, context.level),
  );
  const unfit =
    futureProblem(definition, documentDate, place.day, context.time) ??
    closedProblem(definition, closings, place.day, given.provenance.isAdministrator === true) ??
    validityProblem(definition, place.date) ??
    orderProblem(old, floor) ??
    profiledDrawProblem(definition, range, { ...place, scope }, context.level);
  return unfit ?? enterNumbers(state, old, floor, context);
}

interface OldNumbers {
  readonly given: TakeOver;
  readonly sequence: Sequence;
  readonly place: DrawPlace;
  /** It and the document with texts that look equal made equal. */
  readonly scope: ScopeValues;
  readonly documentRef: string;
  readonly range: NumberRange;
  readonly found: Series | undefined;
}

/** What to answer where the numbers were taken over before, or their document has others; undefined: neither. */
function earlierNumbers(
  state: SequenceState,
  old: OldNumbers,
  context: CommandContext,
): TakenOver | Refused | undefined {
  const { given, sequence, place, scope, documentRef, range, found } = old;
  const { definition } = sequence;
  // Only refusals name it: to write a number is half the work of taking one over.
  const number = () => numberRenderer(definition, place.date, scope)(range.first);
  const document = documentRef === "" ? undefined : numbersOf(state, { ...given, scope: NOWHERE }, context.level);
  if (found === undefined || !wereTaken(state, found, range)) {
    if (document === undefined) return undefined;
    const other = numberRenderer(document.definition, document.date, document.scope)(document.ranges[0]?.first ?? 0);
    const detail = `the document ${documentRef} has ${other} already, and cannot have ${number()}, too`;
    return refused("CONFLICT", "documentRef", detail);
  }
  if (documentRef !== "" && !hasNumbers(document, place, range)) {
    const detail = `${number()} was taken over before, and not for the document ${documentRef}`;
    return refused("CONFLICT", "documentRef", detail);
  }
  return {
    kind: "takenOver",
    prefix: given.prefix,
    definition,
    period: place.period,
    epoch: found.epoch,
    date: place.date,
    scope,
    ranges: [range],
    count: given.count,
    time: context.time,
    messageId: messageIdOf(context),
    created: false,
    repeated: true,
    skipped: undefined,
  };
}

function hasNumbers(
  document: Drawn | undefined,
  { period, scopeKey }: DrawPlace,
  { first, last }: NumberRange,
): boolean {
  if (document === undefined || document.period !== period) return false;
  const { definition, scope, ranges } = document;
  return scopeKeyOf(definition.scope, scope) === scopeKey && ranges[0]?.first === first && ranges[0].last === last;
}

function enterNumbers(state: SequenceState, old: OldNumbers, floor: number, context: CommandContext): TakenOver {
  const { given, sequence, place, scope, documentRef, range, found } = old;
  const { definition } = sequence;
  const { prefix, count, documentDate } = given;
  const skipped = skippedBefore(range.first, definition.step, nextCounter(definition, found?.current, floor));
  const lastDay = lastDayBehind(old, context.level);
  const taking: Taking = { sequence, created: false, place, found, floor, reuse: undefined, fresh: range };
  const wanted = { prefix, count, contiguous: true, scope, documentDate };
  const { kind: _, replayed: __, ...taken } = takeNumbers(state, taking, wanted, context);
  const series = state.series(prefix, place.period, place.scopeKey);
  invariant(series !== undefined, "a series exists from its first number on");
  series.takenUntil = range.last;
  series.lastDay = lastDay;
  if (skipped !== undefined) state.indexSlot(series, skipped.first, context.index);
  state.putSeries(series);
  if (documentRef !== "") {
    state.putDocumentDraw(prefix, documentRef, {
      fingerprint: documentFingerprint({ count, scope, documentDate }),
      expiresAt: undefined,
      place: { index: context.index, ordinal: context.ordinal, time: context.time },
      definitionVersion: definition.version,
      epoch: series.epoch,
      ranges: taken.ranges,
    });
  }
  return { kind: "takenOver", ...taken, repeated: false, skipped };
}

/** From this level on the day of an import is no document's date. */
const KNOWN_DATES_LEVEL = 4;
/** Where a sequence has no periods: before every document. */
const FIRST_DAY = daysFromCivil({ year: 1, month: 1, day: 1 });

/** The latest date of a document in the series, these included; the first day that they can be of where none is known. */
function lastDayBehind({ given, sequence, place, found }: OldNumbers, level: number): number {
  const isKnown = !given.isDateAssumed || level < KNOWN_DATES_LEVEL;
  if (isKnown) return Math.max(found?.lastDay ?? place.day, place.day);
  return found?.lastDay ?? Math.max(periodStartDays(place.date, sequence.definition), FIRST_DAY);
}

/** Old numbers are of any age, but one slip of a key bears on all periods up to it. */
function futureProblem(definition: Definition, documentDate: string, day: number, time: number): Refused | undefined {
  const isAhead = day > daysFromCivil(localDate(time, definition.zoneTransitions));
  return isAhead ? farDateProblem(definition, documentDate, day, time) : undefined;
}

function wereTaken(state: SequenceState, series: Series, { first, last }: NumberRange): boolean {
  if (series.takenUntil === undefined || last > series.takenUntil) return false;
  const run = runOf(state, series, first);
  return run !== undefined && last <= run.last;
}

/** Why the numbers cannot come next in their series. */
function orderProblem(
  { given, sequence, place, scope, found: series }: OldNumbers,
  floor: number,
): Refused | undefined {
  const { prefix, first, behind } = given;
  const numberOf = (counter: number) => numberRenderer(sequence.definition, place.date, scope)(counter);
  if (series?.segment !== undefined && series.segment.last !== series.takenUntil) {
    const detail = `${prefix} has drawn ${numberOf(series.segment.last)} by itself: old numbers are taken over before`;
    return refused("CONFLICT", "first", detail);
  }
  const reached = Math.max(series?.current ?? NO_FLOOR, series?.guard ?? NO_FLOOR, floor);
  if (first <= reached) {
    const detail = `${numberOf(first)} comes too late: the counter stands at ${reached} already`;
    return refused("CONFLICT", "first", detail);
  }
  if (behind === undefined || series?.current === behind) return undefined;
  return refused("CONFLICT", "behind", `${numberOf(behind)} is to be taken over before ${numberOf(first)}`);
}

/** @param next what the series would have drawn */
function skippedBefore(first: number, step: number, next: number | undefined): NumberRange | undefined {
  if (next === undefined || next >= first) return undefined;
  const distance = first - 1 - next;
  return { first: next, last: next + distance - (distance % step) };
}
