import { LIMITS } from "../../../src/raft/replica/options.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { DiskRow } from "../../../src/raft/storage/disk.js";
import type { ChangeMembersRequest } from "../../../src/raft/transport/transport.js";
import { quorumOf, votersOf } from "../checkers/stores.js";
import { HOT } from "../operations/prefixes.js";
import { ARCHIVED_WITHIN_MS, FIRST_CHECK_MS } from "./archive.js";
import { FinalCalls } from "./final-calls.js";
import type { SimulatedNode } from "./simulated-node.js";
import { isSound, type Simulation } from "./simulation.js";
import { whyNotConverged } from "./unrest.js";

/** Once a quorum is healthy, a command must commit within this many maximum election timeouts. */
const LIVENESS_TIMEOUTS = 10;
const TRANSFERS_AWAITED = 4;
/**
 * How many slow writes a draw may wait for after healing. Two elections, the leader's first entry, a session and the
 * draw each take two writes in a row. That makes 10, doubled for writes that were already in flight.
 */
const WRITES_AWAITED = 20;
/**
 * A slow leader's writes before a draw completes: the one in flight, a restarted node's session, and the draw's own.
 */
const SLOW_LEADER_WRITES = 3;
const SLOW_CHANCE = 0.15;
const STAYS_AWAY_CHANCE = 0.2;
/** How long a graceful stop may take. It has to wait for writes that began while the disk was slow. */
const ENDING_MS = 10_000;
const CALL_EVERY_MS = 60;
const TIE_PATIENCE_MS = 1500;
const TIE_LOOK_EVERY_MS = 100;

/** Measurements from the final phases. */
export interface RecoveryFigures {
  /** The time from healing a quorum to an acknowledged draw, as a share of the limit. */
  readonly livenessShare: number;
}

/**
 * Ends a run. First only a quorum is healed, and must answer. Then everything is healed, and the nodes must converge,
 * answer all calls, and have identical states.
 */
export async function runRecovery(simulation: Simulation): Promise<RecoveryFigures> {
  const { quorum, slowMs } = healQuorum(simulation);
  settleTies(simulation, new Map());
  await waitOutMissingMembers(simulation, quorum);
  const healedAtMs = simulation.queue.nowMs;
  const timeoutMs = 2 * simulation.plan.electionTimeoutMs;
  const calls = new FinalCalls(simulation);
  const limitMs = LIVENESS_TIMEOUTS * timeoutMs + delaysMs(simulation, slowMs);
  await drawUntilAnswered(simulation, calls, quorum, limitMs);
  const livenessShare = (simulation.queue.nowMs - healedAtMs) / limitMs;
  if (simulation.violation === undefined) await stayWithLeader(simulation, quorum, 2 * timeoutMs);
  if (simulation.violation !== undefined) return { livenessShare };

  healAll(simulation);
  await settle(simulation, 3 * LIVENESS_TIMEOUTS * timeoutMs + 2 * transfersMs(simulation));
  calls.drawFromAll();
  await answered(simulation, calls, LIVENESS_TIMEOUTS * timeoutMs);
  simulation.clients.stopRepeating();
  await calls.confirmReservations();
  await administer(simulation);
  calls.readAll();
  await settle(simulation, LIVENESS_TIMEOUTS * timeoutMs);
  calls.checkReads();
  if (simulation.violation !== undefined) return { livenessShare };
  simulation.clients.checkEnded((id) => simulation.serving().some((node) => node.id === id));
  await checkChanges(simulation);
  await checkArchive(simulation);
  await compareStates(simulation, simulation.serving());
  return { livenessShare };
}

/** Checks the states of the numbers at one node. It can speak for all, because their rows are compared at the end. */
async function checkChanges(simulation: Simulation): Promise<void> {
  const { name = "", queries } = simulation.serving().find(({ integrity }) => integrity === "sound") ?? {};
  if (queries === undefined || simulation.violation !== undefined) return;
  let hasEnded = false;
  void simulation.effects.lives
    .compareStates(name, queries)
    .catch((error: unknown) => simulation.report("changes hold", `${name} can't list its gaps: ${error}`))
    .then(() => {
      hasEnded = true;
    });
  // The queries wait for the simulated disk, and then for promises, which only settle while the loop yields.
  const look = () => {
    if (hasEnded) return;
    simulation.awaited(new Promise(setImmediate));
    simulation.later(1, look);
  };
  simulation.later(0, look);
  if (!(await simulation.runUntil(simulation.queue.nowMs + ENDING_MS, () => hasEnded)))
    simulation.report("changes hold", `${name} hasn't listed its gaps after ${ENDING_MS} ms`);
  await settle(simulation, LIVENESS_TIMEOUTS * 2 * simulation.plan.electionTimeoutMs);
}

/** Waits until the leader has archived everything, and restores the archive. */
async function checkArchive(simulation: Simulation): Promise<void> {
  const { archive, queue } = simulation;
  if (archive === undefined) return;
  // An unmount may have left objects missing. The leader has just changed, and only checks for that after a delay.
  if (simulation.plan.archive?.unmounts.length !== 0) await simulation.runUntil(queue.nowMs + FIRST_CHECK_MS);
  const leader = () => simulation.serving().find((node) => node.isLeader && archive.hasCaughtUp(node));
  // A new leader may need a full backup, which is throttled like any other snapshot.
  const limitMs = Math.ceil(ARCHIVED_WITHIN_MS + transfersMs(simulation));
  await simulation.runUntil(queue.nowMs + limitMs, () => leader() !== undefined);
  const sound = leader();
  if (sound === undefined) simulation.report("archive", `it still lags ${limitMs} ms after all faults were healed`);
  else await archive.check(sound);
  await settle(simulation, LIVENESS_TIMEOUTS * 2 * simulation.plan.electionTimeoutMs);
}

/**
 * Heals a majority of the newest committed configuration, and leaves all other faults in place. Uncommitted and
 * just-requested changes need their own majorities (section 4.1). Sometimes all healed disks stay slow, so that a
 * vote's two writes take longer than an election timeout.
 */
function healQuorum(simulation: Simulation): { readonly quorum: SimulatedNode[]; readonly slowMs: number } {
  const { faultRandom, trace } = simulation;
  simulation.isChaos = false;
  simulation.network.breakNoStreams();
  const slowMs = faultRandom.chance(SLOW_CHANCE) ? faultRandom.between(100, 700) : 0;
  // Sometimes heal all members, so that some finish writing their votes while others are still at it.
  const isEverybodyWell = slowMs > 0 && faultRandom.chance(0.5);
  const chosen = isEverybodyWell ? simulation.members().filter(isSound) : chooseQuorum(simulation);
  const quorum = withAwaitedVoters(simulation, chosen);
  if (!isEverybodyWell && faultRandom.chance(0.5)) partitionOutsiders(simulation, quorum);
  trace?.note("world", `permanently healed: ${quorum.map(({ name }) => name).join(" ")}; other faults remain`);
  for (const node of quorum) heal(simulation, node, quorum);
  // Retries at unreachable nodes would wait until everything is healed.
  simulation.clients.callAgainAt(quorum.map(({ id }) => id).toSorted((one, other) => one - other));
  for (const node of quorum) node.extraSyncMs = slowMs;
  if (slowMs > 0) trace?.note("world", `their disks take ${slowMs.toFixed(0)} ms more`);
  return { quorum, slowMs };
}

/**
 * Whether the node found a dropped end in its log. It then won't vote freely until it has heard from the other voters.
 */
function isFlagged({ logDisk }: SimulatedNode): boolean {
  return logDisk.droppedEnd !== undefined;
}

/**
 * Adds the other members to the quorum if it has a flagged node, which waits for all voters. Sometimes leaves them out,
 * to test that the node eventually proceeds without them. That is only safe if no log has lost a synced write.
 */
function withAwaitedVoters(simulation: Simulation, quorum: SimulatedNode[]): SimulatedNode[] {
  const { nodes, faultRandom, conceivableConfigurations } = simulation;
  if (!quorum.some(isFlagged)) return quorum;
  const hasLoss = nodes.some(({ integrity }) => integrity === "endDropped");
  if (!hasLoss && faultRandom.chance(STAYS_AWAY_CHANCE)) return quorum;
  const hasDroppedEnd = ({ status, integrity }: SimulatedNode) =>
    integrity === "endDropped" && isSound({ status, integrity: "sound" });
  const isMember = (node: SimulatedNode) => conceivableConfigurations.some((named) => simulation.isNamed(node, named));
  return nodes.filter((node) => quorum.includes(node) || (isMember(node) && (isSound(node) || hasDroppedEnd(node))));
}

/** Gives the quorum's flagged nodes time to go on without the members outside it. With all members up, they get none. */
async function waitOutMissingMembers(simulation: Simulation, quorum: readonly SimulatedNode[]): Promise<void> {
  const isComplete = simulation.conceivableConfigurations.every(({ members }) =>
    members.every(({ storeId }) => quorum.some((node) => node.storeId === storeId)),
  );
  if (isComplete || !quorum.some(isFlagged)) return;
  // Allow two of the node's waiting periods, plus a margin for clock drift.
  const endMs = simulation.queue.nowMs + 2.1 * LIMITS.missingVoterMs;
  await simulation.runUntil(endMs, () => !quorum.some(isFlagged));
}

/**
 * Acts as an operator who resolves a tie between differing states by running `members trust` on a healthy voter. Only
 * does so if the voters can't resolve it themselves.
 */
function settleTies(simulation: Simulation, since: Map<SimulatedNode, number>): void {
  const { queue, committed, nodes } = simulation;
  if (!simulation.divergence.explains(...nodes.map(({ id }) => id))) return;
  const voters = committed.configuration === undefined ? [] : votersOf(committed.configuration);
  const sound = simulation.serving().filter((node) => isSound(node) && voters.some(({ id }) => id === node.id));
  // A voter that needs or once installed a snapshot may have no digest for the disputed entry, so it can't break a tie.
  const baseIndex = Math.max(...nodes.map(({ durable }) => durable.base.index));
  const base = { index: baseIndex, term: committed.termAt(baseIndex) ?? 0 };
  const witnesses = sound.filter(({ durable }) => durable.stateGeneration === 0 && durable.holds(base));
  const canDecide = witnesses.length >= Math.max(voters.length - 1, quorumOf(voters.length));
  for (const node of sound) {
    if (node.replica?.isDistrusted !== true) since.delete(node);
    else if (!since.has(node)) since.set(node, queue.nowMs);
    if (canDecide || queue.nowMs - (since.get(node) ?? queue.nowMs) < TIE_PATIENCE_MS) continue;
    simulation.trace?.note("op", `trusts ${node.name}`);
    node.replica?.changeMembers({ kind: "trust", nodeId: node.id }, () => undefined);
  }
  simulation.later(TIE_LOOK_EVERY_MS, () => settleTies(simulation, since));
}

/** The delays that a draw may face in addition to elections. */
function delaysMs(simulation: Simulation, slowMs: number): number {
  // The leader may be outside the healed quorum with a disk that stays slow, and commits may still wait for it.
  const slowestMs = Math.max(0, ...simulation.nodes.map(({ extraSyncMs }) => extraSyncMs));
  return transfersMs(simulation) + SLOW_LEADER_WRITES * slowestMs + WRITES_AWAITED * slowMs;
}

/** The time for `TRANSFERS_AWAITED` snapshot transfers in a row, which voters may need before they can commit. */
function transfersMs({ nodes, plan }: Simulation): number {
  const bytes = Math.max(0, ...nodes.map(({ stateRows }) => bytesOf(stateRows)));
  return (TRANSFERS_AWAITED * bytes * 1000) / plan.log.snapshotBytesPerSecond;
}

function bytesOf(rows: readonly DiskRow[]): number {
  return rows.reduce((sum, [key, row]) => sum + key.length + row.length, 0);
}

function chooseQuorum(simulation: Simulation): SimulatedNode[] {
  const { nodes, conceivableConfigurations: configurations, faultRandom } = simulation;
  // The cluster doesn't exist yet, and creating it takes all founders.
  if (configurations.length === 0) return nodes.filter(isSound);
  const start = faultRandom.integer(0, nodes.length - 1);
  const order = [...nodes.slice(start), ...nodes.slice(0, start)].filter(isSound);
  const quorum: SimulatedNode[] = [];
  for (const configuration of configurations) {
    const voters = votersOf(configuration);
    const holders = order.filter((node) =>
      voters.some(({ id, storeId }) => id === node.id && storeId === node.storeId),
    );
    const missing = quorumOf(voters.length) - quorum.filter((node) => holders.includes(node)).length;
    const others = holders.filter((node) => !quorum.includes(node));
    quorum.push(...others.slice(0, Math.max(0, missing)));
  }
  return quorum;
}

/**
 * Blocks random directions to and from nodes outside the quorum. The worst case is a leader that can send but not
 * receive.
 */
function partitionOutsiders(
  { nodes, network, faultRandom, trace }: Simulation,
  quorum: readonly SimulatedNode[],
): void {
  for (const from of nodes) {
    for (const to of nodes) {
      if (from === to || (quorum.includes(from) && quorum.includes(to)) || faultRandom.chance(0.5)) continue;
      network.weather(from.id, to.id).blocked = true;
      trace?.note("world", `permanently blocked: ${from.name}->${to.name}`);
    }
  }
}

/** Ends all faults on the nodes that can still run, and shuts down those with a corrupted state. */
function healAll(simulation: Simulation): void {
  for (const node of simulation.nodes) if (node.integrity === "faulty") node.retire();
  const able = simulation.nodes.filter(
    ({ status, integrity }) => status !== "out" && status !== "off" && integrity !== "wiped",
  );
  simulation.network.loseNothing();
  simulation.clients.callAgainAt([]);
  simulation.trace?.note("world", `everything is healed: ${able.map(({ name }) => name).join(" ")}`);
  for (const node of able) heal(simulation, node, able);
}

function heal(simulation: Simulation, node: SimulatedNode, others: readonly SimulatedNode[]): void {
  for (const other of others) {
    if (other === node) continue;
    simulation.network.calmDown(node.id, other.id);
    simulation.network.calmDown(other.id, node.id);
  }
  node.extraSyncMs = 0;
  node.time.wallOffsetMs = 0;
  node.logDisk.failWrites(undefined);
  node.stateDisks.failWrites(undefined);
  node.dieAt = undefined;
  if (node.time.isPaused) simulation.resume(node);
  if (node.isEnding) node.crash({ log: "lost", state: "lost" });
  if (node.status === "down") simulation.awaited(node.start());
}

async function drawUntilAnswered(
  simulation: Simulation,
  calls: FinalCalls,
  quorum: readonly SimulatedNode[],
  limitMs: number,
): Promise<void> {
  const endMs = simulation.queue.nowMs + limitMs;
  while (simulation.violation === undefined && calls.answeredCount === 0) {
    const { nowMs } = simulation.queue;
    if (nowMs >= endMs) {
      const text = `the healthy quorum ${quorum.map(({ name }) => name).join(" ")} completed no draw within ${limitMs} ms`;
      simulation.report("liveness", text);
      return;
    }
    for (const node of quorum) if (calls.count < 40) calls.draw(HOT, node);
    await simulation.runUntil(Math.min(endMs, nowMs + CALL_EVERY_MS), () => simulation.clients.hasNewAnswer());
  }
}

/**
 * Checks that no outsider deposes the healthy quorum's leader. An outsider with a higher term may do so once (section
 * 9.6), so the check first lets that settle.
 */
export async function stayWithLeader(
  simulation: Simulation,
  quorum: readonly SimulatedNode[],
  forMs: number,
): Promise<void> {
  const { nodes } = simulation;
  await simulation.runUntil(simulation.queue.nowMs + forMs);
  const leader = quorum.find((node) => node.isLeader && node.core?.hasQuorum === true);
  const term = leader?.core?.term;
  if (leader === undefined || term === undefined) return;
  // Only check the nodes that the leader still replicates to. It stops for a removed node after a while, and one that
  // hasn't learnt of its removal by then may legitimately ask for votes (section 4.2.3).
  const isServed = (node: SimulatedNode) =>
    node !== leader &&
    (simulation.isNamed(node, simulation.committed.configuration) || leader.core?.peers.includes(node.id) === true);
  const followers = quorum.filter(isServed);
  if (followers.some((node) => node.core?.leader !== leader.id)) return;
  if (nodes.some((node) => (node.core?.term ?? 0) > term)) return;
  const handovers = countHandovers(nodes);
  const watch = async (): Promise<void> => {
    const preVotesBefore = followers.map(({ preVoteCount }) => preVoteCount);
    await simulation.runUntil(simulation.queue.nowMs + forMs);
    // A leader whose clock was skewed until now may hand over by itself.
    if (simulation.violation !== undefined || countHandovers(nodes) !== handovers) return;
    const restless = followers.find((node, place) => node.preVoteCount !== preVotesBefore[place] && isServed(node));
    if (!leader.isLeader || leader.core?.term !== term) {
      simulation.report("undisturbed leader", `leader ${leader.name} of the healthy quorum lost term ${term}`);
    } else if (restless !== undefined && simulation.network.makeReliable(leader.id, restless.id)) {
      // Even a calm link can lose or delay several heartbeats in a row. Watch again without that excuse.
      await watch();
    } else if (restless !== undefined) {
      simulation.report(
        "undisturbed leader",
        `${restless.name} asked for votes, though it can hear its leader ${leader.name}`,
      );
    }
  };
  await watch();
}

function countHandovers(nodes: readonly SimulatedNode[]): number {
  return nodes.reduce((sum, { handoverCount }) => sum + handoverCount, 0);
}

async function answered(simulation: Simulation, calls: FinalCalls, limitMs: number): Promise<void> {
  const isDone = () => calls.answeredCount === calls.count;
  // Poll every 20 ms instead of after each step, because counting the answered calls is slow.
  const endMs = simulation.queue.nowMs + limitMs;
  while (simulation.violation === undefined && !isDone()) {
    if (simulation.queue.nowMs >= endMs) {
      simulation.report(
        "liveness",
        `${calls.count - calls.answeredCount} draws got no response within ${limitMs} ms after the cluster healed`,
      );
      return;
    }
    await simulation.runUntil(simulation.queue.nowMs + 20);
    calls.drawMissing();
  }
}

/**
 * Checks that a healthy cluster obeys operators: a voter takes over leadership, and is sometimes removed, added and
 * promoted again.
 */
async function administer(simulation: Simulation): Promise<void> {
  const { committed, faultRandom, operators } = simulation;
  const { configuration } = committed;
  if (configuration === undefined) return;
  const members = simulation.serving();
  const voters = votersOf(configuration);
  const others = members.filter(({ id, isLeader }) => !isLeader && voters.some((voter) => voter.id === id));
  if (others.length === 0) return;
  const { id: nodeId, storeId, address, newestLevel: level } = faultRandom.pick(others);
  const requests: ChangeMembersRequest[] = [{ kind: "transfer", nodeId }];
  // A node with a damaged disk may fail at any time, so no other can be spared (seed 220002452). And removing an old
  // node lets the level rise, after which it can't return.
  const canSpareOne =
    members.length === configuration.members.length && members.every(isSound) && level === NEWEST_LEVEL;
  if (canSpareOne && faultRandom.chance(0.3)) {
    requests.push(
      { kind: "remove", nodeId },
      { kind: "add", nodeId, storeId, address, level },
      { kind: "promote", nodeId },
    );
  }
  let isOver = false;
  operators.administer(requests, transfersMs(simulation), (failed) => {
    isOver = true;
    if (failed !== undefined) simulation.report("liveness", `a healed cluster failed to ${failed}`);
  });
  // No time limit is needed: the operator eventually gives up, which is reported as a violation.
  await simulation.runUntil(Number.POSITIVE_INFINITY, () => isOver);
}

/** Runs until the cluster has converged, and reports a violation if that takes longer than `limitMs`. */
async function settle(simulation: Simulation, limitMs: number): Promise<void> {
  const endMs = simulation.queue.nowMs + limitMs;
  while (simulation.violation === undefined) {
    await simulation.runUntil(simulation.queue.nowMs + 25);
    const unrest = whyNotConverged(simulation.serving(), simulation.plan);
    if (unrest === undefined) return;
    if (simulation.queue.nowMs >= endMs) simulation.report("convergence", `${limitMs} ms after healing, ${unrest}`);
  }
}

/** Stops all nodes, which makes them flush, and checks that their rows are equal. */
async function compareStates(simulation: Simulation, nodes: readonly SimulatedNode[]): Promise<void> {
  // Wait for slow writes first. A node that is still writing when the others stop would start an election.
  const areWritten = () => nodes.every(({ flushedIndex, appliedIndex }) => flushedIndex === appliedIndex);
  await simulation.runUntil(simulation.queue.nowMs + ENDING_MS, areWritten);
  if (simulation.violation !== undefined) return;
  const indices = new Set(nodes.map(({ appliedIndex }) => appliedIndex));
  const [index] = indices;
  if (indices.size !== 1 || index === undefined) {
    simulation.report("same state everywhere", `applied indices differ at the end: ${[...indices].join(", ")}`);
    return;
  }
  const running = new Set(nodes);
  for (const node of nodes) {
    if (node.replica !== undefined) simulation.ending(node, node.replica.stop(), () => running.delete(node));
  }
  await simulation.runUntil(simulation.queue.nowMs + ENDING_MS, () => running.size === 0);
  if (simulation.violation !== undefined) return;
  if (running.size > 0 || nodes.some(({ flushedIndex }) => flushedIndex !== index)) {
    const names = [...running].map(({ name }) => name).join(" ");
    simulation.report("same state everywhere", `not every node has a final flush to compare; still running: ${names}`);
    return;
  }
  const sound = nodes
    .filter(({ integrity }) => integrity !== "stateDamaged")
    .map(({ id, stateRows }) => ({ id, rows: stateRows }));
  simulation.stateRows.compare(sound);
  simulation.effects.memos.compareRows(sound);
}
