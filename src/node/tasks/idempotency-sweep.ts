import type { Logger } from "pino";
import type { LogIndex } from "../../raft/core/types.js";
import type { Replica } from "../../raft/replica/replica.js";
import type { SequenceMachine } from "../../sequence/machine/sequence-machine.js";

const INTERVAL_MS = 1000;
const ROWS_PER_RUN = 1000;

export interface BackgroundTask {
  /** Resolves when nothing runs any more: before the state store is closed. */
  stop(): Promise<void>;
}

/** Deletes idempotency keys whose time has passed, a portion now and then; no result depends on it. */
export function startUpkeep(
  machine: Pick<SequenceMachine, "sweep">,
  replica: Pick<Replica, "appliedIndex">,
  logger: Logger,
): BackgroundTask {
  let running: Promise<void> = Promise.resolve();
  let roundBegunAt = replica.appliedIndex;
  let sweptAt: LogIndex | undefined;
  const sweep = async () => {
    try {
      const { deleted, wrapped } = await machine.sweep(ROWS_PER_RUN);
      if (wrapped) {
        sweptAt = roundBegunAt;
        roundBegunAt = replica.appliedIndex;
      }
      if (deleted > 0) logger.debug({ deleted }, "expired idempotency keys deleted");
    } catch (error) {
      logger.error({ err: error }, "expired idempotency keys could not be deleted");
    }
    timer.refresh();
  };
  const timer = setTimeout(() => {
    // Keys expire by the time of entries: without a new one, another round finds nothing.
    if (replica.appliedIndex === sweptAt) timer.refresh();
    else running = sweep();
  }, INTERVAL_MS);
  return {
    stop: async () => {
      clearTimeout(timer);
      await running;
      clearTimeout(timer);
    },
  };
}
