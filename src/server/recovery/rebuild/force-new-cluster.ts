import { RecoveryRefused } from "../../../lib/recovery-errors.js";
import {
  blockIdUpTo,
  type Configuration,
  type PlanKeeper,
  type Position,
  type RecoveryPlan,
  requireMember,
  type Stores,
  type Survey,
  survey,
} from "../../../raft/offline.js";
import {
  beyond,
  EventCursors,
  isRestorable,
  pauseSequences,
  readReaches,
  type SkippedSeries,
} from "../../../sequence/public/offline.js";
import type { Provenance } from "../../../sequence/public/requests.js";
import { endAt } from "../archive/histories.js";
import { allMachines, planShopRestore, readShopUsage } from "../state-machines.js";
import type { LaterHistory, ReplacedData, Skipping } from "./issued.js";
import { OfflineNode } from "./offline-node.js";
import { assertPlausible } from "./plausible-clock.js";

/** The identity of a new cluster and its only member. */
export interface NewCluster {
  readonly nodeId: number;
  /** host:port of its peer listener. */
  readonly address: string;
  /** Fresh: 32 random hexadecimal digits. */
  readonly clusterId: string;
  /** How many slots each series skips at its next draw, unless its lists are complete; 0: none. */
  readonly safetyDistance: number;
  /** How many user and order ids the shop skips; by default, the safety distance. */
  readonly idDistance?: number | undefined;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** Keeps the data's level, which must have passed `requireHoldable`. */
  readonly holdsLevel?: boolean;
  /** What the archives show after this data. Those numbers are skipped first, and the safety distance follows them. */
  readonly later?: LaterHistory | undefined;
}

export interface RecoveryReport {
  /** The node's state before the recovery. */
  readonly before: Survey;
  /** The new cluster's configuration. */
  readonly configuration: Configuration;
  /** The last entry of the log: durable, and applied. */
  readonly end: Position;
  /** The new cluster's time, in ms since the epoch. This machine's clock moves it forward. */
  readonly clusterTime: number;
  readonly safetyDistance: number;
  /** The series that skipped numbers of the archive or the replaced data. */
  readonly series: readonly SkippedSeries[];
  readonly isPaused: boolean;
  /** The cursor of the last event that both clusters share; undefined if there was none. */
  readonly lastCursor: string | undefined;
  /** The names of the clients whose API keys were revoked. */
  readonly revoked: readonly string[];
  /** What the loss of later entries means for the shop; undefined if it isn't used. */
  readonly shopWarning?: string | undefined;
}

/**
 * HOLD_LEVEL forbids raising the data's level, but a restore or recovery can't pause the sequences at an old one.
 * @throws RecoveryRefused
 */
export function requireHoldable(level: number): void {
  if (isRestorable(level)) return;
  throw new RecoveryRefused(
    `Nothing was changed: HOLD_LEVEL keeps the data at feature level ${level}, but this version only restores and recovers at a newer one. ` +
      "Unset HOLD_LEVEL, or run this command with the version that wrote the data, which is 0.24.0 for level 17.",
  );
}

/**
 * Makes a surviving node the only member of a new cluster, after the others are permanently lost. Everything in its log
 * counts as committed, so show the operator `survey` and `possibleLoss` first.
 *
 * The node leads alone at its next start. After an interruption or failure, either the stores are unchanged, or the new
 * cluster exists but hasn't paused everything yet. The plan is therefore kept from before the first write until after
 * the last: no node starts while it exists, and the next run resumes from it.
 *
 * @throws RecoveryRefused if nothing was changed; StorageFailure if a store fails; errors of `keeper`
 */
export async function recoverNewCluster(
  stores: Stores,
  cluster: NewCluster,
  keeper: PlanKeeper,
): Promise<RecoveryReport> {
  const before = survey(stores, cluster.nodeId, allMachines);
  requireMember(before);
  const { safetyDistance, idDistance } = cluster;
  const distances = { safetyDistance, ...(idDistance !== undefined && { idDistance }) };
  const plan = continued({ knownUntil: before.newestTime, ...distances }, keeper.interrupted);
  if (plan.safetyDistance > 0) assertPlausible({ from: plan.knownUntil, to: cluster.now });
  const when = new Date(before.newestTime).toISOString();
  const reason = `recovered from node ${cluster.nodeId} as of entry ${before.logEnd.index} of ${when}`;
  await keeper.keep(plan);
  const after = await continueAlone(stores, cluster, {
    ...plan,
    end: before.logEnd,
    term: before.term + 1,
    from: before.configuration.clusterId,
    predecessors: [...before.clusterIds, ...(cluster.later?.clusters ?? [])],
    by: "recover",
    revokesKeys: false,
    reason,
  });
  await keeper.drop();
  return { before, ...after };
}

/**
 * Merges a plan with an interrupted one, taking the earlier time and the larger distance. Nothing shows how far the
 * interrupted run got, so some series may skip twice. That only leaves a gap, whose reason is in the audit trail.
 */
function continued(plan: RecoveryPlan, interrupted: RecoveryPlan | undefined): RecoveryPlan {
  if (interrupted === undefined) return plan;
  const setsIdDistance = (plan.idDistance ?? interrupted.idDistance) !== undefined;
  return {
    knownUntil: Math.min(plan.knownUntil, interrupted.knownUntil),
    safetyDistance: Math.max(plan.safetyDistance, interrupted.safetyDistance),
    ...(setsIdDistance && { idDistance: Math.max(idDistanceOf(plan), idDistanceOf(interrupted)) }),
  };
}

function idDistanceOf({ idDistance, safetyDistance }: RecoveryPlan): number {
  return idDistance ?? safetyDistance;
}

/** The state of the stores, and the reason to record in the audit trail. */
interface Beginning extends RecoveryPlan {
  /** The last entry of the log. */
  readonly end: Position;
  /** Higher than any term in the log or its hard state. */
  readonly term: number;
  /** After a restore: the loaded state's configuration. The log then starts at `end`. */
  readonly base?: Configuration;
  /** The id of the cluster that the data is from. */
  readonly from: string;
  /** The ids of the clusters that the new one continues. */
  readonly predecessors: readonly string[];
  readonly by: "recover" | "restore";
  readonly reason: string;
  /** Revoke all API keys, because the restored data can't show which of them were revoked later. */
  readonly revokesKeys: boolean;
  readonly replaced?: readonly ReplacedData[];
}

/** Makes the node the only member, and then pauses every sequence. */
export async function continueAlone(
  stores: Stores,
  cluster: NewCluster,
  beginning: Beginning,
): Promise<Omit<RecoveryReport, "before">> {
  const { knownUntil, safetyDistance, predecessors, end, term, base, by, reason, revokesKeys } = beginning;
  const { replaced = [] } = beginning;
  const { nodeId, address, clusterId, now, later } = cluster;
  const { state } = stores;
  const node = new OfflineNode(stores, { nodeId, nonce: `${by} ${clusterId}`, end });
  const old = node.configuration;
  const configuration = await node.lead({ clusterId, address, term, base });
  if (cluster.holdsLevel !== true) await node.raiseLevel();
  const provenance: Provenance = { principal: by, clientId: "", generatedBy: "", correlationId: "", requestId: "" };
  const window = { from: knownUntil, to: Math.max(node.time, now), now };
  // Series, users and orders are found by scanning rows, which needs a flush.
  await node.flush();
  const isCompared = later !== undefined || replaced.length > 0;
  // A "reach" is how far one series got. `beyond` keeps the reaches of other data that go further than these.
  const restored = isCompared ? await readReaches(state) : [];
  // The restored state knows whether its own cluster was paused. A node that was behind may not have seen the end.
  const owed = (all: readonly (Skipping | undefined)[]) =>
    all.flatMap((one) =>
      one !== undefined && one.clusterId === old?.clusterId ? { ...one, pausedDistance: 0 } : (one ?? []),
    );
  const last = blockIdUpTo(state, end.index);
  const ownEnds = last === undefined ? [] : [endAt(beginning.from, last)];
  const ends = [...ownEnds, ...(later?.ends ?? [])];
  const otherShops = [later, ...replaced].flatMap((data) => data?.shops ?? []);
  const shop = planShopRestore(await readShopUsage(state), otherShops, idDistanceOf(beginning));
  const series = await pauseSequences(node, state, {
    distance: safetyDistance,
    known: beyond([...(later?.reaches ?? []), ...replaced.flatMap(({ issued }) => issued)], restored),
    archivedSkips: owed(later?.skippings ?? []),
    replacedSkips: owed(replaced.map(({ skipping }) => skipping)),
    predecessors,
    ends,
    provenance,
    reason,
    window,
    alongside: shop.commands,
  });
  const revoked = revokesKeys ? await revokeKeys(node, provenance, window.to) : [];
  await node.flush();
  const lastCursor = await new EventCursors(state).lastUpTo(end.index);
  return {
    configuration,
    end: node.end,
    clusterTime: node.time,
    safetyDistance,
    series,
    isPaused: node.machine.pause !== undefined,
    revoked,
    lastCursor,
    shopWarning: shop.warning,
  };
}

async function revokeKeys(node: OfflineNode, provenance: Provenance, time: number): Promise<readonly string[]> {
  const holders = node.machine.tables.keyRing().holders.filter(({ keys }) => keys.length > 0);
  const names = holders.map(({ name }) => name);
  // The action "end" revokes all of a client's keys at once.
  const ends = names.map(
    (name) => ({ kind: "changeKey", provenance, action: "end", name, digest: "", overlapMs: 0 }) as const,
  );
  if (ends.length > 0) await node.run(ends, time);
  return names;
}
