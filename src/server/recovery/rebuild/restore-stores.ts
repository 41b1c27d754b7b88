import { ChoiceNeeded, RecoveryRefused } from "../../../lib/recovery-errors.js";
import { type StateStore, scanRows } from "../../../raft/machine.js";
import { loadBackup, readHeader, type SnapshotHeader, type SnapshotPart, type Stores } from "../../../raft/offline.js";
import {
  findShortfall,
  mergeReaches,
  type Proposal,
  propose,
  readReaches,
  recentRate,
  type Shortfall,
} from "../../../sequence/public/offline.js";
import { allMachines, mountMachines } from "../state-machines.js";
import { type ArchivedEntries, applyArchived } from "./apply-archived.js";
import { continueAlone, type NewCluster, type RecoveryReport, requireHoldable } from "./force-new-cluster.js";
import type { LaterHistory, ReplacedData, RestorePoint } from "./issued.js";
import { assertPlausible } from "./plausible-clock.js";

export interface RestoreReport extends Omit<RecoveryReport, "before"> {
  readonly backup: SnapshotHeader;
  /** The newest restored entry. */
  readonly index: number;
  /** Its cluster time, in ms since the epoch. */
  readonly time: number;
  /** Up to this time, every number is either restored or skipped. */
  readonly knownUntil: number;
  readonly rows: number;
  readonly bytes: number;
  /** Numbers per second of the busiest sequence, shortly before `knownUntil`. */
  readonly rate: number;
  /** The suggested distances; undefined if the operator gave a number, or if `obstacle` is set. */
  readonly proposal: Proposal | undefined;
  /** Why no distance can be proposed, worded as part of a sentence. */
  readonly obstacle: string | undefined;
}

export interface RestoreSource {
  /** A backup's parts in order, as from readSnapshotFile. */
  readonly parts: AsyncIterable<SnapshotPart>;
  /** The entries after the backup. */
  readonly log?: AsyncIterable<ArchivedEntries> | undefined;
}

export interface RestoredCluster extends Omit<NewCluster, "safetyDistance">, Pick<RestoreSource, "log"> {
  /** auto: the proposal. */
  readonly safetyDistance: number | "auto";
  /**
   * A dry run. It proposes a distance even if the operator gave a number, and doesn't fail if `auto` can't be
   * estimated.
   */
  readonly isTrial?: boolean;
  /** Finds the numbers that the archives show after the backup (`later`), once the backup is loaded. */
  readonly readLater?: (loaded: LoadedState) => Promise<LaterHistory | undefined>;
  /** By default all keys are revoked, because one that was revoked after the backup would work again. */
  readonly keepsKeys?: boolean;
  /** Reads the data of stopped nodes. Their numbers are skipped, and a written distance must not be smaller. */
  readonly readReplaced?: (after: RestorePoint) => Promise<readonly ReplacedData[]>;
}

/** The state that a restore or recovery starts from. */
export interface LoadedState {
  readonly state: StateStore;
  /** The clusters that its log has belonged to, oldest first. */
  readonly clusterIds: readonly string[];
  /** The position and time of its newest entry. A survivor's state may not have applied it yet. */
  readonly point: { readonly index: number; readonly time: number };
}

export function restorePointOf({ state, clusterIds, point }: LoadedState): RestorePoint {
  const restore = mountMachines(state).sequence.tables.restore();
  const appliedIndex = readHeader(state).applied.index;
  return { ...point, history: { clusterId: clusterIds.at(-1) ?? "", restore, appliedIndex, state } };
}

/** The error message for when `--safety-distance auto` can't be used. */
export function noProposal(obstacle: string): string {
  return `nothing was changed: pass a number for --safety-distance, because ${obstacle}`;
}

/** If the newest entry is further in the future than this, a clock is wrong, and the elapsed time is unknown. */
const CLOCK_LEAD_MAX_MS = 60_000;

/** Greater than every key of the state. */
const AFTER_ALL_KEYS = "\x7f";

/**
 * Creates a one-node cluster from a backup. Its sequences are paused, and the old cluster's sessions are closed.
 *
 * One log write activates the backup, and the pause follows. No node may start from stores where this failed or was
 * interrupted, so the caller must remove them, or mark them until this returns.
 *
 * @param stores new and empty
 * @throws RecoveryRefused, and what `loadState` throws
 */
export async function restoreStores(
  stores: Stores,
  parts: RestoreSource["parts"],
  cluster: RestoredCluster,
): Promise<RestoreReport> {
  const { log, state } = stores;
  if (!log.recovery.empty || !(await isEmpty(state))) {
    throw new RecoveryRefused("This directory is not empty: a backup can only be restored into a new one.");
  }
  const { header, position, configuration, time, rows, bytes } = await loadState(state, { parts, log: cluster.log });
  if (cluster.holdsLevel === true) requireHoldable(readHeader(state).level);
  const { now } = cluster;
  const loaded = { state, clusterIds: [header.clusterId], point: { index: position.index, time } };
  const replaced = (await cluster.readReplaced?.(restorePointOf(loaded))) ?? [];
  const later = cluster.later ?? (await cluster.readLater?.(loaded));
  const knownUntil = later?.time ?? time;
  const rate = Math.max(recentRate(state, { index: position.index, time }), later?.rate ?? 0);
  const { proposal, obstacle, safetyDistance, shortfall } = await chooseDistance(state, cluster, {
    replaced,
    later,
    rate,
    elapsedMs: now - knownUntil,
    now,
  });
  const isTooSmall = cluster.safetyDistance !== "auto" && shortfall !== undefined && shortfall.slots > safetyDistance;
  if (isTooSmall) throw shortfallError(shortfall);
  if (safetyDistance > 0 || inheritsSkips(later, replaced)) assertPlausible({ from: time, to: now });
  const when = new Date(time).toISOString();
  const done = await continueAlone(
    stores,
    { ...cluster, safetyDistance, later },
    {
      knownUntil: time,
      safetyDistance,
      idDistance: cluster.idDistance,
      from: header.clusterId,
      predecessors: [header.clusterId, ...(later?.clusters ?? [])],
      end: position,
      term: Math.max(position.term, header.currentTerm) + 1,
      base: configuration,
      by: "restore",
      replaced,
      revokesKeys: cluster.keepsKeys !== true,
      reason: `restored from the backup of cluster ${header.clusterId} as of entry ${position.index} of ${when}`,
    },
  );
  return {
    backup: header,
    index: position.index,
    time,
    knownUntil,
    rows,
    bytes,
    rate,
    proposal,
    obstacle,
    ...done,
  };
}

interface Evidence {
  readonly replaced: readonly ReplacedData[];
  readonly later: LaterHistory | undefined;
  readonly rate: number;
  readonly elapsedMs: number;
  readonly now: number;
}

/**
 * Determines the safety distance: the operator's number, or an estimate for `auto` and for dry runs. It also returns
 * the `shortfall`, which is how far the replaced nodes' counters are ahead of the restored ones.
 * @throws ChoiceNeeded if `auto` can't be estimated
 */
async function chooseDistance(state: StateStore, cluster: RestoredCluster, { replaced, later, ...pace }: Evidence) {
  const { safetyDistance: chosen, isTrial = false } = cluster;
  const isFinal = chosen !== "auto" && !isTrial;
  if (isFinal && replaced.length === 0) return { safetyDistance: chosen };
  const known = mergeReaches([...(await readReaches(state)), ...(later?.reaches ?? [])]);
  const shortfall = findShortfall(state, replaced, known, pace.now);
  if (isFinal) return { safetyDistance: chosen, shortfall };
  const estimate = await propose(state, { ...pace, known });
  const obstacle = obstacleToProposal(later, pace.elapsedMs);
  if (obstacle !== undefined && !isTrial) throw new ChoiceNeeded(noProposal(obstacle));
  const proposal = obstacle === undefined ? estimate : undefined;
  return { safetyDistance: chosen === "auto" ? estimate.distance : chosen, shortfall, proposal, obstacle };
}

function obstacleToProposal(later: LaterHistory | undefined, elapsedMs: number): string | undefined {
  if (later?.hasHole === true) return "auto can't account for numbers that are missing from the archive";
  if (elapsedMs >= -CLOCK_LEAD_MAX_MS) return undefined;
  return "the newest entry is in the future by this machine's clock, so auto can't tell how much time has passed";
}

/** Whether the archived or replaced data still had to skip for an earlier restore. */
function inheritsSkips(later: LaterHistory | undefined, replaced: readonly ReplacedData[]): boolean {
  return (later?.skippings ?? []).length > 0 || replaced.some(({ skipping }) => skipping !== undefined);
}

function shortfallError({ folder, reach: { prefix, period, scopeKey, highest }, slots }: Shortfall): RecoveryRefused {
  const series = [prefix, period, scopeKey].filter((part) => part !== "").join(" ");
  return new RecoveryRefused(
    `Nothing was changed: in ${folder}, ${series} has reached ${highest}, so more numbers were lost than the safety distance allows for. ` +
      `Set --safety-distance to at least ${slots}, or to auto.`,
  );
}

/**
 * Fills an empty state from a backup and the entries after it, and flushes it.
 * @throws RecoveryRefused, SnapshotDamaged, DigestMismatch and errors of the source; StorageFailure if the store fails
 */
export async function loadState(state: StateStore, { parts, log }: RestoreSource) {
  const { header, replay, ...size } = await loadBackup(state, parts, allMachines);
  if (log !== undefined) await applyArchived(state, replay, log);
  const { applied: position, time, configuration = header.configuration } = replay.replicated;
  return { header, position, configuration, time, ...size };
}

async function isEmpty(state: StateStore): Promise<boolean> {
  return (await scanRows(state, { gte: "", lt: AFTER_ALL_KEYS, limit: 1 })).length === 0;
}
