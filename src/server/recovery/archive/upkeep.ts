import { Backoff } from "./backoff.js";
import type { ArchiveGate } from "./gate.js";
import { isDrill, markLineage } from "./histories.js";
import { describeFailure, markResumed, prune } from "./layout.js";
import type { Lookout } from "./lookout.js";
import type { Writer, WriterOptions } from "./writer.js";

interface UpkeepOptions extends Pick<WriterOptions, "target" | "clock" | "notice" | "limits" | "mayWrite"> {
  readonly keepMs: number;
  readonly gate: ArchiveGate;
  /** The backoff after a failed read or write. */
  readonly steps: Pick<Backoff, "failure">;
  readonly lookout: Pick<Lookout, "hasNews">;
  readonly hasResumed: () => boolean;
  readonly writer: () => Writer | undefined;
  readonly isStopped: () => boolean;
  readonly succeeded: (attempts: Backoff) => void;
}

/** Keeps the archive in order while this node writes it: checks that it can be restored, and deletes old objects. */
export class Upkeep {
  readonly #options: UpkeepOptions;
  readonly #gate: ArchiveGate;
  /** The backoff after a failed integrity check. */
  readonly checks: Backoff;
  /** The integrity check and the pruning that are in progress. They run independently of each other and of writes. */
  checkWork: Promise<void> | undefined;
  #pruneWork: Promise<void> | undefined;
  /** When the leader last did its periodic check of older objects and deleted expired ones, in monotonic ms. */
  #upkeepAt = 0;
  /** The catalog that lacked the `resumed` marker when this node last wrote it. */
  #markedAfter: ArchiveGate["seen"];
  /** The last damage that was found; `at` is in monotonic ms. */
  damage: { readonly message: string; readonly at: number } | undefined;

  constructor(options: UpkeepOptions) {
    this.#options = options;
    this.#gate = options.gate;
    this.checks = new Backoff(options.clock, options.limits.retryMs);
  }

  /** Call this when a new writer has taken over. */
  begin(): void {
    this.#upkeepAt = this.#options.clock.monotonic();
    this.#prune();
  }

  /** Records in the archive which clusters this one was restored from, unless the last catalog already shows that. */
  markLineage(): Promise<void> {
    return markLineage(this.#options.target, this.#gate.history, this.#gate.seen?.catalog.clusters ?? []);
  }

  /** Tells the clusters that this one follows to stop, once it has resumed draws. A drill never does. */
  async markResumption(): Promise<void> {
    const { target, hasResumed } = this.#options;
    const { seen, own } = this.#gate;
    if (own?.hasResumed === true || this.#markedAfter === seen || !hasResumed()) return;
    const { clusterId } = this.#gate.history;
    if (!isDrill(clusterId)) await markResumed(target, clusterId);
    this.#markedAfter = seen;
  }

  checkIfDue(): void {
    const { retryMs, upkeepIntervalMs, checkPauseMaxMs } = this.#options.limits;
    const writer = this.#options.writer();
    if (writer === undefined || !this.#options.mayWrite() || this.checkWork !== undefined || !this.checks.isDue) return;
    const now = this.#options.clock.monotonic();
    const age = now - this.#gate.requestedAt;
    const isUpkeep = now - this.#upkeepAt >= upkeepIntervalMs;
    // After damage, check again at doubling intervals. An idle leader writes nothing, so it has no other way to notice
    // that its share was mounted again.
    const isFollowUp = this.damage !== undefined && age >= this.#gate.requestedAt - this.damage.at;
    const isSuspect = (writer.isSuspect || isFollowUp) && this.#options.steps.failure === "" && age >= retryMs;
    if (!isUpkeep && !isSuspect && !this.#options.lookout.hasNews && this.checks.failure === "") return;
    if (isUpkeep) this.#upkeepAt = now;
    this.checkWork = this.check(writer, isUpkeep)
      .then(
        () => this.#options.succeeded(this.checks),
        (error: unknown) => {
          if (this.#options.writer() === writer) this.checks.fail(describeFailure(error), checkPauseMaxMs);
        },
      )
      .finally(() => {
        this.checkWork = undefined;
        this.#gate.update();
      });
  }

  async check(writer: Writer, isUpkeep: boolean): Promise<void> {
    const read = async () => {
      const catalog = await this.#gate.read(this.#options.writer());
      this.#gate.update();
      if (this.#options.mayWrite()) await this.markLineage();
      return catalog;
    };
    await writer.check(read, { revisits: isUpkeep });
    if (isUpkeep) this.#prune();
  }

  damaged(what: string): void {
    const { target, clock, notice } = this.#options;
    const time = new Date(clock.wall()).toISOString();
    const message = `At ${time}, the archive ${target.name} was found to need a new full backup: ${what}.`;
    this.damage = { message, at: clock.monotonic() };
    notice("error", message);
  }

  #prune(): void {
    const { target, keepMs, clock, notice } = this.#options;
    const own = this.#gate.own;
    if (own === undefined || !this.#options.mayWrite() || this.#options.writer()?.isRestorable !== true) return;
    this.#pruneWork ??= prune(target, own, { keepMs, now: clock.wall() })
      .catch((error: unknown) => {
        if (this.#options.isStopped()) return;
        notice("warn", `Old objects in the archive ${target.name} can't be deleted (${describeFailure(error)}).`);
      })
      .finally(() => {
        this.#pruneWork = undefined;
      });
  }
}
