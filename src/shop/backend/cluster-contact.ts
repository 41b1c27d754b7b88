import type { Clock } from "../../raft/replica/ports.js";

const ASKED_EVERY_MS = 500;
const ANSWER_MS = 1000;
/** A node that has just started takes longer to find the others. */
const FIRST_ANSWER_MS = 5000;
/** An election takes less, and a store that waits for one is not cut off. */
const SILENCE_MS = 2000;

interface ContactOptions {
  /** Resolves when this node has everything that was committed before the call. @throws when no leader answers in time */
  readonly catchUp: (deadlineMs: number) => Promise<void>;
  readonly clock: Clock;
  /** Awaited after each response from the cluster. Must not throw. */
  readonly heard: () => Promise<void>;
}

/** Tracks whether a store's node reaches its cluster, and how stale its state may be. */
export class ClusterContact {
  readonly #options: ContactOptions;
  /** The monotonic time of the last response; undefined before the first. */
  #heardAt: number | undefined;
  /** The state has everything committed by this time, in ms since the epoch; 0 before the first response. */
  #asOf = 0;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  #asking: Promise<unknown> = Promise.resolve();
  #tried: Promise<unknown> = Promise.resolve();

  constructor(options: ContactOptions) {
    this.#options = options;
  }

  start(): void {
    this.#tried = this.ask(FIRST_ANSWER_MS);
    this.#asking = this.#tried.then(() => this.#askAgain());
  }

  /** Resolves at the cluster's first response, or when that is overdue. */
  get tried(): Promise<unknown> {
    return this.#tried;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#asking;
  }

  get asOf(): number {
    return this.#asOf;
  }

  get isConnected(): boolean {
    return this.#heardAt !== undefined && this.#options.clock.monotonic() - this.#heardAt < SILENCE_MS;
  }

  /** @returns whether the cluster answered */
  async ask(withinMs = ANSWER_MS): Promise<boolean> {
    const { catchUp, clock } = this.#options;
    const [asked, askedAt] = [clock.wall(), clock.monotonic()];
    try {
      await catchUp(withinMs);
    } catch {
      return false;
    }
    this.#asOf = Math.max(this.#asOf, asked);
    this.#heardAt = Math.max(this.#heardAt ?? 0, askedAt);
    return true;
  }

  async #askAgain(): Promise<void> {
    if (await this.ask()) await this.#options.heard();
    if (this.#isStopped) return;
    this.#timer = setTimeout(() => {
      this.#asking = this.#askAgain();
    }, ASKED_EVERY_MS);
  }
}
