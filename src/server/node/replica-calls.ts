import { OperatingFailure } from "../../lib/errors.js";
import { caughtUp, type ProposedCommand, propose, type Replica } from "../../raft/host.js";
import { isLiveLevel, OLDEST_LIVE_LEVEL } from "../../raft/machine.js";
import { type Command, MESSAGES } from "../../sequence/public/requests.js";

type Levelled = Pick<Replica, "level"> & Partial<Pick<Replica, "isStarting">>;

/** The type of `NodeBackend.admit`, through which a plugin proposes a transaction that draws a number. */
export type AdmitDraw = <Result>(
  draw: Command,
  deadlineMs: number,
  propose: (restMs: number) => Promise<Result>,
) => Promise<Result>;

/**
 * Whether the node may propose commands and run queries. Below OLDEST_LIVE_LEVEL it only replays its log, because the
 * API and the queries assume every rule of that level.
 */
export function isLive({ level }: Levelled): boolean {
  return isLiveLevel(level);
}

/** The error for a request that needs a higher level than the node has reached. */
function levelFailure(replica: Levelled): OperatingFailure {
  if (replica.isStarting === true) return new OperatingFailure("NOT_EXECUTED", "The node is still starting.", 1000);
  const reason = isLive(replica)
    ? MESSAGES.upgradeNeeded
    : `The cluster serves nothing at feature level ${replica.level}; see /ready for details.`;
  return new OperatingFailure("NOT_EXECUTED", reason, 10_000);
}

/**
 * @param level the lowest level that supports the request
 * @throws OperatingFailure if the node isn't live, or some members might not support the request yet
 */
export function requireLevel(replica: Levelled, level = OLDEST_LIVE_LEVEL): void {
  if (!isLive(replica) || replica.level < level) throw levelFailure(replica);
}

/**
 * Resolves when the node is live, and has applied everything that was committed before the call. Rejects with
 * OperatingFailure only.
 */
export async function caughtUpAndLive(replica: Pick<Replica, "read"> & Levelled, deadlineMs: number): Promise<void> {
  const endsAt = performance.now() + deadlineMs;
  await caughtUp(replica, deadlineMs);
  // Every new cluster starts at the first level, and its first read can finish just before the entry that raises it.
  while (!isLive(replica) && replica.isStarting === true && performance.now() < endsAt) {
    await caughtUp(replica, Math.max(1, endsAt - performance.now()));
  }
  requireLevel(replica);
}

/**
 * The error for a command whose node failed to catch up first. The caller sent no read, so this prefers the reason that
 * the node gives for failing a command.
 */
export function commandFailure(replica: Pick<Replica, "view">, readFailure: unknown): unknown {
  const { refusal } = replica.view();
  return refusal === "" ? readFailure : new OperatingFailure("NOT_EXECUTED", refusal, 1000);
}

/** Proposes a plugin's command, with the checks of `requireLevel`. Rejects with OperatingFailure only. */
export function proposeAtLevel(
  replica: Pick<Replica, "propose"> & Levelled,
  command: ProposedCommand,
  {
    level,
    deadlineMs,
  }: { /** The lowest level that supports the command. */ readonly level: number; readonly deadlineMs: number },
): Promise<unknown> {
  if (!isLive(replica) || replica.level < level) return Promise.reject(levelFailure(replica));
  return propose(replica, command, deadlineMs);
}
