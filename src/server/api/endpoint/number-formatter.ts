import { invariant } from "../../../lib/assert.js";
import { instantText } from "../../../lib/time.js";
import { type CivilDate, formatCivilDate, isSameDay } from "../../../sequence/definition/civil-date.js";
import { fewLeft } from "../../../sequence/public/advice.js";
import { NumberRenderers, type RenderNumber } from "../../../sequence/public/formats.js";
import type { FormattedNumber } from "../../../sequence/public/queries.js";
import type { Drawn, NumberRange } from "../../../sequence/public/requests.js";
import { FULL_NUMBERS_MAX } from "../schema/fields.js";

/** The values in a draw's response, before REST or gRPC gives them field names. */

export interface FormattedRange {
  readonly firstCounter: number;
  readonly lastCounter: number;
  readonly firstFullNumber: string;
  readonly lastFullNumber: string;
}

/** Counters, and everything needed to format them. */
export type FormattableNumbers = Pick<Drawn, "definition" | "date" | "scope" | "ranges">;

/** How many numbers are left, if they are running low; otherwise undefined. */
export function remainingCount(drawn: Drawn): number | undefined {
  const { definition, ranges, reused } = drawn;
  const last = ranges.at(-1)?.last;
  // A reused number doesn't show where the counter is.
  return last === undefined || reused !== undefined ? undefined : fewLeft(definition, last, drawn.time, drawn);
}

export function remainingField(drawn: Drawn): { readonly remaining?: number } {
  const remaining = remainingCount(drawn);
  return remaining === undefined ? {} : { remaining };
}

/**
 * Whether this draw created the sequence. A retry of that draw says so too, since its caller may have missed the first
 * response. Such a retry is recognized by three facts: a draw created the sequence (`explicit` is false), the time of
 * the draw is the sequence's creation time, and the draw got the first number.
 */
export function hasCreated({ created, replayed, definition, time, ranges }: Omit<Drawn, "kind">): boolean {
  if (!replayed) return created;
  return !definition.explicit && time === definition.createdAt && ranges[0]?.first === definition.start;
}

export function createdField(drawn: Omit<Drawn, "kind">): { readonly created?: true } {
  return hasCreated(drawn) ? { created: true } : {};
}

export function remainingInt64(drawn: Drawn): bigint | undefined {
  const remaining = remainingCount(drawn);
  return remaining === undefined ? undefined : BigInt(remaining);
}

/** Formats drawn numbers. Keep one for each server: it caches the compiled templates. */
export class NumberFormatter {
  readonly #renderers = new NumberRenderers();
  #time = 0;
  #timeText = instantText(0);
  #date: CivilDate | undefined;
  #dateText = "";

  /** The number of a single draw. */
  number(drawn: Drawn): FormattedNumber {
    const counter = firstRange(drawn).first;
    return { counter, fullNumber: this.#renderer(drawn)(counter) };
  }

  /** The ranges of a batch in the order drawn, with the full numbers at their ends. */
  ranges(drawn: Drawn): readonly FormattedRange[] {
    const render = this.#renderer(drawn);
    return drawn.ranges.map(({ first, last }) => ({
      firstCounter: first,
      lastCounter: last,
      firstFullNumber: render(first),
      lastFullNumber: render(last),
    }));
  }

  /** Every single number of a batch of at most FULL_NUMBERS_MAX, in the order drawn. */
  numbers(drawn: Drawn): FormattedNumber[] {
    invariant(drawn.count <= FULL_NUMBERS_MAX, "a response must not list more than FULL_NUMBERS_MAX numbers");
    const numbers = this.written(drawn);
    invariant(numbers.length === drawn.count, "the sizes of a draw's number ranges must add up to its count");
    return numbers;
  }

  /** Formats every number in the ranges, which hold at most FULL_NUMBERS_MAX. */
  written(numbers: FormattableNumbers): FormattedNumber[] {
    const render = this.#renderer(numbers);
    const { step } = numbers.definition;
    const written: FormattedNumber[] = [];
    for (const { first, last } of numbers.ranges) {
      for (let counter = first; counter <= last; counter += step) {
        written.push({ counter, fullNumber: render(counter) });
      }
    }
    return written;
  }

  fullNumbers(drawn: Drawn): string[] {
    return this.numbers(drawn).map(({ fullNumber }) => fullNumber);
  }

  /** The time of the draw. All draws in a log entry share it, so the last text is cached. */
  generatedAt(drawn: Drawn): string {
    if (drawn.time !== this.#time) {
      this.#time = drawn.time;
      this.#timeText = instantText(drawn.time);
    }
    return this.#timeText;
  }

  /** The date that the numbers were drawn with. Nearly all draws are for today, so the last text is cached. */
  date({ date }: Drawn): string {
    if (!isSameDay(date, this.#date)) {
      this.#date = date;
      this.#dateText = formatCivilDate(date);
    }
    return this.#dateText;
  }

  #renderer(drawn: FormattableNumbers): RenderNumber {
    return this.#renderers.renderer(drawn.definition, drawn.date, drawn.scope);
  }
}

/** The first and the last counter of a draw, in the order drawn. */
export function counterBounds(drawn: Drawn): NumberRange {
  const lastRange = drawn.ranges.at(-1);
  invariant(lastRange !== undefined, "a draw must have at least one range");
  return { first: firstRange(drawn).first, last: lastRange.last };
}

function firstRange(drawn: Drawn): NumberRange {
  const range = drawn.ranges[0];
  invariant(range !== undefined, "a draw must have at least one range");
  return range;
}
