import { OperatingFailure } from "../lib/errors.js";
import { type ProposedCommand, propose, type Replica } from "../raft/host.js";
import { type Command, drawForOlderMembers, levelOf, MESSAGES, rulesAt } from "../sequence/public/requests.js";

type Levelled = Pick<Replica, "level"> & Partial<Pick<Replica, "isStarting">>;

/** The type of `NodeBackend.admit`, through which a plugin proposes a transaction that draws a number. */
export type AdmitDraw = <Result>(
  draw: Command,
  deadlineMs: number,
  propose: (restMs: number) => Promise<Result>,
) => Promise<Result>;

/** The error for a command that needs a higher level than the node has reached. */
function levelFailure({ isStarting }: Levelled): OperatingFailure {
  return isStarting === true
    ? new OperatingFailure("NOT_EXECUTED", "The node is still starting.", 1000)
    : new OperatingFailure("NOT_EXECUTED", MESSAGES.upgradeNeeded, 10_000);
}

/**
 * Adapts a numbering command to the cluster's level, so that members on older versions can apply it too.
 * @throws OperatingFailure if some members might not know it yet
 */
export function commandAtLevel(replica: Levelled, command: Command): Command {
  if (replica.level < levelOf(command)) throw levelFailure(replica);
  return command.kind === "draw" ? drawForOlderMembers(command, rulesAt(replica.level)) : command;
}

/** Proposes a plugin's command, unless some members might not know it yet. Rejects with OperatingFailure only. */
export function proposeAtLevel(
  replica: Pick<Replica, "propose"> & Levelled,
  command: ProposedCommand,
  {
    level,
    deadlineMs,
  }: { /** The lowest level that supports the command. */ readonly level: number; readonly deadlineMs: number },
): Promise<unknown> {
  if (replica.level < level) return Promise.reject(levelFailure(replica));
  return propose(replica, command, deadlineMs);
}
