import { templateOf } from "../../sequence/public/formats.js";
import { parseDefinition } from "./format-history.js";
import type { Definition } from "./responses.js";

// What the command line and the console say before a reset that can't be undone.

export const FORCED_RESET_WARNING =
  "A forced reset back over drawn numbers forgets all of the series' documents, even those with lower numbers. " +
  "A retry then gets a second number, and the earlier numbers can no longer be confirmed or voided. " +
  "It is safer to start a new series: change the format, and then reset the counter without force.";

/**
 * Warns if the next counter would have more digits than the format pads to. That usually means that the user typed a
 * full number, such as 260120 for the counter 120 of {YY}{SEQ:4}.
 * @param current the counter before the reset. If it already has that many digits, the new value is no surprise.
 */
export function widthWarning(config: Definition, newValue: number, current = 0): string | undefined {
  const { prefix, step, maximum } = config;
  const width = widthOf(config);
  const next = newValue + step;
  const digits = String(next).length;
  // A counter without padding has no width to keep, and nothing is drawn above the maximum.
  if (width <= 1 || next > maximum || digits <= Math.max(width, String(current + step).length)) return undefined;
  return (
    `This makes the next counter ${next}, which has ${digits} digits, but the format of ${prefix} has ${width}. ` +
    "Check that this is only the counter, without the year or any other part of the number. " +
    "After the next draw, going back takes a new format, or forgets all of the series' documents."
  );
}

/** 0 if a newer node's format or settings can't be read, which must not prevent the reset. */
function widthOf(config: Definition): number {
  try {
    const { width, letters } = templateOf(parseDefinition(config.prefix, config)).counter;
    // A counter with letters never outgrows its width.
    return letters === undefined ? width : 0;
  } catch {
    return 0;
  }
}
