/** The hard limit of concurrent snapshots per node. The replica decides which ones to send. */
export const SNAPSHOTS_SERVED_MAX = 4;

/** How long a receiver waits for the next chunk before it gives the transfer up. */
export const SNAPSHOT_IDLE_MS = 10_000;

/**
 * How long a sender waits for a chunk to be taken. It exceeds the receiver's wait, so that the receiver reports the
 * reason.
 */
export const SNAPSHOT_STALL_MS = 30_000;

export const TOO_MANY_SNAPSHOTS = `${SNAPSHOTS_SERVED_MAX} snapshots are already being sent`;

/** The error that the receiver's sink gets for a failed transfer. */
export function snapshotFailure(peer: number, reason: string): Error {
  return new Error(`could not fetch a snapshot from node ${peer}: ${reason}`);
}
