import { type Answer, readyCluster, type VirtualCluster, type VirtualNode } from "./virtual-cluster.js";

/** Scenarios on links of limited bandwidth, in simulated time. They also run against mutants, so they only report. */

export interface LinkShape {
  /** Absent: unlimited. */
  readonly bitsPerSecond?: number;
  readonly roundTripMs: number;
}

/** With its tag, about the size of a draw with a document. */
const DRAW = "".padEnd(115);
const LIMIT_MS = 40_000;

export function shapeLinks(cluster: VirtualCluster, { bitsPerSecond, roundTripMs }: LinkShape): void {
  cluster.setLatency(roundTripMs / 2);
  for (const from of cluster.nodes) {
    for (const to of cluster.nodes) cluster.network.weather(from.id, to.id).bitsPerSecond = bitsPerSecond;
  }
}

export async function shapedCluster(shape: LinkShape, seed = 1): Promise<VirtualCluster> {
  const cluster = await readyCluster(3, {}, seed);
  shapeLinks(cluster, shape);
  cluster.time.advance(1000);
  return cluster;
}

/** Runs until the condition holds or time is up. `campaigns` includes PreVotes, and leaders that stepped down. */
export function observe(cluster: VirtualCluster, holds: () => boolean) {
  const roleChanges = () =>
    cluster.nodes.flatMap(({ transitions }) => transitions).filter(({ kind }) => kind === "roleChanged").length;
  const [startMs, before] = [cluster.time.nowMs, roleChanges()];
  while (!holds() && cluster.time.nowMs - startMs < LIMIT_MS) cluster.time.advance(20);
  return { tookMs: cluster.time.nowMs - startMs, campaigns: roleChanges() - before };
}

export function untilAnswered(cluster: VirtualCluster, answers: readonly Answer[]) {
  const observed = observe(cluster, () => answers.every(({ result, failure }) => (result ?? failure) !== undefined));
  return { ...observed, failed: answers.filter(({ result }) => result === undefined).length };
}

export function drawAtOnce(
  nodes: readonly VirtualNode[],
  countEach: number,
  line = DRAW,
  deadlineMs = 10_000,
): Answer[] {
  return nodes.flatMap((node) => Array.from({ length: countEach }, () => node.propose(line, deadlineMs)));
}

/** About 5 000 draws at once, spread over the nodes. `resent`: the commands that are in the log twice. */
export async function burst(shape: LinkShape) {
  const cluster = await shapedCluster(shape);
  const { leader } = cluster;
  leader.packed = [];
  const answers = drawAtOnce(cluster.nodes, 1667);
  const outcome = untilAnswered(cluster, answers);
  return { ...outcome, resent: leader.packed.reduce((sum, commands) => sum + commands, 0) - answers.length };
}

/** A voter returns after it missed 1 MB, and the other follower is gone, so the leader depends on its replies. */
export async function catchUp(shape: LinkShape, options: VirtualCluster["options"] = {}) {
  const cluster = await readyCluster(3, options);
  const { leader } = cluster;
  const [voter, other] = cluster.followers;
  if (voter === undefined || other === undefined) throw new Error("the cluster needs two followers");
  await voter.crash();
  for (let entry = 0; entry < 125; entry++) untilAnswered(cluster, [leader.propose("".padEnd(8000))]);
  shapeLinks(cluster, shape);
  cluster.time.advance(1000);
  await voter.start();
  cluster.time.advance(600);
  await other.crash();
  const { tookMs, campaigns } = observe(cluster, () => voter.isReady);
  const bytes = cluster.network.bytesSent(leader.id, voter.id);
  return { isReady: voter.isReady, tookMs: tookMs + 600, campaigns, bytes, snapshots: voter.snapshots };
}

/** A linearizable read at a follower. */
export async function followerRead(shape: LinkShape) {
  const cluster = await shapedCluster(shape);
  let outcome = "";
  cluster.followers[0]?.replica?.read(10_000, {
    ready: () => {
      outcome = "ready";
    },
    fail: (message) => {
      outcome = message;
    },
  });
  return { ...observe(cluster, () => outcome !== ""), outcome };
}
