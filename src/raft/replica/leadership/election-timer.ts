import type { RaftCore } from "../../core/raft.js";
import type { Term } from "../../core/types.js";
import type { Clock, ReplicaObserver, Timer, Timers } from "../ports.js";

interface ElectionTimerOptions {
  readonly timers: Timers;
  readonly clock: Clock;
  readonly observer: ReplicaObserver;
  /** A timer that fires later than this indicates a stall. */
  readonly latenessMaxMs: number;
  /** Requests a turn, which ticks the core. */
  readonly due: () => void;
}

/**
 * Ticks the core at its deadline. After a stall, buffered input is read first, so that this node's own pause doesn't
 * start an election. A silence is only excused once, so a node whose timers are always late still notices a dead
 * leader.
 */
export class ElectionTimer {
  readonly #options: ElectionTimerOptions;
  #timer: Timer | undefined;
  #dueAt = Number.POSITIVE_INFINITY;
  /** The core's newest deadline: the timer may be armed for an earlier one. */
  #deadline = Number.POSITIVE_INFINITY;
  #isDue = false;
  /** When the read before the tick began. */
  #readSince = 0;
  #hasReadAgain = false;
  #stalled = false;
  /** The silence that was last excused: its term and its start. */
  #excused: { readonly term: Term; readonly since: number } | undefined;

  constructor(options: ElectionTimerOptions) {
    this.#options = options;
  }

  /** Ticks the core if its time has come. */
  tick(core: RaftCore, now: number): void {
    if (!this.#isDue) return;
    this.#isDue = false;
    if (now - this.#readSince > this.#options.latenessMaxMs && !this.#hasReadAgain) {
      // The stall began after the read, so read again. Only once, or a loop that is always slow would never tick.
      this.#hasReadAgain = true;
      this.#stalled = true;
      this.#readThenTick(0);
      return;
    }
    this.#hasReadAgain = false;
    if (this.#stalled) this.#excuse(core, now);
    this.#stalled = false;
    core.tick(now);
  }

  #excuse(core: RaftCore, now: number): void {
    const { term, leaderHeardAt: since } = core.state;
    if (this.#excused?.term === term && this.#excused.since === since) return;
    this.#excused = { term, since };
    core.resume(now);
  }

  /** An armed timer may fire early, and is armed again then; only a deadline that came nearer needs a new one at once. */
  arm(dueAt: number): void {
    this.#deadline = dueAt;
    if (this.#timer !== undefined && this.#dueAt <= dueAt) return;
    this.#timer?.cancel();
    this.#dueAt = dueAt;
    const delay = Math.max(0, dueAt - this.#options.clock.monotonic());
    this.#timer = this.#options.timers.after(delay, () => {
      this.#timer = undefined;
      this.#fired(dueAt);
    });
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #fired(dueAt: number): void {
    const now = this.#options.clock.monotonic();
    const lateMs = now - dueAt;
    if (this.#deadline > now && lateMs <= this.#options.latenessMaxMs) this.arm(this.#deadline);
    else this.#readThenTick(lateMs);
  }

  /**
   * Reads input twice before ticking, because the first round may unblock more. It always does, since a stall may have
   * ended just as the timer fired.
   */
  #readThenTick(lateMs: number): void {
    this.#readSince = this.#options.clock.monotonic();
    this.#options.timers.afterInput(() => this.#options.timers.afterInput(() => this.#believe(lateMs)));
  }

  #believe(lateMs: number): void {
    this.#isDue = true;
    if (lateMs > this.#options.latenessMaxMs) {
      this.#stalled = true;
      this.#options.observer.notice("warn", "The event loop stood still.", { lateMs: Math.round(lateMs) });
    }
    this.#options.due();
  }
}
