import type { Definition } from "../definition/definition.js";
import { profiledMaximum } from "../definition-checks/profiles.js";

/** Once less than this share of its numbers is left, a sequence warns. */
const WARNING_SHARE = 0.1;

/** How much of its range a counter has used. */
export interface RangeUse {
  /** Numbers that can still be drawn. */
  readonly left: number;
  /** The share of all numbers that is used, 0 to 1. */
  readonly usedShare: number;
  readonly isEnding: boolean;
}

/**
 * How much of the range is used once `last` was drawn.
 * @returns undefined if the sequence has no maximum
 */
export function rangeUse(definition: Definition, last: number): RangeUse | undefined {
  const end = Math.min(definition.maximum, profiledMaximum(definition));
  if (end === Number.MAX_SAFE_INTEGER) return undefined;
  const { start, step } = definition;
  const left = Math.max(0, Math.floor((end - last) / step));
  const all = Math.floor((end - start) / step) + 1;
  return { left, usedShare: Math.min(1, Math.max(0, 1 - left / all)), isEnding: left < all * WARNING_SHARE };
}

/** How many numbers are left for the counter that a status shows. */
export function numbersLeft(status: {
  readonly definition: Definition;
  readonly currentCounter: number;
}): number | undefined {
  return rangeUse(status.definition, status.currentCounter)?.left;
}

/** How many numbers are left, if few enough to warn; otherwise undefined. */
export function fewLeft(definition: Definition, last: number): number | undefined {
  const use = rangeUse(definition, last);
  return use?.isEnding === true ? use.left : undefined;
}
