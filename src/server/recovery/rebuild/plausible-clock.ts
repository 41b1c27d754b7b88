import { RecoveryRefused } from "../../../lib/recovery-errors.js";

const DAY_MS = 86_400_000;
/** Over ten years. A clock that is this far off is wrong. */
const DAYS_MAX = 4000;

/** @throws RecoveryRefused if the time from the newest entry to now is so long that the clock must be wrong */
export function assertPlausible({ from, to }: { readonly from: number; readonly to: number }): void {
  if (to - from <= DAYS_MAX * DAY_MS) return;
  const day = new Date(from).toISOString().slice(0, 10);
  throw new RecoveryRefused(
    `The newest entry is dated ${day}, more than ${DAYS_MAX} days ago ` +
      "according to this machine's clock. Correct the clock first.",
  );
}
