import type { Reserve } from "../../../commands/reserve.js";
import { daysFromCivil, formatCivilDate } from "../../../definition/civil-date.js";
import { dayText } from "../../../definition/closed-periods.js";
import { findCallByKey, findDrawByKey } from "../../../retries/keys.js";
import { correctedDay } from "../../../slots/slot-dates.js";
import { stretchesOf } from "../../../slots/slots.js";
import type { Draw, Drawn } from "../../../state/draw-request.js";
import type { NumberRange } from "../../../state/series.js";
import { scopeKeyOf } from "../../../state/series-identity.js";
import type { SequenceState } from "../../../state/state.js";
import type { Reading } from "../../reading.js";

// What the API needs to know about a call that may be a retry.

/** A batch can have a million numbers, and each changed one costs a lookup. */
const NUMBERS_PER_SLICE = 1000;

/** Whether the command's idempotency key still stands for an earlier call. */
export function isKeyInUse(reading: Reading, command: Draw | Reserve): boolean {
  const [{ tables }, context] = [reading, reading.commandContext()];
  const { idempotencyKey = "" } = command;
  const earlier =
    command.kind === "draw"
      ? findDrawByKey(tables, command, command, context, undefined)
      : findCallByKey(tables, { ...command, operation: "reserve", idempotencyKey, documentRef: "" }, context);
  return earlier !== undefined;
}

/**
 * A retry may give another document date than its numbers have. This finds the first such date among a draw's numbers,
 * counting corrections, so that the API can tell the caller.
 */
export async function findOtherDate(
  reading: Reading,
  { drawn, documentDate }: { drawn: Drawn; documentDate: string },
): Promise<string | undefined> {
  const { step } = drawn.definition;
  let read = 0;
  for (const range of drawn.ranges) {
    for (let first = range.first; first <= range.last; first += NUMBERS_PER_SLICE * step) {
      if (read++ > 0) await reading.pause();
      const last = Math.min(range.last, first + (NUMBERS_PER_SLICE - 1) * step);
      const date = datesOf(reading.tables, drawn, { first, last }).find((one) => one !== documentDate);
      if (date !== undefined) return date;
    }
  }
  return undefined;
}

function datesOf(state: SequenceState, drawn: Drawn, range: NumberRange): readonly string[] {
  const { prefix, period, definition, scope, epoch, date } = drawn;
  // Use `storedSeries`, because a retry can replay a draw from a sequence that has been deleted.
  const newest = state.storedSeries(prefix, period, scopeKeyOf(definition.scope, scope));
  const series = newest && state.validEpoch(newest, epoch);
  if (series === undefined) return [formatCivilDate(date)];
  // A corrected number has its own mark, so all slots of a stretch have the same date.
  return [...stretchesOf(state, series, { ...range, step: definition.step })].map(({ first, mark }) =>
    dayText(correctedDay(state, series, first, mark) ?? daysFromCivil(date)),
  );
}
