import type { Timers } from "../../lib/clock.js";
import { asError } from "../../lib/thrown.js";
import type { ReplicatedState } from "../state-machine/replicated-state.js";
import type { FlowControl } from "./flow/flow-control.js";
import { LIMITS, type ReplicaOptions, type ReplicaPorts } from "./options.js";
import type { Gate } from "./requests/gate.js";
import { RepeatingTimer } from "./timers.js";

export const STOPPING = "The node is shutting down.";

/** The objects that all parts of the replica share (membership, health, requests, storage and snapshots). */
export interface ReplicaContext {
  readonly options: ReplicaOptions;
  readonly ports: ReplicaPorts & { readonly transport: FlowControl };
  readonly replicated: ReplicatedState;
  readonly lifecycle: Lifecycle;
  readonly scheduler: Scheduler;
  readonly gate: Gate;
}

/** The replica's phases: serving, draining, and stopped or failed. It ends once, and sends nothing afterwards. */
export class Lifecycle {
  readonly #silence: () => void;
  readonly #fatal: (failure: Error) => void;
  #phase: "serving" | "draining" | "stopped" = "serving";
  #hasFailed = false;
  #isStopping = false;
  #stopping: Promise<void> | undefined;
  #ended: (() => void) | undefined;

  constructor(options: {
    /** Cancels timers and fails all pending work at once. */
    readonly silence: () => void;
    /** Called once, when the process must exit. */
    readonly fatal: (failure: Error) => void;
  }) {
    this.#silence = options.silence;
    this.#fatal = options.fatal;
  }

  /** Whether new commands are accepted. */
  get isServing(): boolean {
    return this.#phase === "serving";
  }

  get isStopped(): boolean {
    return this.#phase === "stopped";
  }

  /** The node is stopping or has stopped. */
  get isStopping(): boolean {
    return this.#isStopping || this.isStopped;
  }

  /** Stops accepting commands. Pending ones still complete. */
  drain(): void {
    if (this.#phase === "serving") this.#phase = "draining";
  }

  /** Stops after `lastWork` completes or fails. A second call joins the first. */
  stop(lastWork: (done: () => void) => void): Promise<void> {
    if (this.isStopped) return Promise.resolve();
    this.#isStopping = true;
    this.#stopping ??= new Promise((resolve) => {
      this.#ended = resolve;
      lastWork(() => this.#end());
    });
    return this.#stopping;
  }

  #end(): void {
    if (this.isStopped) return;
    this.#phase = "stopped";
    // A waiter's callback may throw. That must not hide the stop or the failure.
    try {
      this.#silence();
    } finally {
      this.#ended?.();
    }
  }

  /**
   * Runs `run`, and stops the replica at once if it throws. The exception may have left an entry half applied, so no
   * other code may run or send anything first.
   */
  runOrFail(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.fail(asError(error));
    }
  }

  fail(failure: Error): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    try {
      this.#end();
    } finally {
      this.#fatal(failure);
    }
  }
}

/** Decides when the replica works: a turn after each round of input, and housekeeping on a timer. */
export class Scheduler {
  readonly housekeeping: RepeatingTimer;
  /** Requests a turn. All input that is ready now is handled in the same one. */
  readonly wake: () => void;

  constructor(timers: Timers, lifecycle: Lifecycle, work: { turn(): void; maintain(): void }) {
    const { housekeepingMs: intervalMs, idleHousekeepingMs: idleIntervalMs } = LIMITS;
    const run = () => lifecycle.runOrFail(work.maintain);
    this.housekeeping = new RepeatingTimer({ timers, intervalMs, idleIntervalMs, run });
    let isScheduled = false;
    const turn = () => {
      isScheduled = false;
      if (!lifecycle.isStopped) lifecycle.runOrFail(work.turn);
    };
    this.wake = () => {
      if (isScheduled || lifecycle.isStopped) return;
      isScheduled = true;
      timers.afterInput(turn);
    };
  }
}
