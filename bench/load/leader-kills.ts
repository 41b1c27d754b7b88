import { setTimeout as delay } from "node:timers/promises";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import type { Draws } from "../drivers/go-load.js";
import { disagreement, type LoadOutcome } from "../drivers/load.js";
import { generatedAt, leaderOf } from "../lib/measured-cluster.js";

const CALLERS = 64;
const SECONDS = 3;

/** A load during which the leader was killed: its longest latency is the pause that callers saw. */
export interface Kill {
  readonly outcome: LoadOutcome;
  readonly disagreement: string;
}

/** Kills the leader halfway through a load, and restarts it afterwards. */
export async function killLeader(cluster: LocalCluster, draw: Draws, prefix: string): Promise<Kill> {
  // Warm up first, because the node that the previous round killed has only just restarted.
  await draw(`${prefix}-WARM`, CALLERS, 2);
  const leader = await leaderOf(cluster);
  const killing = delay(SECONDS * 500).then(() => cluster.kill(leader));
  const [outcome] = await Promise.all([draw(prefix, CALLERS, SECONDS), killing]);
  await cluster.restart(leader);
  await cluster.ready(leader);
  return { outcome, disagreement: disagreement(await generatedAt(cluster.rest(leader), prefix), outcome) };
}
