import { hasCluster, type NodeReport } from "./node-report.js";
import { outageVerdict } from "./outage.js";

/** How long draws must stay stopped before doctor calls it an outage. A stall or an election is usually over by then. */
const SECOND_LOOK_MS = 1500;

/**
 * If the reports show an outage, pauses and probes the nodes that responded once more. The others keep their reports,
 * since each may cost another timeout.
 */
export async function recheckOutage<Report extends NodeReport>(
  firstLook: readonly Report[],
  probeAgain: (report: Report) => Promise<NodeReport>,
): Promise<{ readonly reports: readonly NodeReport[]; readonly hasResumed: boolean }> {
  const unchanged = { reports: firstLook, hasResumed: false };
  if (outageVerdict(firstLook) === undefined || !firstLook.some(hasCluster)) return unchanged;
  await new Promise((resolve) => setTimeout(resolve, SECOND_LOOK_MS));
  const reports = await Promise.all(firstLook.map((report) => (hasCluster(report) ? probeAgain(report) : report)));
  // If no node reports now, for example because of a rate limit, the first look is all that we know.
  if (!reports.some(hasCluster)) return unchanged;
  return { reports, hasResumed: outageVerdict(reports) === undefined };
}
