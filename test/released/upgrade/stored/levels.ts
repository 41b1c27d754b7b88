import type { RELEASES } from "../../../cluster/harness/earlier-version.js";
import { CARRIED_RESET } from "./carried-reset.js";
import { LETTERS } from "./letters.js";
import { LIST_ENDS } from "./list-ends.js";
import { RANGES_AND_CHECKS } from "./ranges.js";
import { RELEASED_DATES } from "./released-dates.js";
import { RELEASED_RUN } from "./released-run.js";
import { RESERVATION_KEYS } from "./reservation-keys.js";
import { SETTINGS } from "./settings.js";
import type { Stored } from "./stored.js";
import { TENANTS } from "./tenants.js";

/** What a release stores besides the bills. Add a new release's kinds of state here. */
export function storedAt({ level, version }: (typeof RELEASES)[number]): readonly Stored[] {
  return [
    TENANTS,
    LIST_ENDS,
    RANGES_AND_CHECKS,
    SETTINGS,
    LETTERS,
    RESERVATION_KEYS,
    CARRIED_RESET,
    RELEASED_DATES,
    RELEASED_RUN,
  ].filter(
    ({ level: first, since = "" }) => first <= level && since.localeCompare(version, "en", { numeric: true }) <= 0,
  );
}
