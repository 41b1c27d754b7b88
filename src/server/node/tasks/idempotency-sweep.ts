import type { Logger } from "pino";
import type { SequenceMachine } from "../../../sequence/public/host.js";

const INTERVAL_MS = 1000;
const ROWS_PER_RUN = 1000;

export interface BackgroundTask {
  /** Resolves when the task has stopped. Call it before closing the state store. */
  stop(): Promise<void>;
}

/**
 * Periodically deletes a batch of expired idempotency keys. This only frees space: apply already ignores expired keys.
 */
export function startKeySweep(machine: Pick<SequenceMachine, "sweep" | "isSweepDue">, logger: Logger): BackgroundTask {
  let running: Promise<void> = Promise.resolve();
  const sweep = async () => {
    try {
      const { deleted } = await machine.sweep(ROWS_PER_RUN);
      if (deleted > 0) logger.debug({ deleted }, "expired idempotency keys deleted");
    } catch (error) {
      logger.error({ err: error }, "expired idempotency keys could not be deleted");
    }
    timer.refresh();
  };
  const timer = setTimeout(() => {
    if (machine.isSweepDue) running = sweep();
    else timer.refresh();
  }, INTERVAL_MS);
  return {
    stop: async () => {
      clearTimeout(timer);
      await running;
      clearTimeout(timer);
    },
  };
}
