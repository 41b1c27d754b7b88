import { invariant } from "../../../lib/assert.js";
import type { Clock } from "../../../lib/clock.js";
import type { Replica } from "../../../raft/host.js";
import type { StateStore } from "../../../raft/machine.js";
import {
  BackupReader,
  type BlockId,
  blockIdAt,
  blockIdUpTo,
  type Entry,
  type LogIndex,
} from "../../../raft/offline.js";
import { Backoff } from "./backoff.js";
import { FullBackupLost, Inspector } from "./inspector.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type Catalog,
  describeFailure,
  encodeSegment,
  type FullBackup,
  nameFull,
  nameSegment,
} from "./layout.js";
import type { ArchiveLimits } from "./limits.js";
import type { Store } from "./store.js";

const ENTRIES_PER_READ = 16;
/**
 * A full backup dated further than this in the future was taken with a wrong clock. Leaders' clocks differ far less.
 */
const CLOCKS_APART_MAX_MS = 600_000;

export interface WriterOptions {
  readonly nodeId: number;
  readonly target: Store;
  readonly state: Pick<StateStore, "get">;
  readonly clock: Clock;
  readonly notice: (level: "info" | "warn" | "error", message: string, details?: Record<string, unknown>) => void;
  readonly limits: ArchiveLimits;
  readonly replica: Pick<Replica, "clusterId" | "appliedIndex" | "core" | "appliedEntries" | "openSnapshot">;
  readonly term: number;
  readonly mayWrite: () => boolean;
  /** Reports what is wrong with the archive, before a full backup replaces it. */
  readonly damaged: (what: string) => void;
}

/** Writes segments and full backups for one term of a leader. It only writes what is applied, and so committed. */
export class Writer {
  readonly #options: WriterOptions;
  /** The newest block in the archive. */
  end: BlockId | undefined;
  /** The newest complete full backup. */
  full: FullBackup | undefined;
  /**
   * The archive should be checked soon. It starts as true, because a new leader doesn't know what earlier leaders left.
   */
  isSuspect = true;
  /** The archive has every entry after `base`, up to `last`; undefined: the log must start over with a full backup. */
  #run: { base: LogIndex; last: LogIndex } | undefined;
  /** Damage was found, and no full backup has been completed since. */
  #isBroken = false;
  #lastKey: string | undefined;
  #fullBytes = 0;
  #logBytes = 0;
  #fullWork: Promise<void> | undefined;
  readonly #fulls: Backoff;
  /** In monotonic ms. */
  #fullFailingSince = 0;
  /** Spaces out repairs, so that damage that keeps recurring doesn't cause back-to-back full backups. */
  readonly #repairs: Backoff;
  /** In monotonic ms. */
  #repairedAt = Number.NEGATIVE_INFINITY;
  readonly #inspector: Inspector;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#fulls = new Backoff(options.clock, options.limits.retryMs);
    this.#repairs = new Backoff(options.clock, options.limits.retryMs);
    this.#inspector = new Inspector(options);
  }

  get term(): number {
    return this.#options.term;
  }

  get isWritingFull(): boolean {
    return this.#fullWork !== undefined;
  }

  /** Why the last full backup failed; "" if it didn't. */
  get fullFailure(): string {
    return this.#fulls.failure;
  }

  /** How long full backups have been failing. */
  get fullOverdueMs(): number {
    return this.fullFailure === "" ? 0 : this.#options.clock.monotonic() - this.#fullFailingSince;
  }

  /** Whether a restore could reach `end`. */
  get isRestorable(): boolean {
    return !this.#isBroken && this.full !== undefined && this.#run !== undefined && this.#run.base <= this.full.index;
  }

  /** Continues after what earlier leaders wrote, unless its end can't be trusted. */
  async resume(own: ArchivedCluster | undefined): Promise<void> {
    const { target, replica } = this.#options;
    const full = own?.fulls.at(-1);
    this.end = own?.end;
    this.full = full;
    if (own === undefined || full === undefined) return;
    // The size only helps to decide when the next full backup is due.
    this.#fullBytes = await target.size(full.key).catch(() => 0);
    await this.#inspector.checkEnd(own, full).catch((error: unknown) => this.#repair(error));
    if (this.#isBroken) return;
    const last = own.lastSegment;
    // Continue after the last segment if this node's log still has the entries that follow it, or if that segment is
    // newer than the full backup. Otherwise continue after the full backup.
    const isInLog = last !== undefined && last.block.index >= (replica.core?.baseIndex ?? 0);
    const isUsable = last !== undefined && (isInLog || last.block.index > full.index);
    this.#run = isUsable ? { base: last.base, last: last.block.index } : { base: full.index, last: full.index };
    this.#lastKey = last?.key ?? full.key;
  }

  /**
   * Checks that what has been written so far can be restored, and otherwise makes a full backup due. Segments are
   * written meanwhile.
   */
  async check(readCatalog: () => Promise<Catalog>, options: { readonly revisits: boolean }): Promise<void> {
    const { replica, mayWrite } = this.#options;
    const { full, isRestorable } = this;
    const last = this.#run?.last ?? 0;
    this.isSuspect = false;
    const own = (await readCatalog()).clusters.find(({ id }) => id === replica.clusterId);
    // If the archive isn't restorable, a full backup is already due. Another check follows it, so skip this one.
    if (full === undefined || !isRestorable || !mayWrite()) return;
    await this.#inspector.check(own, { full, last }, options).catch((error: unknown) => {
      if (this.full === full && mayWrite()) this.#repair(error);
    });
  }

  /**
   * Reports damage, and makes a new full backup due to repair it.
   * @throws the error itself unless it is ArchiveDamaged
   */
  #repair(error: unknown): void {
    if (!(error instanceof ArchiveDamaged)) throw error;
    const { clock, limits, damaged } = this.#options;
    this.#isBroken = true;
    if (error instanceof FullBackupLost) this.full = undefined;
    // Move the base up. It is part of the next segments' names, which tells other nodes that the archived log is only
    // contiguous from here.
    if (this.#run !== undefined) this.#run.base = this.#run.last;
    if (clock.monotonic() - this.#repairedAt > 2 * limits.upkeepIntervalMs) this.#repairs.succeed();
    damaged(error.message);
  }

  /**
   * Ends the pause after a failed full backup. Called when the store is back after an outage, which probably caused
   * that failure.
   */
  hurry(): void {
    this.#fulls.hurry();
  }

  /** Writes all new entries, and starts a full backup if one is due. @returns whether it wrote anything */
  async write(): Promise<boolean> {
    const { replica } = this.#options;
    // Log compaction doesn't wait for the archive. If it has removed the next entry, start again with a full backup.
    if (this.#run !== undefined && this.#run.last < (replica.core?.baseIndex ?? 0)) this.#run = undefined;
    const isPaused = !this.#fulls.isDue || (this.#isBroken && !this.#repairs.isDue);
    if (this.#fullWork === undefined && !isPaused && this.#isFullDue()) this.#startFull();
    const goal = replica.appliedIndex;
    let hasWritten = false;
    while ((this.#run?.last ?? goal) < goal && (await this.#writeSegment())) hasWritten = true;
    return hasWritten;
  }

  /**
   * Writes the remaining entries, after the full backup if they need one. This is the writer's last chance, so it
   * ignores any backoff.
   */
  async finish(): Promise<void> {
    this.#fulls.hurry();
    this.#repairs.hurry();
    await this.write();
    if (this.isRestorable) return;
    await this.#fullWork;
    await this.write();
  }

  #startFull(): void {
    const { clock, limits } = this.#options;
    const isRepair = this.#isBroken;
    const succeeded = () => {
      this.#fulls.succeed();
      if (!isRepair) return;
      this.#isBroken = false;
      this.#repairedAt = clock.monotonic();
      // The repair succeeded, but counts as a failure for the backoff, so that the next repair has to wait longer.
      this.#repairs.fail("", limits.repairPauseMaxMs);
    };
    const failed = (error: unknown) => {
      if (this.fullFailure === "") this.#fullFailingSince = clock.monotonic();
      this.#fulls.fail(describeFailure(error), limits.fullPauseMaxMs);
    };
    this.#fullWork = this.#writeFull()
      .then(succeeded, failed)
      .finally(() => {
        this.#fullWork = undefined;
      });
  }

  #isFullDue(): boolean {
    const { clock, limits } = this.#options;
    if (this.full === undefined || !this.isRestorable) return true;
    if ((this.end?.index ?? 0) <= this.full.index) return false;
    const ageMs = clock.wall() - this.full.takenAt;
    // A backup that is dated in the future counts as old too. Otherwise its age wouldn't make the next one due until
    // the clock had passed that date.
    if (ageMs >= limits.fullAfterMs || ageMs < -CLOCKS_APART_MAX_MS) return true;
    return this.#logBytes >= Math.max(limits.fullAfterBytes, this.#fullBytes / 4);
  }

  /** @returns false if there was nothing to write */
  async #writeSegment(): Promise<boolean> {
    const { replica, state, target, mayWrite } = this.#options;
    const run = this.#run;
    if (run === undefined || !mayWrite()) return false;
    const entries = this.#entriesAfter(run.last);
    const block = entries.length === 0 ? undefined : blockIdAt(state, run.last + entries.length);
    if (block === undefined) return false;
    const { key } = nameSegment(replica.clusterId, { first: run.last + 1, base: run.base, block });
    const bytes = encodeSegment(key, entries);
    await target.write(key, [bytes]);
    run.last = block.index;
    this.#logBytes += bytes.length;
    this.#reached(block);
    await this.#probe(key);
    return true;
  }

  /**
   * Checks that the previous object still exists. If it doesn't, the share was unmounted, remounted or emptied since
   * then, which a successful write wouldn't reveal.
   */
  async #probe(written: string): Promise<void> {
    const { target } = this.#options;
    const previous = this.#lastKey;
    this.#lastKey = written;
    if (previous === undefined || target.isBucket === true) return;
    await target.size(previous).catch(() => {
      this.isSuspect = true;
      this.#inspector.forget();
    });
  }

  /** The next segment's entries. They end with a command, so an election alone writes nothing. */
  #entriesAfter(index: LogIndex): Entry[] {
    const { replica, limits } = this.#options;
    const entries: Entry[] = [];
    let bytes = 0;
    while (bytes === 0 || (bytes < limits.segmentBytes && entries.length < limits.segmentEntries)) {
      const first = index + entries.length + 1;
      const more = replica.appliedEntries(first, first + ENTRIES_PER_READ - 1);
      if (more.length === 0) break;
      for (const { body } of more) if (body.kind === "command") bytes += body.payload.length;
      entries.push(...more);
    }
    return entries.slice(0, entries.findLastIndex(({ body }) => body.kind === "command") + 1);
  }

  async #writeFull(): Promise<void> {
    const { replica, state, target, nodeId, mayWrite, notice } = this.#options;
    if (blockIdUpTo(state, replica.appliedIndex) === undefined) return;
    const backup = await BackupReader.open(replica);
    if (typeof backup === "string") throw new Error(`cannot write a full backup: ${backup}`);
    try {
      const { clusterId, position, time: takenAt } = await backup.readHeader();
      const block = blockIdUpTo(state, position.index);
      invariant(block !== undefined, "the journal must not shrink");
      const full = nameFull(clusterId, nodeId, { index: position.index, takenAt, block });
      // Segments continue from here while the backup is written, which may take minutes.
      this.#run ??= { base: full.index, last: full.index };
      const logBytes = this.#logBytes;
      const whole = async function* () {
        yield* backup.file();
        if (!mayWrite()) throw new Error("cannot write a full backup: this node's state is in doubt");
      };
      await target.write(full.key, whole());
      const { bytes } = backup;
      this.full = full;
      this.#lastKey ??= full.key;
      this.#fullBytes = bytes;
      this.#logBytes -= logBytes;
      this.#reached(block);
      notice("info", `Wrote a full backup to ${target.name}.`, { index: full.index, bytes });
    } finally {
      this.isSuspect = true;
      backup.close();
    }
  }

  /** Advances `end` to a block that was just archived, unless it is already further. */
  #reached(block: BlockId): void {
    if (block.index > (this.end?.index ?? 0)) this.end = block;
  }
}
