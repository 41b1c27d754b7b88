import type { DroppedEnd } from "../log-store.js";

/** The flag of a log whose end was dropped. It is stored apart from the rows, because it is set before they are opened. */
export interface LogFlag {
  /** The flag when the log was opened. */
  readonly droppedEnd: DroppedEnd | undefined;
  /** Removes the flag durably; calls `done` once, never synchronously. Closing the log's disk waits for that. */
  remove(done: (error: Error | undefined) => void): void;
}

/** A flag is never lowered from "damaged" to "torn". */
export function worseEnd(earlier: DroppedEnd | undefined, later: DroppedEnd): DroppedEnd {
  return earlier === "damaged" ? earlier : later;
}
