import { LETTERS } from "./letters.js";
import { LIST_ENDS } from "./list-ends.js";
import { RANGES_AND_CHECKS } from "./ranges.js";
import { SETTINGS } from "./settings.js";
import type { Stored } from "./stored.js";
import { TENANTS } from "./tenants.js";

/** What a release of this level stores besides the bills. Add a new level's kinds of state here. */
export function storedAt(level: number): readonly Stored[] {
  return [TENANTS, LIST_ENDS, RANGES_AND_CHECKS, SETTINGS, LETTERS].filter((stored) => stored.level <= level);
}
