import { setImmediate as drainMicrotasks } from "node:timers/promises";
import type { Clock, Timer } from "../../../../src/lib/clock.js";
import { NOVEMBER } from "../../../sequence/world.js";
import { EventQueue } from "../../../simulation/engine/event-queue.js";
import { NodeTime } from "../../../simulation/engine/node-time.js";

const POLL_MS = 10;

/** The simulator's event queue, and the clock of all machines. It stands still while a command runs. */
export class Time implements Clock {
  readonly queue = new EventQueue();
  readonly #calendar = { originMs: NOVEMBER };

  /** The error of all wall clocks, relative to the true time. */
  get offsetMs(): number {
    return this.#calendar.originMs - NOVEMBER;
  }

  set offsetMs(ms: number) {
    this.#calendar.originMs = NOVEMBER + ms;
  }

  monotonic(): number {
    return this.queue.nowMs;
  }

  wall(): number {
    return this.#calendar.originMs + Math.floor(this.queue.nowMs);
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.queue.after(Math.ceil(delayMs), callback);
  }

  /** A machine's clock and event loop. */
  newMachine(): NodeTime {
    return new NodeTime(this.queue, this.#calendar);
  }

  /** Runs each event at its time, and all promises that it settles. */
  async pass(ms: number): Promise<void> {
    const { queue } = this;
    const endMs = queue.nowMs + ms;
    await drainMicrotasks();
    while (queue.nextAtMs <= endMs) {
      const event = queue.step();
      if (event === undefined || event.cancelled) continue;
      if (event.node instanceof NodeTime) event.node.runAfterInput();
      await drainMicrotasks();
    }
    queue.advanceTo(endMs);
  }

  /** @returns whether the condition held in time */
  async until(holds: () => boolean, limitMs: number): Promise<boolean> {
    for (let passed = 0; !holds() && passed < limitMs; passed += POLL_MS) await this.pass(POLL_MS);
    return holds();
  }

  /** Lets time pass until the work is done. */
  async finish<Result>(work: Promise<Result>): Promise<Result> {
    let isDone = false;
    const end = () => {
      isDone = true;
    };
    work.then(end, end);
    await this.pass(0);
    if (!(await this.until(() => isDone, 60_000))) throw new Error("a call didn't end within a minute");
    return work;
  }

  /** Lets a long, idle time pass without running each tick: timers fire late, and then normally for a few seconds. */
  async skip(ms: number): Promise<void> {
    await this.pass(1000);
    this.queue.advanceTo(this.queue.nowMs + ms);
    await this.pass(3000);
  }
}
