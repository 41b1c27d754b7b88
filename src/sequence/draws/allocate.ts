import { invariant } from "../../lib/assert.js";
import type { CommandContext } from "../apply-context.js";
import {
  assertSkipped,
  firstFresh,
  freeingReset,
  locate,
  openSeries,
  type PendingSkip,
  pauseNewSequence,
  recordRestoreSkip,
  type SeriesPosition,
} from "../bounds/bounds.js";
import { closedRefusal } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import { lettersOf } from "../definition/definition-template.js";
import { type GrantedRange, rangeHolding } from "../definition/ranges.js";
import type { ScopeValues } from "../definition/template/template.js";
import { profiledDrawRefusal } from "../definition-checks/profiles.js";
import { buildSequence, initialDefinition, tenantCopy } from "../definition-checks/validate.js";
import { invalid, isRefused, type Refused, refused } from "../refusal.js";
import { beginDatedDraw, limitsOfDraw, recordDay, withoutExpired } from "../slots/date-order.js";
import { freezePool, lowestFree, putIntoPool, type Reuse, takeFromPool } from "../slots/pool.js";
import { dateSkipped } from "../slots/slot-dates.js";
import { markSlots, runOf } from "../slots/slots.js";
import { type Draw, type Drawn, prefixRefusal } from "../state/draw-request.js";
import { messageIdOf } from "../state/idempotency-record.js";
import { recordDraw, recordFormat, type Sequence } from "../state/ledger.js";
import type { NormalForms } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import { appendRange, type DrawSkip, type NumberRange, roomFrom, type Series } from "../state/series.js";
import { DEFAULT_SETTINGS } from "../state/settings.js";
import type { SlotRange } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { localName, tenantOf, withTenant } from "../tenants.js";
import { earlierPeriodRefusal } from "./earlier-periods.js";
import { mayReuseOn, rangeToDrawFrom } from "./ranges.js";
import {
  backdatingRefusal,
  type DrawTarget,
  farDateRefusal,
  resolveDrawTarget,
  validityRefusal,
} from "./select-series.js";

/** A request for numbers, with its scope normalized (state/normalize.ts). */
export type NormalizedRequest = Pick<Draw, "prefix" | "count" | "contiguous" | "scope" | "documentDate">;
/** The request's scope as it was sent, and its caller. */
export type RawRequest = NormalForms & { readonly scope: ScopeValues; readonly provenance: Provenance };

/** The plan for a valid request: which numbers it will get. */
export interface Allocation {
  readonly sequence: Sequence;
  /** The draw creates the sequence. */
  readonly created: boolean;
  readonly place: DrawTarget;
  /** The stored series; undefined if this is its first draw. */
  readonly found: Series | undefined;
  /** New numbers must be above this counter. */
  readonly floor: number;
  /** The released numbers that the draw takes before any new ones. */
  readonly reuse: Reuse | undefined;
  /** The new numbers, which advance the counter. */
  readonly fresh: NumberRange | undefined;
  /**
   * What the series must skip before the new numbers: a restore's safety distance, or the rest of an unfinished import.
   */
  readonly pending?: PendingSkip | undefined;
  /** All slots that the draw skips: those of `pending`, and those up to the start of the next granted range. */
  readonly skipped?: DrawSkip | undefined;
  /** The numbers are being imported. Another system has already issued them, so no skip applies. */
  readonly isImport?: true;
}

type Draft = { -readonly [Name in keyof Allocation]: Allocation[Name] };

/** The initial state of reserved or confirmed numbers. */
export interface InitialState {
  readonly state: "reserved" | "confirmed";
  /** For reserved numbers: the steady time at which they expire, ms. */
  readonly freeAt: number;
}

const ISSUED = { state: "issued", freeAt: 0 } as const;

/** Chooses the numbers for a request, or rejects it. Changes nothing. */
export function planAllocation(
  state: SequenceState,
  wanted: NormalizedRequest,
  given: RawRequest,
  context: CommandContext,
): Allocation | Refused {
  const known = state.sequence(wanted.prefix);
  const sequence = sequenceToDrawFrom(state, wanted.prefix, known, context);
  return isRefused(sequence) ? sequence : planInSequence(state, sequence, known === undefined, wanted, given, context);
}

/** Plans a draw from a sequence that accepts draws. */
export function planInSequence(
  state: SequenceState,
  sequence: Sequence,
  created: boolean,
  wanted: NormalizedRequest,
  given: RawRequest,
  context: CommandContext,
): Allocation | Refused {
  const { definition, template } = sequence;
  const place = resolveDrawTarget(definition, template, wanted, context.time);
  if (isRefused(place)) return place;
  const dateRefusal =
    farDateRefusal(definition, wanted.documentDate, place.day, context.time) ??
    closedRefusal(sequence, place.day, given.provenance) ??
    validityRefusal(definition, place.date);
  if (dateRefusal !== undefined) return dateRefusal;

  const { count, scope } = wanted;
  const position = locate("draw", state, sequence, { place, scope, given }, context.time);
  const { found, issued, floor, pending } = position;
  const unopened = found === undefined ? earlierPeriodRefusal(state, sequence, { place, scope }, floor) : undefined;
  if (unopened !== undefined) return unopened;
  // Looking for expired reservations takes a scan of the pool, so only a draw that seems backdated pays for it.
  const backdated =
    backdatingRefusal(definition, found, place.day) &&
    backdatingRefusal(definition, withoutExpired(state, found, context), place.day);
  if (backdated !== undefined) return backdated;
  const mayReuse = !wanted.contiguous && definition.gapPolicy === "reuse" && pending === undefined;
  const reuse =
    found === undefined || found.pooled === 0 || !mayReuse || !mayReuseOn(definition, found, place.date)
      ? undefined
      : lowestFree(state, found, {
          count,
          step: definition.step,
          steadyTime: context.steadyTime,
          limits: limitsOfDraw(state, sequence, found, place.date, context),
        });
  // Completed in place below: spreading it into another object would take as long as everything above.
  const allocation: Draft = {
    sequence,
    created,
    place,
    found,
    floor,
    reuse,
    fresh: undefined,
    pending,
    skipped: pending?.range,
  };
  // Reusing numbers doesn't take the series past a carried counter, so that must not become its guard.
  if (reuse?.count === count) return Object.assign(allocation, { floor: issued });
  const fresh =
    definition.ranges.length === 0 ? freshNumbers(allocation, wanted) : freshInRange(allocation, wanted, context.time);
  if (isRefused(fresh)) return carriedRefusal(definition, position) ?? fresh;
  const refusal = definition.profile === "" ? undefined : profiledDrawRefusal(definition, fresh, { ...place, scope });
  allocation.fresh = fresh;
  return refusal ?? allocation;
}

/** Names the reset that helps, if only a carried counter leaves the series without numbers. */
function carriedRefusal(definition: Definition, position: SeriesPosition): Refused | undefined {
  const newValue = freeingReset(definition, position);
  if (newValue === undefined) return undefined;
  return refused("EXHAUSTED", "", "carriedPastEnd", { prefix: definition.prefix, counter: position.carried, newValue });
}

/** The numbers that the pool doesn't supply. */
function freshNumbers(allocation: Allocation, wanted: NormalizedRequest): NumberRange | Refused {
  const { sequence, reuse, pending } = allocation;
  const skipped = pending?.range;
  const { definition } = sequence;
  const { prefix, maximum, step } = definition;
  const left = wanted.count - (reuse?.count ?? 0);
  const first = firstFresh(definition, allocation);
  const room = first === undefined ? 0 : roomFrom(definition, first);
  if (first !== undefined && room >= left) return { first, last: first + (left - 1) * step };
  if (skipped?.cause === "restore") {
    const message = maximum === lettersOf(definition)?.last ? "distancePastLetters" : "distanceTooLong";
    return refused("EXHAUSTED", "", message, { prefix, maximum });
  }
  return exhausted(wanted, maximum, room + wanted.count - left);
}

/** Like `freshNumbers`, for a definition with ranges. Adds the slots before the chosen range to the draft's skip. */
function freshInRange(draft: Draft, { prefix, count }: NormalizedRequest, time: number): NumberRange | Refused {
  const { sequence, place, found, reuse, skipped } = draft;
  const { definition } = sequence;
  const next = firstFresh(definition, draft);
  if (next === undefined && skipped?.cause === "restore") {
    return refused("EXHAUSTED", "", "distancePastRanges", { prefix });
  }
  // A request can't span two granted ranges. If it reuses released numbers, its new ones must come from the same range.
  const inUse: GrantedRange | undefined = reuse && found && rangeHolding(definition.ranges, found.current);
  const range = inUse ?? rangeToDrawFrom(definition, next, place.date, time);
  if (isRefused(range)) return range;
  const { start, maximum } = range;
  const first = Math.max(next ?? maximum + 1, start);
  const reused = reuse?.count ?? 0;
  const room = Math.max(0, maximum - first + 1) + reused;
  if (room < count) return refused("EXHAUSTED", "count", "tooFewInRange", { prefix, start, maximum, room, count });
  if (next !== undefined && next < first)
    draft.skipped = { first: next, cause: "nextRange", ...skipped, last: first - 1, movedFrom: next };
  return { first, last: first + (count - reused - 1) };
}

/**
 * Issues the planned numbers. A plain draw has only fresh ones.
 * @param initialState absent for a plain draw
 */
export function takeNumbers(
  state: SequenceState,
  allocation: Allocation,
  wanted: NormalizedRequest,
  context: CommandContext,
  initialState?: InitialState,
): Drawn {
  const { sequence, place, pending, skipped, reuse } = allocation;
  if (allocation.created) createSequence(state, sequence);
  const series = openSeries(state, sequence, place, allocation, allocation.isImport);
  const highestBefore = beginDatedDraw(state, series, allocation, context);
  if (pending !== undefined) skipPending(state, allocation, series, context);
  if (allocation.fresh !== undefined && !allocation.isImport)
    assertSkipped(state, sequence.definition, series, allocation.fresh);
  if (skipped !== undefined) {
    state.indexSlot(series, skipped.first, context.index);
    dateSkipped(state, series, skipped, { day: place.day, definition: sequence.definition });
  }
  takeFresh(state, allocation, series, wanted.count - (reuse?.count ?? 0), context, initialState);
  // `recordDay` notes the document's date for chronological sequences. It reads `series.issued`, which `takeReused`
  // raises, so swapping the two would change the results of old logs.
  recordDay(series, sequence.definition, place.day, wanted.count, highestBefore);
  if (reuse !== undefined) takeReused(state, allocation, series, reuse, context, initialState);
  const drawn = toDrawn(allocation, series, wanted, context);
  storeDraw(state, allocation, series, drawn, context);
  return drawn;
}

/**
 * Records that the draw has skipped a restore's safety distance. Also turns the pool into gaps, since lost draws may
 * have reused any number in it.
 */
function skipPending(state: SequenceState, allocation: Allocation, series: Series, context: CommandContext): void {
  const { pending, fresh } = allocation;
  const skipped = pending?.range;
  invariant(fresh !== undefined, "a draw that skips must have fresh numbers");
  if (pending?.cause === "restore") {
    const done = { skipped: (skipped ?? fresh).first, drawn: fresh.first, index: context.index };
    recordRestoreSkip(state, allocation.sequence.definition, series, done);
    freezePool(state, series, context.steadyTime);
  }
}

/** Advances the counter over the new numbers. They only get a mark if they start as reserved or confirmed. */
function takeFresh(
  state: SequenceState,
  allocation: Allocation,
  series: Series,
  count: number,
  context: CommandContext,
  initialState: InitialState | undefined,
): void {
  const { fresh } = allocation;
  if (fresh === undefined) return;
  const { step } = allocation.sequence.definition;
  // If a reset has moved the counter since the last run, start a new run, even if an imported number would continue it.
  const startsRun = series.current !== series.run?.last;
  const fields = { range: fresh, count, step, time: context.time, startsRun };
  appendRange(series, fields, (run) => state.sealRun(series, run));
  if (initialState !== undefined) assignSlots(state, allocation, series, { ...fresh, step }, context, initialState);
}

/** Takes released numbers out of the pool. */
function takeReused(
  state: SequenceState,
  allocation: Allocation,
  series: Series,
  { reused, count }: Reuse,
  context: CommandContext,
  initialState: InitialState | undefined,
): void {
  for (const { first, last } of reused) {
    const step = runOf(state, series, first)?.step ?? 1;
    takeFromPool(state, series, { first, last, step });
    assignSlots(state, allocation, series, { first, last, step }, context, initialState ?? ISSUED);
  }
  series.issued += count;
  series.lastGenerated = context.time;
}

/** Records this command as the slots' owner. */
function assignSlots(
  state: SequenceState,
  { sequence: { definition }, place }: Allocation,
  series: Series,
  { first, last, step }: SlotRange,
  { index, ordinal }: CommandContext,
  initialState: InitialState | typeof ISSUED,
): void {
  // Reserved numbers also enter the pool, so that they can be drawn again when the reservation expires. If the gap
  // policy doesn't reuse numbers, `stays` makes them become a gap at that time instead.
  const drawnBy = { index, ordinal };
  const slots = { first, last, step, freeAt: initialState.freeAt };
  markSlots(state, series, { ...slots, state: initialState.state, drawnBy, change: drawnBy });
  if (initialState.state !== "reserved") return;
  putIntoPool(state, series, { ...slots, stays: definition.gapPolicy !== "reuse", day: place.day });
}

function toDrawn(allocation: Allocation, series: Series, wanted: NormalizedRequest, context: CommandContext): Drawn {
  const { sequence, created, place, reuse, fresh, skipped } = allocation;
  const drawn: Drawn = {
    kind: "drawn",
    prefix: wanted.prefix,
    definition: sequence.definition,
    period: place.period,
    epoch: series.epoch,
    date: place.date,
    scope: wanted.scope,
    ranges: rangesOf(reuse, fresh, sequence.definition.step),
    count: wanted.count,
    time: context.time,
    messageId: messageIdOf(context),
    replayed: false,
    created,
  };
  const withReused = reuse === undefined ? drawn : { ...drawn, reused: reuse.reused };
  return skipped === undefined ? withReused : { ...withReused, skipped };
}

/** The reused numbers followed by the fresh ones, joined where they meet. */
export function rangesOf(
  reuse: Reuse | undefined,
  fresh: NumberRange | undefined,
  step: number,
): readonly NumberRange[] {
  if (reuse === undefined) return fresh === undefined ? [] : [fresh];
  const ranges = reuse.ranges.map(({ first, last }) => ({ first, last }));
  const before = ranges.at(-1);
  if (fresh === undefined || before === undefined) return ranges;
  if (before.last + step !== fresh.first) return [...ranges, fresh];
  return [...ranges.slice(0, -1), { first: before.first, last: fresh.last }];
}

/**
 * Adds the draw to the ledger, and stores the series. Index rows are written once per log entry for each sequence and
 * series, however many draws the entry has. Reused slots need no index row, because their marks point to the draw.
 */
function storeDraw(
  state: SequenceState,
  { sequence, place, fresh }: Allocation,
  series: Series,
  { ranges, count, time }: Drawn,
  { index }: CommandContext,
): void {
  recordFormat(sequence, series);
  recordDraw(sequence.ledger, { last: ranges.at(-1)?.last ?? 0, count, day: place.day, time });
  // File this command under the document's day, so that the report of that day's period finds it.
  state.dates.touch(place.day);
  indexInAudit(state, sequence, index);
  if (fresh !== undefined && series.lastIndex !== index) {
    series.lastIndex = index;
    state.indexSlot(series, fresh.first, index);
  }
  state.putSeries(series);
}

/** Creates a sequence on its first use. */
export function createSequence(state: SequenceState, sequence: Sequence): void {
  state.putDefinition(sequence);
  state.indexLetterCase(sequence.definition.prefix);
  pauseNewSequence(state, sequence.definition.prefix);
}

/**
 * The sequence for a draw, or a rejection if it accepts no draws. Imports don't call this, so the API checks whether
 * their tenant is suspended.
 */
function sequenceToDrawFrom(
  state: SequenceState,
  prefix: string,
  known: Sequence | undefined,
  context: CommandContext,
): Sequence | Refused {
  const tenant = tenantOf(prefix);
  if (tenant !== "" && state.isSuspended(tenant)) return refused("CONFLICT", "prefix", "tenantSuspended", { tenant });
  const sequence = known ?? newSequence(state, prefix, context);
  if (isRefused(sequence)) return sequence;
  const { definition } = sequence;
  if (!definition.isActive) return refused("CONFLICT", "prefix", "inactive", { prefix });
  if (definition.tenantRequired) return invalid("prefix", "tenantMissing", { prefix });
  return sequence;
}

/** The sequence for an unknown prefix. It is only stored once the draw succeeds. */
function newSequence(state: SequenceState, prefix: string, context: CommandContext): Sequence | Refused {
  const refusal = prefixRefusal(prefix);
  if (refusal !== undefined) return refusal;
  const copy = tenantCopy(state, prefix, context.time);
  const [tenant, name] = [tenantOf(prefix), localName(prefix)];
  if (copy !== undefined) {
    if (state.sequence(name)?.definition.tenantRequired !== true) return buildSequence(state, copy, context);
    const id = state.formerSequence(prefix) === undefined ? "tenantNotAdded" : "tenantDeleted";
    return refused("NOT_FOUND", "prefix", id, { prefix, tenant });
  }
  // Don't auto-create acme:INV if INV exists but isn't `perTenant`: the caller probably expects INV's format, not the
  // default.
  const namesake =
    name === prefix ? undefined : (state.sequence(name)?.definition.prefix ?? state.sequenceInOtherCase(name));
  if (namesake === name) return refused("NOT_FOUND", "prefix", "notPerTenant", { prefix, name });
  if (namesake !== undefined) {
    const meant = withTenant(tenant, namesake);
    return refused("NOT_FOUND", "prefix", "otherLetterCase", { prefix, meant });
  }
  const { autoCreate } = state.settings() ?? DEFAULT_SETTINGS;
  if (!autoCreate) return refused("NOT_FOUND", "prefix", "noSequence", { prefix });
  const meant = state.sequenceInOtherCase(prefix);
  if (meant !== undefined) return refused("NOT_FOUND", "prefix", "otherLetterCase", { prefix, meant });
  return buildSequence(state, initialDefinition(state, prefix, context.time), context);
}

/** Indexes the entry in the sequence's audit trail. */
export function indexInAudit(state: SequenceState, sequence: Sequence, entry: number): void {
  const { ledger } = sequence;
  if (ledger.auditedIndex !== entry) {
    ledger.auditedIndex = entry;
    state.indexAudit(ledger.prefix, entry);
  }
  state.putLedger(sequence);
}

function exhausted({ prefix, count }: NormalizedRequest, maximum: number, room: number): Refused {
  if (room === 0) return refused("EXHAUSTED", "", "exhausted", { prefix, maximum });
  return refused("EXHAUSTED", "count", "tooFewLeft", { prefix, maximum, room, count });
}
