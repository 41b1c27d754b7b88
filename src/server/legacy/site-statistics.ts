import type { AuditFilter } from "../../sequence/public/queries.js";
import type { AuditRecord } from "../../sequence/public/reports.js";
import type { Backend, ClusterView } from "../api/backend.js";
import { ownEvents } from "../api/endpoint/results.js";
import { STRATEGY, utcSeconds } from "./site-responses.js";

const PAGE = 1000;
/** Limits how much of the journal one request reads. The next request continues where it stopped. */
const PAGES_PER_READ = 50;
/** The kinds of record that affect the statistics. */
const COUNTED: AuditFilter = { kinds: ["drawn", "reserved", "confirmed", "released", "voided", "reset"] };
/** The most released numbers whose release time is tracked. */
const FREED_MAX = 10_000;
const RECENT_SECONDS = 60;

/** Counts a sequence's draws since its last reset from the journal, on demand and reading each record once. */
export class SiteStatistics {
  readonly #backend: Backend;
  readonly #prefix: string;
  #after = "";
  #reading: Promise<void> | undefined;
  /** The number of draws. */
  calls = 0;
  lastTime: number | undefined;
  readonly numbersBySite = new Map<string, number>();
  /** Numbers that were released and drawn again. */
  recovered = 0;
  /** The longest time that a number stayed released before it was reused. */
  #longestGapMs = 0;
  /** When each released number became free, or when each reservation will expire. */
  readonly #freedAt = new Map<string, number>();
  /** Draws in each of the last seconds. */
  readonly #recent = new Map<number, number>();
  /** The keys of all series that were ever drawn from. */
  readonly scopeKeys = new Set<string>();
  /** Whether the last read stopped before the end of the journal. */
  isBehind = false;

  constructor(backend: Backend, prefix: string) {
    this.#backend = backend;
    this.#prefix = prefix;
  }

  /** Reads the new records. @throws OperatingFailure if the journal can't be read */
  read(): Promise<void> {
    this.#reading ??= this.#catchUp().finally(() => {
      this.#reading = undefined;
    });
    return this.#reading;
  }

  async #catchUp(): Promise<void> {
    for (let pages = 0; pages < PAGES_PER_READ; pages++) {
      const query = { prefix: this.#prefix, after: this.#after, limit: PAGE, filter: COUNTED } as const;
      const { records, next, isMore } = await ownEvents(this.#backend, query);
      this.#after = next;
      this.isBehind = isMore;
      for (const record of records) {
        if (record.kind === "reset") {
          if (record.force === true) this.#restart();
        } else {
          this.#follow(record);
          if (record.kind === "drawn" || record.kind === "reserved") this.#add(record);
        }
      }
      if (!isMore) return;
    }
  }

  /** Tracks when each number was released. */
  #follow({
    kind,
    time,
    limitMs = 0,
    ranges = [],
    reused = [],
    step = 1,
    scopeKey = "",
    period = "",
  }: AuditRecord): void {
    for (const { first, last } of reused) {
      for (let counter = first; counter <= last; counter += step) {
        this.recovered++;
        this.#longestGapMs = Math.max(
          this.#longestGapMs,
          time - (this.#freedAt.get(`${period} ${scopeKey} ${counter}`) ?? time),
        );
      }
    }
    const freedAt = kind === "released" ? time : kind === "reserved" ? time + limitMs : undefined;
    for (const { first, last } of ranges) {
      for (let counter = first; counter <= last && this.#freedAt.size < FREED_MAX; counter += step) {
        const number = `${period} ${scopeKey} ${counter}`;
        if (freedAt === undefined) this.#freedAt.delete(number);
        else this.#freedAt.set(number, freedAt);
      }
    }
  }

  /** The longest time that a number has stayed released, including those that still are. */
  longestGap(now: number): number {
    let longest = this.#longestGapMs;
    for (const freedAt of this.#freedAt.values()) longest = Math.max(longest, now - freedAt);
    return longest;
  }

  /** The average over the last minute. */
  callsPerSecond(now: number): number {
    const since = Math.floor(now / 1000) - RECENT_SECONDS;
    let calls = 0;
    for (const [second, count] of this.#recent) {
      if (second <= since) this.#recent.delete(second);
      else calls += count;
    }
    return calls / RECENT_SECONDS;
  }

  #add({ site = "", partition = "", scopeKey = "", count = 1, time }: AuditRecord): void {
    this.scopeKeys.add(scopeKey);
    const key = `${site}:${partition}`;
    this.calls++;
    this.lastTime = time;
    const second = Math.floor(time / 1000);
    this.#recent.set(second, (this.#recent.get(second) ?? 0) + 1);
    const [oldest = second] = this.#recent.keys();
    if (oldest <= second - RECENT_SECONDS) this.#recent.delete(oldest);
    this.numbersBySite.set(key, (this.numbersBySite.get(key) ?? 0) + count);
  }

  #restart(): void {
    this.calls = 0;
    this.recovered = 0;
    this.#longestGapMs = 0;
    this.#freedAt.clear();
    this.lastTime = undefined;
    this.numbersBySite.clear();
  }
}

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

interface StatsInput {
  /** Must have been brought up to date. */
  readonly statistics: SiteStatistics;
  /** Numbers that wait to be drawn again, ascending. */
  readonly gaps: readonly number[];
  readonly currentCounter: number;
  readonly calls: SiteCalls;
  readonly view: ClusterView;
}

/** The response of GET /sequence/stats. */
export function statsResponse({ statistics, gaps, currentCounter, calls, view }: StatsInput): object {
  const { nodes, healthy, leaderId, timeAheadMs } = view;
  // Audit records are stamped with the cluster's time, which may be ahead of this node's clock, so compare with that.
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
    sequencesBySitePartition: Object.fromEntries(statistics.numbersBySite),
    systemHealthy: healthy,
    clusterHealthy: healthy,
    currentStrategy: STRATEGY,
    ...(statistics.lastTime === undefined ? {} : { lastSequenceTime: utcSeconds(statistics.lastTime) }),
    statisticsTime: utcSeconds(Date.now()),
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
