import type { LogIndex } from "../../raft/core/types.js";
import type { StateStore } from "../../raft/storage/state-store.js";
import {
  type ArchivedCluster,
  type Catalog,
  currentClusters,
  type JournalMark,
  markAt,
  successorOf,
} from "./layout.js";

// Compares a node's history with the archive's. These functions are pure; archiver.ts acts on their verdicts.

/** What a node has applied. */
export interface History {
  readonly clusterId: string;
  /** The clusters that it was restored or recovered from. */
  readonly predecessors: readonly string[];
  /** When that happened, in ms since the epoch. */
  readonly restoredAt?: number | undefined;
  readonly appliedIndex: LogIndex;
  readonly state: Pick<StateStore, "get">;
}

export type Verdict =
  | { readonly kind: "agrees" }
  /** The archive reaches further. The node may still catch up. */
  | { readonly kind: "behind"; readonly end: JournalMark; readonly reason: string }
  /** The node has a different entry where the archive ends. */
  | { readonly kind: "forked"; readonly reason: string }
  /** Another cluster's numbers are the current ones. */
  | { readonly kind: "foreign"; readonly reason: string };

/**
 * Whether the node has applied the marked entry. Only the same entry with another journal hash means that the node or
 * the archive's writer computed wrong results. The comparison between nodes settles which, and stopping here would
 * let one faulty leader stop a healthy cluster.
 */
function hasApplied({ state, appliedIndex }: History, mark: JournalMark): boolean {
  return mark.index <= appliedIndex && markAt(state, mark.index)?.entryHash === mark.entryHash;
}

function describe({ id, end }: ArchivedCluster): string {
  return `cluster ${id}, up to ${new Date(end.time).toISOString()}`;
}

/** @param archive its folder or URL */
export function judge(history: History, catalog: Catalog, archive: string): Verdict {
  const { clusterId, predecessors, restoredAt = Number.POSITIVE_INFINITY, appliedIndex } = history;
  const own = catalog.clusters.find(({ id }) => id === clusterId);
  const restore = `stop all nodes and run \`folio restore ${archive} --replace\``;
  const keep = `\`folio start-afresh ${archive} --keep ${clusterId}\``;
  const successor = successorOf(catalog, clusterId);
  if (successor !== undefined) {
    const reason =
      `This node's cluster was replaced: the archive ${archive} continues with ${describe(successor)}. ` +
      `Start the node with an empty folder and let it join that cluster. If that cluster was only a test, stop it and run ${keep}.`;
    return { kind: "foreign", reason };
  }
  if (own !== undefined && own.end.index > appliedIndex) {
    const reason =
      `The archive ${archive} extends to entry ${own.end.index} (${new Date(own.end.time).toISOString()}), ` +
      `but this node has only applied entry ${appliedIndex}, so it issues no numbers until it has caught ` +
      `up. If every node reports this, their disks were rolled back: ${restore}.`;
    return { kind: "behind", end: own.end, reason };
  }
  if (own !== undefined && !hasApplied(history, own.end)) {
    const reason =
      `This node's entry ${own.end.index} differs from the one in the archive ${archive}: its disk was rolled back, or a copy of ` +
      `the cluster is running. It issues no numbers. To continue, ${restore}.`;
    return { kind: "forked", reason };
  }
  // A restore can't have allowed for what its predecessor did afterwards.
  const other = currentClusters(catalog).find(
    ({ id, end }) =>
      id !== clusterId && (!predecessors.includes(id) || end.time > restoredAt) && !hasApplied(history, end),
  );
  if (other === undefined) return { kind: "agrees" };
  if (predecessors.includes(other.id)) {
    const reason =
      `The archive ${archive} holds the numbers of ${describe(other)}, which kept running after this node's data was restored. ` +
      `To continue from those numbers, ${restore}. If the safety distance already covers them, or a clock was wrong, run ${keep}.`;
    return { kind: "foreign", reason };
  }
  const reason =
    `The archive ${archive} holds the numbers of ${describe(other)}, and this node's cluster doesn't continue that history. ` +
    `To continue from those numbers, ${restore}. If that cluster is unrelated, give each its own BACKUP_TO. To abandon it, run ${keep}.`;
  return { kind: "foreign", reason };
}

/** Why empty nodes must not create a cluster, as a clause; "" if they may. */
export function bootstrapVeto(catalog: Catalog, archive: string): string {
  const [current] = currentClusters(catalog);
  const file = catalog.clusters.length === 0 ? catalog.backupFile : undefined;
  const found = current === undefined ? file : `the numbers of ${describe(current)}`;
  if (found === undefined) return "";
  return (
    `the archive ${archive} holds ${found}, and a new cluster would issue them again. Stop the nodes and run ` +
    `\`folio restore ${archive} --replace\`, or run \`folio start-afresh ${archive}\` to start again from 1`
  );
}
