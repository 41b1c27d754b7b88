import { setTimeout as sleep } from "node:timers/promises";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { LaunchError } from "../../../src/tools/cli/launcher/errors.js";
import { NotInjected } from "../system.js";

/** A node's view of its cluster. */
export type View = Pick<Cluster, "node_id" | "leader_id" | "term"> & {
  readonly nodes: readonly Pick<Cluster["nodes"][number], "id" | "reachable" | "last_index" | "match_index">[];
};

export interface Removal {
  /** The voters that would remain. */
  readonly others: readonly number[];
  /** @throws LaunchError if the node stays a member */
  remove(): Promise<unknown>;
  /** Undefined if the node doesn't respond. */
  viewOf(node: number): Promise<View | undefined>;
}

/** A healthy voter has an entry within milliseconds, so one that still lacks it at the next poll is behind. */
const POLL_MS = 250;

/**
 * Removes a member. A cluster must refuse that while it can't spare the node, so the other voters are watched meanwhile.
 * The refusal's own reason isn't trusted, because it may be the bug.
 * @throws NotInjected, with an excuse if another voter was missing or behind
 */
export async function removeWatching({ others, remove, viewOf }: Removal): Promise<void> {
  let excuse: string | undefined;
  let isOver = false;
  const watch = async (node: number): Promise<void> => {
    let before: View | undefined;
    while (!isOver) {
      const view = await viewOf(node);
      excuse ??= view === undefined ? `node ${node} was missing` : weakVoter(others, view, before);
      before = view;
      await sleep(POLL_MS);
    }
  };
  const watching = Promise.all(others.map(watch));
  try {
    await remove();
  } catch (error) {
    if (!(error instanceof LaunchError)) throw error;
    isOver = true;
    // A frozen node is only found when the poll that is under way times out.
    await watching;
    throw new NotInjected(error.message, excuse && `the removal was refused while ${excuse}`);
  } finally {
    isOver = true;
  }
}

/** @param before the same node's previous view */
function weakVoter(others: readonly number[], view: View, before: View | undefined): string | undefined {
  const voters = view.nodes.filter(({ id }) => id !== view.node_id && others.includes(id));
  const missing = voters.find(({ reachable }) => !reachable);
  if (missing !== undefined) return `node ${missing.id} was missing`;
  // Only a leader knows how far the others' logs reach.
  const leads = (one: View) => one.leader_id === one.node_id && one.term === view.term;
  if (before === undefined || !leads(before) || !leads(view)) return undefined;
  const due = before.nodes.find(({ id }) => id === view.node_id)?.last_index ?? 0;
  const behind = voters.find(({ match_index: match }) => (match ?? 0) < due);
  return behind && `node ${behind.id} was behind`;
}
