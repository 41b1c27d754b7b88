import type { CommandContext } from "../apply-context.js";
import {
  deferredSkipOf,
  distanceAhead,
  followCounter,
  forgetEnd,
  goBelowCarried,
  locate,
  notGrantedIn,
  openEnd,
  openSeries,
  pauseOf,
  putDeferredSkip,
  raisedToCarried,
  recordSkip,
  resetToRemember,
  type SeriesLookup,
  type SeriesPosition,
  textFloor,
  waiveSkipIfForced,
} from "../bounds/bounds.js";
import type { CommandKind } from "../command-kind.js";
import type { CivilDate } from "../definition/civil-date.js";
import { type Days, frozenRefusal, isHardClosed } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import { dayOfPeriod, periodEndDays, periodOf, periodStartDays } from "../definition/period.js";
import { EMPTY_SCOPE, presentScope, type ScopeValues } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import { profiledResetRefusal } from "../definition-checks/profiles.js";
import { unusedCopy, versionRefusal } from "../definition-checks/validate.js";
import { createSequence } from "../draws/allocate.js";
import { noteTakeover } from "../draws/earlier-periods.js";
import { dateRefusal, scopeRefusal } from "../draws/select-series.js";
import { invalid, isRefused, phrase, type Refused, refused } from "../refusal.js";
import { lastIssued } from "../slots/fills.js";
import { freezePool } from "../slots/pool.js";
import { dateReset, frozenResetRefusal } from "../slots/slot-dates.js";
import { isFormUnused, type Ledger, NOTHING_ISSUED, recordFormat, type Sequence } from "../state/ledger.js";
import { type NormalForms, normalForms, normalizedScope } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import type { ResetRecord } from "../state/reset-record.js";
import {
  guardCurrent,
  moveCounter,
  NO_FLOOR,
  type NumberRange,
  nextCounter,
  planReset,
  type Series,
  type SeriesReset,
} from "../state/series.js";
import { scopeKeyOf, seriesFields } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { tenantOf } from "../tenants.js";

/** Moves a counter. */
export interface Reset extends NormalForms {
  readonly kind: "reset";
  readonly provenance: Provenance;
  readonly prefix: string;
  /** The counter afterwards; the next number is newValue + step. */
  readonly newValue: number;
  readonly reason: string;
  readonly force: boolean;
  readonly expectedVersion?: number;
  readonly scope: ScopeValues;
  /** Empty: the current period. */
  readonly period: string;
  /**
   * A restore makes the reset, because the lost data may have issued the skipped slots. So later checks treat them as
   * issued. Not available through the API.
   */
  readonly mayBeIssued?: boolean;
  /** A later reset of this sequence with the same key changes nothing, and gets this one's result. */
  readonly resetKey?: string | undefined;
}

export interface ResetDone extends ResetRecord {
  readonly kind: "reset";
  readonly prefix: string;
}

/** Answers a resend before any check, so that nothing that has happened since the first attempt can reject it. */
function applyOnce(state: SequenceState, reset: Reset, context: CommandContext): ResetDone | Refused {
  const { prefix, resetKey, newValue, force, period } = reset;
  const apply = reset.mayBeIssued === true ? applyRestoreSkip : applyReset;
  if (resetKey === undefined) return apply(state, reset, context);
  const { site, partition, documentType } = normalizedScope(reset);
  const fingerprint = JSON.stringify([newValue, force, period, site, partition, documentType]);
  const first = state.keyedReset(prefix, resetKey);
  // A deleted sequence's keys are free again. Otherwise a script that sets it up anew would leave its counter at 0.
  if (first?.result !== undefined && first.result.version > (state.formerSequence(prefix)?.version ?? 0)) {
    if (first.fingerprint === fingerprint) return fromRecord(first.result, reset);
    return refused("IDEMPOTENCY_MISMATCH", "resetKey", "resetKeyMismatch", { prefix });
  }
  const done = apply(state, reset, context);
  if (isRefused(done)) return done;
  const result = toRecord({ ...done, resendOf: reset.provenance.requestId });
  state.putKeyedReset(prefix, resetKey, { fingerprint, result });
  return done;
}

function toRecord({ scopeKey = "", version = 0, undone, ...done }: ResetDone) {
  return { ...done, scopeKey, version, undone };
}

function fromRecord(stored: ResetRecord, { prefix }: Reset): ResetDone {
  const { documentDate, isNewSeries, resendOf, carriedValue, exactValue, undone, ...record } = stored;
  return {
    kind: "reset",
    prefix,
    ...record,
    ...(documentDate && { documentDate }),
    ...(isNewSeries && { isNewSeries }),
    ...(resendOf !== undefined && { resendOf }),
    ...(carriedValue !== undefined && { carriedValue }),
    ...(exactValue !== undefined && { exactValue }),
    ...(undone && { undone }),
  };
}

/** The series that a reset names. */
interface Target extends SeriesLookup {
  readonly sequence: Sequence;
  /** The days of its period. */
  readonly days: Days;
}

/** An operator's reset. */
function applyReset(state: SequenceState, reset: Reset, context: CommandContext): ResetDone | Refused {
  const { prefix, newValue, force } = reset;
  const target = targetOf(state, state.sequence(prefix) ?? unusedCopy(state, prefix, context), reset, context);
  if (isRefused(target)) return target;
  const { sequence, place } = target;
  const { definition, ledger } = sequence;
  const position = locate("reset", state, sequence, target, context.time);
  const { found } = position;
  const isFormatNew = mayStartAnew(ledger, found, reset, textFloor(state, sequence, target, found));
  const plan = planMove(state, target, position, { newValue, force, isFormatNew });
  if (isRefused(plan)) return plan;
  const distance = distanceAhead(state, sequence, place, found);
  const violation =
    profiledResetRefusal(definition, found, plan) ??
    repeatRefusal(state, reset, { ...place, found }) ??
    distanceRefusal(ledger, reset, distance);
  if (violation !== undefined) return violation;
  if (state.sequence(prefix) === undefined) createSequence(state, sequence);
  const series = openSeries(state, sequence, place, position, !plan.newEpoch);
  const issuedBefore = lastIssued(state, series);
  giveUpList(state, series, reset);
  if (plan.isNewSeries) startNewSeries(state, ledger, series, reset);
  else moveCounter(series, newValue, plan.newEpoch, (run) => state.sealRun(series, run));
  // The lost draws had an earlier format, so a return to that must continue above the distance.
  if (newValue < distance) supersedePastForms(ledger);
  indexReset(state, series, plan, context);
  waiveSkipIfForced(state, definition, series, plan, context.index);
  ledger.resetVersion = definition.version;
  noteTakeover(sequence, place.date, newValue > 0, context);
  const carriesLost = ledger.carried.some(({ isLost }) => isLost);
  const done = finishMove(state, target, series, { ...plan, carried: position.carried }, context);
  moveDeferredSkip(state, series, { ...plan, carriesLost, issuedBefore }, context);
  return done;
}

/**
 * Rejects a reset into the safety distance that a resumed sequence has yet to skip. A format that is new since then is
 * exempt, because no lost draw can have used it. A lost sequence's first format isn't new.
 */
function distanceRefusal({ form, highest }: Ledger, { newValue, force }: Reset, last: number): Refused | undefined {
  // A lost sequence that was created again has no numbers in any format.
  const isFormatNew = form.highest === NOTHING_ISSUED && highest !== NOTHING_ISSUED;
  if (force || isFormatNew || newValue >= last) return undefined;
  return refused("CONFLICT", "newValue", "resetBelowDistance", { last, newValue });
}

/**
 * During the pause, a reset may repeat a lost one, so the safety distance follows it. Afterwards it decides the next
 * number, so it ends the skip if it goes below that.
 * @param plan.carriesLost a carried counter protects the series instead of a skip, and the reset may have freed it
 * @param plan.issuedBefore the last number of the series before the reset
 */
function moveDeferredSkip(
  state: SequenceState,
  series: Series,
  {
    newEpoch,
    isNewSeries,
    carriesLost,
    issuedBefore,
  }: SeriesReset & { readonly carriesLost: boolean; readonly issuedBefore: number },
  context: CommandContext,
): void {
  const skip = deferredSkipOf(state, series, series);
  const isPaused = pauseOf(state, series.prefix) !== undefined;
  if (skip !== undefined && isPaused && isNewSeries === true) {
    // The skip may stand for numbers of the new format that the archive has, or that an earlier restore lost. So it
    // stays, and only a number that was imported in the old format is no longer awaited.
    if (skip.issued <= issuedBefore) putDeferredSkip(state, series, series, { ...skip, issued: NO_FLOOR });
  } else if (skip !== undefined && (newEpoch || (!isPaused && series.current < skip.last))) {
    // An empty skip stays, because the draw that makes it also stops reusing released numbers.
    putDeferredSkip(state, series, series, { ...skip, last: NO_FLOOR, issued: NO_FLOOR });
  }
  if (skip !== undefined || carriesLost) followCounter(state, series, context);
}

/**
 * A restore's skip over the numbers that its archive shows, and below level 18 also over its safety distance. Every
 * profile allows it, since a gap is better than a duplicate. It never creates a tenant's sequence: if that was lost, we
 * don't know which definition it had.
 */
function applyRestoreSkip(state: SequenceState, reset: Reset, context: CommandContext): ResetDone | Refused {
  const { prefix, newValue, force } = reset;
  const target = targetOf(state, state.sequence(prefix), reset, context);
  if (isRefused(target)) return target;
  const { sequence, place, days } = target;
  const position = locate("draw", state, sequence, target, context.time);
  const plan = planMove(state, target, position, { newValue, force });
  if (isRefused(plan)) return plan;
  const remembered = Math.min(resetToRemember(state, sequence.ledger, position.found), newValue);
  const series = openSeries(state, sequence, place, position);
  // The last counter that the restored data knows.
  const reached = Math.min(series.current, newValue);
  moveCounter(series, newValue, plan.newEpoch, (run) => state.sealRun(series, run));
  indexReset(state, series, plan, context);
  waiveSkipIfForced(state, sequence.definition, series, plan, context.index);
  countAsIssued(state, sequence, series, { days, reached }, context);
  series.resetBeforeSkip = remembered;
  return finishMove(state, target, series, { ...plan, carried: position.carried }, context);
}

/** Checks the sequence's version and maximum, and the period and scope that the reset names. */
function targetOf(
  state: SequenceState,
  sequence: Sequence | undefined,
  reset: Reset,
  { time }: CommandContext,
): Target | Refused {
  const { prefix, newValue } = reset;
  if (sequence === undefined) return refused("NOT_FOUND", "prefix", "noSequence", { prefix });
  const { definition, template } = sequence;
  const { maximum } = definition;
  const stale = versionRefusal(prefix, state.sequence(prefix)?.definition.version ?? 0, reset.expectedVersion);
  if (stale !== undefined) return stale;
  const isInRange = Number.isSafeInteger(newValue) && newValue >= 0 && newValue <= maximum;
  if (!isInRange) return invalid("newValue", "invalidNewValue", { maximum });
  const date = dayOf(definition, reset.period, time);
  if (isRefused(date)) return date;
  const scope = normalizedScope(reset);
  const refusal =
    dateRefusal(definition, template, date) ?? scopeRefusal(template, scope, seriesFields(definition.scope));
  if (refusal !== undefined) return refusal;
  const days = { first: periodStartDays(date, definition), last: periodEndDays(date, definition) };
  const frozen =
    isHardClosed(sequence.closings, days) && frozenRefusal(sequence, days, "period", phrase("cannotReset"));
  if (frozen) return frozen;
  const place = { date, period: periodOf(date, definition), scopeKey: scopeKeyOf(definition.scope, scope) };
  return { sequence, place, scope, given: reset, days };
}

function planMove(
  state: SequenceState,
  { sequence, days }: Target,
  { found, floor }: SeriesPosition,
  wanted: Parameters<typeof planReset>[3],
): SeriesReset | Refused {
  const frozen = frozenResetRefusal(state, { sequence, found, days, floor }, wanted);
  return frozen ?? planReset(sequence.definition, found, floor, wanted);
}

/** Dates and stores a counter's move, and returns its result. */
function finishMove(
  state: SequenceState,
  { sequence, days }: Target,
  series: Series,
  plan: SeriesReset & Pick<SeriesPosition, "carried">,
  context: CommandContext,
): ResetDone {
  goBelowCarried(sequence, series, days);
  storeReset(state, sequence, series, context);
  const { prefix, period, scopeKey, epoch, current: newValue } = series;
  const { oldValue, skipped, carried } = plan;
  const { version, step } = sequence.definition;
  const goesBack = context.rules.keepsGapReasons && !plan.newEpoch && newValue < oldValue;
  // Record the day under which period reports list the slots that the reset passed.
  const moved = dateReset(state, { sequence, series, days }, passedSlots(series, plan), context);
  return {
    kind: "reset",
    prefix,
    period,
    epoch,
    oldValue,
    newValue,
    skipped,
    scopeKey,
    version,
    ...moved,
    ...(goesBack && { undone: { first: newValue + 1, last: oldValue } }),
    ...(plan.isNewSeries && { isNewSeries: true }),
    ...carriedFields(oldValue, carried, step),
  };
}

function carriedFields(oldValue: number, carried: number, step: number) {
  const carriedValue = raisedToCarried(oldValue, carried, step);
  const isRounded = carried !== NO_FLOOR && carried > carriedValue;
  return { ...(carriedValue > oldValue && { carriedValue }), ...(isRounded && { exactValue: carried }) };
}

function storeReset(state: SequenceState, sequence: Sequence, series: Series, { index }: CommandContext): void {
  sequence.ledger.resetIndex = index;
  sequence.ledger.lastUse = undefined;
  sequence.ledger.auditedIndex = index;
  state.indexAudit(series.prefix, index);
  state.putLedger(sequence);
  state.putSeries(series);
}

/**
 * Rejects a reset that would repeat numbers that the series' guard doesn't cover: those of an unfinished import, or of
 * a deleted sequence of this name.
 */
function repeatRefusal(
  state: SequenceState,
  { prefix, newValue, force }: Reset,
  { period, scopeKey, found }: Pick<Series, "period" | "scopeKey"> & { readonly found: Series | undefined },
): Refused | undefined {
  if (force) return undefined;
  const listed = openEnd(state, prefix, { period, scopeKey }, found);
  if (newValue < listed) return refused("CONFLICT", "newValue", "resetBelowList", { last: listed, newValue });
  if (found !== undefined || tenantOf(prefix) === "") return undefined;
  const deleted = state.storedSeries(prefix, period, scopeKey);
  const ends = [deleted?.listEnd, state.storedListEnd({ prefix, period, scopeKey })];
  const last = Math.max(deleted?.guard ?? NO_FLOOR, ...ends.map((end) => end?.counter ?? NO_FLOOR));
  return newValue < last ? refused("CONFLICT", "newValue", "resetBelowDeleted", { prefix, last }) : undefined;
}

/**
 * Abandons an unfinished import if the reset goes below the guard, or is forced below the list end. Must run before the
 * counter moves.
 */
function giveUpList(state: SequenceState, series: Series, { newValue, force }: Reset): void {
  const { listEnd, guard } = series;
  if (listEnd === undefined) return;
  if (newValue < guard || (force && newValue < listEnd.counter)) forgetEnd(state, series);
}

/**
 * Whether the counter may restart without `force`, because the series has no numbers in the current format yet.
 * @param floor up to this counter, other series may have issued the same texts
 */
function mayStartAnew(ledger: Ledger, series: Series | undefined, reset: Reset, floor: number): boolean {
  if (series === undefined) return false;
  return reset.newValue >= floor && isFormUnused(ledger, series);
}

/** Ends the epoch, but keeps it valid: its texts differ from all that the current format can produce. */
function startNewSeries(state: SequenceState, ledger: Ledger, series: Series, { newValue, force }: Reset): void {
  const { keptEpochs } = series;
  state.putSeries({ ...series, hasEnded: true });
  moveCounter(series, newValue, true, (run) => state.sealRun(series, run));
  series.keptEpochs = keptEpochs + 1;
  if (force) series.forcedEpoch = series.epoch;
  supersedePastForms(ledger);
}

function supersedePastForms(ledger: Ledger): void {
  ledger.pastForms = ledger.pastForms.map((form) => ({ ...form, isSuperseded: true }));
}

/** Treats the slots up to the counter as issued, because the entries that a restore lost may have issued them. */
function countAsIssued(
  state: SequenceState,
  sequence: Sequence,
  series: Series,
  { days, reached }: { readonly days: Days; readonly reached: number },
  { index, steadyTime }: CommandContext,
): void {
  guardCurrent(series);
  // Later imports read these fields: they may list numbers that Folio drew before the restore, but none drawn after it.
  series.wasRestored = true;
  series.firstAfterRestore = reached + 1;
  // `restoredIndex` records that the series has skipped the whole distance. If the maximum cut the skip short, leave it
  // unchanged, so that the series skips again once an operator raises the maximum.
  const hasRoom = nextCounter(sequence.definition, series.current, NO_FLOOR) !== undefined;
  if (hasRoom) series.restoredIndex = index;
  // Stop reusing the released numbers: lost draws may have taken them.
  freezePool(state, series, steadyTime);
  recordFormat(sequence, series);
  // Tell the ledger that these counters count as issued, so that a later floor covers them. Lost draws may have been
  // dated in the future, so assume the last day of the period.
  const reach = { last: series.current, day: days.last };
  recordSkip(state, sequence.ledger, reach);
}

/**
 * The counters that a reset moved over. If the series has no number yet, they start at its first skipped slot. The
 * counters below that stay unrecorded, so that an import of lower numbers can record them as its own hole.
 */
function passedSlots({ current, run }: Series, { oldValue, skipped }: SeriesReset): NumberRange {
  const passed = { first: oldValue + 1, last: current };
  if (run !== undefined) return passed;
  return { ...passed, first: Math.max(passed.first, skipped?.first ?? current + 1) };
}

/** Writes the index rows by which queries find this reset from the slots that it skipped. */
function indexReset(
  state: SequenceState,
  series: Series,
  { newEpoch, skipped }: SeriesReset,
  context: CommandContext,
): void {
  // The epoch's first number needs its own row, even if this entry also drew from the previous epoch.
  if (newEpoch) series.lastIndex = 0;
  else state.indexInHole(series, (series.run?.last ?? -1) + 1, context);
  // Don't overwrite an existing slot row. It may belong to a reset from an older level, which has no other index row.
  if (skipped === undefined || state.fills.isSlotIndexed(series, skipped.first)) return;
  state.indexSlot(series, skipped.first, context.index, true);
}

/** A day in the period that the reset names, or today. */
function dayOf(definition: Definition, period: string, time: number): CivilDate | Refused {
  if (period === "") return localDate(time, definition.zoneTransitions);
  // After the fiscal year's start has changed, a year may be named 2027-FY04. The second call also accepts plain 2027.
  const day = dayOfPeriod(period, definition) ?? dayOfPeriod(period, { ...definition, datedYears: 0 });
  if (day !== undefined) return day;
  const { prefix, resetRule } = definition;
  if (resetRule === "never") return invalid("period", "noPeriods", { period, prefix });
  return invalid("period", "otherPeriods", { period, prefix, resetRule });
}

const AUDIT_FIELDS = {
  period: "text",
  epoch: "integer",
  scopeKey: "text",
  oldValue: "integer",
  newValue: "integer",
  reason: "text",
  force: "flag",
  skipped: "range",
  undone: "range",
  notGranted: "ranges",
  documentDate: "text",
} as const;

export const RESET: CommandKind<Reset, ResetDone, typeof AUDIT_FIELDS> = {
  result: "reset",
  toMessage: (reset) => ({
    ...reset,
    scope: presentScope(reset.scope),
    ...normalForms(reset.scope, ""),
    mayBeIssued: reset.mayBeIssued ?? false,
  }),
  fromMessage: ({ composed, decomposed, ...message }, provenance) => ({
    kind: "reset",
    provenance,
    ...message,
    expectedVersion: message.expectedVersion,
    resetKey: message.resetKey,
    scope: message.scope ?? EMPTY_SCOPE,
    ...(composed === undefined || decomposed === undefined ? {} : { composed, decomposed }),
    mayBeIssued: message.mayBeIssued || undefined,
  }),
  apply: applyOnce,
  toRecord,
  fromRecord,
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (
      { period, epoch, scopeKey, oldValue, newValue, skipped, undone, documentDate, isNewSeries, version, resendOf },
      { prefix, reason, force },
      _place,
      history,
    ) =>
      resendOf !== undefined
        ? undefined
        : {
            period,
            epoch,
            scopeKey,
            oldValue,
            newValue,
            reason,
            // Reports read `force` as a warning that numbers may repeat.
            force: force && isNewSeries !== true,
            skipped,
            undone,
            // The oldest resets have no version.
            notGranted: version === 0 ? undefined : notGrantedIn(skipped, history.definitionVersion(prefix, version)),
            documentDate,
          },
  },
};
