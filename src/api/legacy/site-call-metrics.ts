import type { ClusterView } from "../backend.js";
import { plainTime, STRATEGY } from "./site-responses.js";
import type { SiteStatistics } from "./site-statistics.js";

/** The count and latency of the draws that this node served. */
export class SiteCalls {
  count = 0;
  #totalMs = 0;
  peakMs = 0;

  add(tookMs: number): void {
    this.count++;
    this.#totalMs += tookMs;
    this.peakMs = Math.max(this.peakMs, tookMs);
  }

  get averageMs(): number {
    return this.count === 0 ? 0 : this.#totalMs / this.count;
  }
}

interface Figures {
  /** Must have been brought up to date. */
  readonly statistics: SiteStatistics;
  /** Numbers that wait to be drawn again, ascending. */
  readonly gaps: readonly number[];
  readonly currentCounter: number;
  readonly calls: SiteCalls;
  readonly view: ClusterView;
}

/** The response of GET /sequence/stats. */
export function siteFigures({ statistics, gaps, currentCounter, calls, view }: Figures): object {
  const { nodes, healthy, leaderId, timeAheadMs } = view;
  // Records have the cluster's time.
  const now = Date.now() + timeAheadMs;
  const reachable = nodes.filter((node) => node.reachable).length;
  const created = statistics.recovered + gaps.length;
  return {
    currentCounter,
    totalGenerated: statistics.calls,
    totalRequests: statistics.calls,
    totalReleased: created,
    availableGaps: gaps.length,
    nextAvailableGap: gaps[0] ?? -1,
    totalGapsCreated: created,
    totalGapsRecovered: statistics.recovered,
    gapRecoveryRate: percent(statistics.recovered, created),
    longestGapDuration: Math.round(statistics.longestGap(now) / 1000),
    averageLatencyMs: calls.averageMs,
    peakLatencyMs: calls.peakMs,
    requestsPerSecond: statistics.callsPerSecond(now),
    sequencesBySitePartition: Object.fromEntries(statistics.numbersByPlace),
    systemHealthy: healthy,
    clusterHealthy: healthy,
    currentStrategy: STRATEGY,
    ...(statistics.lastTime === undefined ? {} : { lastSequenceTime: plainTime(statistics.lastTime) }),
    statisticsTime: plainTime(Date.now()),
    activeNodes: reachable,
    totalNodes: nodes.length,
    primaryNode: `node-${leaderId ?? 0}`,
    gapPercentage: percent(gaps.length, currentCounter),
    activeSequences: currentCounter - gaps.length,
    clusterAvailability: percent(reachable, nodes.length),
    uptime: Math.floor(process.uptime()),
  };
}

function percent(part: number, whole: number): number {
  return whole === 0 ? 0 : (100 * part) / whole;
}
