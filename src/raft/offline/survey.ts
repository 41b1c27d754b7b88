import { Batch, SessionCommand } from "../../generated/folio/log/v1/log.js";
import { RecoveryRefused } from "../../lib/recovery-errors.js";
import type { Configuration, LogIndex, Member, NodeId, Position, Term } from "../core/types.js";
import { savedSuspicion } from "../replica/health/state-check.js";
import { readHeader } from "../state-machine/header.js";
import { ReplicatedState, SESSION_MACHINE_ID } from "../state-machine/replicated-state.js";
import type { LogRecovery } from "../storage/log-store.js";
import { commandsOf } from "./entries.js";
import { ENTRIES_PER_READ, endOf, type MachineFactory, type Stores } from "./stores.js";

/** A summary of one node's log and state, read without asking its peers. */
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
  /** Every cluster that the log names, oldest first. After an interrupted recovery, the newest is one that never started. */
  readonly clusterIds: readonly string[];
  /**
   * Set if the node was rejecting calls when it stopped. "out": its state differs from the majority's. "doubt": its
   * state may be wrong, but no majority has decided.
   */
  readonly suspicion: "out" | "doubt" | undefined;
}

/**
 * Reads the stores and changes nothing.
 * @throws RecoveryRefused when they never belonged to a cluster, or contradict each other
 */
export function survey({ log, state }: Stores, nodeId: NodeId, createMachines: MachineFactory): Survey {
  const { recovery, storeId } = log;
  const configuration = configurationsIn(recovery).at(-1);
  if (configuration === undefined) {
    throw new RecoveryRefused("This directory never belonged to a cluster: there is nothing to recover.");
  }
  const { applied, time } = new ReplicatedState(state, createMachines(state));
  const logEnd = endOf(recovery);
  assertConsistent(recovery, applied);
  const self = configuration.members.find((member) => member.id === nodeId && member.storeId === storeId);
  return {
    nodeId,
    storeId,
    configuration,
    kind: self?.kind,
    term: recovery.hardState.term,
    logBase: recovery.base,
    logEnd,
    applied,
    appliedTime: time,
    newestTime: newestTime({ log, state }, applied.index + 1, logEnd.index) ?? time,
    clusterIds: [...new Set(configurationsIn(recovery).flatMap(({ clusterId }) => clusterId || []))],
    suspicion: savedSuspicion(state),
  };
}

/** The configurations in the log, oldest first. */
function configurationsIn({ configurations, baseConfiguration }: LogRecovery): readonly Configuration[] {
  return [baseConfiguration ?? [], configurations.map((entry) => entry.configuration)].flat();
}

/** A member's peer address, according to the log's newest configuration. */
export function addressIn({ log }: Stores, nodeId: NodeId): string | undefined {
  return configurationsIn(log.recovery)
    .at(-1)
    ?.members.find(({ id }) => id === nodeId)?.address;
}

/**
 * Checks that the state's last applied entry is in the log, or is its base.
 * @throws RecoveryRefused
 */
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

/** The feature level that the state reaches once it has applied the whole log. This changes nothing. */
export function levelAfterLog({ log, state }: Stores): number {
  const header = readHeader(state);
  const last = endOf(log.recovery).index;
  let { level } = header;
  for (let first = header.applied.index + 1; first <= last; first += ENTRIES_PER_READ) {
    const entries = log.read(first, Math.min(last, first + ENTRIES_PER_READ - 1));
    for (const { machine, payload } of entries.flatMap((entry) => commandsOf(entry)?.commands ?? [])) {
      const body = machine === SESSION_MACHINE_ID ? SessionCommand.decode(payload).body : undefined;
      if (body?.$case === "raiseLevel") level = Math.max(level, body.value.level);
    }
  }
  return level;
}

/**
 * @returns the node's own entry in the configuration
 * @throws RecoveryRefused if it is not a member, or nothing was ever committed
 */
export function requireMember({ nodeId, storeId, configuration }: Survey): Member {
  const self = configuration.members.find((member) => member.id === nodeId && member.storeId === storeId);
  if (self === undefined) {
    const ids = configuration.members.map(({ id }) => id).join(", ");
    throw new RecoveryRefused(
      `Node ${nodeId} with this directory is not a member of the cluster: it was removed, or ` +
        `its id now belongs to another data directory. Recover a member (${ids}), or restore a backup.`,
    );
  }
  if (configuration.clusterId === "") {
    throw new RecoveryRefused("The cluster never committed anything: start a new cluster instead.");
  }
  return self;
}
