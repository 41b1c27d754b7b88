import { NEWEST_LEVEL } from "../../raft/state-machine/feature-levels.js";
import { ReplicatedState } from "../../raft/state-machine/replicated-state.js";
import type { SnapshotHeader } from "../../raft/storage/snapshot/header.js";
import type { SnapshotPart } from "../../raft/storage/snapshot/stream.js";
import type { StateBuilder, StateRow, StateStore } from "../../raft/storage/state-store.js";
import { mountMachines } from "../state-machines.js";
import { continueAlone, type NewCluster, type RecoveryReport } from "./force-new-cluster.js";
import { assertPlausible } from "./known-series.js";
import { RecoveryRefused, rowsOf, type Stores } from "./stores.js";

export interface RestoreReport extends Omit<RecoveryReport, "before"> {
  readonly backup: SnapshotHeader;
  /** The cluster time of the backup's newest entry, in ms since the epoch. */
  readonly time: number;
  readonly rows: number;
  readonly bytes: number;
}

export interface RestoredCluster extends NewCluster {
  /** By default all keys are revoked, because one that was revoked after the backup would work again. */
  readonly keepsKeys?: boolean;
}

/** Greater than every key of the state. */
const AFTER_ALL_KEYS = "\x7f";

/**
 * Creates a one-node cluster from a backup. Sequences continue where the backup ends, or a safety distance further, and
 * the old cluster's sessions are closed.
 *
 * One log write activates the backup, and the skipping follows. No node may start from stores where this failed or was
 * interrupted, so the caller must remove them, or mark them until this returns.
 *
 * @param stores new and empty
 * @param parts the backup's parts in order, as from readSnapshotFile
 * @throws RecoveryRefused, SnapshotDamaged and errors of `parts`; StorageFailure if a store fails
 */
export async function restore(
  stores: Stores,
  parts: AsyncIterable<SnapshotPart>,
  cluster: RestoredCluster,
): Promise<RestoreReport> {
  const { log, state } = stores;
  if (!log.recovery.empty || !(await isEmpty(state))) {
    throw new RecoveryRefused("This directory is not empty: a backup can only be restored into a new one.");
  }
  const builder = await beginBuild(state);
  const { header, ...size } = await build(builder, parts).catch(async (error: unknown) => {
    await new Promise<void>((resolve) => builder.abandon(resolve));
    throw error;
  });
  state.adopt(builder);
  const time = checkedTime(state, header);
  if (cluster.safetyDistance > 0) assertPlausible({ from: time, to: cluster.now });
  const { position, configuration, currentTerm } = header;
  const when = new Date(time).toISOString();
  const done = await continueAlone(stores, cluster, {
    knownUntil: time,
    safetyDistance: cluster.safetyDistance,
    end: position,
    term: Math.max(position.term, currentTerm) + 1,
    base: { position, configuration, keepsTail: false, stateGeneration: builder.generation },
    by: "restore",
    revokesKeys: cluster.keepsKeys !== true,
    reason: `restored from the backup of cluster ${header.clusterId} as of entry ${position.index} of ${when}`,
  });
  return { backup: header, time, ...size, ...done };
}

async function isEmpty(state: StateStore): Promise<boolean> {
  for await (const _ of rowsOf(state, { gte: "", lt: AFTER_ALL_KEYS })) return false;
  return true;
}

function beginBuild(state: StateStore): Promise<StateBuilder> {
  return new Promise((resolve, reject) => {
    state.build(state.generation + 1, (failure, builder) => {
      if (builder === undefined) reject(failure);
      else resolve(builder);
    });
  });
}

/** Reads the whole backup into the builder. */
async function build(
  builder: StateBuilder,
  parts: AsyncIterable<SnapshotPart>,
): Promise<{ header: SnapshotHeader; rows: number; bytes: number }> {
  let header: SnapshotHeader | undefined;
  for await (const part of parts) {
    if (part.kind === "header") {
      header = part.header;
      if (header.level > NEWEST_LEVEL) {
        throw new RecoveryRefused(
          `The backup needs level ${header.level}, and this version of Folio knows levels up to ${NEWEST_LEVEL}: use the version that wrote it.`,
        );
      }
      if (header.configuration.clusterId === "") {
        throw new RecoveryRefused("The backup is of a cluster that never committed anything: start empty instead.");
      }
    } else if (part.kind === "rows") await add(builder, part.rows);
    else if (header !== undefined) {
      await new Promise<void>((resolve, reject) => {
        builder.finish((failure) => (failure === undefined ? resolve() : reject(failure)));
      });
      return { header, rows: part.rows, bytes: part.bytes };
    }
  }
  throw new RecoveryRefused("The backup is incomplete: it has no beginning or no end.");
}

function add(builder: StateBuilder, rows: readonly StateRow[]): Promise<void> {
  return new Promise((resolve, reject) => {
    builder.add(rows, (failure) => (failure === undefined ? resolve() : reject(failure)));
  });
}

/** Checks that the rows belong to the entry that the header names, and returns that entry's time. */
function checkedTime(state: StateStore, { position }: SnapshotHeader): number {
  const { applied, time } = new ReplicatedState(state, Object.values(mountMachines(state)));
  if (applied.index === position.index && applied.term === position.term) return time;
  throw new RecoveryRefused(
    `The backup says that it is of entry ${position.index} of term ${position.term}, but its rows are of entry ${applied.index} of term ` +
      `${applied.term}.`,
  );
}
