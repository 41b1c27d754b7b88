import type { Configuration } from "../../../src/raft/core/types.js";
import type { Replica } from "../../../src/raft/replica/replica.js";
import type { CommandPlace } from "../../../src/raft/state-machine/state-machine.js";
import type { DiskRow } from "../../../src/raft/storage/disk.js";
import type { MemoryDisk } from "../../../src/raft/storage/memory/disk.js";
import type { MemoryStateDisks } from "../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../src/raft/storage/state-store.js";
import type { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import type { InventoryMachine } from "../../../src/shop/domain/inventory/machine/inventory-machine.js";
import type { CommittedLog } from "../checkers/committed-log.js";
import type { Effects } from "../checkers/effects.js";
import type { Forwards } from "../checkers/forwards.js";
import type { SessionModel } from "../checkers/models/session.js";
import type { JointModel } from "../checkers/models/transaction.js";
import type { Promises } from "../checkers/promises.js";
import type { StateRows } from "../checkers/state-rows.js";
import type { Stores } from "../checkers/stores.js";
import type { ReportViolation } from "../checkers/violation.js";
import type { WatchedNode } from "../checkers/watched-node.js";
import type { CrashOutcome } from "./disk-damage.js";
import type { EventQueue } from "./event-queue.js";
import type { SimulatedNetwork } from "./network.js";
import type { Calendar, NodeTime } from "./node-time.js";
import type { Plan } from "./plan/plan.js";
import type { Random } from "./random.js";
import type { Trace } from "./trace/trace.js";

/**
 * "down": crashed, and can restart. "out": can't start, because its data is unusable. "off": shut down by an operator.
 */
export type NodeStatus = "running" | "down" | "out" | "off";

/**
 * The damage that faults have done to a node's disks; "sound" means none. A "faulty" node's state is wrong in a way
 * that no checksum detects, so it may compute different results than the others.
 */
export type Integrity =
  "sound" | "faulty" | "logTorn" | "endDropped" | "logDamaged" | "stateDamaged" | "logRolledBack" | "wiped";

/** The steps of installing a snapshot, at which a node may crash. */
export type InstallStep = "building" | "filling" | "finishing" | "built" | "switching" | "switched" | "adopted";

/** The fate of the writes in flight at a crash. */
export interface CrashFate {
  readonly log: CrashOutcome;
  readonly state: "durable" | "lost";
}

/** A node as faults, operations and checkers see it. */
export interface WorldNode extends WatchedNode {
  readonly name: string;
  readonly time: NodeTime;
  readonly replica: Replica | undefined;
  readonly queries: SequenceQueries | undefined;
  readonly stock: InventoryMachine | undefined;
  readonly status: NodeStatus;
  readonly isLeader: boolean;
  /** The newest level that the node's version supports (src/raft/state-machine/feature-levels.ts). */
  readonly newestLevel: number;
  integrity: Integrity;
  logDisk: MemoryDisk;
  readonly stateDisks: MemoryStateDisks;
  /** The current state's rows on disk. */
  readonly stateRows: readonly DiskRow[];
  /** The applied index of the state's last flush. */
  flushedIndex: number;
  /** Slows every write of this node down. */
  extraSyncMs: number;
  /** The node was asked to stop gracefully. */
  isEnding: boolean;
  /** The step of its next snapshot install at which the node crashes. */
  dieAt: { readonly step: InstallStep; readonly fate: CrashFate; readonly downMs: number } | undefined;
  /** Reports that an install has reached this step. */
  reaches(step: InstallStep): void;
  /** Like kill -9 or a power loss. */
  crash(fate: CrashFate): void;
  /** Flips or cuts bytes of a stored row while the node is down. */
  damage(which: "log" | "state"): void;
  wipe(): void;
  /** Ends the process, and keeps it from starting again. */
  retire(): void;
  /** Kills the process with this uncaught exception. */
  thrown(error: unknown): void;
}

/** The simulated clients. */
export interface Callers {
  /** Tells the clients that their connections to this node broke. */
  nodeCrashed(node: number): void;
  /** Makes an extra draw at this node. */
  drawAt(node: number): void;
  /** Sets the cluster's clock back, through any node that answers. */
  setClockBack(): void;
}

/** The simulated operators, who change the membership. */
export interface ClusterOperators {
  /** Starts a node under a new or a freed id, adds it, and optionally promotes it. */
  grow(settings: { readonly isVoter: boolean; readonly reusesId: boolean; readonly assignsId: boolean }): void;
  /** Removes a member, and optionally switches it off. `at` is the node that is asked first. */
  shrink(node: WorldNode, settings: { readonly staysOn: boolean; readonly at?: number }): void;
  /** Adds a removed node that is still running, with its data. */
  readmit(node: WorldNode): void;
  /** Removes a node with unusable data, and adds it again as a new member. */
  rejoin(node: WorldNode, settings: { readonly keepsId: boolean }): void;
  /** Wipes a member's disks. After `downMs` it starts again and asks to replace its old store. */
  loseVolume(node: WorldNode, downMs: number): void;
  /** Asks to replace a member with a store that never starts. If that succeeds, the member later asks for its id back. */
  claimId(node: WorldNode): void;
}

/** The checker of the node whose state a fault has made unreliable (checkers/divergence.ts). */
export interface FaultyNodeWatch {
  /** The command on which apply throws on the faulty node. "next" picks the next one that it applies. */
  doomed: "next" | CommandPlace | undefined;
  begin(node: WorldNode): void;
  /**
   * Called when a starting node opens its state. A new generation came from a snapshot, so the node is no longer
   * faulty.
   */
  opened(node: WorldNode, generation: number): void;
  applied(place: CommandPlace, record: Uint8Array): void;
  threw(node: WorldNode, index: number): void;
  /** The faulty node gave an answer, or a snapshot, from its state after this entry. */
  answered(node: WorldNode, index: number): void;
  /** Whether one of these nodes was ever faulty, so that a reported divergence between them is expected. */
  explains(...nodes: readonly number[]): boolean;
}

/** The archive that the nodes share. */
export interface WorldArchive {
  /** Creates the archiver of a node's new process. */
  open(node: WorldNode, state: StateStore): { bootstrapVeto(): string; start(replica: Replica): void };
}

/** A run as nodes, faults and operations see it. */
export interface World {
  readonly plan: Plan;
  readonly queue: EventQueue;
  readonly network: SimulatedNetwork;
  readonly calendar: Calendar;
  /** All nodes that were ever started, members or not. */
  readonly nodes: readonly WorldNode[];
  readonly founders: readonly { readonly id: number; readonly address: string }[];
  readonly clients: Callers;
  readonly archive: WorldArchive | undefined;
  readonly operators: ClusterOperators;
  readonly committed: CommittedLog;
  readonly stores: Stores;
  readonly promises: Promises;
  readonly forwards: Forwards;
  readonly effects: Effects;
  readonly divergence: FaultyNodeWatch;
  readonly joint: JointModel;
  readonly sessions: SessionModel;
  readonly stateRows: StateRows;
  readonly report: ReportViolation;
  readonly trace: Trace | undefined;
  readonly diskRandom: Random;
  readonly nodeRandom: Random;
  readonly faultRandom: Random;
  readonly clientRandom: Random;
  /** Some node applied the entry. */
  entryApplied(index: number): void;
  /**
   * Whether the run is in its chaos phase, in which faults strike. Afterwards, the recovery phase decides what is
   * healed.
   */
  readonly isChaos: boolean;
  /** @throws Error if there never was such a node */
  node(id: number): WorldNode;
  /** The nodes whose id and store are both in the newest committed configuration. */
  members(): readonly WorldNode[];
  /** Maps a node number from the plan to a node: the member with that id, or else another member. */
  nodeAt(number: number): WorldNode;
  /** Whether every configuration that may be in force, now or soon, keeps a majority of sound stores without this one. */
  isSafeWithout(lost: WorldNode | undefined): boolean;
  /** Whether the configuration has a member with this node's id and store. */
  isNamed(node: WorldNode, configuration: Configuration | undefined): boolean;
  /** Starts a node that is down. Does nothing after the chaos phase. */
  start(node: WorldNode): void;
  /** Resumes a paused node. It runs its overdue timers first, and then reads its buffered input. */
  resume(node: WorldNode): void;
  /** Makes the simulation wait for this promise before its next step. */
  awaited(work: Promise<unknown>): void;
  /** Checks that a graceful stop (`work`) completes in time, and then calls `ended`, unless the node crashes first. */
  ending(node: WorldNode, work: Promise<void>, ended: () => void): void;
  later(delayMs: number, run: () => void): void;
}
