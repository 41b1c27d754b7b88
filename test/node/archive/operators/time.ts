import { setImmediate as drainMicrotasks } from "node:timers/promises";
import type { Clock, Timer } from "../../../../src/raft/replica/ports.js";
import { NOVEMBER } from "../../../sequence/world.js";

interface Due {
  readonly atMs: number;
  readonly callback: () => void;
}

/** The clock of all machines. It stands still while a command runs. */
export class Time implements Clock {
  readonly #timers = new Set<Due>();
  #nowMs = 0;

  monotonic(): number {
    return this.#nowMs;
  }

  wall(): number {
    return NOVEMBER + this.#nowMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    const due = { atMs: this.#nowMs + Math.ceil(delayMs), callback };
    this.#timers.add(due);
    return { cancel: () => void this.#timers.delete(due) };
  }

  /** Runs each timer at its time, and all promises that it settles. */
  async pass(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    await drainMicrotasks();
    for (let due = this.#next(); due !== undefined && due.atMs <= endMs; due = this.#next()) {
      this.#timers.delete(due);
      this.#nowMs = Math.max(this.#nowMs, due.atMs);
      due.callback();
      await drainMicrotasks();
    }
    this.#nowMs = endMs;
  }

  /** Lets a long, idle time pass without running each tick: timers fire late, and then normally for a few seconds. */
  async skip(ms: number): Promise<void> {
    await this.pass(1000);
    this.#nowMs += ms;
    await this.pass(3000);
  }

  #next(): Due | undefined {
    let next: Due | undefined;
    for (const due of this.#timers) if (next === undefined || due.atMs < next.atMs) next = due;
    return next;
  }
}
