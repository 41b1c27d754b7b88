import { LaunchError } from "./errors.js";

/** The pauses before each retry of a node that failed to start. */
const pausesMsDefault: readonly number[] = [500, 1000, 2000, 4000, 8000];

export interface SupervisorOptions {
  /** Restarts a node. Resolves when it serves, and rejects with LaunchError if it exits first or takes too long. */
  readonly restart: (id: number) => Promise<void>;
  /** Whether the node should be running but isn't. */
  readonly isMissing: (id: number) => boolean;
  /** Called when a node that was serving exits and is restarted. `how` is the rest of a sentence about the node. */
  readonly onRestart: (id: number, how: string) => void;
  /** Called when a node serves again after more than one attempt. */
  readonly onRecovered: (id: number) => void;
  /** Called when a node has exited at each of `starts` attempts and is no longer restarted. */
  readonly onGivenUp: (id: number, how: string, starts: number) => void;
  readonly pausesMs?: readonly number[];
}

/** Restarts nodes that exit unexpectedly, with growing pauses, and gives up on one that never serves. */
export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #pausesMs: readonly number[];
  /** Attempts since each node last served. */
  readonly #starts = new Map<number, number>();
  readonly #pauses = new Map<number, NodeJS.Timeout>();
  /** Nodes that are being added or removed, and which of them have exited meanwhile. */
  readonly #holds = new Set<{ readonly concerns: (id: number) => boolean; readonly ended: Set<number> }>();
  #isStopped = false;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#pausesMs = options.pausesMs ?? pausesMsDefault;
  }

  /** Whether a node is being started again, or about to be. */
  get isBusy(): boolean {
    return this.#starts.size > 0;
  }

  /** Call this when a node exits unexpectedly. */
  ended(id: number, how: string): void {
    if (this.#isStopped) return;
    const holds = [...this.#holds].filter(({ concerns }) => concerns(id));
    for (const hold of holds) hold.ended.add(id);
    if (holds.length > 0) return;
    const starts = this.#starts.get(id) ?? 0;
    const pauseMs = this.#pausesMs[starts];
    if (pauseMs === undefined) {
      this.#starts.delete(id);
      this.#options.onGivenUp(id, how, starts);
      return;
    }
    if (starts === 0) this.#options.onRestart(id, how);
    this.#startIn(pauseMs, id, starts + 1);
  }

  /** Schedules a restart without reporting the exit, for a node whose exit the caller has already dealt with. */
  retry(id: number): void {
    const [pauseMs] = this.#pausesMs;
    if (!this.#isStopped && pauseMs !== undefined) this.#startIn(pauseMs, id, 1);
  }

  /** Suspends restarts of these nodes while `work` adds or removes them. */
  async hold<Result>(concerns: (id: number) => boolean, work: () => Promise<Result>): Promise<Result> {
    const hold = { concerns, ended: new Set([...this.#pauses.keys()].filter((id) => concerns(id))) };
    for (const id of hold.ended) this.#forget(id);
    this.#holds.add(hold);
    try {
      return await work();
    } finally {
      this.#holds.delete(hold);
      for (const id of hold.ended) this.retry(id);
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const id of this.#pauses.keys()) this.#forget(id);
  }

  #forget(id: number): void {
    clearTimeout(this.#pauses.get(id));
    this.#pauses.delete(id);
    this.#starts.delete(id);
  }

  #startIn(pauseMs: number, id: number, starts: number): void {
    this.#starts.set(id, starts);
    const start = (): void => {
      this.#pauses.delete(id);
      if (this.#options.isMissing(id)) void this.#start(id, starts);
      else this.#starts.delete(id);
    };
    this.#pauses.set(id, setTimeout(start, pauseMs));
  }

  async #start(id: number, starts: number): Promise<void> {
    try {
      await this.#options.restart(id);
      this.#starts.delete(id);
      if (starts > 1) this.#options.onRecovered(id);
    } catch (error) {
      // If it has exited, `ended` was called. If it is only slow, it may still become ready.
      if (!(error instanceof LaunchError)) this.ended(id, `cannot be started: ${String(error)}`);
    }
  }
}
