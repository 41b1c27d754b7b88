import { invariant } from "../../../lib/assert.js";
import type { Clock } from "../../../lib/clock.js";
import { asError } from "../../../lib/thrown.js";
import type { Configuration, LogIndex, Position } from "../../core/types.js";
import type { OwnOutcomes, ReplicatedState } from "../../state-machine/replicated-state.js";
import type { StateStore } from "../../storage/state-store.js";
import { LIMITS } from "../options.js";
import type { ReplicaObserver } from "../ports.js";
import type { EntryCache } from "./log.js";

/** The state store's last completed flush. */
export interface Flushed {
  readonly position: Position;
  /** The newest applied configuration; undefined before the first. */
  readonly configuration: Configuration | undefined;
  /** The feature level at the flush (raft/state-machine/feature-levels.ts). */
  readonly level: number;
}

export interface AppliedEntry {
  readonly index: LogIndex;
  /** The cluster's time before this entry was applied, in ms since the epoch. */
  readonly previousTime: number;
}

/** Observes the state at certain entries. */
export interface ApplyObserver {
  /**
   * Called after each entry is applied.
   * @returns whether to flush at exactly this entry
   */
  applied(entry: AppliedEntry): boolean;
  /** The state store holds exactly the state at `index`, with no flush in flight. */
  flushedAt(index: LogIndex): void;
  /** The observer has something to save, so a flush is due even if nothing was applied. */
  readonly isUnsaved: boolean;
  /** A flush is about to start. */
  flushing(): void;
}

type Observer = Pick<ReplicaObserver, "entryApplied" | "flushWritten">;

/** A partly applied entry. */
interface PartialEntry extends AppliedEntry {
  readonly steps: Generator<void, number, void>;
}

interface ApplierOptions {
  readonly replicated: ReplicatedState;
  readonly state: StateStore;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly applyObserver: ApplyObserver;
  readonly failed: (failure: Error) => void;
  /** Called when apply can continue. */
  readonly resumed: () => void;
  readonly msPerTurnMax?: number | undefined;
}

/** Applies entries that are committed and durable, and flushes the resulting state. */
export class Applier {
  readonly #options: ApplierOptions;
  readonly #msPerTurnMax: number;
  #partialEntry: PartialEntry | undefined;
  /** Set after an exception in the middle of an entry. Apply never resumes then. */
  #isBroken = false;
  /** How many queries in progress need fully applied entries. */
  #readers = 0;
  #lastFlushAt: number;
  #flushed: Flushed;
  /** Called in order once no flush is in flight. Each may start a new one. */
  readonly #afterFlush: (() => void)[] = [];
  /** A flush is due at the current index, so apply is paused until it has started. */
  #atBoundary = false;
  /** A snapshot is about to replace the state, so apply and flushes are paused. */
  #isHeld = false;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#msPerTurnMax = options.msPerTurnMax ?? LIMITS.applyMsPerTurnMax;
    this.#lastFlushAt = options.clock.monotonic();
    this.#flushed = this.#appliedState();
  }

  get appliedIndex(): LogIndex {
    return this.#options.replicated.applied.index;
  }

  get flushed(): Flushed {
    return this.#flushed;
  }

  /** The cluster id of the newest applied configuration; "" before the first. */
  get clusterId(): string {
    return this.#options.replicated.configuration?.clusterId ?? "";
  }

  #appliedState(): Flushed {
    const { applied: position, configuration, level } = this.#options.replicated;
    return { position, configuration, level };
  }

  /**
   * Applies entries up to `index` within the turn's time budget; a long entry takes several turns. Apply never passes
   * the node's own durable log. Returns whether work is left for the next turn.
   */
  applyUpTo(index: LogIndex, entries: EntryCache, own: OwnOutcomes): boolean {
    const until = this.#options.clock.monotonic() + this.#msPerTurnMax;
    if (this.#partialEntry !== undefined) {
      if (!this.#continueEntry(until)) return true;
      // Flush between the two entries, because this turn may also end in the middle of the next one.
      this.flushIfDue();
    }
    while (this.appliedIndex < index && !this.#atBoundary && !this.#isHeld) {
      const first = this.appliedIndex + 1;
      for (const entry of entries.range(first, Math.min(index, first + LIMITS.applyEntriesPerReadMax - 1))) {
        const { time: previousTime } = this.#options.replicated;
        this.#partialEntry = { index: entry.index, previousTime, steps: this.#options.replicated.applying(entry, own) };
        if (!this.#continueEntry(until)) return true;
        if (this.#atBoundary) break;
        if (this.#options.clock.monotonic() >= until) return this.appliedIndex < index;
      }
    }
    return false;
  }

  /** Continues the partly applied entry, if any. Returns false if time ran out before the entry was fully applied. */
  #continueEntry(until: number): boolean {
    if (this.#partialEntry === undefined) return true;
    const { steps, ...entry } = this.#partialEntry;
    // If a step throws, this flag stays set.
    this.#isBroken = true;
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      if (this.#readers > 0 || this.#options.clock.monotonic() < until) continue;
      this.#isBroken = false;
      return false;
    }
    this.#isBroken = false;
    this.#partialEntry = undefined;
    this.#options.observer.entryApplied({ index: entry.index, commands: step.value });
    if (this.#options.applyObserver.applied(entry)) this.#flushHere();
    return true;
  }

  /** Applies the rest of the current entry now, instead of over the next turns. Returns false if apply has failed. */
  #finish(): boolean {
    if (this.#isBroken) return false;
    try {
      return this.#continueEntry(Number.POSITIVE_INFINITY);
    } catch (error) {
      this.#options.failed(asError(error));
      return false;
    }
  }

  /** While `read` runs, no turn ends with an entry that is only partly applied. */
  async reading<Result>(read: () => Promise<Result>): Promise<Result> {
    this.#finish();
    this.#readers++;
    try {
      return await read();
    } finally {
      this.#readers--;
    }
  }

  /**
   * Flushes at exactly this entry. If another flush is in flight, apply waits for it, which is rare and takes
   * one write.
   */
  #flushHere(): void {
    const { appliedIndex } = this;
    this.#atBoundary = true;
    this.#whenNoFlush(() => {
      this.#atBoundary = false;
      this.#begin(() => {
        if (this.#flushed.position.index === appliedIndex) this.#options.applyObserver.flushedAt(appliedIndex);
      });
      this.#options.resumed();
    });
  }

  /** Flushes the state if that is due, as one synced batch. */
  flushIfDue(): void {
    const due =
      this.#options.applyObserver.isUnsaved ||
      this.#options.state.overlayBytes >= LIMITS.flushBytes ||
      this.#options.clock.monotonic() - this.#lastFlushAt >= LIMITS.flushIntervalMs;
    const isFree = this.#partialEntry === undefined && !this.#isHeld && !this.#options.state.flushing;
    if (due && isFree) this.#begin(() => {});
  }

  /**
   * `done` is called when everything applied so far is durable in the state store, and then no
   * flush is in flight.
   */
  flush(done: () => void): void {
    this.#whenNoFlush(() => this.#begin(done));
  }

  /** Pauses apply and flushes, and calls `ready` once no flush is in flight. */
  hold(ready: () => void): void {
    invariant(!this.#isHeld, "only one snapshot may be installed at a time");
    if (!this.#finish()) return;
    this.#isHeld = true;
    if (this.#options.state.flushing) this.#afterFlush.unshift(ready);
    else ready();
  }

  /** Called after a snapshot has replaced the state store's content, which counts as applied and flushed. */
  replaced(): void {
    invariant(this.#isHeld, "apply must be paused while a snapshot is installed");
    this.#flushed = this.#appliedState();
    this.#lastFlushAt = this.#options.clock.monotonic();
  }

  /** Resumes after `hold`. */
  release(): void {
    this.#isHeld = false;
    this.#runWaiting();
    this.#options.resumed();
  }

  #whenNoFlush(begin: () => void): void {
    this.#afterFlush.push(begin);
    this.#runWaiting();
  }

  #runWaiting(): void {
    while (this.#afterFlush.length > 0 && this.#finish() && !this.#isHeld && !this.#options.state.flushing) {
      this.#afterFlush.shift()?.();
    }
  }

  /** Starts a flush, unless nothing has changed since the last one. */
  #begin(done: () => void): void {
    const taken = this.#appliedState();
    if (taken.position.index === this.#flushed.position.index && !this.#options.applyObserver.isUnsaved) {
      done();
      return;
    }
    this.#options.applyObserver.flushing();
    this.#options.replicated.writeBack();
    const bytes = this.#options.state.overlayBytes;
    const startedAt = this.#options.clock.monotonic();
    this.#options.state.flush((failure) => {
      if (failure !== undefined) {
        this.#options.failed(failure);
        return;
      }
      this.#flushed = taken;
      this.#lastFlushAt = this.#options.clock.monotonic();
      this.#options.observer.flushWritten({ bytes, durationMs: this.#lastFlushAt - startedAt });
      done();
      if (this.#isHeld) this.#afterFlush.shift()?.();
      else this.#runWaiting();
    });
  }
}
