import type { LogIndex } from "../core/types.js";
import type { CommandFailure } from "./command-failure.js";

/** A command's position in the log, and its entry's time. */
export interface CommandPlace {
  readonly index: LogIndex;
  /** 0-based position among all commands of the entry. */
  readonly ordinal: number;
  /** The entry's time in ms since the epoch. It never decreases, unless a command set it back. */
  readonly time: number;
}

/** Everything that apply knows beside the command and the state. It has no other clock or version. */
export interface CommandContext extends CommandPlace {
  /** The cluster's level at this entry, which selects apply's rules (feature-levels.ts). */
  readonly level: number;
  /** Like `time`, but it never goes back. Idempotency keys, stock holds and reservations expire by it. */
  readonly steadyTime: number;
  /**
   * The timestamp that the leader gave the entry. It is less than `time` if an earlier entry had a later one.
   */
  readonly stamp: number;
  /** The outputs of a transaction's earlier parts, in order (PrepareResult); absent outside a transaction. */
  readonly earlierOutputs?: readonly string[];
}

export interface Applied {
  /** Returned to the caller on the node that submitted the command. The replica doesn't inspect it. */
  readonly result: unknown;
  /** The compact form for the journal; never empty. */
  readonly record: Uint8Array;
  /** Sets the cluster's time back to this, from the next entry on. It may not be later than this entry's time. */
  readonly nextTime?: number;
}

/** One machine's part of a command. */
export interface CommandPart {
  readonly machine: number;
  readonly payload: Uint8Array;
}

/** The planned result of one part of a transaction (transaction.ts). Nothing has been applied yet. */
export interface PrepareResult {
  /** "repeats" means a retry, which gets its first result whatever the other parts say. */
  readonly verdict: "acts" | "refuses" | "repeats";
  /** The only thing that other parts learn about this one: what it issues (`SG000001`), or why it refuses. */
  readonly output: string;
}

/** A range of row keys, from `gte` inclusive to `lt` exclusive. */
export interface RowRange {
  readonly gte: string;
  readonly lt: string;
}

/**
 * A replicated state machine. ../README.md has an example.
 *
 * `apply` is deterministic and synchronous: the same commands in the same order give the same state and records on every
 * node. It uses no clock, randomness, locale, time zone data or environment. A rejection is a result. An exception is a
 * bug. It fails the command if `describe` can name it (command-failure.ts), and otherwise stops the node.
 */
export interface Machine {
  /** Tags the machine's commands in the log. It is 1 or more, and must never change. */
  readonly id: number;
  readonly name: string;
  apply(payload: Uint8Array, context: CommandContext): Applied;
  /** Like `apply`, for commands that may take long. It pauses at points where its rows may be read. */
  applying?(payload: Uint8Array, context: CommandContext): Steps<Applied>;
  /** Plans a command without changing anything. A machine needs this to take part in transactions. */
  prepare?(payload: Uint8Array, context: CommandContext): PrepareResult;
  /**
   * Called instead of `apply` if another part of the transaction refused. The machine may store that refusal under the
   * command's idempotency key; otherwise it returns undefined.
   * @param why the other part's message
   */
  abort?(payload: Uint8Array, context: CommandContext, why: string): Applied | undefined;
  /**
   * Names a command for the record of its failure, such as "draw INV". Without this method, or if it returns undefined
   * because this version can't read the command, an exception in `apply` stops the node.
   */
  describe?(payload: Uint8Array): string | undefined;
  /** A command of any machine failed. @param error undefined if the entry is being applied again, after a rollback */
  commandFailed?(failure: CommandFailure, error: Error | undefined): void;
  /** Called after an entry's last command, for work that is done once per entry. */
  endEntry?(): void;
  /**
   * The hashes that the last `endEntry` added to the machine's audit chains; "" if none. They go into the state digest,
   * because they cover data that the journal's records leave out, such as the formatted numbers.
   */
  readonly lastLinks?: string;
  /** Moves all changes that are only in caches into the state store. */
  writeBack(): void;
  /** Drops all caches, because a snapshot or a rollback replaced the store's content. */
  reload(): void;
  /** Rebuilds exactly the result that `apply` returned from the journal's record, whatever was applied since. */
  outcomeOf(payload: Uint8Array, record: Uint8Array, position: CommandPlace): unknown;
  /** Rows that may harmlessly differ between nodes at one index. Consistency checks skip them. */
  readonly localRanges: readonly RowRange[];
}

/** Long work that its caller can pause after each step. */
export type Steps<Result> = Generator<void, Result, void>;

export function runToEnd<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}
