import { OperatingFailure } from "../lib/errors.js";
import type { Replica } from "../raft/replica/replica.js";
import type { ProposedCommand } from "../raft/replica/requests/proposals.js";
import { MESSAGES } from "../sequence/messages.js";

type Levelled = Pick<Replica, "level"> & Partial<Pick<Replica, "isStarting">>;

/** The error for a command that needs a higher level than the node has reached. */
function levelFailure({ isStarting }: Levelled): OperatingFailure {
  return isStarting === true
    ? new OperatingFailure("NOT_EXECUTED", "The node is still starting.", 1000)
    : new OperatingFailure("NOT_EXECUTED", MESSAGES.upgradeNeeded, 10_000);
}

/** Proposes a command, and resolves to its machine's result. Rejects with OperatingFailure only. */
export function propose(
  replica: Pick<Replica, "propose"> & Levelled,
  command: ProposedCommand,
  {
    level,
    deadlineMs,
  }: { /** The lowest level that supports the command. */ readonly level: number; readonly deadlineMs: number },
): Promise<unknown> {
  if (replica.level < level) return Promise.reject(levelFailure(replica));
  return new Promise((resolve, reject) => {
    replica.propose(command, deadlineMs, {
      settle: (result) => (result instanceof OperatingFailure ? reject(result) : resolve(result)),
      fail: (code, message, retryAfterMs) => reject(new OperatingFailure(code, message, retryAfterMs)),
    });
  });
}

/**
 * Resolves when this node has applied everything that was committed before the call. Rejects with OperatingFailure
 * only.
 */
export function caughtUp(replica: Pick<Replica, "read">, deadlineMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    replica.read(deadlineMs, {
      ready: resolve,
      fail: (message) => reject(new OperatingFailure("NOT_EXECUTED", message, 1000)),
    });
  });
}
