import { invariant } from "../../lib/assert.js";
import type { CommandContext } from "../apply-context.js";
import { type CivilDate, daysFromCivil } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import { indexInAudit, planAllocation, takeNumbers } from "../draws/allocate.js";
import { dateOf } from "../draws/select-series.js";
import { numberRenderer } from "../format/render.js";
import { invalid, isRefused, type Refused, refused } from "../refusal.js";
import { documentFingerprint } from "../retries/earlier-draw.js";
import { findDocumentNumbers } from "../retries/retry.js";
import { type ChangePosition, isSamePosition, type Stretch, stateOf, stretchesOf } from "../slots/slots.js";
import { isSameDocument, type NormalForms, normalizedDocument, storedCase } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import { type Reservation, type ReservedNumbers, reservedNumbers } from "../state/reservation.js";
import type { NumberRange } from "../state/series.js";
import type { SequenceState } from "../state/state.js";
import type { Settlement } from "./result.js";
import { type Slots, settleSlots, settlingRefusal } from "./transitions.js";

/** Identifies a reservation, or one of its numbers. */
export interface ReservationRef {
  readonly provenance: Provenance;
  readonly prefix: string;
  /** The message id of the command that reserved. */
  readonly reservation: string;
  /** One of its numbers. If absent and `fullNumber` is "", all that are still reserved. */
  readonly counter?: number | undefined;
  readonly fullNumber: string;
}

type Outcome = "confirmed" | "released";

/** The numbers that a document gets, with everything needed to replay them. */
export interface Confirmation extends ReservedNumbers {
  readonly prefix: string;
  readonly scope: Reservation["scope"];
  readonly documentDate: string;
  readonly count: number;
}

/**
 * The document that a reservation is confirmed for. `confirmRefusal` checks that it may get numbers, and only
 * `recordNumbers` changes the state.
 */
export interface Holder {
  readonly documentRef: string;
  /** Whether the document already has these numbers. */
  ownsNumbers(numbers: Confirmation): boolean;
  confirmRefusal(prefix: string): Refused | undefined;
  recordNumbers(numbers: Confirmation): void;
}

const NO_HOLDER: Holder = {
  documentRef: "",
  ownsNumbers: () => true,
  confirmRefusal: () => undefined,
  recordNumbers: () => undefined,
};

/** Confirms or releases a reservation. A retry gets the same result. */
export function settleReservation(
  state: SequenceState,
  ref: ReservationRef,
  to: Outcome,
  context: CommandContext,
  holder: Holder = NO_HOLDER,
): Settlement | Refused {
  const id = ref.reservation;
  const reservation = state.reservation(id);
  if (reservation === undefined || reservation.prefix !== ref.prefix) {
    return refused("NOT_FOUND", "reservation", "noReservation", { id, prefix: ref.prefix });
  }
  const { drawn, prefix, settled } = reservation;
  const isWhole = ref.counter === undefined && ref.fullNumber === "";
  if (isWhole && settled !== undefined) return replaySettlement(state, id, reservation, to, holder);
  const sequence = state.sequence(prefix);
  if (sequence === undefined) return refused("CONFLICT", "reservation", "reservationOfDeleted", { prefix });
  if (drawn === undefined) {
    if (!isWhole) return invalid("counter", "lateHasNoNumbers", { id });
    return to === "confirmed"
      ? confirmLate(state, ref, reservation, context, holder)
      : returnTicket(state, id, reservation);
  }
  const series = reservedSeries(state, prefix, drawn);
  if (series === undefined) {
    return refused("CONFLICT", "reservation", "reservationOfOldEpoch", { prefix });
  }
  const held = { id, reservation, drawn, sequence, series, ...reservationFormat(state, reservation, drawn) };
  return isWhole ? settleWhole(state, held, to, context, holder) : settleOne(state, held, ref, to, context, holder);
}

/** A reservation that has numbers, with its sequence, series and format looked up. */
interface Held extends Omit<Slots, "stretches"> {
  readonly id: string;
  readonly reservation: Reservation;
  readonly drawn: ReservedNumbers;
  readonly definition: Definition;
  readonly date: CivilDate;
}

function reservedSeries(state: SequenceState, prefix: string, { period, scopeKey, epoch }: ReservedNumbers) {
  const newest = state.series(prefix, period, scopeKey);
  return newest && state.validEpoch(newest, epoch);
}

function reservationFormat(state: SequenceState, { prefix, documentDate }: Reservation, drawn: ReservedNumbers) {
  const definition = state.definitionVersion(prefix, drawn.definitionVersion);
  const date = dateOf(definition, documentDate, drawn.time);
  invariant(date !== undefined, "reserved numbers must have a date");
  return { definition, date, day: daysFromCivil(date) };
}

/** The result for a call that changed nothing. Callers that did change something override `repeated`. */
function settlementOf(
  { reservation, drawn, definition, date }: Pick<Held, "reservation" | "drawn" | "definition" | "date">,
  ranges: readonly NumberRange[],
): Settlement {
  const { prefix, scope } = reservation;
  const { period, epoch, scopeKey } = drawn;
  const written = { definition, date, scope };
  return { prefix, period, epoch, scopeKey, ranges, written, repeated: true, drawn: false, earlier: [] };
}

/** Answers a call for a reservation that is already settled: the same result for a retry, otherwise a rejection. */
function replaySettlement(
  state: SequenceState,
  id: string,
  reservation: Reservation,
  to: Outcome,
  holder: Holder,
): Settlement | Refused {
  const { settled, drawn, prefix } = reservation;
  invariant(settled !== undefined, "the reservation must already be confirmed or released");
  if (settled.outcome !== to) {
    return refused("CONFLICT", "reservation", to === "released" ? "reservationConfirmed" : "reservationReleased", {
      id,
    });
  }
  if (to === "confirmed" && !isSameDocument(settled.documentRef, holder.documentRef)) {
    const { documentRef } = settled;
    if (documentRef === "") return refused("CONFLICT", "documentRef", "confirmedForNoDocument", { id });
    return refused("CONFLICT", "documentRef", "confirmedForDocument", { id, documentRef });
  }
  if (drawn === undefined) return noNumbers(prefix);
  const format = reservationFormat(state, reservation, drawn);
  const settlement = settlementOf({ reservation, drawn, ...format }, settled.ranges);
  const series = reservedSeries(state, prefix, drawn);
  if (to === "released" || series === undefined) return settlement;
  const voided = stretchesIn(state, { series, ...format }, settled.ranges).find(({ mark }) => mark?.state === "void");
  if (voided === undefined) return settlement;
  const number = numberRenderer(format.definition, format.date, reservation.scope)(voided.first);
  return refused("CONFLICT", "reservation", "voidedSince", { number, id });
}

/** The result for a late reservation that never drew numbers. */
function noNumbers(prefix: string): Settlement {
  const nowhere = { period: "", epoch: 0, scopeKey: "", ranges: [], written: undefined };
  return { prefix, ...nowhere, repeated: true, drawn: false, earlier: [] };
}

/** Releases a late-binding reservation. It holds no numbers, so only its own row changes. */
function returnTicket(state: SequenceState, id: string, reservation: Reservation): Settlement {
  const settled = { outcome: "released", ranges: [], documentRef: "" } as const;
  state.putReservation(id, { ...reservation, settled });
  return noNumbers(reservation.prefix);
}

/**
 * Confirms a late-binding reservation, which has held no numbers so far. They are drawn now, after all earlier ones,
 * which keeps the series chronological and without gaps.
 */
function confirmLate(
  state: SequenceState,
  { reservation: id, provenance }: ReservationRef,
  reservation: Reservation,
  context: CommandContext,
  holder: Holder,
): Settlement | Refused {
  const { prefix, count, scope, decomposed, freeAt } = reservation;
  if (freeAt <= context.steadyTime) return expiredRefusal(id, freeAt, context, "");
  const refusal = holder.confirmRefusal(prefix);
  if (refusal !== undefined) return refusal;
  const wanted = { prefix, count, contiguous: true, scope, documentDate: "" };
  const allocation = planAllocation(state, wanted, { scope, decomposed, provenance }, context);
  if (isRefused(allocation)) return allocation;
  const taken = takeNumbers(state, allocation, wanted, context, { state: "confirmed", freeAt: 0 });
  const drawn = reservedNumbers(taken, context);
  const { ranges } = drawn;
  holder.recordNumbers({ ...drawn, prefix, scope, documentDate: "", count });
  const settled = { outcome: "confirmed", ranges, documentRef: holder.documentRef } as const;
  state.putReservation(id, { ...reservation, drawn, settled });
  const { definition, date, skipped } = taken;
  return {
    ...settlementOf({ reservation, drawn, definition, date }, ranges),
    repeated: false,
    drawn: true,
    ...(skipped && { skipped }),
  };
}

/** Confirms or releases all numbers that the reservation still holds. */
function settleWhole(
  state: SequenceState,
  held: Held,
  to: Outcome,
  context: CommandContext,
  holder: Holder,
): Settlement | Refused {
  const { id, reservation, drawn, definition, sequence, series } = held;
  const { freeAt } = reservation;
  const hasRunOut = freeAt <= context.steadyTime;
  if (hasRunOut && to === "confirmed") return expiredRefusal(id, freeAt, context, firstRedrawn(state, held));
  const reserved = stretchesIn(state, held, drawn.ranges);
  const isOpen = ({ mark }: Stretch) => mark?.state === "reserved" && isSamePosition(mark.drawnBy, drawn.place);
  const stretches = reserved.filter(isOpen);
  const ranges = joined(stretches, definition.step);
  const settled = { outcome: to, ranges, documentRef: holder.documentRef };
  if (hasRunOut) {
    state.putReservation(id, { ...reservation, settled });
    return settlementOf(held, ranges);
  }
  if (ranges.length === 0) return refused("CONFLICT", "reservation", "settledOneByOne", { id });
  const refusal = holder.confirmRefusal(reservation.prefix);
  if (refusal !== undefined) return refusal;
  const change = settleSlots(state, { sequence, series, stretches, day: held.day }, to, context);
  if (to === "confirmed") holder.recordNumbers(confirmationOf(held, ranges));
  state.putReservation(id, { ...reservation, settled });
  indexInAudit(state, sequence, context.index);
  return { ...settlementOf(held, ranges), repeated: false, ...change };
}

/** Confirms or releases a single number of the reservation. */
function settleOne(
  state: SequenceState,
  held: Held,
  ref: ReservationRef,
  to: Outcome,
  context: CommandContext,
  holder: Holder,
): Settlement | Refused {
  const { id, reservation, drawn, definition, date, sequence, series } = held;
  const render = numberRenderer(definition, date, reservation.scope);
  const counter = countersOf(drawn.ranges, definition.step).find(
    (candidate) =>
      candidate === (ref.counter ?? candidate) && (ref.fullNumber === "" || render(candidate) === ref.fullNumber),
  );
  if (counter === undefined) return notInReservation(ref);
  const ranges = [{ first: counter, last: counter }];
  const stretches = stretchesIn(state, held, ranges);
  const mark = stretches[0]?.mark;
  const isStillHeld = mark !== undefined && isSamePosition(mark.drawnBy, drawn.place);
  const currentState = isStillHeld ? stateOf(mark, context.steadyTime) : "released";
  if (currentState === to && (to === "released" || holder.ownsNumbers(confirmationOf(held, ranges)))) {
    return settlementOf(held, ranges);
  }
  if (currentState === to) {
    return refused("CONFLICT", "documentRef", "confirmedForOtherDocument", { number: render(counter) });
  }
  if (currentState === "released" && reservation.freeAt <= context.steadyTime) {
    return expiredRefusal(id, reservation.freeAt, context, isStillHeld ? "" : render(counter));
  }
  const slots = { sequence, series, stretches, day: held.day };
  const refusal =
    currentState === "released"
      ? refused("CONFLICT", "counter", "releasedBefore", { number: render(counter) })
      : (settlingRefusal(state, slots, to, context, render) ?? holder.confirmRefusal(reservation.prefix));
  if (refusal !== undefined) return refusal;
  const change = settleSlots(state, slots, to, context);
  if (to === "confirmed") holder.recordNumbers(confirmationOf(held, ranges));
  indexInAudit(state, sequence, context.index);
  return { ...settlementOf(held, ranges), repeated: false, ...change };
}

function confirmationOf({ reservation, drawn, definition }: Held, ranges: readonly NumberRange[]): Confirmation {
  const { prefix, scope, documentDate } = reservation;
  return { ...drawn, ranges, prefix, scope, documentDate, count: countersOf(ranges, definition.step).length };
}

function stretchesIn(
  state: SequenceState,
  { series, definition }: Pick<Held, "series" | "definition">,
  ranges: readonly NumberRange[],
): Stretch[] {
  return ranges.flatMap((range) => [...stretchesOf(state, series, { ...range, step: definition.step })]);
}

function countersOf(ranges: readonly NumberRange[], step: number): number[] {
  return ranges.flatMap(({ first, last }) =>
    Array.from({ length: (last - first) / step + 1 }, (_, index) => first + index * step),
  );
}

/** Joins adjacent stretches into ranges with the definition's step. */
function joined(stretches: readonly Stretch[], step: number): NumberRange[] {
  const ranges: NumberRange[] = [];
  for (const { first, last } of stretches) {
    const before = ranges.at(-1);
    if (before !== undefined && before.last + step === first) ranges[ranges.length - 1] = { ...before, last };
    else ranges.push({ first, last });
  }
  return ranges;
}

/** The first number that another draw has taken; "" if there is none. */
function firstRedrawn(state: SequenceState, held: Held): string {
  const { drawn, definition, date, reservation } = held;
  const gone = stretchesIn(state, held, drawn.ranges).find(({ mark }) => !belongsTo(mark?.drawnBy, drawn.place));
  if (gone === undefined) return "";
  return numberRenderer(definition, date, reservation.scope)(gone.first);
}

function belongsTo(use: ChangePosition | undefined, place: ChangePosition): boolean {
  return use !== undefined && isSamePosition(use, place);
}

function expiredRefusal(id: string, freeAt: number, { steadyTime }: CommandContext, redrawn: string): Refused {
  const seconds = Math.floor((steadyTime - freeAt) / 1000);
  if (redrawn === "") return refused("CONFLICT", "reservation", "reservationExpired", { id, seconds });
  return refused("CONFLICT", "reservation", "reservationRedrawn", { id, seconds, redrawn });
}

/** Why reserved numbers of the sequence cannot be confirmed without a document; undefined if they can. */
export function missingDocument(state: SequenceState, prefix: string): Refused | undefined {
  if (!state.sequence(prefix)?.definition.documentRequired) return undefined;
  return invalid("documentRef", "confirmNeedsDocument", { prefix });
}

/** The document that a reservation is confirmed for. It gets the numbers as if they had been drawn for it. */
export function documentHolder(
  state: SequenceState,
  given: NormalForms & { readonly documentRef: string },
  { index }: Pick<CommandContext, "index">,
): Holder {
  const documentRef = normalizedDocument(given);
  const found = (prefix: string) =>
    documentRef === "" ? undefined : findDocumentNumbers(state, { ...given, prefix, scope: EMPTY_SCOPE });
  return {
    documentRef,
    ownsNumbers: ({ prefix, place, ranges }) => {
      if (documentRef === "") return true;
      const drawn = found(prefix);
      const [first] = ranges;
      return (
        drawn?.messageId === `${place.index}-${place.ordinal}` &&
        drawn.ranges.some((range) => first !== undefined && range.first <= first.first && first.last <= range.last)
      );
    },
    confirmRefusal: (prefix) => {
      if (documentRef === "") return missingDocument(state, prefix);
      const drawn = found(prefix);
      if (drawn === undefined) return undefined;
      const number = numberRenderer(drawn.definition, drawn.date, drawn.scope)(drawn.ranges[0]?.first ?? 0);
      return refused("CONFLICT", "documentRef", "documentHasNumber", { documentRef, number });
    },
    recordNumbers: ({ prefix, scope, documentDate, count, place, time, definitionVersion, epoch, ranges }) => {
      if (documentRef === "") return;
      state.putDocumentDraw(prefix, storedCase(documentRef), {
        fingerprint: documentFingerprint({ count, scope, documentDate }),
        expiresAt: undefined,
        place: { ...place, time },
        definitionVersion,
        epoch,
        ranges,
        confirmedIndex: index,
      });
    },
  };
}

function notInReservation({ reservation: id, counter, fullNumber }: ReservationRef): Refused {
  const field = counter === undefined ? "fullNumber" : "counter";
  return refused("NOT_FOUND", field, "notInReservation", { number: fullNumber || (counter ?? 0), id });
}
