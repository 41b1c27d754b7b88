import { createHash } from "node:crypto";
import { FolioRestClient } from "../../src/client/rest/client.js";
import { readSnapshotFile } from "../../src/raft/offline.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { readMetrics } from "../lib/metrics.js";
import { until } from "./rest-calls.js";
import { ADMIN_KEY } from "./run-scenario.js";

export interface Comparison {
  readonly faults: readonly string[];
  readonly rows: number;
  readonly bytes: number;
  readonly index: number;
}

interface StateOfNode {
  readonly index: number;
  readonly hash: string;
  readonly rows: number;
  readonly bytes: number;
}

/**
 * Compares the states of all nodes row by row, using a backup of each. No draws may run meanwhile, and no idempotency
 * key may have expired, because nodes delete those at different times.
 */
export async function compareStates(cluster: LocalCluster): Promise<Comparison> {
  let states: readonly StateOfNode[] = [];
  // Nodes occasionally append their own entries, such as one that registers a session.
  await until("all nodes show their state at the same entry", async () => {
    states = await Promise.all(cluster.ids.map((id) => stateOf(cluster, id)));
    return new Set(states.map(({ index }) => index)).size === 1;
  });
  const [first = { index: 0, rows: 0, bytes: 0, hash: "" }] = states;
  const faults: string[] = [];
  for (const [place, id] of cluster.ids.entries()) {
    if (states[place]?.hash !== first.hash)
      faults.push(`the state of node ${id} is not that of node ${cluster.ids[0]}`);
    const diverged = (await readMetrics(cluster.rest(id))).get("raft_state_divergence_total");
    if (diverged !== 0) faults.push(`node ${id} reports ${diverged} divergences of the state`);
  }
  const { index, rows, bytes } = first;
  return { faults, index, rows, bytes };
}

async function stateOf(cluster: LocalCluster, id: number): Promise<StateOfNode> {
  const client = new FolioRestClient({ servers: [cluster.rest(id)], apiKey: ADMIN_KEY });
  const { chunks } = await client.download("/cluster/backup");
  const hash = createHash("sha256");
  let state = { index: 0, rows: 0, bytes: 0 };
  for await (const part of readSnapshotFile(chunks)) {
    if (part.kind === "header") state = { ...state, index: part.header.position.index };
    if (part.kind === "end") state = { ...state, rows: part.rows, bytes: part.bytes };
    if (part.kind !== "rows") continue;
    for (const { key, value } of part.rows) {
      hash.update(`${key}\n${value.length}\n`).update(value);
    }
  }
  return { ...state, hash: hash.digest("hex") };
}
