import { ARCHIVE } from "../../../lib/advice.js";
import { invariant } from "../../../lib/assert.js";
import type { Clock, Timer, Timers } from "../../../lib/clock.js";
import { NO_REASON, type Reason, reasonWith } from "../../../raft/causes.js";
import type { Closure, LostMajority, Replica } from "../../../raft/host.js";
import type { StateStore } from "../../../raft/machine.js";
import { type BlockId, blockIdAt, blockIdUpTo, type LogIndex } from "../../../raft/offline.js";
import type { ArchiveView } from "../../api/backend.js";
import { lostMajorityAdvice } from "../lost-majority.js";
import { AppliedTimes } from "./applied-times.js";
import { Backoff } from "./backoff.js";
import { ArchiveGate, type GatedReplica } from "./gate.js";
import { isDrill, type RestoreRecord } from "./histories.js";
import { describeFailure, hasBase } from "./layout.js";
import { ARCHIVE_LIMITS, type ArchiveLimits } from "./limits.js";
import { Lookout } from "./lookout.js";
import type { Store } from "./store.js";
import { Upkeep } from "./upkeep.js";
import { WatchedStore } from "./watched-store.js";
import { Writer, type WriterOptions } from "./writer.js";

/** This many failures in a row are an outage, not a flaky store. */
const OUTAGE_FAILURES = 3;
/** While the archive keeps a node from serving, the node rereads it after this share of the time that it has waited. */
const WAIT_PAUSE_SHARE = 1 / 30;

const DRILL_WRITES_NOTHING =
  `This cluster is a drill, so it writes nothing to the archive ${ARCHIVE}, which is another cluster's. ` +
  "Start it without BACKUP_TO, or with its own. If it should be production, restore again without --drill.";

export interface ArchiverOptions {
  readonly nodeId: number;
  readonly target: Store;
  readonly keepMs: number;
  readonly state: Pick<StateStore, "get">;
  /** The cluster's record of its restores and recoveries; undefined if there were none. */
  readonly restore: () => RestoreRecord | undefined;
  /** Whether the cluster has resumed draws since its latest restore or recovery. */
  readonly hasResumed: () => boolean;
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
  readonly notice: WriterOptions["notice"];
  readonly limits?: Partial<ArchiveLimits>;
}

export type ArchivedReplica = GatedReplica & Pick<Replica, "isDistrusted" | "appliedEntries" | "openSnapshot">;

/**
 * Connects a node to its archive (README.md in this folder). The leader writes to it, and no caller ever waits for
 * that. This class schedules the reads and writes, and reports their lag and problems. gate.ts judges what was read,
 * lookout.ts looks for a successor, and upkeep.ts checks and prunes the archive.
 */
export class Archiver {
  readonly #options: ArchiverOptions & { readonly target: WatchedStore };
  readonly #limits: ArchiveLimits;
  readonly #gate: ArchiveGate;
  readonly #lookout: Lookout;
  readonly #upkeep: Upkeep;
  #replica: ArchivedReplica | undefined;
  #timer: Timer | undefined;
  #isStopped = false;
  /** The read or write that is in progress. */
  #work: Promise<void> | undefined;
  /** The backoff after a failed read or write. */
  readonly #steps: Backoff;
  readonly #appliedTimes = new AppliedTimes();
  /** The last time that the archive wasn't keeping this node from serving, in monotonic ms. */
  #openAt = 0;
  /** The current term, with the applied index and the monotonic time when it began. */
  #term = { term: 0, index: 0, at: 0 };
  /** The period in which `lostMajorityAdvice` is being polled, and needs a fresh catalog, in monotonic ms. */
  #advising = { since: 0, until: Number.NEGATIVE_INFINITY };
  #logged = "";
  #writer: Writer | undefined;

  constructor(options: ArchiverOptions) {
    this.#options = { ...options, target: new WatchedStore(options.target, options.clock) };
    this.#limits = { ...ARCHIVE_LIMITS, ...options.limits };
    this.#steps = new Backoff(options.clock, this.#limits.pauseFirstMs);
    const shared = { ...this.#options, limits: this.#limits };
    this.#gate = new ArchiveGate({
      ...shared,
      lastFailure: () => this.#steps.failure || this.#upkeep.checks.failure,
      damaged: (what) => this.#upkeep.damaged(what),
    });
    this.#lookout = new Lookout({ ...shared, gate: this.#gate });
    this.#upkeep = new Upkeep({
      ...shared,
      gate: this.#gate,
      lookout: this.#lookout,
      steps: this.#steps,
      writer: () => this.#writer,
      mayWrite: () => this.#mayWrite,
      isStopped: () => this.#isStopped,
      succeeded: (attempts) => this.#succeeded(attempts),
    });
  }

  /** Call this before the replica starts, so that its gate is closed until the archive has been read. */
  start(replica: ArchivedReplica): void {
    this.#replica = replica;
    this.#gate.start(replica);
    this.#openAt = this.#gate.startedAt;
    // A new leader has just appended an entry. That can't be one of the archive's, so leave it out of the comparison.
    replica.alarm.onElected(() => this.#gate.update({ newEntries: 1 }));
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
      await this.#upkeep.checkWork;
      if (writer.isSuspect) await this.#upkeep.check(writer, false);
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

  /** Why this node must not help create a cluster, worded as part of a sentence; "" if it may. */
  bootstrapVeto(): string {
    return this.#gate.bootstrapVeto();
  }

  /**
   * What the operator should do about a lost majority. It is polled meanwhile, and returns nothing until the archive has
   * been read again, because a follower's catalog may be minutes old.
   */
  lostMajorityAdvice(lost: LostMajority): Reason {
    const now = this.#options.clock.monotonic();
    const since = now > this.#advising.until ? now : this.#advising.since;
    this.#advising = { since, until: now + this.#limits.holdMs };
    if ((this.#gate.seen?.at ?? Number.NEGATIVE_INFINITY) < since && this.#gate.failure === "") return NO_REASON;
    const kind = this.#gate.verdict()?.kind;
    // These verdicts come with their own advice, which takes precedence.
    if (kind === "forked" || kind === "foreign") return NO_REASON;
    return lostMajorityAdvice(lost, this.#options.nodeId, this.#gate.seen?.catalog);
  }

  status(): ArchiveView {
    const own = this.#gate.own;
    const end = this.#writer?.end ?? own?.end;
    const { message = "", at = 0 } = this.#upkeep.damage ?? {};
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

  /**
   * Whether this node may write to the archive. It must match the archive, but may continue if another cluster appears
   * there later, since each cluster has its own folder.
   */
  get #mayWrite(): boolean {
    const kind = this.#gate.verdict()?.kind;
    const isAgreed = kind === "agrees" || (kind === "foreign" && this.#gate.agreedFor === this.#replica?.clusterId);
    // Never write during a rollback alarm. If the network share is unmounted, the node would write to the empty mount
    // point, find that those objects match its log, and end the alarm by mistake.
    const isAlarmed = this.#replica?.alarm.heardAt !== undefined;
    return isAgreed && !isAlarmed && !this.#isStrayDrill && !this.#isStopped && this.#replica?.isDistrusted === false;
  }

  /** Whether this is a drill with another cluster's BACKUP_TO. Its objects would make that cluster wait at a restart. */
  get #isStrayDrill(): boolean {
    const { clusterId = "" } = this.#replica ?? {};
    return isDrill(clusterId) && (this.#gate.seen?.catalog.clusters ?? []).some(({ id }) => id !== clusterId);
  }

  #problem(): Reason | undefined {
    const { name } = this.#options.target;
    const verdict = this.#gate.verdict();
    const closure = this.#gate.closure();
    if (verdict !== undefined && closure?.scope === "writes") {
      const isStuck = this.#options.clock.monotonic() - this.#gate.progressAt >= this.#limits.holdMs;
      if (verdict.kind !== "behind" || isStuck) return reasonWith(closure.kind, closure.reason);
    }
    if (this.#isStrayDrill) return reasonWith("archiveForeign", DRILL_WRITES_NOTHING);
    const failure = this.#gate.failure;
    const failing = (text: string) => reasonWith("archiveFailing", text);
    if (this.#gate.seen === undefined) {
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

  /** The newest entry that a restore could reach. */
  get #covered(): BlockId | undefined {
    const [own, writer] = [this.#gate.own, this.#writer];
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
    if (this.#gate.seen === undefined) return now - this.#gate.startedAt;
    const covered = this.#covered;
    // Without any backup, the wait began when this node started.
    const since = covered === undefined ? this.#gate.startedAt : this.#firstAppliedAfter(covered.index);
    if (since === undefined) return 0;
    const isInOffice = this.#replica?.isLeader === true && this.#replica.core?.term === this.#term.term;
    if (this.#writer !== undefined || (isInOffice && this.#gate.seen.at >= this.#term.at)) return now - since;
    // A leader without a writer knows that nothing has been archived since its election. Until it has read the catalog
    // again, it doesn't know what its predecessor wrote, so the lag is at least its time in office.
    return Math.max(0, this.#gate.seen.at - since, isInOffice ? now - Math.max(since, this.#term.at) : 0);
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
    const { gateIntervalMs, writeIntervalMs } = this.#limits;
    const { core, appliedIndex: index = 0 } = this.#replica ?? {};
    if (core !== undefined && core.term !== this.#term.term)
      this.#term = { term: core.term, index, at: clock.monotonic() };
    this.#appliedTimes.note(index, clock.monotonic());
    this.#appliedTimes.forget(this.#covered?.index ?? 0);
    const closure = this.#gate.update();
    if (closure === undefined && this.#replica?.alarm.heardAt === undefined) this.#openAt = clock.monotonic();
    const intervalMs = closure === undefined ? writeIntervalMs : Math.min(gateIntervalMs, writeIntervalMs);
    this.#timer = timers.after(intervalMs, () => this.#tick());
    this.#report(closure);
    this.#upkeep.checkIfDue();
    // A leader that has just stepped down writes its last entries now, even during a backoff.
    const hasSteppedDown = this.#writer !== undefined && this.#replica?.isLeader !== true;
    if (this.#steps.isDue || hasSteppedDown) this.#startStep();
    // This comes last, because a read that has just begun makes a look unnecessary.
    this.#lookout.lookIfDue(closure === undefined ? this.#limits.lookIntervalMs : this.#waitPauseMs);
  }

  /** The pause between two reads while the archive keeps this node from serving. */
  get #waitPauseMs(): number {
    const { retryMs, waitPauseMaxMs } = this.#limits;
    const waitedMs = this.#options.clock.monotonic() - this.#openAt;
    return Math.max(retryMs, Math.min(waitedMs * WAIT_PAUSE_SHARE, waitPauseMaxMs));
  }

  #startStep(): void {
    const { pauseMaxMs, startPauseMaxMs } = this.#limits;
    this.#work ??= this.#step()
      .catch((error: unknown) => {
        this.#steps.fail(describeFailure(error), this.#gate.isAwaitingResponse ? startPauseMaxMs : pauseMaxMs);
        if (this.#writer !== undefined) this.#writer.isSuspect = true;
      })
      .finally(() => {
        this.#work = undefined;
        this.#gate.update();
      });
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
      this.#upkeep.checks.succeed();
      if (this.#mayWrite) await writer.finish();
      await this.#gate.read(this.#writer);
      this.#succeeded(this.#steps);
    } else if (isNewLeader || this.#isReadDue(now)) {
      await this.#gate.read(this.#writer);
      await this.#takeOver(replica, term);
      this.#succeeded(this.#steps);
    }
    const writer = this.#writer;
    if (writer === undefined || !this.#mayWrite) return;
    await this.#upkeep.markResumption();
    if ((await writer.write()) || writer.isRestorable) this.#succeeded(this.#steps);
  }

  #succeeded(attempts: Backoff): void {
    if (attempts.count >= OUTAGE_FAILURES) this.#writer?.hurry();
    attempts.succeed();
  }

  /** Whether to read the catalog again. The writing leader does that in its upkeep instead. */
  #isReadDue(now: number): boolean {
    const { followIntervalMs, followLagMs, upkeepIntervalMs } = this.#limits;
    if (this.#writer !== undefined && this.#mayWrite) return false;
    const age = now - this.#gate.requestedAt;
    if (this.#steps.failure !== "" || age >= upkeepIntervalMs || this.#lookout.hasNews) return true;
    const alarmedAt = this.#replica?.alarm.heardAt;
    if (alarmedAt !== undefined && this.#gate.requestedAt < alarmedAt) return true;
    const { since, until } = this.#advising;
    if (now <= until && (this.#gate.requestedAt < since || age >= followIntervalMs)) return true;
    if (this.#gate.agreedFor === "" || this.#gate.closure() !== undefined || alarmedAt !== undefined) {
      return age >= this.#waitPauseMs;
    }
    if (age < followIntervalMs) return false;
    // A follower's status is only as fresh as its last read, so it keeps reading while it reports a problem or lag.
    if (this.#problem() !== undefined || this.#lagMs() >= followLagMs) return true;
    const end = this.#gate.own?.end.index ?? 0;
    const newest = blockIdUpTo(this.#options.state, this.#replica?.appliedIndex ?? 0)?.index ?? 0;
    // Keep reading until the archive has an entry of the current term. That proves that the leader archives, and so
    // reports any lag itself. If the leader has no BACKUP_TO, only this follower can notice the lag.
    return end <= this.#term.index && newest > end;
  }

  /** If this node leads, creates a Writer that continues where the catalog that was just read ends. */
  async #takeOver(replica: ArchivedReplica, term: number | undefined): Promise<void> {
    // Keep a writer that is busy with a full backup. The catalog doesn't list that backup yet, so a new writer could
    // start a second one.
    if (this.#writer?.isWritingFull === true && this.#writer.term === term) return;
    this.#writer = undefined;
    this.#upkeep.checks.succeed();
    if (term === undefined || !this.#mayWrite) return;
    await this.#upkeep.markLineage();
    const writer = new Writer({
      ...this.#options,
      limits: this.#limits,
      replica,
      term,
      mayWrite: () => this.#mayWrite,
      damaged: (what) => this.#upkeep.damaged(what),
    });
    await writer.resume(this.#gate.own);
    this.#writer = writer;
    this.#upkeep.begin();
  }
}
