import type { Joining } from "./join.js";

const REMIND_MS = 15_000;

export interface Reminder {
  /** Logs a sentence that needs an operator's attention. */
  readonly warn: (message: string) => void;
  readonly intervalMs?: number;
}

/**
 * Logs a reminder periodically while the node waits to join. With a wrong address in JOIN, it would otherwise seem to
 * hang.
 */
export async function withReminders<Result>(
  joining: Joining,
  { warn, intervalMs = REMIND_MS }: Reminder,
  work: (joining: Joining) => Promise<Result>,
): Promise<Result> {
  const beganAt = performance.now();
  let last = "no answer yet";
  const notice = (message: string): void => {
    last = message;
    joining.notice(message);
  };
  const reminder = setInterval(() => {
    const seconds = Math.round((performance.now() - beganAt) / 1000);
    warn(`Not in the cluster after ${seconds} s. JOIN is ${joining.addresses.join(",")}. ${last}`);
  }, intervalMs);
  try {
    return await work({ ...joining, notice });
  } finally {
    clearInterval(reminder);
  }
}
