import { sizeText } from "../../lib/disk-space.js";
import { formatFinding, maxSample } from "./diagnose.js";
import { describeNode, type FullReport, hasCluster, type NodeReport } from "./node-report.js";

/** How much of a node's disk its state takes, and how much is free. */
export interface NodeStorage {
  readonly node_id: number;
  readonly state_bytes: number;
  /** The part of a snapshot that the node has fetched so far; 0 if it isn't fetching one. */
  readonly snapshot_bytes: number;
  readonly free_bytes: number;
}

/** Undefined if the node's metrics couldn't be read, or its version doesn't report the state's size. */
function storageOf({ cluster, metrics }: FullReport): NodeStorage | undefined {
  const state = maxSample(metrics, "storage_state_bytes");
  const free = maxSample(metrics, "storage_disk_free_bytes");
  // Some network file systems report no size, and no free space either.
  if (state === undefined || free === undefined || maxSample(metrics, "storage_disk_size_bytes") === 0)
    return undefined;
  const snapshot = maxSample(metrics, "storage_snapshot_bytes") ?? 0;
  return { node_id: cluster.node_id, state_bytes: state, snapshot_bytes: snapshot, free_bytes: free };
}

export function storageReport(reports: readonly NodeReport[]): readonly NodeStorage[] {
  return reports.filter(hasCluster).flatMap((report) => storageOf(report) ?? []);
}

export function formatStorageReport(nodes: readonly NodeStorage[]): string {
  const free = Math.min(...nodes.map((node) => node.free_bytes));
  return `The state takes ${sizeText(largestState(nodes))} on disk, and the fullest node has ${sizeText(free)} free.`;
}

function largestState(nodes: readonly NodeStorage[]): number {
  return Math.max(...nodes.map((node) => node.state_bytes));
}

/**
 * Notes on nodes that have no room for a snapshot, which is built beside the current state, and on how far each running
 * copy is. They don't change the exit code.
 */
export function storageNotes(reports: readonly NodeReport[]): readonly string[] {
  // A snapshot is as large as the leader's state. A node that lags or joins has less than that itself.
  const needed = largestState(storageReport(reports));
  return reports.filter(hasCluster).flatMap((report) => {
    const { snapshot_bytes: copied = 0, free_bytes: free = Number.POSITIVE_INFINITY } = storageOf(report) ?? {};
    const about = describeNode(report);
    const isCopying = copied > 0 && !report.cluster.ready;
    // The total is unknown if the nodes that have the whole state didn't report its size.
    const total = needed > copied ? `of about ${sizeText(needed)}` : "so far";
    return [
      ...(isCopying ? [`${about} has copied ${sizeText(copied)} ${total}`] : []),
      ...(free + copied < needed ? [noRoom(about, free + copied, needed)] : []),
    ];
  });
}

function noRoom(about: string, room: number, needed: number): string {
  return formatFinding({
    about,
    problem: `its disk has room for ${sizeText(room)}, but it needs ${sizeText(needed)} for a copy of the state whenever it falls far behind`,
    remedy: "free up space, or enlarge the volume",
  });
}
