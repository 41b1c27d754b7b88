import { copyFileSync, statSync, truncateSync } from "node:fs";

export const LOG_BYTES_MAX = 10 * 1_048_576;

/**
 * Moves the contents of a full log to `PATH.1`, replacing that file. It copies, because the node keeps the log open, so
 * a line written between copying and truncating is lost.
 * @returns whether the log was rotated
 */
export function rotateIfFull(path: string): boolean {
  try {
    if (statSync(path).size < LOG_BYTES_MAX) return false;
    copyFileSync(path, `${path}.1`);
    truncateSync(path);
    return true;
  } catch {
    // A log that is gone, or a full disk, must not end the cluster.
    return false;
  }
}
