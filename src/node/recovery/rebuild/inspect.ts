import { Batch } from "../../../generated/folio/log/v1/log.js";
import type { Configuration, LogIndex, NodeId, Position, Term } from "../../../raft/core/types.js";
import { ReplicatedState } from "../../../raft/state-machine/replicated-state.js";
import type { LogRecovery } from "../../../raft/storage/log-store.js";
import { mountMachines } from "../../state-machines.js";
import { RecoveryRefused } from "../errors.js";
import { endOf, type Stores } from "./stores.js";

/** What one node knows of its cluster, without asking its peers. */
export interface Survey {
  readonly nodeId: NodeId;
  readonly storeId: string;
  /** The newest configuration in the log, which is the one this node uses. */
  readonly configuration: Configuration;
  /** undefined if this store is not a member. */
  readonly kind: "voter" | "learner" | undefined;
  /** The highest term that the node knows. */
  readonly term: Term;
  /** The position before the log's first entry. Everything up to it is in the state. */
  readonly logBase: Position;
  /** The log's last entry. */
  readonly logEnd: Position;
  /** The last entry applied to the state. */
  readonly applied: Position;
  /** The time of the last applied entry, in ms since the epoch; 0 before the first command. */
  readonly appliedTime: number;
  /** The time of the newest entry that has one, applied or not, in ms since the epoch. */
  readonly newestTime: number;
}

const ENTRIES_PER_READ = 256;

/**
 * Reads the stores and changes nothing.
 * @throws RecoveryRefused when they never belonged to a cluster, or contradict each other
 */
export function survey({ log, state }: Stores, nodeId: NodeId): Survey {
  const { recovery, storeId } = log;
  const configuration = newestConfiguration(recovery);
  if (configuration === undefined) {
    throw new RecoveryRefused("This directory never belonged to a cluster: there is nothing to recover.");
  }
  const { applied, time } = new ReplicatedState(state, Object.values(mountMachines(state)));
  const logEnd = endOf(recovery);
  assertConsistent(recovery, applied);
  const own = configuration.members.find((member) => member.id === nodeId && member.storeId === storeId);
  return {
    nodeId,
    storeId,
    configuration,
    kind: own?.kind,
    term: recovery.hardState.term,
    logBase: recovery.base,
    logEnd,
    applied,
    appliedTime: time,
    newestTime: newestTime({ log, state }, applied.index + 1, logEnd.index) ?? time,
  };
}

export function newestConfiguration({ configurations, baseConfiguration }: LogRecovery): Configuration | undefined {
  return configurations.at(-1)?.configuration ?? baseConfiguration;
}

/** @throws RecoveryRefused */
function assertConsistent(recovery: LogRecovery, applied: Position): void {
  const { base, terms } = recovery;
  const advice = "Recover another node, or restore a backup.";
  if (applied.index < base.index) {
    throw new RecoveryRefused(
      `The log starts after entry ${base.index}, but the state has only applied entry ` +
        `${applied.index}: part of the state is lost on this node. ${advice}`,
    );
  }
  const term = applied.index === base.index ? base.term : terms[applied.index - base.index - 1];
  if (term === applied.term) return;
  throw new RecoveryRefused(
    `The state has applied entry ${applied.index} of term ${applied.term}, which is not in the log (entries ` +
      `${base.index + 1} to ${endOf(recovery).index}): entries are lost on this node. ${advice}`,
  );
}

/** The time of the newest command between two entries. */
function newestTime({ log }: Stores, first: LogIndex, last: LogIndex): number | undefined {
  for (let end = last; end >= first; end -= ENTRIES_PER_READ) {
    const entries = log.read(Math.max(first, end - ENTRIES_PER_READ + 1), end);
    for (const { body } of entries.reverse()) {
      if (body.kind === "command") return Batch.decode(body.payload).time;
    }
  }
  return undefined;
}

/**
 * Describes what may be lost if this node continues alone.
 * @param suspicion set if the node was rejecting calls because of its state when it stopped
 */
export function possibleLoss(known: Survey, suspicion?: "out" | "doubt"): readonly string[] {
  const { configuration, logEnd, applied, newestTime: time } = known;
  const others = configuration.members.filter(({ id }) => id !== known.nodeId);
  const losses: string[] = [];
  if (suspicion !== undefined) {
    const [what, then] =
      suspicion === "out"
        ? [
            "This node's state differs from the majority's",
            `rejects requests until you run \`folio members trust ${known.nodeId}\``,
          ]
        : ["This node's state is in doubt", "serves from that state"];
    losses.push(
      `${what}, so it may issue duplicate numbers. Prefer another survivor or a backup, even if its log is shorter. ` +
        `If you continue, use a safety distance. The node then ${then}.`,
    );
  }
  const when = time === 0 ? "" : ` (${new Date(time).toISOString()})`;
  if (others.length > 0) {
    losses.push(
      `Anything that the other nodes committed after entry ${logEnd.index}${when} is lost. ` +
        "Numbers issued since then will be issued again, unless a safety distance skips them. " +
        "API keys revoked since then work again: check `folio keys`.",
    );
  }
  if (logEnd.index > applied.index) {
    losses.push(
      `Entries ${applied.index + 1} to ${logEnd.index} are in this node's log but may not have committed. They ` +
        "now count as committed, so requests that failed or had an unknown outcome may take effect.",
    );
  }
  if (known.kind === "learner") {
    losses.push("This node was a learner, so it may be far behind the voters. Prefer a surviving voter.");
  }
  const names = others.map(({ id, address }) => `${id} (${address})`).join(", ");
  if (names !== "") {
    losses.push(
      `Members ${names} are permanently removed, and the new cluster ignores their messages. Don't start them on ` +
        "their old directories while clients can reach them. Rejoin them with empty directories.",
    );
  }
  return losses;
}
