import type { LogIndex, NodeId, Transition } from "../core/types.js";
import type { Asker, ChangeMembersRequest } from "../transport/transport.js";

/** Time, timers and randomness as the replica sees them: the simulator has its own. */

export interface Clock {
  /** Milliseconds that never go back; only differences mean anything. */
  monotonic(): number;
  /** Milliseconds since the epoch; may jump. */
  wall(): number;
}

export interface Timer {
  cancel(): void;
}

export interface Timers {
  /** Calls once, not before delayMs have passed. */
  after(delayMs: number, callback: () => void): Timer;
  /**
   * Calls after the I/O that is ready now was read and handed out: what arrives together is
   * handled together, and a stall's buffered messages come before any timer is believed.
   */
  afterInput(callback: () => void): void;
}

export interface Randomness {
  /** Uniform unsigned 32-bit integer. */
  uint32(): number;
  /** 128 random bits as 32 hexadecimal digits. */
  id(): string;
}

/** Two nodes that applied the same entries do not hold the same: one of them is wrong. */
export interface StateDivergence {
  readonly peer: NodeId;
  /** After this entry. */
  readonly index: LogIndex;
  /** entries: what was applied, or what came of it. rows: what the state store holds. */
  readonly what: "entries" | "rows";
}

/** A snapshot that was sent to a peer (undefined: as a backup), or fetched from one. */
export interface SnapshotMoved {
  readonly direction: "sent" | "fetched";
  readonly peer: NodeId | undefined;
  /** Its last entry. */
  readonly index: LogIndex;
  readonly bytes: number;
  readonly durationMs: number;
  /** Why it came to nothing, in a sentence; undefined: all of it was sent, or is in force here. */
  readonly failure: string | undefined;
}

/** A change of the membership, or of the leader, that this leader has begun on request. */
export interface BegunMemberChange {
  /** replace: a silent store is removed for a new one with its id. expire: a silent learner is removed. */
  readonly action: ChangeMembersRequest["kind"] | "replace" | "expire";
  readonly nodeId: NodeId;
  /** Of a node that is added; else "". */
  readonly address: string;
  /** undefined: a node wanted it by itself. */
  readonly by: Asker | undefined;
}

/** What the replica reports as it goes; telemetry counts and logs it, the replica does neither. */
export interface ReplicaObserver {
  transition(transition: Transition): void;
  /** The leader packed one entry. */
  entryPacked(packed: { readonly index: number; readonly commands: number; readonly bytes: number }): void;
  /** One synced write of the log ended. */
  logWritten(write: { readonly entries: number; readonly bytes: number; readonly durationMs: number }): void;
  entryApplied(applied: { readonly index: LogIndex; readonly commands: number }): void;
  checkpointWritten(checkpoint: { readonly bytes: number; readonly durationMs: number }): void;
  /** The log on disk begins after this entry now. */
  logCut(cut: { readonly baseIndex: LogIndex; readonly entries: number }): void;
  snapshotMoved(moved: SnapshotMoved): void;
  /** Called once per peer and kind, and again if it recurs. */
  stateDiverged(divergence: StateDivergence): void;
  /** Something an operator should read, in a sentence. */
  notice(level: "info" | "warn" | "error", message: string, details?: Readonly<Record<string, unknown>>): void;
}
