import type { Timer } from "../../../src/lib/clock.js";
import { sourceOf } from "../../cluster/harness/wait.js";

/** The kind of an event. After a pause, timers run first, then input. */
export type EventKind = "timer" | "input" | "world";

/** Whose event it is: it takes place in the life that it was meant for, or not at all. */
export interface EventOwner {
  readonly life: number;
  /** Runs the event now, or when its owner goes on. Returns whether it ran. */
  offer(event: SimulatedEvent): boolean;
}

/** Something that will happen. At most one node notices it, in the life it was meant for. */
export interface SimulatedEvent {
  readonly atMs: number;
  readonly order: number;
  readonly kind: EventKind;
  readonly node: EventOwner | undefined;
  readonly life: number;
  readonly run: () => void;
  cancelled: boolean;
  /** The request of a leader that it brings, if any, and whether the stream that it came on still stands. */
  heartbeat: { readonly term: number; readonly stream: { readonly open: boolean } } | undefined;
}

/** Time that passes only when something is due: events in order of time, then of being scheduled. */
export class EventQueue {
  readonly #heap: SimulatedEvent[] = [];
  #nowMs = 0;
  #order = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  get nextAtMs(): number {
    return this.#heap[0]?.atMs ?? Number.POSITIVE_INFINITY;
  }

  schedule(delayMs: number, kind: EventKind, node: EventOwner | undefined, run: () => void): SimulatedEvent {
    const atMs = this.#nowMs + Math.max(0, delayMs);
    const life = node === undefined ? 0 : node.life;
    const event: SimulatedEvent = {
      atMs,
      order: this.#order++,
      kind,
      node,
      life,
      run,
      cancelled: false,
      heartbeat: undefined,
    };
    this.#push(event);
    return event;
  }

  /** A timer that belongs to no node, so no crash or pause affects it. */
  after(delayMs: number, run: () => void): Timer {
    return timerOf(this.schedule(delayMs, "world", undefined, run));
  }

  /** Runs the next event, unless it was cancelled or its node can't run it. */
  step(): SimulatedEvent | undefined {
    const event = this.take();
    if (event?.node !== undefined) event.node.offer(event);
    else if (event?.cancelled === false) event.run();
    return event;
  }

  /** Runs events until the condition holds. @throws Error if it doesn't within the limit */
  until(holds: () => boolean, limitMs = 60_000): void {
    const endMs = this.#nowMs + limitMs;
    while (!holds()) {
      if (this.nextAtMs > endMs)
        throw new Error(`timed out after ${limitMs} virtual ms, waiting for ${sourceOf(holds)}`);
      this.step();
    }
  }

  /** Runs all events that are due within this time. */
  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    while (this.nextAtMs <= endMs) this.step();
    this.advanceTo(endMs);
  }

  /** The next event, with the time set to its own unless it is late; undefined when nothing will ever happen again. */
  take(): SimulatedEvent | undefined {
    const event = this.#pop();
    if (event !== undefined) this.advanceTo(event.atMs);
    return event;
  }

  /** Nothing happens until then. */
  advanceTo(atMs: number): void {
    if (atMs > this.#nowMs) this.#nowMs = atMs;
  }

  #push(event: SimulatedEvent): void {
    const heap = this.#heap;
    let place = heap.push(event) - 1;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      const above = heap[parent] as SimulatedEvent;
      if (!isBefore(event, above)) break;
      heap[place] = above;
      place = parent;
    }
    heap[place] = event;
  }

  #pop(): SimulatedEvent | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return first;
    const { length } = heap;
    let place = 0;
    for (let child = 1; child < length; child = 2 * place + 1) {
      if (child + 1 < length && isBefore(heap[child + 1] as SimulatedEvent, heap[child] as SimulatedEvent)) child++;
      const below = heap[child] as SimulatedEvent;
      if (!isBefore(below, last)) break;
      heap[place] = below;
      place = child;
    }
    heap[place] = last;
    return first;
  }
}

export function timerOf(event: SimulatedEvent): Timer {
  return {
    cancel: () => {
      event.cancelled = true;
    },
  };
}

function isBefore(one: SimulatedEvent, other: SimulatedEvent): boolean {
  return one.atMs < other.atMs || (one.atMs === other.atMs && one.order < other.order);
}
