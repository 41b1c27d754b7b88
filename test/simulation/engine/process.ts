import "../../support/raft-wording.js";
import type { ReplicaObserver, StartedMemberChange } from "../../../src/raft/replica/ports.js";
import { Replica } from "../../../src/raft/replica/replica.js";
import type { Machine } from "../../../src/raft/state-machine/state-machine.js";
import type { LogStore } from "../../../src/raft/storage/log-store.js";
import type { Defer } from "../../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../src/raft/storage/state-store.js";
import type { PeerAddress, PeerMessage } from "../../../src/raft/transport/transport.js";
import { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import type { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import { mountMachines } from "../../../src/server/recovery/state-machines.js";
import type { InventoryMachine } from "../../../src/shop/domain/inventory/machine/inventory-machine.js";
import type { DurableLog } from "../checkers/durable-log.js";
import { appliedIndexIn, hasSoundHeader } from "../checkers/state-rows.js";
import { openMemoryLogStore } from "./memory-log-store.js";
import { describeDurable, describeTransition } from "./trace/describe-transition.js";
import { checkRecovery, watchLog } from "./watch-log.js";
import { watchMachine, watchState, watchStock } from "./watch-state.js";
import type { World, WorldNode } from "./world.js";

/** Whether a node creates the cluster or joins it. */
export type Origin =
  | { readonly kind: "founder"; readonly autoRejoin?: true }
  | { readonly kind: "joiner"; readonly contacts: readonly PeerAddress[] };

/** The node that a process runs on: the state that survives its restarts, and counters for the checkers. */
export interface ProcessOwner extends WorldNode {
  readonly address: string;
  readonly durable: DurableLog;
  readonly origin: Origin;
  readonly isResuming: boolean;
  /** The newest level that the node's version supports (src/raft/state-machine/feature-levels.ts). */
  readonly newestLevel: number;
  storeId: string;
  handoverCount: number;
  preVoteCount: number;
}

/** A running node process: the production code, on simulated disks, network and clocks. */
export interface Process {
  readonly replica: Replica;
  readonly queries: SequenceQueries;
  readonly stock: InventoryMachine;
}

/** Opens the node's stores as `folio node` does. @throws StorageFailure */
export function startProcess(world: World, node: ProcessOwner): Process {
  const log = openLog(world, node);
  checkRecovery(world, node, log.recovery);
  watchLog(world, node, log);
  const state = openState(world, node, log);
  watchState(world, node, state);
  const machines = mountMachines(state);
  // Apply must never throw on a healthy node. Without `describe`, an exception crashes the node instead of only failing
  // the command, so the run reports it. A faulty node keeps `describe`, as in production.
  for (const machine of Object.values(machines)) Object.assign(machine, { describe: undefined });
  Object.defineProperty(machines.sequence, "describe", {
    get: () => (node.integrity === "faulty" ? () => "a command" : undefined),
  });
  watchMachine(world, node, machines.sequence);
  sweepLater(world, node, machines.sequence);
  watchStock(world, node, machines.inventory);
  const replica = newReplica(world, node, { log, state, machines: Object.values(machines) });
  const reading = {
    pause: () => Promise.resolve(),
    appliedIndex: () => replica.appliedIndex,
    setBackMs: () => replica.setBackMs,
  };
  const queries = new SequenceQueries(state, machines.sequence, reading);
  if (node.integrity === "logRolledBack") {
    world.report("damage refused", `${node.name} started on a log that ends before its flushed state`);
  }
  return { replica, queries, stock: machines.inventory };
}

/** Returns the id of the node's store. If its disk is empty, creates the store, with the id `promised` if given. */
export function openStoreId(world: World, node: ProcessOwner, promised: string | undefined): string {
  const randomId = () => promised ?? world.nodeRandom.id();
  const { storeId } = openMemoryLogStore({
    disk: node.logDisk,
    nodeId: node.id,
    randomId,
    defer: deferOf(world, node),
  });
  node.logDisk.detach();
  world.stores.opened(storeId, node.durable);
  return storeId;
}

function openLog(world: World, node: ProcessOwner): LogStore {
  const randomId = () => world.nodeRandom.id();
  const log = openMemoryLogStore({ disk: node.logDisk, nodeId: node.id, randomId, defer: deferOf(world, node) });
  node.storeId = log.storeId;
  return log;
}

function openState(world: World, node: ProcessOwner, log: LogStore): StateStore {
  const { storeId, recovery } = log;
  const generation = recovery.stateGeneration;
  const state = openMemoryStateStore({
    disk: node.stateDisks,
    generation,
    nodeId: node.id,
    storeId,
    defer: deferOf(world, node),
  });
  world.divergence.opened(node, generation);
  const { stateRows, name } = node;
  // A flush that was in flight at the crash may have reached the disk, so read the flushed index from the header.
  if (hasSoundHeader(stateRows)) node.flushedIndex = appliedIndexIn(stateRows);
  if (node.integrity === "sound") {
    if (node.flushedIndex < recovery.base.index) {
      const text = `${name} opened a state at entry ${node.flushedIndex}, but its log starts at ${recovery.base.index}`;
      world.report("recovery", text);
    }
    world.stateRows.opened(node.id, stateRows);
  }
  return state;
}

function deferOf(world: World, node: ProcessOwner): Defer {
  const { syncMs, jitterMs } = world.plan.disk;
  return (callback) => {
    const delayMs = syncMs + world.diskRandom.unit() * jitterMs + node.extraSyncMs;
    world.queue.schedule(delayMs, "input", node.time, callback);
  };
}

function newReplica(
  world: World,
  node: ProcessOwner,
  stores: { readonly log: LogStore; readonly state: StateStore; readonly machines: readonly Machine[] },
): Replica {
  const { plan, founders, nodeRandom, network } = world;
  const { id, time, origin } = node;
  const { log, state, machines } = stores;
  const archiver = world.archive?.open(node, state);
  const replica = new Replica(
    {
      nodeId: id,
      address: node.address,
      restAddress: `node-${id}:8080`,
      grpcAddress: `node-${id}:9090`,
      version: "simulation",
      newestLevel: node.newestLevel,
      founders: origin.kind === "founder" ? founders : [],
      contacts: origin.kind === "founder" ? [] : origin.contacts,
      electionTimeoutMs: plan.electionTimeoutMs,
      heartbeatMs: plan.heartbeatMs,
      maxClockSkewMs: 2000,
      requestDeadlineMs: 10_000,
      autoRejoin: origin.kind === "founder" && origin.autoRejoin === true,
      replaceAfterSilenceMs: plan.silence.replaceAfterMs,
      learnerExpiry: {
        leastId: founders.length + 1,
        // The final checks need a membership that holds still.
        get silenceMs() {
          return (world.isChaos ? plan.silence.learnerExpiryMs : undefined) ?? Number.POSITIVE_INFINITY;
        },
      },
      snapshotNoRoomRetryMs: 2000,
      ...plan.log,
      ...(plan.applyPauses ? { applyMsPerTurnMax: 0 } : {}),
    },
    {
      log,
      state,
      machines,
      transport: network.transport({ id, storeId: log.storeId, time }, (messages) => {
        for (const message of messages) watchMessage(world, node, message);
      }),
      clock: time,
      timers: time,
      randomness: { uint32: () => nodeRandom.uint32(), id: () => nodeRandom.id() },
      observer: observerOf(world, node),
      memberChangeStarted: (change) => watchMemberChange(world, node, change),
      bootstrapVeto: () => archiver?.bootstrapVeto() ?? "",
      fatal: (failure) => node.thrown(failure),
    },
  );
  archiver?.start(replica);
  return replica;
}

/** Periodically deletes expired idempotency keys, as a real node's background task does. Ignores read errors. */
function sweepLater(world: World, node: ProcessOwner, machine: SequenceMachine): void {
  const { sweep } = world.plan;
  if (sweep === undefined) return;
  node.time.after(sweep.everyMs, () => {
    const again = () => sweepLater(world, node, machine);
    machine.sweep(sweep.rowsMax).then(again, again);
  });
}

/** Checks that the leader only removes an unreachable member if it is a learner, and not an initial member. */
function watchMemberChange(world: World, { name, core }: ProcessOwner, { action, nodeId }: StartedMemberChange): void {
  world.trace?.note(name, `begins to ${action} n${nodeId}`);
  if (action !== "expire" || core === undefined) return;
  const { members } = core.state.log.configurationAt(core.lastIndex - 1);
  if (nodeId > world.founders.length && members.find(({ id }) => id === nodeId)?.kind === "learner") return;
  world.report("only learners expire", `${name} removed n${nodeId} for being unreachable`);
}

function watchMessage(world: World, node: ProcessOwner, message: PeerMessage): void {
  world.promises.check(node, message);
  world.forwards.check(node, message);
  if (message.type === "status" && message.stateReport.out && node.integrity !== "faulty") {
    world.report("same state everywhere", `${node.name} stopped serving as divergent, although its state is correct`);
  }
  if (node.isResuming && message.type === "voteRequest" && message.preVote) {
    world.report(
      "input before timers",
      `${node.name} started an election before reading its leader's buffered heartbeats`,
    );
  }
}

function observerOf(world: World, node: ProcessOwner): ReplicaObserver {
  const { trace } = world;
  const { name } = node;
  return {
    transition: (transition) => {
      if (transition.kind === "truncated" && node.isLeader) {
        world.report("leader append-only", `leader ${name} truncated its log`);
      }
      if (transition.kind === "transferEnded") node.handoverCount++;
      if (transition.kind === "roleChanged" && transition.why === "leadership transfer") node.handoverCount++;
      if (transition.kind === "roleChanged" && transition.role === "preCandidate") node.preVoteCount++;
      trace?.note(name, `* ${describeTransition(transition)}`);
    },
    entryPacked: ({ commands }) => trace?.note(name, `packs ${commands} commands`),
    logWritten: ({ entries }) =>
      trace?.note(name, `disk: ${entries} entries written, ${describeDurable(node.durable)}`),
    entryApplied: ({ index, commands }) => {
      trace?.note(name, `applies ${index} (${commands} commands)`);
      if (node.integrity !== "faulty") world.entryApplied(index);
    },
    flushWritten: () => trace?.note(name, `disk: flush at ${node.flushedIndex}`),
    logCut: ({ baseIndex, entries }) =>
      trace?.note(name, `disk: log compacted to ${baseIndex}, ${entries} entries removed`),
    snapshotTransferred: ({ direction, peer, index, bytes, failure }) => {
      trace?.note(name, `snapshot at ${index} ${direction}, n${peer}, ${bytes} bytes: ${failure ?? "done"}`);
    },
    stateDiverged: ({ peer, index, what }) => {
      if (world.divergence.explains(node.id, peer)) return;
      world.report("same state everywhere", `${name} and n${peer} find that their ${what} differ at entry ${index}`);
    },
    notice: (level, message) => trace?.note(name, `${level}: ${message}`),
  };
}
