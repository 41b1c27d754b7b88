import { invariant } from "../../lib/assert.js";
import type { CommandContext } from "../apply-context.js";
import {
  advanceToEnd,
  ENDS_MAX,
  firstSlot,
  floorOfLostDraws,
  followCounter,
  isPaused,
  type LastListed,
  locate,
  noteEnds,
  noteImport,
  notGrantedIn,
} from "../bounds/bounds.js";
import type { CommandKind } from "../command-kind.js";
import { daysFromCivil } from "../definition/civil-date.js";
import { closedRefusal } from "../definition/closed-periods.js";
import { type Definition, isSameValue, SETTING_NAMES } from "../definition/definition.js";
import { periodStartDays } from "../definition/period.js";
import { EMPTY_SCOPE, presentScope, type ScopeValues } from "../definition/template/template.js";
import { outsideRefusal } from "../definition-checks/letters.js";
import { profiledDrawRefusal } from "../definition-checks/profiles.js";
import { tenantCopy, unusedCopy, versionRefusal } from "../definition-checks/validate.js";
import { type Allocation, createSequence, indexInAudit, takeNumbers } from "../draws/allocate.js";
import { noteTakeover } from "../draws/earlier-periods.js";
import {
  drawnMeanwhile,
  grantRefusal,
  holeAfter,
  type ImportRequest,
  importParts,
  orderRefusal,
} from "../draws/import-rules.js";
import { dateOf, futureRefusal, resolveDrawTarget } from "../draws/select-series.js";
import { invalid, isRefused, type Refused, refused } from "../refusal.js";
import { documentFingerprint } from "../retries/earlier-draw.js";
import { addFill, type Parts } from "../slots/fills.js";
import { dateSkipped, frozenGapRefusal, skippedDays } from "../slots/slot-dates.js";
import { type Drawn, drawRefusal } from "../state/draw-request.js";
import { messageIdOf } from "../state/idempotency-record.js";
import { recordDraw, recordFormat } from "../state/ledger.js";
import {
  type NormalForms,
  normalForms,
  normalizedDocument,
  normalizedScope,
  otherCases,
  storedCase,
} from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import { hasDrawn, NO_DAYS, type NumberRange, recordedStep, type Series } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import { sizeOf } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { localName } from "../tenants.js";

/**
 * Imports consecutive numbers that another system issued, for one document or none. The series continues after them.
 * The log and the audit trail call the command "takeOver", and its result "takenOver".
 */
export interface Import extends NormalForms {
  readonly kind: "takeOver";
  readonly provenance: Provenance;
  readonly prefix: string;
  readonly first: number;
  /** 1 to 1 000 000. */
  readonly count: number;
  readonly scope: ScopeValues;
  /** As in a draw, but it may be any distance in the past. */
  readonly documentDate: string;
  /** The documents' dates are unknown: the date is merely one that fits the numbers. */
  readonly isDateAssumed: boolean;
  readonly documentRef: string;
  readonly reason: string;
  /** The version of the definition that the numbers were parsed with. */
  readonly expectedVersion: number;
  /**
   * The list's previous number in this series. The series must already have it, which catches commands that are out of
   * order.
   */
  readonly behind?: number;
  /** The sequence didn't exist yet, so the numbers were parsed with this version of the per-tenant definition. */
  readonly sharedVersion?: number | undefined;
  /**
   * The list's last number in each series (bounds/list-ends.ts). Stored if the command is accepted, even if it adds no
   * numbers.
   */
  readonly ends?: readonly LastListed[];
}

export interface Imported extends Omit<Drawn, "kind" | "replayed" | "reused" | "skipped"> {
  readonly kind: "takenOver";
  /** All numbers were known already. */
  readonly repeated: boolean;
  /** Slots that the list doesn't have: before these numbers, or after them if they precede the whole series. */
  readonly skipped: NumberRange | undefined;
  /** Set if only some numbers are new: all numbers of the command. `ranges` and `count` are then the new ones. */
  readonly listed?: NumberRange;
  /** Some of the numbers filled skipped slots. */
  readonly filled?: true;
  /**
   * Set if the listed document has already drawn another number from Folio, during the import or after a restore. The
   * document keeps that number, and the listed numbers are imported without a document id.
   */
  readonly drawnNumber?: string;
  /** The full numbers of the list ends that this command stored. */
  readonly notedEnds?: readonly string[];
}

function applyImport(state: SequenceState, given: Import, context: CommandContext): Imported | Refused {
  if ((given.ends?.length ?? 0) > ENDS_MAX) return invalid("ends", "tooManyEnds", { max: ENDS_MAX });
  const result = checkAndImport(state, given, context);
  const sequence = result.kind === "refused" ? undefined : state.sequence(given.prefix);
  if (result.kind === "refused" || sequence === undefined) return result;
  const { prefix, period, definition, scope } = result;
  const name = { prefix, period, scopeKey: scopeKeyOf(definition.scope, scope) };
  noteImport(state, name, context.index);
  followCounter(state, name, context);
  const notedEnds = noteEnds(state, sequence, given, context);
  if (notedEnds.length === 0) return result;
  indexInAudit(state, sequence, context.index);
  return { ...result, notedEnds };
}

/** Numbers that the series has already are left alone, so sending a command again changes nothing. */
function checkAndImport(state: SequenceState, given: Import, context: CommandContext): Imported | Refused {
  const { prefix, first, count, documentDate } = given;
  const refusal = drawRefusal(given);
  if (refusal !== undefined) return refusal;
  const known = state.sequence(prefix);
  const sequence = known ?? unusedCopy(state, prefix, context);
  if (sequence === undefined) return refused("NOT_FOUND", "prefix", "noSequence", { prefix });
  const { definition, template } = sequence;
  const stale =
    versionRefusal(prefix, definition.version, given.expectedVersion) ?? copyRefusal(state, definition, given);
  if (stale !== undefined) return stale;
  const { step, maximum } = definition;
  const range = { first, last: first + (count - 1) * step };
  const outside = (counter: number) => outsideRefusal(template.counter.letters, "first", counter, "counter");
  const textless = outside(range.first) ?? outside(range.last);
  if (textless !== undefined) return textless;
  if (first > maximum - (count - 1) * step) return maximumRefusal(definition, first);
  const scope = normalizedScope(given);
  const place = resolveDrawTarget(definition, template, { documentDate, scope }, context.time);
  if (isRefused(place)) return place;
  const { found, floor: issued } = locate("import", state, sequence, { place, scope, given }, context.time);
  const floor = Math.max(issued, floorOfLostDraws(state, sequence, { place, found }, first));
  const documentRef = normalizedDocument(given);
  const spellings = documentRef === "" ? [] : [documentRef, ...otherCases(documentRef)];
  // A document may have drawn a number from Folio before its row of the list arrived. It keeps that one
  // (`drawnNumber`), and the listed number is imported without it. `wasLeftOut`: an earlier import did just that.
  const wasLeftOut = found !== undefined && spellings.some((text) => state.wasLeftOut(found, range, text));
  const listed = { given, sequence, place, scope, documentRef, range, found, wasLeftOut };
  const drawnNumber = drawnMeanwhile(state, listed);
  const list = withoutDrawnDocument(listed, drawnNumber);
  const parts = importParts(state, list, context);
  if (isRefused(parts)) return parts;
  const isRepeat = parts.skipped.length === 0 && parts.unreached === undefined;
  if (found !== undefined && isRepeat) return repeatOf(list, found, context);
  const violation =
    futureRefusal(definition, documentDate, place.day, context.time) ??
    closedRefusal(sequence, place.day, given.provenance) ??
    frozenGapRefusal(state, list, parts.skipped, "first") ??
    grantRefusal(list, parts) ??
    orderRefusal(state, list, parts, floor) ??
    profiledDrawRefusal(definition, range, { ...place, scope });
  if (violation !== undefined) return violation;
  if (known === undefined) createSequence(state, sequence);
  // After a restore, an import brings back Folio's own lost draws.
  noteTakeover(sequence, place.date, !isPaused(state, prefix), context);
  return importNumbers(state, list, parts, floor, context);
}

function maximumRefusal({ prefix, maximum, step, ranges }: Definition, first: number): Refused {
  const counter = first > maximum ? first : maximum - ((maximum - first) % step) + step;
  if (ranges.length > 0) return invalid("first", "notGranted", { prefix, counter });
  return invalid("first", "counterPastMaximum", { prefix, maximum, counter });
}

/**
 * For a tenant that had no sequence yet, the API parsed the numbers with the per-tenant definition. Rejects the import
 * if the tenant's definition differs from that. Comparing versions isn't enough, since version 1 can have any settings.
 */
function copyRefusal(state: SequenceState, tenants: Definition, given: Import): Refused | undefined {
  const { prefix, sharedVersion } = given;
  if (sharedVersion === undefined) return undefined;
  const isCurrent = state.sequence(localName(prefix))?.definition.version === sharedVersion;
  const copy = tenantCopy(state, prefix, 0);
  if (isCurrent && SETTING_NAMES.every((name) => isSameValue(copy?.[name], tenants[name]))) return undefined;
  return refused("PRECONDITION_FAILED", "expectedVersion", "copyChanged", { prefix });
}

/** An import command with its sequence and series looked up. */
interface PlacedImport extends ImportRequest {
  readonly given: Import;
  readonly drawnNumber?: string;
}

/** The result if the series has all of the numbers already. */
function repeatOf(
  { given, sequence, place, scope, range, drawnNumber }: PlacedImport,
  series: Series,
  context: CommandContext,
): Imported {
  return {
    kind: "takenOver",
    prefix: given.prefix,
    definition: sequence.definition,
    period: place.period,
    epoch: series.epoch,
    date: place.date,
    scope,
    ranges: [range],
    count: given.count,
    time: context.time,
    messageId: messageIdOf(context),
    created: false,
    repeated: true,
    skipped: undefined,
    ...(drawnNumber !== undefined && { drawnNumber }),
  };
}

/** Stores the new numbers of an import that has passed all checks. */
function importNumbers(
  state: SequenceState,
  list: PlacedImport,
  parts: Parts,
  floor: number,
  context: CommandContext,
): Imported {
  const { given, sequence, place, scope, documentRef, range, found } = list;
  const { definition } = sequence;
  const { prefix, count, documentDate } = given;
  const { index, ordinal, time } = context;
  const { unreached } = parts;
  const skipped =
    skippedBefore(range.first, definition.step, firstSlot(definition, { found, floor })) ?? holeAfter(state, list);
  const lastDay = latestDocumentDay(list);
  const added = unreached === undefined ? parts.skipped : [...parts.skipped, unreached];
  // Numbers above the counter normally advance it like a draw, and `takenUntil` records that all slots up to there were
  // imported. That would be untrue once Folio has drawn numbers itself, so they are then stored as fills.
  const fresh = found !== undefined && hasDrawn(found) ? undefined : unreached;
  if (fresh !== undefined) {
    const allocation: Allocation = {
      sequence,
      created: false,
      place,
      found,
      floor,
      reuse: undefined,
      fresh,
      isImport: true,
    };
    takeNumbers(state, allocation, { prefix, count: sizeOf(fresh), contiguous: true, scope, documentDate }, context);
  }
  const series = state.series(prefix, place.period, place.scopeKey);
  invariant(series !== undefined, "a series with numbers must exist");
  recordFormat(sequence, series);
  for (const fill of fresh === undefined ? added : parts.skipped) {
    addFill(state, series, fill, index);
    recordDraw(sequence.ledger, { last: fill.last, count: sizeOf(fill), day: place.day, time });
    indexInAudit(state, sequence, index);
  }
  // File this command under the days of the filled gaps and of the new numbers, so that their periods' reports see it.
  for (const day of [...skippedDays(state, series, parts.skipped), place.day]) state.dates.touch(day);
  if (skipped !== undefined) dateSkipped(state, series, skipped, { day: place.day, definition });
  if (fresh !== undefined) series.takenUntil = fresh.last;
  series.lastGenerated = time;
  series.lastDay = lastDay;
  series.recentDays = NO_DAYS;
  advanceToEnd(state, series, range);
  const stored = storedCase(normalizedDocument(given));
  if (list.drawnNumber !== undefined) state.putLeftOut(series, range, stored);
  if (skipped !== undefined) state.indexSlot(series, skipped.first, index);
  state.putSeries(series);
  if (documentRef !== "") {
    state.putDocumentDraw(prefix, stored, {
      fingerprint: documentFingerprint({ count, scope, documentDate }),
      expiresAt: undefined,
      place: { index, ordinal, time },
      definitionVersion: definition.version,
      epoch: series.epoch,
      ranges: [range],
    });
  }
  const record = { added: parts.known.length === 0 ? [] : added, filled: parts.skipped.length > 0 };
  return { ...repeatOf(list, series, context), ...newNumbers(range, record, definition), repeated: false, skipped };
}

/** @param added empty: the whole range is new */
function newNumbers(
  range: NumberRange,
  { added, filled }: { readonly added: readonly NumberRange[]; readonly filled: boolean },
  { step }: Definition,
): Pick<Imported, "ranges" | "count" | "listed" | "filled"> {
  const ranges = added.length === 0 ? [range] : added.map(({ first, last }) => ({ first, last }));
  const count = ranges.reduce((sum, { first, last }) => sum + sizeOf({ first, last, step }), 0);
  return { ranges, count, ...(added.length > 0 && { listed: range }), ...(filled && { filled }) };
}

/** Earlier than every document. Stands in for the first day of the period if a sequence has no periods. */
const FIRST_DAY = daysFromCivil({ year: 1, month: 1, day: 1 });

/** The latest document date in the series, including this import. If no date is known, the first day of the period. */
function latestDocumentDay({ given, sequence, place, found }: PlacedImport): number {
  if (!given.isDateAssumed) return Math.max(found?.lastDay ?? place.day, place.day);
  return found?.lastDay ?? Math.max(periodStartDays(place.date, sequence.definition), FIRST_DAY);
}

/** The slots from `next`, which the series would have drawn, up to the first imported number. */
function skippedBefore(first: number, step: number, next: number | undefined): NumberRange | undefined {
  if (next === undefined || next >= first) return undefined;
  const distance = first - 1 - next;
  return { first: next, last: next + distance - (distance % step) };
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
  notGranted: "ranges",
  filled: "flag",
  step: "integer",
  reason: "text",
  lastNumbers: "text",
} as const;

/** The audit fields of a command that stored list ends but imported no new numbers. */
const NO_NUMBERS = {
  period: undefined,
  epoch: undefined,
  scopeKey: undefined,
  ranges: [],
  firstFullNumber: undefined,
  lastFullNumber: undefined,
  count: 0,
  documentRef: undefined,
  documentDate: undefined,
  skipped: undefined,
  notGranted: undefined,
  filled: undefined,
  step: undefined,
};

export const IMPORT: CommandKind<Import, Imported, typeof AUDIT_FIELDS> = {
  result: "takenOver",
  toMessage: (command) => ({
    ...command,
    behind: command.behind,
    ends: (command.ends ?? []).map((end) => ({ ...end, scope: presentScope(end.scope) })),
    scope: presentScope(command.scope),
    ...normalForms(command.scope, command.documentRef),
  }),
  fromMessage: ({ composed, decomposed, ...message }, provenance) => ({
    kind: "takeOver",
    provenance,
    ...message,
    behind: message.behind,
    sharedVersion: message.sharedVersion,
    ends:
      message.ends.length === 0 ? undefined : message.ends.map((end) => ({ ...end, scope: end.scope ?? EMPTY_SCOPE })),
    scope: message.scope ?? EMPTY_SCOPE,
    ...(composed === undefined || decomposed === undefined ? {} : { composed, decomposed }),
  }),
  apply: applyImport,
  toRecord: ({ period, epoch, ranges, listed, filled, definition, scope, repeated, skipped, ...rare }) => ({
    drawnNumber: rare.drawnNumber ?? "",
    notedEnds: [...(rare.notedEnds ?? [])],
    period,
    epoch,
    range: listed ?? ranges[0],
    added: listed === undefined ? [] : [...ranges],
    filled: filled === true,
    definitionVersion: definition.version,
    scopeKey: scopeKeyOf(definition.scope, scope),
    repeated,
    skipped,
    scope: presentScope(scope),
  }),
  fromRecord: (record, { prefix, documentDate }, place, history) => {
    const { period, epoch, range, definitionVersion, repeated, skipped, scope = EMPTY_SCOPE } = record;
    const definition = history.definitionVersion(prefix, definitionVersion);
    const date = dateOf(definition, documentDate, place.time);
    invariant(date !== undefined && range !== undefined, "imported numbers must have a date");
    const { time } = place;
    const taken = {
      definition,
      period,
      epoch,
      date,
      scope,
      ...newNumbers(range, record, definition),
      time,
      messageId: messageIdOf(place),
      ...(record.drawnNumber !== "" && { drawnNumber: record.drawnNumber }),
      ...(record.notedEnds.length > 0 && { notedEnds: record.notedEnds }),
    };
    return { kind: "takenOver", prefix, ...taken, created: false, repeated, skipped };
  },
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (record, { prefix, documentRef: listedFor, documentDate, reason }, place, history) => {
      const { period, epoch, scopeKey, range, repeated, skipped, definitionVersion, scope = EMPTY_SCOPE } = record;
      const lastNumbers = record.notedEnds.join(", ") || undefined;
      if (repeated) return lastNumbers === undefined ? undefined : { ...NO_NUMBERS, reason, lastNumbers };
      const definition = history.definitionVersion(prefix, definitionVersion);
      const date = dateOf(definition, documentDate, place.time);
      invariant(date !== undefined && range !== undefined, "imported numbers must have a date");
      const render = history.renderers.renderer(definition, date, scope);
      const { ranges, count, filled } = newNumbers(range, record, definition);
      const firstFullNumber = render((ranges[0] ?? range).first);
      const lastFullNumber = render((ranges.at(-1) ?? range).last);
      const numbers = { ranges, firstFullNumber, lastFullNumber, count, filled };
      const step = recordedStep(definition);
      const documentRef = record.drawnNumber === "" ? listedFor : "";
      return {
        period,
        epoch,
        scopeKey,
        ...numbers,
        documentRef,
        documentDate,
        skipped,
        notGranted: notGrantedIn(skipped, definition),
        step,
        reason,
        lastNumbers,
      };
    },
  },
};

/**
 * Drops the document id from listed numbers if the document has drawn another number. If an earlier import dropped it,
 * it is dropped again, even if the drawn number has been voided since.
 */
function withoutDrawnDocument(listed: PlacedImport, drawnNumber: string | undefined): PlacedImport {
  if (drawnNumber !== undefined) return { ...listed, documentRef: "", drawnNumber };
  return listed.wasLeftOut ? { ...listed, documentRef: "" } : listed;
}
