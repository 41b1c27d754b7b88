import type { ArchiveView } from "../../api/backend.js";
import { ARCHIVE } from "../../lib/advice.js";
import { invariant } from "../../lib/assert.js";
import type { Clock, Timer, Timers } from "../../lib/clock.js";
import { NO_REASON, type Reason, reasonWith } from "../../raft/causes.js";
import type { Closure, LostMajority, Replica } from "../../raft/host.js";
import type { StateStore } from "../../raft/machine.js";
import { type BlockId, blockIdAt, blockIdUpTo, type LogIndex } from "../../raft/offline.js";
import { lostMajorityAdvice } from "../lost-majority.js";
import { AppliedTimes } from "./applied-times.js";
import { Backoff } from "./backoff.js";
import { type History, markLineage, type RestoreRecord, sharesFull } from "./histories.js";
import { FULL_BACKUP_GONE } from "./inspector.js";
import { type ArchivedCluster, type Catalog, describeFailure, hasBase, hasEnd, prune, readCatalog } from "./layout.js";
import { ARCHIVE_LIMITS, type ArchiveLimits } from "./limits.js";
import type { Store } from "./store.js";
import { WatchedStore } from "./watched-store.js";
import { type ArchiveCause, bootstrapVeto, judge, type Verdict } from "./witness.js";
import { Writer, type WriterOptions } from "./writer.js";

// In messages, ARCHIVE is a placeholder for the archive's location, which only the node's own log fills in. A rollback
// alarm (`replica.alarm`) is a node's warning to its peers that the cluster may have lost committed entries.

/** This many failures in a row are an outage, not a flaky store. */
const OUTAGE_FAILURES = 3;
/** While the archive keeps a node from serving, the node rereads it after this share of the time that it has waited. */
const WAIT_PAUSE_SHARE = 1 / 30;

export interface ArchiverOptions {
  readonly nodeId: number;
  readonly target: Store;
  readonly keepMs: number;
  readonly state: Pick<StateStore, "get">;
  /** The cluster's record of its restores and recoveries; undefined if there were none. */
  readonly restore: () => RestoreRecord | undefined;
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
  readonly notice: WriterOptions["notice"];
  readonly limits?: Partial<ArchiveLimits>;
}

export type ArchivedReplica = Pick<
  Replica,
  | "clusterId"
  | "appliedIndex"
  | "core"
  | "isLeader"
  | "isDistrusted"
  | "appliedEntries"
  | "openSnapshot"
  | "setGate"
  | "alarm"
>;

/**
 * Connects a node to its archive (README.md in this folder). The leader writes to it, and no caller ever waits for
 * that. Every node also compares its log with the archive's catalog (the list of its objects), which gives a verdict
 * (witness.ts). If the archive has entries that the cluster has lost, the node closes its gate, because it would issue
 * their numbers again.
 */
export class Archiver {
  readonly #options: ArchiverOptions & { readonly target: WatchedStore };
  readonly #limits: ArchiveLimits;
  #startedAt = 0;
  #replica: ArchivedReplica | undefined;
  #timer: Timer | undefined;
  #isStopped = false;
  /** The node has stopped waiting for the archive's first response. */
  #hasGivenUp = false;
  /**
   * The read or write, the integrity check and the pruning that are in progress. They run independently, one of each.
   */
  #work: Promise<void> | undefined;
  #checkWork: Promise<void> | undefined;
  #pruneWork: Promise<void> | undefined;
  /** The backoffs after a failed read or write (`#step`), and after a failed integrity check (`#check`). */
  readonly #steps: Backoff;
  readonly #checks: Backoff;
  readonly #appliedTimes = new AppliedTimes();
  /** The last catalog that was read, with the monotonic time of the request. */
  #seen: { readonly catalog: Catalog; readonly at: number } | undefined;
  /** The last verdict, with the catalog and the applied index that it was computed for. */
  #judged: { readonly catalog: Catalog; readonly index: LogIndex; readonly verdict: Verdict } | undefined;
  /** When the verdict last changed with the applied index, in monotonic ms. */
  #progressAt = 0;
  /** When the catalog was last requested, in monotonic ms. */
  #requestedAt = Number.NEGATIVE_INFINITY;
  /** The id of this node's cluster, once the archive has matched its log at least once; "" before that. */
  #agreedFor = "";
  /** When the leader last did its periodic check of older objects and deleted expired ones, in monotonic ms. */
  #upkeepAt = 0;
  /** The last time that the archive wasn't keeping this node from serving, in monotonic ms. */
  #openAt = 0;
  /**
   * The cluster may have been rolled back: the archive has an entry that the leader lacks. The node then rejects
   * commands, including forwarded ones, until its applied entries match the archive again.
   */
  #isHeld = false;
  /** The current term, with the applied index and the monotonic time when it began. */
  #term = { term: 0, index: 0, at: 0 };
  /** The last damage that was found; `at` is in monotonic ms. */
  #damage: { readonly message: string; readonly at: number } | undefined;
  /** The period in which `lostMajorityAdvice` is being polled, and needs a fresh catalog, in monotonic ms. */
  #advising = { since: 0, until: Number.NEGATIVE_INFINITY };
  #logged = "";
  #writer: Writer | undefined;

  constructor(options: ArchiverOptions) {
    this.#options = { ...options, target: new WatchedStore(options.target, options.clock) };
    this.#limits = { ...ARCHIVE_LIMITS, ...options.limits };
    this.#steps = new Backoff(options.clock, this.#limits.pauseFirstMs);
    this.#checks = new Backoff(options.clock, this.#limits.retryMs);
  }

  /** Call this before the replica starts, so that its gate is closed until the archive has been read. */
  start(replica: ArchivedReplica): void {
    this.#replica = replica;
    this.#startedAt = this.#options.clock.monotonic();
    this.#openAt = this.#startedAt;
    // A new leader has just appended an entry. That can't be one of the archive's, so leave it out of the comparison.
    replica.alarm.onElected(() => this.#updateGate({ newEntries: 1 }));
    this.#tick();
  }

  /** Writes what is left if this node was writing, but doesn't wait long for it. Call it before the replica stops. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    const flush = async () => {
      await this.#work;
      if (this.#replica?.isLeader === true) await this.#step();
      const writer = this.#writer;
      if (writer === undefined || !this.#mayWrite) return;
      await writer.finish();
      await this.#checkWork;
      if (writer.isSuspect) await this.#check(writer, false);
      if (this.#mayWrite) await writer.finish();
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

  /** How the gate must restrict callers because of the archive; undefined if the node may serve. */
  #closure(): (Closure & ArchiveCause) | undefined {
    const { clock } = this.#options;
    const verdict = this.#verdict();
    // Once this node has matched the archive, being behind it is just replication lag. And if another cluster appears
    // in the archive later, that must not stop one that is already running.
    const hasAgreed = verdict !== undefined && this.#agreedFor === this.#replica?.clusterId;
    if (hasAgreed && verdict.kind !== "forked" && !this.#isHeld) return undefined;
    // The last verdict still applies while the archive is unreadable, but its advice won't work then, so say so.
    const failure = this.#publicFailure;
    const outage = failure === "" ? "" : ` The archive can't be read now (${failure}).`;
    // `stopsPeers` also rejects commands that followers forward, and `isStale` allows only local reads.
    const stopsPeers = this.#isHeld;
    if (verdict?.kind === "forked" || verdict?.kind === "foreign") {
      return {
        scope: "writes",
        kind: verdict.cause.kind,
        reason: verdict.cause.reason + outage,
        isStale: true,
        stopsPeers,
      };
    }
    const mayBeBehind = this.#seen === undefined ? this.#isAwaitingResponse : this.#seen.catalog.clusters.length > 0;
    if (!mayBeBehind) return undefined;
    const unread = `The archive ${ARCHIVE} can't be read (${failure}). The node retries before it serves without it.`;
    const lagging = { kind: "catchingUp", reason: `The node has not caught up with the archive ${ARCHIVE} yet.` };
    const isUnread = this.#seen === undefined && this.#failure !== "";
    const { kind, reason } = verdict?.kind === "behind" && this.#isLacking(verdict) ? verdict.cause : lagging;
    const cause = isUnread ? { kind: "archiveFailing", reason: unread } : { kind, reason: reason + outage };
    // In a normal start this takes no longer than the election, so callers wait instead of failing.
    const isStarting = clock.monotonic() - this.#startedAt < this.#limits.holdMs && !this.#isHeld;
    return isStarting
      ? { scope: "pause", ...cause, isUnready: true }
      : { scope: "writes", ...cause, isStale: true, stopsPeers };
  }

  /** Why this node must not help create a cluster, worded as part of a sentence; "" if it may. */
  bootstrapVeto(): string {
    const failure = this.#publicFailure;
    if (this.#seen !== undefined && failure === "") return bootstrapVeto(this.#seen.catalog);
    const why = failure === "" ? "has not responded yet" : `can't be read (${failure})`;
    return `the archive ${ARCHIVE} ${why}, and it may hold numbers that a new cluster would issue again`;
  }

  /**
   * What the operator should do about a lost majority. It is polled meanwhile, and returns nothing until the archive has
   * been read again, because a follower's catalog may be minutes old.
   */
  lostMajorityAdvice(lost: LostMajority): Reason {
    const now = this.#options.clock.monotonic();
    const since = now > this.#advising.until ? now : this.#advising.since;
    this.#advising = { since, until: now + this.#limits.holdMs };
    if ((this.#seen?.at ?? Number.NEGATIVE_INFINITY) < since && this.#failure === "") return NO_REASON;
    const kind = this.#verdict()?.kind;
    // These verdicts come with their own advice, which takes precedence.
    if (kind === "forked" || kind === "foreign") return NO_REASON;
    return lostMajorityAdvice(lost, this.#options.nodeId, this.#seen?.catalog);
  }

  status(): ArchiveView {
    const own = this.#own;
    const end = this.#writer?.end ?? own?.end;
    const { message = "", at = 0 } = this.#damage ?? {};
    const isRecent = this.#options.clock.monotonic() - at < this.#limits.damageShownMs;
    const problem = this.#problem() ?? reasonWith("archiveDamaged", isRecent ? message : "");
    return {
      end: end && { index: end.index, time: end.time },
      lagMs: Math.max(this.#lagMs(), this.#writer?.fullOverdueMs ?? 0),
      fullBackupTime: (this.#writer?.full ?? own?.fulls.at(-1))?.takenAt,
      problem: problem.text,
      causes: problem.kinds,
    };
  }

  /** What the archive has of this node's cluster. */
  get #own(): ArchivedCluster | undefined {
    return this.#seen?.catalog.clusters.find(({ id }) => id === this.#replica?.clusterId);
  }

  get #history(): History {
    const { state, restore } = this.#options;
    const { clusterId = "", appliedIndex = 0 } = this.#replica ?? {};
    return { clusterId, appliedIndex, state, restore: restore() };
  }

  /** Why the archive can't be read or written; "" if it can. */
  get #failure(): string {
    const isSilent = this.#options.target.silentMs >= this.#limits.silenceMs;
    return this.#steps.failure || this.#checks.failure || (isSilent ? "no response" : "");
  }

  /**
   * `#failure` without the archive's location or any address, for responses that need no API key. Network errors have
   * the address after their code, as in `connect ECONNREFUSED 10.0.0.1:9000`.
   */
  get #publicFailure(): string {
    const failure = this.#failure.replaceAll(this.#options.target.name, ARCHIVE);
    return failure.replace(/\b(E[A-Z_]{3,}) [\w.:[\]-]+/g, "$1 <address>");
  }

  /** Whether a starting node still waits for its first catalog. */
  get #isAwaitingResponse(): boolean {
    const { clock, target } = this.#options;
    const { startMs, silenceMs } = this.#limits;
    const deadline = Math.min(this.#startedAt + startMs, Math.max(this.#startedAt, target.listedAt) + silenceMs);
    this.#hasGivenUp ||= clock.monotonic() >= deadline;
    return this.#seen === undefined && !this.#hasGivenUp;
  }

  /**
   * Compares this node with the archive. The verdict is "agrees", "behind" (the archive has more entries), "forked"
   * (its last entry differs from this node's) or "foreign" (another cluster's numbers are the current ones). It is
   * undefined until the archive has responded and the node knows its cluster.
   */
  #verdict(): Verdict | undefined {
    const catalog = this.#seen?.catalog;
    const { clusterId = "", appliedIndex = 0 } = this.#replica ?? {};
    if (catalog === undefined || clusterId === "") return undefined;
    const last = this.#judged;
    const isFinal = last?.verdict.kind === "agrees" && this.#agreedFor === clusterId;
    if (last?.catalog === catalog && (isFinal || last.index === appliedIndex)) return last.verdict;
    const verdict = judge(this.#history, catalog);
    if (last?.index !== appliedIndex) this.#progressAt = this.#options.clock.monotonic();
    if (verdict.kind === "agrees") this.#agreedFor = clusterId;
    this.#judged = { catalog, index: appliedIndex, verdict };
    return verdict;
  }

  /**
   * Whether this node may write to the archive. It must match the archive, but may continue if another cluster appears
   * there later, since each cluster has its own folder.
   */
  get #mayWrite(): boolean {
    const kind = this.#verdict()?.kind;
    const isAgreed = kind === "agrees" || (kind === "foreign" && this.#agreedFor === this.#replica?.clusterId);
    // Never write during a rollback alarm. If the network share is unmounted, the node would write to the empty mount
    // point, find that those objects match its log, and end the alarm by mistake.
    const isAlarmed = this.#replica?.alarm.heardAt !== undefined;
    return isAgreed && !isAlarmed && !this.#isStopped && this.#replica?.isDistrusted === false;
  }

  #problem(): Reason | undefined {
    const { name } = this.#options.target;
    const verdict = this.#verdict();
    const closure = this.#closure();
    if (verdict !== undefined && closure?.scope === "writes") {
      const isStuck = this.#options.clock.monotonic() - this.#progressAt >= this.#limits.holdMs;
      if (verdict.kind !== "behind" || isStuck) return reasonWith(closure.kind, closure.reason);
    }
    const failure = this.#failure;
    const failing = (text: string) => reasonWith("archiveFailing", text);
    if (this.#seen === undefined) {
      if (closure !== undefined) return failure === "" ? undefined : reasonWith(closure.kind, closure.reason);
      return failing(
        `The archive ${name} can't be read (${failure || "no response"}). Nothing is archived, and this node can't tell whether its disk was rolled back.`,
      );
    }
    if (failure !== "") return failing(`The archive ${name} can't be reached or written (${failure}).`);
    const fullFailure = this.#writer?.fullFailure ?? "";
    if (fullFailure !== "") return failing(`A full backup can't be written to the archive ${name} (${fullFailure}).`);
    return verdict?.kind === "foreign"
      ? reasonWith(verdict.cause.kind, `${verdict.cause.reason} This node will reject requests after its next restart.`)
      : undefined;
  }

  /**
   * Whether this node's log certainly lacks the archive's last entry, as opposed to not having applied it yet.
   * @param newEntries how many entries at the log's end to ignore
   */
  #isLacking(verdict: Verdict | undefined, newEntries = 0): boolean {
    if (verdict?.kind !== "behind") return verdict?.kind === "forked";
    return (this.#replica?.core?.lastIndex ?? 0) - newEntries < verdict.end.index;
  }

  /** The newest entry that a restore could reach. */
  get #covered(): BlockId | undefined {
    const [own, writer] = [this.#own, this.#writer];
    const isRestorable = writer?.isRestorable ?? (own === undefined || hasBase(own));
    if (isRestorable) return writer?.end ?? own?.end;
    return (writer === undefined ? own?.fulls.at(-1) : writer.full)?.block;
  }

  /**
   * How long the oldest entry that isn't archived has waited. A follower gives the lag as of its last read of the
   * catalog, since the leader has probably written more since.
   */
  #lagMs(): number {
    const now = this.#options.clock.monotonic();
    if (this.#seen === undefined) return now - this.#startedAt;
    const covered = this.#covered;
    // Without any backup, the wait began when this node started.
    const since = covered === undefined ? this.#startedAt : this.#firstAppliedAfter(covered.index);
    if (since === undefined) return 0;
    const isInOffice = this.#replica?.isLeader === true && this.#replica.core?.term === this.#term.term;
    if (this.#writer !== undefined || (isInOffice && this.#seen.at >= this.#term.at)) return now - since;
    // A leader without a writer knows that nothing has been archived since its election. Until it has read the catalog
    // again, it doesn't know what its predecessor wrote, so the lag is at least its time in office.
    return Math.max(0, this.#seen.at - since, isInOffice ? now - Math.max(since, this.#term.at) : 0);
  }

  /** When this process applied the first entry with commands after `covered`, in monotonic ms. */
  #firstAppliedAfter(covered: LogIndex): number | undefined {
    for (let index = covered + 1; index <= (this.#replica?.appliedIndex ?? 0); index++) {
      if (blockIdAt(this.#options.state, index) !== undefined) return this.#appliedTimes.of(index);
    }
    return undefined;
  }

  #tick(): void {
    const { clock, timers } = this.#options;
    const { gateIntervalMs, writeIntervalMs, pauseMaxMs, startPauseMaxMs } = this.#limits;
    const { core, appliedIndex: index = 0 } = this.#replica ?? {};
    if (core !== undefined && core.term !== this.#term.term)
      this.#term = { term: core.term, index, at: clock.monotonic() };
    this.#appliedTimes.note(index, clock.monotonic());
    this.#appliedTimes.forget(this.#covered?.index ?? 0);
    const closure = this.#updateGate();
    if (closure === undefined && this.#replica?.alarm.heardAt === undefined) this.#openAt = clock.monotonic();
    const intervalMs = closure === undefined ? writeIntervalMs : Math.min(gateIntervalMs, writeIntervalMs);
    this.#timer = timers.after(intervalMs, () => this.#tick());
    this.#report(closure);
    this.#checkIfDue();
    // A leader that has just stepped down writes its last entries now, even during a backoff.
    const hasSteppedDown = this.#writer !== undefined && this.#replica?.isLeader !== true;
    if (!this.#steps.isDue && !hasSteppedDown) return;
    this.#work ??= this.#step()
      .catch((error: unknown) => {
        this.#steps.fail(describeFailure(error), this.#isAwaitingResponse ? startPauseMaxMs : pauseMaxMs);
        if (this.#writer !== undefined) this.#writer.isSuspect = true;
      })
      .finally(() => {
        this.#work = undefined;
        this.#updateGate();
      });
  }

  #updateGate({ newEntries } = { newEntries: 0 }): Closure | undefined {
    const replica = this.#replica;
    invariant(replica !== undefined, "the archiver must be started first");
    const verdict = this.#verdict();
    const disagrees = verdict?.kind === "behind" || verdict?.kind === "forked";
    // A leader has every committed entry. So if the archive has more, either a copy of the cluster wrote them, or the
    // disks were rolled back. A deposed leader may also see its successor's entries here. That is harmless: it can't
    // commit anything, and matches the archive again once it has caught up.
    const isOvertaken = replica.isLeader && this.#isLacking(verdict, newEntries);
    this.#isHeld = disagrees && (this.#isHeld || isOvertaken || replica.alarm.heardAt !== undefined);
    const closure = this.#closure();
    replica.setGate("archive", closure);
    // An archive without this cluster proves nothing: its share may not be mounted.
    const agrees = this.#own !== undefined && !disagrees;
    // Tell the rollback alarm what the archive shows, so that it can be raised or cleared.
    replica.alarm.testify({
      name: this.#options.target.name,
      finding: isOvertaken ? "overtaken" : agrees ? "agrees" : "none",
      end: verdict?.kind === "forked" ? "forked" : (this.#own?.end.index ?? 0),
      readAt: this.#seen?.at ?? Number.NEGATIVE_INFINITY,
    });
    return closure;
  }

  /** Logs each problem once, and its end. */
  #report(closure: Closure | undefined): void {
    const problem = this.#problem()?.text ?? "";
    if (problem === this.#logged) return;
    const { notice, target } = this.#options;
    if (problem === "") notice("info", `The problem with the archive ${target.name} is resolved.`);
    else notice(closure === undefined ? "warn" : "error", problem);
    this.#logged = problem;
  }

  /** One round of work: hands over or takes over the writing if the leader changed, reads if due, and writes. */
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
      this.#checks.succeed();
      if (this.#mayWrite) await writer.finish();
      await this.#read();
      this.#succeeded(this.#steps);
    } else if (isNewLeader || this.#isReadDue(now)) {
      await this.#read();
      await this.#takeOver(replica, term);
      this.#succeeded(this.#steps);
    }
    const writer = this.#writer;
    if (writer === undefined || !this.#mayWrite) return;
    if ((await writer.write()) || writer.isRestorable) this.#succeeded(this.#steps);
  }

  #succeeded(attempts: Backoff): void {
    if (attempts.count >= OUTAGE_FAILURES) this.#writer?.hurry();
    attempts.succeed();
  }

  /** Whether to read the catalog again. The writing leader does that in `#checkIfDue` instead. */
  #isReadDue(now: number): boolean {
    const { retryMs, waitPauseMaxMs, followIntervalMs, followLagMs, upkeepIntervalMs } = this.#limits;
    if (this.#writer !== undefined && this.#mayWrite) return false;
    const age = now - this.#requestedAt;
    if (this.#steps.failure !== "" || age >= upkeepIntervalMs) return true;
    const alarmedAt = this.#replica?.alarm.heardAt;
    if (alarmedAt !== undefined && this.#requestedAt < alarmedAt) return true;
    const { since, until } = this.#advising;
    if (now <= until && (this.#requestedAt < since || age >= followIntervalMs)) return true;
    if (this.#agreedFor === "" || this.#closure() !== undefined || alarmedAt !== undefined) {
      return age >= Math.max(retryMs, Math.min((now - this.#openAt) * WAIT_PAUSE_SHARE, waitPauseMaxMs));
    }
    if (age < followIntervalMs) return false;
    // A follower's status is only as fresh as its last read, so it keeps reading while it reports a problem or lag.
    if (this.#problem() !== undefined || this.#lagMs() >= followLagMs) return true;
    const end = this.#own?.end.index ?? 0;
    const newest = blockIdUpTo(this.#options.state, this.#replica?.appliedIndex ?? 0)?.index ?? 0;
    // Keep reading until the archive has an entry of the current term. That proves that the leader archives, and so
    // reports any lag itself. If the leader has no BACKUP_TO, only this follower can notice the lag.
    return end <= this.#term.index && newest > end;
  }

  async #read(): Promise<Catalog> {
    const { clock, target } = this.#options;
    const requestedAt = clock.monotonic();
    this.#requestedAt = requestedAt;
    const writer = this.#writer;
    // If the last full backup has disappeared, it is reported below. A writer of the current term finds and reports
    // that in its own check, so don't report it twice.
    const isChecked = writer !== undefined && writer.term === this.#replica?.core?.term;
    const knownFull = isChecked ? undefined : (writer?.full ?? this.#own?.fulls.at(-1));
    const catalog = await this.#withFork(await readCatalog(target));
    if (this.#requestedAt !== requestedAt) return catalog;
    // An unmounted share must not end a rollback alarm. Its mount point may hold objects of this cluster too, so
    // require one of the full backups that were there before.
    if (this.#isHeld && !sharesFull(catalog, this.#own)) {
      throw new Error(
        "its backups have disappeared: mount it again. If you emptied or replaced it on purpose, stop all nodes and then start them again",
      );
    }
    const wasEmptied = catalog.clusters.length === 0 && (this.#seen?.catalog.clusters.length ?? 0) > 0;
    // While the gate is closed, don't accept a catalog that has lost this cluster, since the share may be unmounted.
    // The bare mount point needn't be empty: another cluster may have written there during an earlier unmount.
    const lostOwn = this.#own !== undefined && !catalog.clusters.some(({ id }) => id === this.#own?.id);
    if ((wasEmptied || (lostOwn && this.#agreedFor !== "")) && this.#closure() !== undefined) {
      throw new Error("it is suddenly empty: mount it again, or restart this node if you emptied it on purpose");
    }
    this.#seen = { catalog, at: requestedAt };
    if (knownFull !== undefined && this.#own?.fulls.at(-1) === undefined) this.#damaged(FULL_BACKUP_GONE);
    return catalog;
  }

  /**
   * Keeps a detected fork in the catalog. One of this leader's writes may have landed after the conflicting object, and
   * would hide it by becoming the archive's end. So the earlier view is kept for as long as that object exists.
   */
  async #withFork(catalog: Catalog): Promise<Catalog> {
    const own = this.#own;
    const isForked = own !== undefined && this.#isHeld && this.#verdict()?.kind === "forked";
    if (!isForked || !(await hasEnd(this.#options.target, own))) return catalog;
    return { ...catalog, clusters: catalog.clusters.map((one) => (one.id === own.id ? own : one)) };
  }

  /** If this node leads, creates a Writer that continues where the catalog that was just read ends. */
  async #takeOver(replica: ArchivedReplica, term: number | undefined): Promise<void> {
    // Keep a writer that is busy with a full backup. The catalog doesn't list that backup yet, so a new writer could
    // start a second one.
    if (this.#writer?.isWritingFull === true && this.#writer.term === term) return;
    this.#writer = undefined;
    this.#checks.succeed();
    if (term === undefined || !this.#mayWrite) return;
    await this.#markLineage();
    const writer = new Writer({
      ...this.#options,
      limits: this.#limits,
      replica,
      term,
      mayWrite: () => this.#mayWrite,
      damaged: (what) => this.#damaged(what),
    });
    await writer.resume(this.#own);
    this.#writer = writer;
    this.#upkeepAt = this.#options.clock.monotonic();
    this.#prune();
  }

  /** Records in the archive which clusters this one was restored from, unless the last catalog already shows that. */
  #markLineage(): Promise<void> {
    return markLineage(this.#options.target, this.#history, this.#seen?.catalog.clusters ?? []);
  }

  #checkIfDue(): void {
    const { retryMs, upkeepIntervalMs, checkPauseMaxMs } = this.#limits;
    const writer = this.#writer;
    if (writer === undefined || !this.#mayWrite || this.#checkWork !== undefined || !this.#checks.isDue) return;
    const now = this.#options.clock.monotonic();
    const age = now - this.#requestedAt;
    const isUpkeep = now - this.#upkeepAt >= upkeepIntervalMs;
    // After damage, check again at doubling intervals. An idle leader writes nothing, so it has no other way to notice
    // that its share was mounted again.
    const isFollowUp = this.#damage !== undefined && age >= this.#requestedAt - this.#damage.at;
    const isSuspect = (writer.isSuspect || isFollowUp) && this.#steps.failure === "" && age >= retryMs;
    if (!isUpkeep && !isSuspect && this.#checks.failure === "") return;
    if (isUpkeep) this.#upkeepAt = now;
    this.#checkWork = this.#check(writer, isUpkeep)
      .then(
        () => this.#succeeded(this.#checks),
        (error: unknown) => {
          if (this.#writer === writer) this.#checks.fail(describeFailure(error), checkPauseMaxMs);
        },
      )
      .finally(() => {
        this.#checkWork = undefined;
        this.#updateGate();
      });
  }

  async #check(writer: Writer, isUpkeep: boolean): Promise<void> {
    const read = async () => {
      const catalog = await this.#read();
      this.#updateGate();
      if (this.#mayWrite) await this.#markLineage();
      return catalog;
    };
    await writer.check(read, { revisits: isUpkeep });
    if (isUpkeep) this.#prune();
  }

  #damaged(what: string): void {
    const { target, clock, notice } = this.#options;
    const time = new Date(clock.wall()).toISOString();
    const message = `At ${time}, the archive ${target.name} was found to need a new full backup: ${what}.`;
    this.#damage = { message, at: clock.monotonic() };
    notice("error", message);
  }

  #prune(): void {
    const { target, keepMs, clock, notice } = this.#options;
    const own = this.#own;
    if (own === undefined || !this.#mayWrite || this.#writer?.isRestorable !== true) return;
    this.#pruneWork ??= prune(target, own, { keepMs, now: clock.wall() })
      .catch((error: unknown) => {
        if (this.#isStopped) return;
        notice("warn", `Old objects in the archive ${target.name} can't be deleted (${describeFailure(error)}).`);
      })
      .finally(() => {
        this.#pruneWork = undefined;
      });
  }
}
