import { DAY_MS } from "../../lib/time.js";
import type { Finding } from "./finding.js";
import type { FullReport } from "./node-report.js";

export const THIS_MACHINE = "this machine";

/**
 * Warns if this machine's clock is more than a day from the cluster's time on every node. Either may be wrong, but the
 * operator should rule out the clock before renewing certificates, setting the cluster's clock back or restoring.
 *
 * @param now ms since the epoch
 */
export function checkOwnClock(reports: readonly FullReport[], now: number): readonly Finding[] {
  const times = reports.map(({ cluster }) => Date.parse(cluster.time)).filter(Number.isFinite);
  const [nearest = now] = times.toSorted((left, right) => Math.abs(left - now) - Math.abs(right - now));
  if (Math.abs(nearest - now) <= DAY_MS) return [];
  const [own, clusters] = [now, nearest].map((time) => new Date(time).toISOString().slice(0, 10));
  return [
    {
      about: THIS_MACHINE,
      problem: `its clock may be wrong: it shows ${own}, but the cluster's date is ${clusters} (both UTC)`,
      remedy:
        "check this clock before you follow any other advice. If it is wrong, correct it and run folio doctor again",
    },
  ];
}
