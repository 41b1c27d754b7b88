import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { autocannonLoad } from "../drivers/autocannon-load.js";
import { disagreement, type Guard } from "../drivers/load.js";
import { wrkLoad } from "../drivers/wrk-load.js";
import { isInstalled } from "../lib/child.js";
import { agreedLeader, statusOf } from "./rest-calls.js";

const IN_FLIGHT = 64;
const SLICE_SECONDS = 10;

/** The load generators' counts, which a sequence's own count must match. */
export interface Tally {
  readonly acknowledged: number;
  /** Draws with an unknown outcome. Those in flight at the end of a slice may be applied during the next. */
  readonly unknownMax: number;
  readonly failed: number;
}

export const NOTHING: Tally = { acknowledged: 0, unknownMax: 0, failed: 0 };

export interface Filled {
  readonly total: number;
  /** The log entries that hold the draws. */
  readonly entries: number;
  readonly seconds: number;
  readonly faults: readonly string[];
}

/** Draws at least this many single numbers from a new sequence at the leader, each for a new document. */
export async function fill(
  cluster: LocalCluster,
  prefix: string,
  draws: number,
  say: (text: string) => void,
): Promise<Filled> {
  const begun = performance.now();
  let tally = NOTHING;
  while (tally.acknowledged < draws) {
    // The last slice should not overshoot much.
    const rate = tally.acknowledged / ((performance.now() - begun) / 1000);
    const needed = rate === 0 ? 1 : Math.ceil((draws - tally.acknowledged) / rate);
    tally = await drawFor(cluster, prefix, Math.min(SLICE_SECONDS, needed), tally);
    say(`${tally.acknowledged} of ${draws} numbers drawn`);
  }
  const seconds = (performance.now() - begun) / 1000;
  return { ...(await compareTally(cluster, prefix, tally)), seconds };
}

/** Draws for the given time. @returns `before` plus these draws */
export async function drawFor(
  cluster: LocalCluster,
  prefix: string,
  seconds: number,
  before: Tally,
  guard: Guard = "document",
): Promise<Tally> {
  const generator = isInstalled("wrk") ? wrkLoad : autocannonLoad;
  const leader = await agreedLeader(cluster);
  const { hostname: host, port } = new URL(cluster.rest(leader));
  const outcome = await generator.run({
    host,
    port: Number(port),
    prefix,
    inFlight: IN_FLIGHT,
    seconds,
    guard,
  });
  return {
    acknowledged: before.acknowledged + outcome.acknowledged,
    unknownMax: before.unknownMax + outcome.unknownMax,
    failed: before.failed + outcome.failed,
  };
}

export async function compareTally(
  cluster: LocalCluster,
  prefix: string,
  { acknowledged, unknownMax, failed }: Tally,
): Promise<Omit<Filled, "seconds">> {
  const leader = await agreedLeader(cluster);
  const { total_generated: total, applied_index: entries } = await statusOf(cluster, leader, prefix);
  const faults: string[] = [];
  const wrong = disagreement(total, { acknowledged, unknownMax });
  if (wrong !== "") faults.push(`${prefix}: ${wrong}`);
  if (failed > 0) faults.push(`${prefix}: ${failed} draws failed while nothing was wrong`);
  return { total, entries, faults };
}
