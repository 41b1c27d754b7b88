import type { Message } from "../../lib/messages.js";
import type { CommandContext } from "../apply-context.js";
import { daysFromCivil, parseCivilDate } from "../definition/civil-date.js";
import { indexInAudit } from "../draws/allocate.js";
import { invalid, isRefused, phrase, type Refused, refused } from "../refusal.js";
import { correctedDay } from "../slots/slot-dates.js";
import {
  FIRST_DRAW,
  isSamePosition,
  runOf,
  type SlotMark,
  type Stretch,
  stateOf,
  stretchesOf,
} from "../slots/slots.js";
import { messageIdOf } from "../state/idempotency-record.js";
import type { SequenceState } from "../state/state.js";
import { missingDocument } from "./reservation.js";
import type { Settlement } from "./result.js";
import { type SettledState, type Slots, settleSlots, settlingRefusal } from "./transitions.js";

/** One number of a series. */
export interface NumberRef {
  readonly prefix: string;
  readonly period: string;
  /** The series' scope key, such as "site=HQ". */
  readonly scopeKey: string;
  readonly counter?: number | undefined;
  /** The epoch that issued the number; absent: the current one. */
  readonly epoch?: number | undefined;
  /** The formatted number, for the journal and error messages; "" if it wasn't looked up. */
  readonly fullNumber: string;
  /** The draw that must still own the number; "" for any. */
  readonly messageId: string;
  /** The number's document date, YYYY-MM-DD. Only the journal has it, so the API looks it up. */
  readonly date?: string | undefined;
}

/** A number in a message: its text, or its counter if that wasn't looked up. */
export type NumberName = string | Message;

export interface FoundSlot extends Omit<Slots, "stretches"> {
  readonly slot: Stretch;
  readonly name: NumberName;
}

/**
 * Finds the slot of a number that a command names. Rejects one that was never drawn, or now belongs to another draw.
 */
export function findNumber(state: SequenceState, ref: NumberRef): FoundSlot | Refused {
  const { prefix, counter } = ref;
  if (counter === undefined) return invalid("counter", "numberMissing");
  const sequence = state.sequence(prefix);
  if (sequence === undefined) return refused("NOT_FOUND", "prefix", "noSequence", { prefix });
  const name = ref.fullNumber === "" ? phrase("counterOf", { counter, prefix }) : ref.fullNumber;
  const series = namedEpoch(state, ref);
  if (series === "forgotten") return refused("CONFLICT", "counter", "forgottenNumber", { name, prefix });
  const run = series && runOf(state, series, counter);
  const [slot] = series && run ? stretchesOf(state, series, { first: counter, last: counter, step: run.step }) : [];
  if (series === undefined || slot === undefined) {
    const isGap = series !== undefined && counter <= series.current;
    return refused("NOT_FOUND", "counter", isGap ? "skippedNumber" : "neverDrawn", { name });
  }
  const { mark } = slot;
  if (mark !== undefined && belongsToOtherDraw(mark, ref.messageId)) {
    return refused("CONFLICT", "messageId", "drawnAgain", { name, messageId: messageIdOf(mark.drawnBy) });
  }
  const date = parseCivilDate(ref.date ?? "");
  // A correction may have been applied since the API looked the date up.
  const day = correctedDay(state, series, counter, mark) ?? (date && daysFromCivil(date));
  return { sequence, series, slot, name, day };
}

function namedEpoch(state: SequenceState, { prefix, period, scopeKey, epoch }: NumberRef) {
  const newest = state.series(prefix, period, scopeKey);
  if (epoch === undefined) return newest;
  return (newest && state.validEpoch(newest, epoch)) ?? "forgotten";
}

/** Confirms, releases or voids a number, regardless of which caller drew it. */
export function settleNumber(
  state: SequenceState,
  ref: NumberRef,
  to: SettledState,
  context: CommandContext,
): Settlement | Refused {
  const found = findNumber(state, ref);
  if (isRefused(found)) return found;
  const { prefix, period, scopeKey } = ref;
  const { sequence, series, slot, name, day } = found;
  const { mark, first: counter } = slot;
  const settlement = {
    prefix,
    period,
    epoch: series.epoch,
    scopeKey,
    ranges: [{ first: counter, last: counter }],
    written: undefined,
    drawn: false,
  };
  if (stateOf(mark, context.steadyTime) === to) return { ...settlement, repeated: true, earlier: [] };
  const slots = { sequence, series, stretches: [slot], day };
  const confirmsReserved = to === "confirmed" && mark?.state === "reserved";
  const refusal =
    settlingRefusal(state, slots, to, context, () => name) ??
    (confirmsReserved ? missingDocument(state, prefix) : undefined);
  if (refusal !== undefined) return refusal;
  const change = settleSlots(state, slots, to, context);
  indexInAudit(state, sequence, context.index);
  return { ...settlement, repeated: false, ...change };
}

/** Whether the caller names another draw than the one that has the number now, as after a release and a reuse. */
function belongsToOtherDraw(mark: SlotMark, messageId: string): boolean {
  if (messageId === "" || isSamePosition(mark.drawnBy, FIRST_DRAW)) return false;
  return messageIdOf(mark.drawnBy) !== messageId;
}
