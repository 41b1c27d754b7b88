import type { Test } from "tap";
import type { Answer, VirtualNode } from "../../../raft/replica/harness/virtual-cluster.js";
import type { Objects } from "../../../simulation/engine/memory-target.js";
import { ArchivedCluster, type Mount, mount, UPKEEP_MS } from "./archived-cluster.js";

export const ALARMED = /found entries in its archive that the cluster lacks/;

export const numbers = (answers: readonly Answer[]) => answers.flatMap(({ result }) => result ?? []);
export const failures = (answers: readonly Answer[]) =>
  answers.flatMap(({ failure, reason }) => (failure ? [reason] : []));
export const alarmed = (cluster: ArchivedCluster) =>
  cluster.nodes.filter(({ notices }) => notices.some((notice) => ALARMED.test(notice))).map(({ id }) => id);

export async function started(mounts: readonly (Mount | undefined)[]): Promise<ArchivedCluster> {
  const cluster = new ArchivedCluster(mounts);
  await cluster.start();
  return cluster.ready();
}

/**
 * Runs a cluster for `ms`, and returns its archive. A new cluster with the same seed has the same id but less data, so
 * with this archive it looks as if its disks had been rolled back.
 */
export async function archiveOf(ms: number, { size = 3, seed = 1 } = {}): Promise<Objects> {
  const share = mount();
  const cluster = new ArchivedCluster(Array(size).fill(share), seed);
  // Shift the clocks, or the second cluster would write identical entries and nothing would look lost.
  for (const { time } of cluster.nodes) time.wallOffsetMs = -60_000;
  await cluster.start();
  await cluster.ready();
  await cluster.work(ms);
  await cluster.pass(1000);
  return share.objects;
}

export const LOST = await archiveOf(10_000);

/**
 * Starts a rolled-back cluster whose archive isn't mounted yet, so it serves. `mountAt` then mounts the archive with
 * the `lost` entries on the given nodes, and `stop` waits until the leader has stopped serving.
 */
export async function rolledBack(lost = LOST, size = 3) {
  const cluster = await started(Array.from({ length: size }, () => mount()));
  await cluster.work(1000);
  const share = new Map(lost);
  const mountAt = (...nodes: readonly VirtualNode[]) => {
    for (const { id } of nodes) Object.assign(cluster.mounts.get(id) ?? {}, { objects: share });
  };
  const { leader, followers } = cluster;
  return { cluster, leader, followers, mountAt, stop: () => cluster.until(() => !leader.isReady) };
}

export async function issuesNothing(t: Test, cluster: ArchivedCluster, when: string): Promise<void> {
  const answers = await cluster.work(2 * UPKEEP_MS);
  t.equal(numbers(answers).length, 0, `no node issues a number ${when}`);
  t.same(new Set(answers.map(({ failure }) => failure)), new Set(["NOT_EXECUTED"]));
}

export async function servesEverything(t: Test, cluster: ArchivedCluster, nodes = cluster.running): Promise<void> {
  await cluster.until(() => nodes.every(({ isReady }) => isReady));
  t.same(failures(await cluster.work(2 * UPKEEP_MS, nodes)), []);
}

export async function healthy(size = 3) {
  const share = mount();
  const cluster = await started(Array(size).fill(share));
  await cluster.work(1000);
  await cluster.pass(1000);
  return { cluster, share };
}

/** Transfers leadership to the node, and returns as soon as it leads. It may step down again afterwards. */
export async function elect(cluster: ArchivedCluster, node: VirtualNode): Promise<void> {
  await cluster.until(() => node.replica?.isStarting === false);
  cluster.leader.replica?.transferLeadership(node.id);
  await cluster.until(() => node.replica?.isLeader === true);
}
