import { copyFileSync, statSync, truncateSync } from "node:fs";

export const LOG_BYTES_MAX = 10 * 1_048_576;

/**
 * Moves the content of a full log to `PATH.1`, replacing what was there. It is copied, because the node keeps the file open;
 * a line written just between copying and truncating is lost.
 *
 * @returns whether the log starts anew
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
