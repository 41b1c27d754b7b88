import type { ArchiveView } from "../../api/backend.js";
import { invariant } from "../../lib/assert.js";
import type { Entry, LogIndex } from "../../raft/core/types.js";
import type { Clock, ReplicaObserver, Timer, Timers } from "../../raft/replica/ports.js";
import type { Replica } from "../../raft/replica/replica.js";
import type { Closure } from "../../raft/replica/requests/gate.js";
import { snapshotFile } from "../../raft/storage/snapshot/file.js";
import { SnapshotDecoder } from "../../raft/storage/snapshot/stream.js";
import type { StateStore } from "../../raft/storage/state-store.js";
import { chunksOf, type SnapshotResponse } from "../../raft/transport/transport.js";
import { type History, markLineage, type RestoreRecord } from "./histories.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type ArchiveTarget,
  type Catalog,
  describeFailure,
  encodeSegment,
  type FullBackup,
  type JournalMark,
  markAt,
  markUpTo,
  nameFull,
  nameSegment,
  prune,
  readCatalog,
  readSegment,
} from "./layout.js";
import { bootstrapVeto, judge, type Verdict } from "./witness.js";

export const ARCHIVE_LIMITS = {
  /** The leader writes new entries this often. */
  writeIntervalMs: 500,
  /** How long callers of a starting node wait for the archive's response, and for the node to catch up with it. */
  holdMs: 3000,
  /** How often a node that is closed to callers checks whether it has caught up. */
  gateIntervalMs: 25,
  /** The pause between attempts while the archive keeps the node waiting, or a full backup fails. */
  retryMs: 2000,
  /** How often a follower with new entries checks the archive's progress. */
  followIntervalMs: 15_000,
  /** How often the leader checks that the archive is still there, and deletes old objects. */
  upkeepIntervalMs: 600_000,
  /** How long a stopping node waits for its last write. */
  stopMs: 3000,
  segmentBytes: 2_097_152,
  segmentEntries: 8192,
  /** A full backup follows a day with new entries, or this much log if that is also a quarter of the last backup's size. */
  fullAfterMs: 86_400_000,
  fullAfterBytes: 33_554_432,
};

const ENTRIES_PER_READ = 16;

export interface ArchiverOptions {
  readonly nodeId: number;
  readonly target: ArchiveTarget;
  readonly keepMs: number;
  readonly state: Pick<StateStore, "get">;
  /** The cluster's record of its restores and recoveries; undefined if there were none. */
  readonly restore: () => RestoreRecord | undefined;
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
  readonly notice: ReplicaObserver["notice"];
  readonly limits?: Partial<typeof ARCHIVE_LIMITS>;
}

export type ArchivedReplica = Pick<
  Replica,
  "clusterId" | "appliedIndex" | "core" | "isLeader" | "isDistrusted" | "appliedEntries" | "openSnapshot" | "setGate"
>;

/**
 * Keeps a node and its archive in step (README.md in this folder). Every node asks the archive whether it may serve,
 * and the leader writes to it. No caller ever waits for a write.
 */
export class Archiver {
  readonly #options: ArchiverOptions;
  readonly #limits: typeof ARCHIVE_LIMITS;
  #startedAt = 0;
  #replica: ArchivedReplica | undefined;
  #timer: Timer | undefined;
  #isStopped = false;
  #work: Promise<void> | undefined;
  /** The last catalog that was read, with the wall time of the request. */
  #seen: { readonly catalog: Catalog; readonly wall: number } | undefined;
  #judged: { readonly catalog: Catalog; readonly index: LogIndex; readonly verdict: Verdict } | undefined;
  /** When the verdict last changed with the applied index, in monotonic ms. */
  #progressAt = 0;
  /** When the catalog was last requested, in monotonic ms. */
  #requestedAt = Number.NEGATIVE_INFINITY;
  /** The cluster for which the archive has agreed with this node. */
  #agreedFor = "";
  /** Why the last attempt to read or write failed; "" if it didn't. */
  #failure = "";
  #logged = "";
  #writer: Writer | undefined;

  constructor(options: ArchiverOptions) {
    this.#options = options;
    this.#limits = { ...ARCHIVE_LIMITS, ...options.limits };
  }

  /** Call this before the replica starts, so that it starts closed. */
  start(replica: ArchivedReplica): void {
    this.#replica = replica;
    this.#startedAt = this.#options.clock.monotonic();
    this.#tick();
  }

  /** Writes what is left if this node was writing, but doesn't wait long for it. Call it before the replica stops. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    const flush = async () => {
      await this.#work;
      if (this.#replica?.isLeader === true) await this.#step();
      if (this.#mayWrite) await this.#writer?.finish();
    };
    await new Promise<void>((resolve) => {
      const limit = this.#options.timers.after(this.#limits.stopMs, resolve);
      const done = () => {
        limit.cancel();
        resolve();
      };
      flush().then(done, done);
    });
    this.#isStopped = true;
    this.#options.target.close();
  }

  /** How far the node must be closed to callers; undefined: not at all. */
  #closure(): Closure | undefined {
    const { target, clock } = this.#options;
    const verdict = this.#verdict();
    // Once the archive has agreed, a node is only behind it for moments, and a newcomer must not stop a running cluster.
    const hasAgreed = verdict !== undefined && this.#agreedFor === this.#replica?.clusterId;
    if (hasAgreed && verdict.kind !== "forked") return undefined;
    if (verdict?.kind === "forked" || verdict?.kind === "foreign") {
      return { scope: "writes", reason: verdict.reason, isStale: true };
    }
    const mayBeBehind = this.#seen === undefined ? this.#isAwaitingResponse : this.#seen.catalog.clusters.length > 0;
    if (!mayBeBehind) return undefined;
    const isLacking = verdict?.kind === "behind" && (this.#replica?.core?.lastIndex ?? 0) < verdict.end.index;
    const reason = isLacking ? verdict.reason : `The node has not caught up with the archive ${target.name} yet.`;
    // In a normal start this takes no longer than the election, so callers wait instead of failing.
    const isStarting = clock.monotonic() - this.#startedAt < this.#limits.holdMs;
    return isStarting ? { scope: "pause", reason } : { scope: "writes", reason, isStale: true };
  }

  /** Why this node must not help create a cluster, as a clause; "" if it may. */
  bootstrapVeto(): string {
    const { name } = this.#options.target;
    if (this.#seen !== undefined && this.#failure === "") return bootstrapVeto(this.#seen.catalog, name);
    const why = this.#failure === "" ? "has not responded yet" : `can't be read (${this.#failure})`;
    return `the archive ${name} ${why}, and it may hold numbers that a new cluster would issue again`;
  }

  status(): ArchiveView {
    const own = this.#own;
    const end = this.#writer?.end ?? own?.end;
    return {
      end: end && { index: end.index, time: end.time },
      lagMs: this.#lagMs(),
      fullBackupTime: (this.#writer?.full ?? own?.fulls.at(-1))?.takenAt,
      problem: this.#problem(),
    };
  }

  get #own(): ArchivedCluster | undefined {
    return this.#seen?.catalog.clusters.find(({ id }) => id === this.#replica?.clusterId);
  }

  get #history(): History {
    const { state, restore } = this.#options;
    const { clusterId = "", appliedIndex = 0 } = this.#replica ?? {};
    return { clusterId, appliedIndex, state, restore: restore() };
  }

  get #isAwaitingResponse(): boolean {
    return this.#failure === "" && this.#options.clock.monotonic() - this.#startedAt < this.#limits.holdMs;
  }

  /** undefined until the archive has responded and the node knows its cluster. */
  #verdict(): Verdict | undefined {
    const catalog = this.#seen?.catalog;
    const { clusterId = "", appliedIndex = 0 } = this.#replica ?? {};
    if (catalog === undefined || clusterId === "") return undefined;
    const last = this.#judged;
    const isFinal = last?.verdict.kind === "agrees" && this.#agreedFor === clusterId;
    if (last?.catalog === catalog && (isFinal || last.index === appliedIndex)) return last.verdict;
    const { target, clock } = this.#options;
    const verdict = judge(this.#history, catalog, target.name);
    if (last?.index !== appliedIndex) this.#progressAt = clock.monotonic();
    if (verdict.kind === "agrees") this.#agreedFor = clusterId;
    this.#judged = { catalog, index: appliedIndex, verdict };
    return verdict;
  }

  /** A cluster that was running before another one appeared in the archive keeps writing to its own folder. */
  get #mayWrite(): boolean {
    const kind = this.#verdict()?.kind;
    const isAgreed = kind === "agrees" || (kind === "foreign" && this.#agreedFor === this.#replica?.clusterId);
    return isAgreed && !this.#isStopped && this.#replica?.isDistrusted === false;
  }

  #problem(): string {
    const { name } = this.#options.target;
    const verdict = this.#verdict();
    const closure = this.#closure();
    if (verdict !== undefined && closure?.scope === "writes") {
      const isStuck = this.#options.clock.monotonic() - this.#progressAt >= this.#limits.holdMs;
      if (verdict.kind !== "behind" || isStuck) return closure.reason;
    }
    const failure = this.#failure || (this.#writer?.fullFailure ?? "");
    if (this.#seen === undefined && !this.#isAwaitingResponse) {
      return `The archive ${name} can't be read (${failure || "no response"}). Nothing is archived, and this node can't tell whether its disk was rolled back.`;
    }
    if (failure !== "") return `The archive ${name} can't be reached or written (${failure}).`;
    return verdict?.kind === "foreign"
      ? `${verdict.reason} This node will reject requests after its next restart.`
      : "";
  }

  /** A follower reports the lag at the time of its last look, since the leader has probably written more since. */
  #lagMs(): number {
    const { clock, state } = this.#options;
    if (this.#seen === undefined) return clock.monotonic() - this.#startedAt;
    const applied = this.#replica?.appliedIndex ?? 0;
    const own = this.#own;
    const isRestorable = this.#writer?.isRestorable ?? (own === undefined || hasBase(own));
    const covered = isRestorable ? (this.#writer?.end ?? own?.end) : (this.#writer?.full ?? own?.fulls.at(-1))?.mark;
    const now = this.#writer !== undefined || this.#failure !== "" ? clock.wall() : this.#seen.wall;
    // Without any backup, the wait began when this node started.
    if (covered === undefined) return Math.max(0, clock.monotonic() - this.#startedAt - (clock.wall() - now));
    for (let index = covered.index + 1; index <= applied; index++) {
      const oldest = markAt(state, index);
      if (oldest !== undefined) return Math.max(0, now - oldest.time);
    }
    return 0;
  }

  #tick(): void {
    const { gateIntervalMs, writeIntervalMs } = this.#limits;
    const closure = this.#updateGate();
    const intervalMs = closure === undefined ? writeIntervalMs : Math.min(gateIntervalMs, writeIntervalMs);
    this.#timer = this.#options.timers.after(intervalMs, () => this.#tick());
    this.#report(closure);
    this.#work ??= this.#step()
      .catch((error: unknown) => {
        this.#failure = describeFailure(error);
      })
      .finally(() => {
        this.#work = undefined;
        this.#updateGate();
      });
  }

  #updateGate(): Closure | undefined {
    const closure = this.#closure();
    this.#replica?.setGate("archive", closure);
    return closure;
  }

  /** Logs each problem once, and its end. */
  #report(closure: Closure | undefined): void {
    const problem = this.#problem();
    if (problem === this.#logged) return;
    const { notice, target } = this.#options;
    if (problem === "") notice("info", `The problem with the archive ${target.name} is resolved.`);
    else notice(closure === undefined ? "warn" : "error", problem);
    this.#logged = problem;
  }

  async #step(): Promise<void> {
    const replica = this.#replica;
    invariant(replica !== undefined, "the archiver must be started first");
    const now = this.#options.clock.monotonic();
    const term = replica.isLeader ? replica.core?.term : undefined;
    const isNewLeader = term !== undefined && this.#mayWrite && this.#writer?.term !== term;
    // A leader that has just stepped down writes what it still has: its successor may be stopping too.
    if (term === undefined && this.#writer !== undefined) {
      const writer = this.#writer;
      this.#writer = undefined;
      if (this.#mayWrite) await writer.finish();
      await this.#read();
    } else if (isNewLeader || this.#isReadDue(now)) {
      await this.#read();
      await this.#takeOver(replica, term);
    }
    if (this.#writer === undefined || !this.#mayWrite) return;
    if (await this.#writer.write()) this.#failure = "";
  }

  #isReadDue(now: number): boolean {
    const { retryMs, followIntervalMs, upkeepIntervalMs } = this.#limits;
    const age = now - this.#requestedAt;
    if (this.#writer !== undefined && this.#mayWrite) return age >= upkeepIntervalMs;
    const kind = this.#verdict()?.kind;
    const isWaiting = this.#agreedFor === "" || kind === "forked" || kind === "foreign";
    if (isWaiting || this.#failure !== "") return age >= retryMs;
    if (age < followIntervalMs) return false;
    const newest = markUpTo(this.#options.state, this.#replica?.appliedIndex ?? 0);
    return age >= upkeepIntervalMs || (newest?.index ?? 0) > (this.#own?.end.index ?? 0);
  }

  async #read(): Promise<void> {
    const { clock, target } = this.#options;
    const wall = clock.wall();
    this.#requestedAt = clock.monotonic();
    this.#seen = { catalog: await readCatalog(target), wall };
    this.#failure = "";
  }

  /** Continues from where the archive that was just read ends, if this node leads. */
  async #takeOver(replica: ArchivedReplica, term: number | undefined): Promise<void> {
    // The catalog may predate a full backup that is being written.
    if (this.#writer?.isWritingFull === true && this.#writer.term === term) return;
    this.#writer = undefined;
    if (term === undefined || !this.#mayWrite) return;
    const { target, keepMs, clock, notice } = this.#options;
    const own = this.#own;
    await markLineage(target, this.#history, this.#seen?.catalog.clusters ?? []);
    const writer = new Writer({
      ...this.#options,
      limits: this.#limits,
      replica,
      term,
      mayWrite: () => this.#mayWrite,
    });
    await writer.resume(own);
    this.#writer = writer;
    if (own === undefined) return;
    prune(target, own, clock.wall() - keepMs).catch((error: unknown) => {
      if (this.#isStopped) return;
      notice("warn", `Old objects in the archive ${target.name} can't be deleted (${describeFailure(error)}).`);
    });
  }
}

/** Whether the newest segments have a full backup to build on. */
function hasBase({ fulls, lastSegment }: ArchivedCluster): boolean {
  const full = fulls.at(-1);
  return full !== undefined && (lastSegment?.base ?? 0) <= full.index;
}

interface WriterOptions extends Omit<ArchiverOptions, "limits"> {
  readonly limits: typeof ARCHIVE_LIMITS;
  readonly replica: ArchivedReplica;
  readonly term: number;
  readonly mayWrite: () => boolean;
}

/** Writes segments and full backups during one term in office. It only writes what is applied, and so committed. */
class Writer {
  readonly #options: WriterOptions;
  /** The newest block in the archive. */
  end: JournalMark | undefined;
  /** The newest complete full backup. */
  full: FullBackup | undefined;
  /** Why the last full backup failed; "" if it didn't. */
  fullFailure = "";
  /** The archive has every entry after `base`, up to `last`; undefined: the log must start over with a full backup. */
  #run: { readonly base: LogIndex; last: LogIndex } | undefined;
  #fullBytes = 0;
  #logBytes = 0;
  #fullWork: Promise<void> | undefined;
  #fullNotBefore = Number.NEGATIVE_INFINITY;

  constructor(options: WriterOptions) {
    this.#options = options;
  }

  get term(): number {
    return this.#options.term;
  }

  get isWritingFull(): boolean {
    return this.#fullWork !== undefined;
  }

  /** Whether a restore could reach `end`. */
  get isRestorable(): boolean {
    return this.full !== undefined && this.#run !== undefined && this.#run.base <= this.full.index;
  }

  /** Continues after what earlier leaders wrote, unless its end can't be trusted. */
  async resume(own: ArchivedCluster | undefined): Promise<void> {
    const { target, state, replica, notice } = this.#options;
    this.end = own?.end;
    this.full = own?.fulls.at(-1);
    if (own === undefined || this.full === undefined) return;
    const { lastSegment: last, end } = own;
    this.#fullBytes = await target.size(this.full.key);
    const afterFull = { base: this.full.index, last: this.full.index };
    try {
      for (const { index, journalHash } of [end, this.full.mark]) {
        if (markAt(state, index)?.journalHash === journalHash) continue;
        throw new ArchiveDamaged(
          `Entry ${index} in ${target.name} was archived by a node whose results differ from this node's`,
        );
      }
      if (last !== undefined && last.mark.index > this.full.index) await readSegment(target, last);
    } catch (error) {
      if (!(error instanceof ArchiveDamaged)) throw error;
      notice("error", `${error.message}. A new full backup replaces it.`);
      return;
    }
    const isInLog = last !== undefined && last.mark.index >= (replica.core?.baseIndex ?? 0);
    const isUsable = last !== undefined && (isInLog || last.mark.index > this.full.index);
    this.#run = isUsable ? { base: last.base, last: last.mark.index } : afterFull;
  }

  /** Writes all new entries, and starts a full backup if one is due. @returns whether it wrote anything */
  async write(): Promise<boolean> {
    const { replica, limits, clock } = this.#options;
    // The log is never kept for the archive's sake.
    if (this.#run !== undefined && this.#run.last < (replica.core?.baseIndex ?? 0)) this.#run = undefined;
    if (this.#fullWork === undefined && clock.monotonic() >= this.#fullNotBefore && this.#isFullDue()) {
      this.#fullWork = this.#writeFull()
        .catch((error: unknown) => {
          this.fullFailure = describeFailure(error);
          this.#fullNotBefore = clock.monotonic() + limits.retryMs;
        })
        .finally(() => {
          this.#fullWork = undefined;
        });
    }
    const goal = replica.appliedIndex;
    let hasWritten = false;
    while ((this.#run?.last ?? goal) < goal && (await this.#writeSegment())) hasWritten = true;
    return hasWritten;
  }

  /** Writes the remaining entries, after the full backup if they need one. */
  async finish(): Promise<void> {
    await this.write();
    if (this.isRestorable) return;
    await this.#fullWork;
    await this.write();
  }

  #isFullDue(): boolean {
    const { clock, limits } = this.#options;
    if (this.full === undefined || !this.isRestorable) return true;
    if ((this.end?.index ?? 0) <= this.full.index) return false;
    if (clock.wall() - this.full.takenAt >= limits.fullAfterMs) return true;
    return this.#logBytes >= Math.max(limits.fullAfterBytes, this.#fullBytes / 4);
  }

  /** @returns false if there was nothing to write */
  async #writeSegment(): Promise<boolean> {
    const { replica, state, target, mayWrite } = this.#options;
    const run = this.#run;
    if (run === undefined || !mayWrite()) return false;
    const entries = this.#entriesAfter(run.last);
    const mark = entries.length === 0 ? undefined : markAt(state, run.last + entries.length);
    if (mark === undefined) return false;
    const { key } = nameSegment(replica.clusterId, { first: run.last + 1, base: run.base, mark });
    const bytes = encodeSegment(key, entries);
    await target.write(key, [bytes]);
    run.last = mark.index;
    this.#logBytes += bytes.length;
    this.#reached(mark);
    return true;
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
    if (markUpTo(state, replica.appliedIndex) === undefined) return;
    const response = await new Promise<SnapshotResponse>((resolve) => replica.openSnapshot(resolve));
    if ("refusal" in response) throw new Error(`cannot write a full backup: ${response.refusal}`);
    try {
      const chunks = chunksOf(response.source);
      const { value: first } = await chunks.next();
      const part = first === undefined ? undefined : new SnapshotDecoder().take(first);
      invariant(first !== undefined && part?.kind === "header", "a snapshot must begin with its header");
      const { clusterId, position, time: takenAt } = part.header;
      const mark = markUpTo(state, position.index);
      invariant(mark !== undefined, "the journal must not shrink");
      const full = nameFull(clusterId, nodeId, { index: position.index, takenAt, mark });
      // Segments continue from here while the backup is written, which may take minutes.
      this.#run ??= { base: full.index, last: full.index };
      const logBytes = this.#logBytes;
      let bytes = 0;
      const whole = async function* () {
        yield first;
        for await (const chunk of chunks) {
          bytes += chunk.length;
          yield chunk;
        }
        if (!mayWrite()) throw new Error("cannot write a full backup: this node's state is in doubt");
      };
      await target.write(full.key, snapshotFile(whole()));
      this.full = full;
      this.fullFailure = "";
      this.#fullBytes = bytes;
      this.#logBytes -= logBytes;
      this.#reached(mark);
      notice("info", `Wrote a full backup to ${target.name}.`, { index: full.index, bytes });
    } finally {
      response.source.close();
    }
  }

  #reached(mark: JournalMark): void {
    if (mark.index > (this.end?.index ?? 0)) this.end = mark;
  }
}
