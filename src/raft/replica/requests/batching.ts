// When the leader builds its next entry. An entry costs as much CPU time as a dozen draws, whatever its size.

import type { Timer, Timers } from "../../../lib/clock.js";
import type { LogIndex } from "../../core/types.js";

/** The event loop turns to wait for callers' next requests. By then their sockets have been read. */
const TURNS_MAX = 5;
/** The longest wait for more callers, however few turns have passed. */
const WAIT_MAX_MS = 2;

/**
 * Callers often send their next request right after a response, so the leader waits briefly for those requests. A single
 * caller never waits.
 */
export class BatchWindow {
  #expected = 0;
  #turnsLeft = 0;
  #until = Number.NEGATIVE_INFINITY;

  /** @param now monotonic ms */
  answered(callers: number, now: number): void {
    if (callers === 0) return;
    this.#expected = callers;
    this.#turnsLeft = TURNS_MAX;
    this.#until = now + WAIT_MAX_MS;
  }

  /** Whether the next entry should wait for another turn, with `queued` commands in it so far. */
  waits(queued: number, now: number): boolean {
    if (this.#turnsLeft === 0) return false;
    this.#turnsLeft = queued >= this.#expected || now >= this.#until ? 0 : this.#turnsLeft - 1;
    return this.#turnsLeft > 0;
  }
}

/** Timers are rounded up to whole milliseconds, so entries are about 5 ms apart. */
const INTERVAL_MS = 4.5;
/** An entry with this many commands is worth its cost at once. */
const ENOUGH_COMMANDS = 16;

/**
 * Spaces out small entries while callers overlap: while commands arrive before the previous entry has committed. A caller
 * with one request at a time never overlaps. Nor does a wait help callers in a loop once all are back, so that ends it.
 */
export class Pacer {
  readonly #timers: Timers;
  readonly #wake: () => void;
  #packedAt = Number.NEGATIVE_INFINITY;
  /** The previous entry, until it has committed. */
  #uncommitted: { readonly index: LogIndex; readonly commands: number } | undefined;
  #enough = 0;
  #timer: Timer | undefined;

  constructor(timers: Timers, wake: () => void) {
    this.#timers = timers;
    this.#wake = wake;
  }

  /** How many queued commands end the wait. */
  get enough(): number {
    return this.#enough;
  }

  /** @param now monotonic ms */
  packed(entry: { readonly index: LogIndex; readonly commands: number }, now: number): void {
    this.cancel();
    this.#packedAt = now;
    this.#uncommitted = entry;
    this.#enough = ENOUGH_COMMANDS;
  }

  /** Called in each of the leader's turns, before it answers any caller. */
  observe(commitIndex: LogIndex, queued: number): void {
    if (this.#uncommitted === undefined || commitIndex < this.#uncommitted.index) return;
    this.#enough = queued === 0 ? 0 : Math.min(ENOUGH_COMMANDS, queued + this.#uncommitted.commands);
    this.#uncommitted = undefined;
  }

  /** Whether the next entry should wait, with `queued` commands in it so far. If so, a turn follows when the time is up. */
  waits(queued: number, now: number): boolean {
    const leftMs = this.#packedAt + INTERVAL_MS - now;
    if (queued === 0 || queued >= this.#enough || leftMs <= 0) return false;
    this.#timer ??= this.#timers.after(leftMs, () => {
      this.cancel();
      this.#wake();
    });
    return true;
  }

  /** Ends the wait. */
  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#packedAt = Number.NEGATIVE_INFINITY;
  }
}
