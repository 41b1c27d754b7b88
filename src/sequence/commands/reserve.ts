import { invariant } from "../../lib/assert.js";
import type { CommandContext } from "../apply-context.js";
import { skipDetails, skipOf, withSkip } from "../bounds/bounds.js";
import type { CommandKind } from "../command-kind.js";
import { EMPTY_SCOPE, givenScope, presentScope, type ScopeValues } from "../definition/template/template.js";
import { profiledReserveRefusal } from "../definition-checks/profiles.js";
import {
  type Allocation,
  createSequence,
  indexInAudit,
  type NormalizedRequest,
  planAllocation,
  takeNumbers,
} from "../draws/allocate.js";
import { dateOf } from "../draws/select-series.js";
import { invalid, isRefused, type Refused, refused } from "../refusal.js";
import { type EarlierDraw, partlyEndedRefusal, replay, toIdempotencyRecord } from "../retries/earlier-draw.js";
import { findCallByKey, keyLimitRefusal, keyMismatch, rememberUnderKey } from "../retries/keys.js";
import { limitsOfDraw } from "../slots/date-order.js";
import { isPoolFull, POOL_RANGES_MAX, poolCounts } from "../slots/pool.js";
import { type Drawn, drawRefusal } from "../state/draw-request.js";
import { type IdempotencyRecord, type KeyedCall, messageIdOf } from "../state/idempotency-record.js";
import { type NormalForms, normalForms, normalizedScope } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import { RESERVED_MAX, RESERVED_MS_MAX, type Reservation, reservedNumbers } from "../state/reservation.js";
import { recordedStep } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { ALLOCATION_FIELDS } from "./draw.js";

/** Holds numbers for a limited time. They are released unless confirmed in time. */
export interface Reserve extends NormalForms {
  readonly kind: "reserve";
  readonly provenance: Provenance;
  readonly prefix: string;
  /** 1 to RESERVED_MAX. */
  readonly count: number;
  readonly limitMs: number;
  /** Late binding: return a ticket now, and draw the numbers when it is confirmed. */
  readonly late: boolean;
  readonly scope: ScopeValues;
  /** As in a draw; must be "" with late binding. */
  readonly documentDate: string;
  readonly idempotencyKey?: string | undefined;
}

export interface Reserved extends Omit<Drawn, "kind"> {
  readonly kind: "reserved";
  readonly late: boolean;
  /** By the cluster's time, ms. */
  readonly expiresAt: number;
}

function applyReserve(state: SequenceState, given: Reserve, context: CommandContext): Reserved | Refused {
  const { prefix, count, documentDate, late, limitMs } = given;
  const refusal = reserveRefusal(given);
  if (refusal !== undefined) return refusal;
  const scope = normalizedScope(given);
  const { idempotencyKey = "" } = given;
  const call: KeyedCall = { ...given, operation: "reserve", idempotencyKey, scope, documentRef: "" };
  const fingerprint = fingerprintOf({ ...given, scope });
  const earlier = idempotencyKey === "" ? undefined : findCallByKey(state, call, context);
  if (earlier !== undefined) {
    if (!isSameReserve(earlier.record, fingerprint)) return keyMismatch();
    // A retry can't get the first result if some of its numbers have since expired, or were released or voided.
    const ended = partlyEndedRefusal(state, prefix, earlier, "idempotencyKey");
    return ended ?? replayReservation(state, given, earlier);
  }
  const wanted = { prefix, count, contiguous: false, scope, documentDate };
  const allocation = planAllocation(state, wanted, given, context);
  if (isRefused(allocation)) return allocation;
  const violation = late ? undefined : profiledReserveRefusal(allocation.sequence.definition);
  if (violation !== undefined) return violation;
  const full =
    keyLimitRefusal(state, idempotencyKey, context) ??
    (late ? undefined : reservedLimitRefusal(state, allocation, count, context));
  if (full !== undefined) return full;
  const freeAt = context.steadyTime + limitMs;
  const numbers = late
    ? ticketFor(state, allocation, wanted, context)
    : takeNumbers(state, allocation, wanted, context, { state: "reserved", freeAt });
  const reservation: Reservation = {
    prefix,
    count,
    late,
    freeAt,
    scope,
    decomposed: given.decomposed,
    documentDate,
    drawn: late ? undefined : reservedNumbers(numbers, context),
    settled: undefined,
  };
  state.putReservation(messageIdOf(context), reservation);
  if (idempotencyKey !== "") rememberUnderKey(state, call, toIdempotencyRecord(fingerprint, numbers, context), context);
  return { ...numbers, kind: "reserved", late, expiresAt: context.time + limitMs };
}

/** The fields that a retry must repeat, in the format of a draw's fingerprint (retries/earlier-draw.ts). */
function fingerprintOf({ count, late, limitMs, scope, documentDate }: Reserve): string {
  const texts = [scope.site, scope.partition, scope.documentType, documentDate];
  return `${count} ${limitMs}${late ? " late" : ""}${JSON.stringify(texts)}`;
}

/**
 * Compares two fingerprints without their time limits, so "3 60000[…]" matches "3 90000[…]". A call with a key gets its
 * limit from a setting. If that changes before a retry, the caller has still sent the same request.
 */
function isSameReserve(earlier: IdempotencyRecord, fingerprint: string): boolean {
  const compared = (text: string) => text.replace(/ \d+/, "");
  return earlier.call === "reserve" && compared(earlier.fingerprint) === compared(fingerprint);
}

/** The result of an earlier call under the same key, which still has its numbers. */
function replayReservation(state: SequenceState, reserve: Reserve, earlier: EarlierDraw): Reserved {
  const { late, limitMs } = reserve;
  const drawn = replay(state, reserve, earlier);
  return { ...drawn, kind: "reserved", period: late ? "" : drawn.period, late, expiresAt: drawn.time + limitMs };
}

function reserveRefusal({ count, documentDate, late, limitMs, ...rest }: Reserve): Refused | undefined {
  if (!Number.isSafeInteger(count) || count < 1 || count > RESERVED_MAX) {
    return invalid("count", "invalidCount", { max: RESERVED_MAX });
  }
  if (!Number.isSafeInteger(limitMs) || limitMs < 1 || limitMs > RESERVED_MS_MAX) {
    return invalid("limitMs", "reservedTooLong");
  }
  if (late && documentDate !== "") return invalid("documentDate", "lateWithDate");
  return drawRefusal({ ...rest, count, documentDate });
}

/**
 * Limits a series' reservations. Each reserved number may become its own range in the pool, which draws have to scan.
 */
function reservedLimitRefusal(
  state: SequenceState,
  { sequence, place, found }: Allocation,
  count: number,
  context: CommandContext,
): Refused | undefined {
  if (found === undefined) return undefined;
  const { steadyTime } = context;
  const { reserved } = poolCounts(state, found, steadyTime);
  if (reserved + count > RESERVED_MAX) {
    return refused("NOT_EXECUTED", "count", "tooManyReserved", { reserved, max: RESERVED_MAX });
  }
  if (!isPoolFull(state, found, steadyTime, limitsOfDraw(state, sequence, found, place.date, context)))
    return undefined;
  return refused("NOT_EXECUTED", "", "noRoomToReserve", { max: POOL_RANGES_MAX });
}

/** A late reservation: like a draw, but without numbers yet. */
function ticketFor(
  state: SequenceState,
  allocation: Allocation,
  { prefix, count, scope }: NormalizedRequest,
  context: CommandContext,
): Drawn {
  const { sequence, created, place } = allocation;
  if (created) createSequence(state, sequence);
  indexInAudit(state, sequence, context.index);
  return {
    kind: "drawn",
    prefix,
    definition: sequence.definition,
    period: "",
    epoch: 0,
    date: place.date,
    scope,
    ranges: [],
    count,
    time: context.time,
    messageId: messageIdOf(context),
    replayed: false,
    created,
  };
}

const AUDIT_FIELDS = {
  ...ALLOCATION_FIELDS,
  count: "integer",
  late: "flag",
  limitMs: "integer",
  documentDate: "text",
} as const;

export const RESERVE: CommandKind<Reserve, Reserved, typeof AUDIT_FIELDS> = {
  result: "reserved",
  toMessage: ({ idempotencyKey = "", ...reserve }) => ({
    ...reserve,
    idempotencyKey,
    scope: presentScope(reserve.scope),
    ...normalForms(reserve.scope, ""),
  }),
  fromMessage: ({ composed, decomposed, ...message }, provenance) => ({
    kind: "reserve",
    provenance,
    ...message,
    scope: message.scope ?? EMPTY_SCOPE,
    idempotencyKey: message.idempotencyKey || undefined,
    ...(composed === undefined || decomposed === undefined ? {} : { composed, decomposed }),
  }),
  apply: applyReserve,
  toRecord: ({
    period,
    epoch,
    ranges,
    definition,
    created,
    scope,
    late,
    reused = [],
    replayed,
    messageId,
    time,
    skipped,
  }) =>
    withSkip(skipped, {
      period,
      epoch,
      ranges: [...ranges],
      definitionVersion: definition.version,
      created,
      scopeKey: late ? "" : scopeKeyOf(definition.scope, scope),
      reused: [...reused],
      skipped: undefined,
      skippedEnd: undefined,
      scope: presentScope(scope),
      replayOf: replayed ? messageId : "",
      replayTime: replayed ? time : 0,
    }),
  fromRecord: (record, { prefix, documentDate, count, late, limitMs }, place, history) => {
    const definition = history.definitionVersion(prefix, record.definitionVersion);
    const { period, epoch, ranges, created, reused, scope = EMPTY_SCOPE, replayOf } = record;
    const replayed = replayOf !== "";
    const time = replayed ? record.replayTime : place.time;
    const date = dateOf(definition, documentDate, time);
    invariant(date !== undefined, "reserved numbers must have a date");
    const skipped = skipOf(record);
    const reserved: Reserved = {
      kind: "reserved",
      prefix,
      definition,
      period,
      epoch,
      date,
      scope,
      ranges,
      count,
      time,
      messageId: replayed ? replayOf : messageIdOf(place),
      replayed,
      created,
      late,
      expiresAt: time + limitMs,
      ...(skipped && { skipped }),
    };
    return reused.length === 0 ? reserved : { ...reserved, reused };
  },
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (
      { period, epoch, scopeKey, ranges, reused, scope, definitionVersion, replayOf, ...skip },
      { prefix, count, late, limitMs, documentDate },
      _place,
      history,
    ) => {
      // A replay adds no record: the original reservation has one.
      if (replayOf !== "") return undefined;
      return {
        period,
        epoch,
        scopeKey,
        ...givenScope(scope ?? EMPTY_SCOPE),
        ranges,
        reused: reused.length === 0 ? undefined : reused,
        ...skipDetails(skip, () => history.definitionVersion(prefix, definitionVersion)),
        step: recordedStep(history.definitionVersion(prefix, definitionVersion)),
        count,
        late,
        limitMs,
        documentDate,
      };
    },
  },
};
