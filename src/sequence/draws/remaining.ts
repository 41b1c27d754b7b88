import type { Definition } from "../definition/definition.js";
import { profiledMaximum } from "../definition-checks/profiles.js";

/** Once less than this share of its numbers is left, a sequence warns. */
const WARNING_SHARE = 0.1;

/** How far a counter is on its way from the first number to the last. */
export interface RangeUse {
  /** Numbers that can still be drawn. */
  readonly left: number;
  /** Of all numbers, 0 to 1. */
  readonly usedShare: number;
  readonly isEnding: boolean;
}

/**
 * Where a counter stands in its range once `last` was drawn, the highest of its numbers.
 * @returns undefined if the maximum is out of reach
 */
export function rangeUse(definition: Definition, last: number): RangeUse | undefined {
  const end = Math.min(definition.maximum, profiledMaximum(definition));
  if (end === Number.MAX_SAFE_INTEGER) return undefined;
  const { start, step } = definition;
  const left = Math.max(0, Math.floor((end - last) / step));
  const all = Math.floor((end - start) / step) + 1;
  return { left, usedShare: Math.min(1, Math.max(0, 1 - left / all)), isEnding: left < all * WARNING_SHARE };
}

/** Of the counter that a status shows. */
export function numbersLeft(status: {
  readonly definition: Definition;
  readonly currentCounter: number;
}): number | undefined {
  return rangeUse(status.definition, status.currentCounter)?.left;
}

/** How many numbers are left, where they are few; undefined otherwise. */
export function fewLeft(definition: Definition, last: number): number | undefined {
  const use = rangeUse(definition, last);
  return use?.isEnding === true ? use.left : undefined;
}
