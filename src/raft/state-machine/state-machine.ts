import type { LogIndex } from "../core/types.js";
import type { CommandFailure } from "./command-failure.js";
import type { Steps } from "./steps.js";

/** Where a command stands in the log, and its entry's time. */
export interface CommandPlace {
  readonly index: LogIndex;
  /** 0-based place among all commands of the entry. */
  readonly ordinal: number;
  /** The entry's, in milliseconds since the epoch: never less than that of an earlier one, but where a command set it back. */
  readonly time: number;
}

/** All that apply knows beside the command and the state: no other clock, and no other version. */
export interface CommandContext extends CommandPlace {
  /** What the cluster goes by at this entry: apply decides by it (feature-levels.ts). */
  readonly level: number;
  /** As `time`, without what it was set back by, so that it never goes back: what lasts for a while ends by it. */
  readonly steadyTime: number;
  /** What the leader's clock said: less than `time` while the cluster's time is ahead of it. */
  readonly stamp: number;
  /** The outputs of the parts before this one (Judgement), in their order; absent: the command has one part. */
  readonly earlierOutputs?: readonly string[];
}

export interface Applied {
  /** For the waiter at the command's origin; opaque to the replica. */
  readonly result: unknown;
  /** The compact form for the journal; never empty. */
  readonly record: Uint8Array;
  /** Of a command that sets the cluster's time back: what it goes on from in the next entry. At most the time of this one. */
  readonly nextTime?: number;
}

/** What one machine is asked for. */
export interface CommandPart {
  readonly machine: number;
  readonly payload: Uint8Array;
}

/** What a part of a command would come to; nothing of it has happened (transaction.ts). */
export interface PrepareResult {
  /** A repeat of an earlier command comes to what that one came to, whatever the other parts say. */
  readonly verdict: "acts" | "refuses" | "repeats";
  /** For the machines of the other parts, who know no more of it: what it hands out (`SG000001`), or why it refuses. */
  readonly output: string;
}

/** Who sent a command, as far as it matters whether it is carried out. */
export interface Sender {
  readonly principal: string;
  readonly keyId?: string | undefined;
}

/**
 * Why nothing of a sender is carried out (any more), in a sentence; undefined: it is. The node that took the command may not have
 * known yet. Deterministic, like all that apply asks.
 * @param steadyTime the entry's
 */
export type SenderCheck = (sender: Sender, steadyTime: number) => string | undefined;

/** Rows of the state from `gte` on and before `lt`. */
export interface RowRange {
  readonly gte: string;
  readonly lt: string;
}

/**
 * A replicated state machine: that of sequences, or one of a plugin (node/plugins/plugin.ts).
 *
 * `apply` is deterministic and synchronous: the same commands in the same order give the same
 * state and the same records on every node. No clock, randomness, locale, time-zone data,
 * environment. A domain refusal is a result, not an exception; an exception ends the process.
 */
export interface Machine {
  /** The number that tags its commands in the log; 1 or more, for ever. */
  readonly id: number;
  readonly name: string;
  apply(payload: Uint8Array, context: CommandContext): Applied;
  /** As `apply`, for a machine whose commands may take long: it pauses where others may read its rows. */
  applying?(payload: Uint8Array, context: CommandContext): Steps<Applied>;
  /**
   * What `apply` would come to here and now; changes nothing. A machine without it takes part in no command of several parts.
   */
  prepare?(payload: Uint8Array, context: CommandContext): PrepareResult;
  /**
   * The command was refused for another part's sake, so this one changes nothing, save that a machine may keep the refusal under
   * the command's idempotency key. Without it, or undefined: nothing is kept.
   * @param why in the other part's words
   */
  abort?(payload: Uint8Array, context: CommandContext, why: string): Applied | undefined;
  /**
   * Names a command for the record of its failure, such as "draw INV". Without this method, or if it returns undefined
   * because this version can't read the command, an exception in the rules ends the node.
   */
  describe?(payload: Uint8Array): string | undefined;
  /** A command of any machine failed. @param error undefined if the entry is being applied again, after a rollback */
  commandFailed?(failure: CommandFailure, error: Error | undefined): void;
  /** All commands of an entry were applied: what is made once for an entry is made now. */
  endEntry?(): void;
  /** Puts everything that apply changed and that is still only in caches into the state store. */
  flush(): void;
  /** The store's content was replaced (a snapshot was installed): drops everything that was read from it. */
  reload(): void;
  /**
   * The very result that `apply` returned, rebuilt from what the journal keeps of the command; at
   * any later time, whatever was applied since.
   * @param record of that command, as `apply` returned it
   * @param place of that command
   */
  outcomeOf(payload: Uint8Array, record: Uint8Array, place: CommandPlace): unknown;
  /** Rows that may differ between nodes at one index without any harm: comparisons leave them out. */
  readonly localRanges: readonly RowRange[];
}
