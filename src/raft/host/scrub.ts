import { setTimeout as delay } from "node:timers/promises";
import type { Logger } from "pino";
import { verifyTables } from "../storage/leveldb/verify/verify.js";
import { StorageFailure } from "../storage/log-store.js";

/** The pause between two reads of half a MiB. That limits the scrub to about 20 MiB/s, so draws aren't slowed. */
const PAUSE_MS = 25;

export interface Scrub {
  /** Resolves when the scrub has stopped. Call it before closing the stores. */
  stop(): Promise<void>;
}

export interface ScrubOptions {
  /** The current LevelDB directories. */
  readonly directories: () => readonly string[];
  /** The time between two runs; 0 for never. */
  readonly intervalMs: number;
  readonly logger: Logger;
  readonly finished: (verified: { readonly tables: number; readonly bytes: number }) => void;
  /** Ends the node when a table is damaged, since its responses could be wrong. */
  readonly fatal: (failure: StorageFailure) => void;
}

/**
 * Periodically verifies the tables on disk. They are also checked when a store is opened, but a disk may lose bits at
 * any time, and LevelDB wouldn't notice.
 */
export function startScrub({ directories, intervalMs, logger, finished, fatal }: ScrubOptions): Scrub {
  const stopping = new AbortController();
  const { signal } = stopping;
  const pause = (ms = PAUSE_MS) => delay(ms, undefined, { signal });
  const scrub = async () => {
    for (const directory of directories()) {
      try {
        finished(await verifyTables(directory, { pause }));
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof StorageFailure && error.code === "DAMAGED") return fatal(error);
        // The directory is gone if a snapshot replaced the state meanwhile.
        logger.warn({ err: error, directory }, "the scrub could not verify the tables; it will retry on its next run");
      }
    }
  };
  const run = async () => {
    while (!signal.aborted) {
      await pause(intervalMs).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
      if (!signal.aborted) await scrub();
    }
  };
  const running = intervalMs === 0 ? Promise.resolve() : run();
  return {
    stop: async () => {
      stopping.abort();
      await running;
    },
  };
}
