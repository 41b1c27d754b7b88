import { setTimeout as sleep } from "node:timers/promises";
import type { Consistency } from "../../lib/administration.js";
import { OperatingFailure } from "../../lib/errors.js";
import { WireWriter } from "../../lib/protobuf-writer.js";
import { type MemberReport, propose, type Replica, STOPPING } from "../../raft/host.js";
import { encodeCommand, SEQUENCE_MACHINE_ID, type SequenceQueries } from "../../sequence/public/host.js";
import { type Query, readDefinition, readEvents } from "../../sequence/public/queries.js";
import { type Command, type CommandResult, levelOf, type SeedSettings } from "../../sequence/public/requests.js";
import { CallerLimit } from "../api/auth/caller-limit.js";
import type { Backend, ClusterView, MemberView, ProposeOptions, QueryResult } from "../api/backend.js";
import { hasPlaceholder, placeholderRefusal } from "../api/numbers/placeholders.js";
import { FutureDateAdvice } from "../api/sequences/future-date.js";
import type { DrawPause } from "./draw-pause.js";
import { ReadTurns } from "./read-turns.js";
import { caughtUpAndLive, commandFailure, isLive, requireLevel } from "./replica-calls.js";

/** How many long reads one caller may have pending. They queue behind each other, so further ones would time out. */
const LONG_READS_PER_CALLER_MAX = 64;
type ReplicaView = ReturnType<Replica["view"]>;

const SEEDING = "The cluster is still creating its initial sequences.";
const DISK_FULL = "The node's disk is almost full. The node will stop if a write fails.";

/** The cluster-wide values in the state. */
type ClusterFacts = Pick<ClusterView, "timeZone" | "lastBackup" | "pause" | "isRestoredFromArchive">;

/** The API's view of a node: the sequence machine's typed commands and queries, over the replica. */
export class NodeBackend implements Backend {
  readonly #nodeId: number;
  readonly #replica: Replica;
  readonly #queries: SequenceQueries;
  readonly #requestDeadlineMs: number;
  readonly #wall: () => number;
  readonly #futureDates = new FutureDateAdvice(this);
  #writer = new WireWriter();
  readonly #longReads = new CallerLimit("long reads", LONG_READS_PER_CALLER_MAX);
  /** Each query has its own queue, so that a caller's slow search delays neither its export nor its events. */
  readonly #turns = new Map<object, ReadTurns>();
  readonly #seed: { readonly command: SeedSettings; readonly isApplied: () => boolean };
  readonly #seedIsAwaited: boolean;
  readonly #clusterFacts: ClusterFacts;
  readonly #drawPause: DrawPause;
  readonly #archive: (() => ClusterView["archive"]) | undefined;
  readonly #isJoining: (() => boolean) | undefined;
  readonly #isDiskFull: (() => boolean) | undefined;
  readonly #ignoredSettings: (() => ClusterView["ignoredSettings"]) | undefined;

  /** The number of internal commands in flight. */
  #ownWaiting = 0;
  #isStopAnnounced = false;
  #sharedView: ReplicaView | undefined;

  constructor(options: {
    readonly nodeId: number;
    readonly replica: Replica;
    readonly queries: SequenceQueries;
    readonly requestDeadlineMs: number;
    /** Milliseconds since the epoch. */
    readonly wallClock: () => number;
    /**
     * The command that seeds the replicated settings from the environment. It precedes every command that reads them.
     */
    readonly seed: { readonly command: SeedSettings; readonly isApplied: () => boolean };
    /**
     * Whether requests are rejected until the seed is applied, because the initial sequences are defined first
     * (bootstrap/seeder.ts).
     */
    readonly seedIsAwaited?: boolean;
    readonly clusterFacts?: ClusterFacts;
    readonly drawPause: DrawPause;
    readonly archive?: () => ClusterView["archive"];
    readonly isJoining?: () => boolean;
    readonly isDiskFull?: () => boolean;
    readonly ignoredSettings?: () => ClusterView["ignoredSettings"];
  }) {
    this.#nodeId = options.nodeId;
    this.#replica = options.replica;
    this.#queries = options.queries;
    this.#requestDeadlineMs = options.requestDeadlineMs;
    this.#wall = options.wallClock;
    this.#seed = options.seed;
    this.#seedIsAwaited = options.seedIsAwaited ?? false;
    this.#clusterFacts = options.clusterFacts ?? { timeZone: "", lastBackup: undefined };
    this.#drawPause = options.drawPause;
    this.#archive = options.archive;
    this.#isJoining = options.isJoining;
    this.#isDiskFull = options.isDiskFull;
    this.#ignoredSettings = options.ignoredSettings;
  }

  /**
   * Proposes the seed (the cluster's initial settings) unless one was applied. A node's commands keep their order in
   * the log, so the caller's command, which is proposed next, is applied after the settings exist. If this attempt is
   * lost, the next command proposes the seed again.
   */
  #seedFirst(): void {
    if (this.#seed.isApplied()) return;
    // A failure here also fails the caller's own command, which reports it.
    this.proposeInternal(this.#seed.command).catch(() => undefined);
  }

  /**
   * Runs `propose` if a caller's command may go to the log, and after the seed. A plugin calls this for a transaction
   * that contains a draw.
   * @param propose gets what is left of the deadline
   * @throws OperatingFailure
   */
  admit<Result>(command: Command, deadlineMs: number, propose: (restMs: number) => Promise<Result>): Promise<Result> {
    if (this.#isSeeding) return Promise.reject(this.#unseededFailure());
    if (!isLive(this.#replica)) return this.#admitOnceLive(command, deadlineMs, propose);
    const proposeSeeded = (restMs: number) => {
      this.#seedFirst();
      return propose(restMs);
    };
    const pause = this.#drawPause;
    if (pause.letsPass(command)) return proposeSeeded(deadlineMs);
    return pause.proposeUnlessPaused(command, deadlineMs, proposeSeeded);
  }

  /** An empty node is at the first level, so a command that arrives during its start waits until it has caught up. */
  async #admitOnceLive<Result>(
    command: Command,
    deadlineMs: number,
    propose: (restMs: number) => Promise<Result>,
  ): Promise<Result> {
    const endsAt = performance.now() + deadlineMs;
    try {
      await this.#caughtUp(deadlineMs);
    } catch (error) {
      throw commandFailure(this.#replica, error);
    }
    return this.admit(command, Math.max(1, endsAt - performance.now()), propose);
  }

  /** Proposes an internal command, without waiting for seeding. */
  proposeInternal(command: Command): Promise<CommandResult> {
    return this.#own(this.#submit(command, this.#requestDeadlineMs));
  }

  /** Resolves when this node is live, and has applied everything that was committed before the call. */
  caughtUp(): Promise<void> {
    return this.#own(this.#caughtUp());
  }

  /** Counts `work` as internal while it runs, so that `callsWaiting` leaves it out. */
  #own<Result>(work: Promise<Result>): Promise<Result> {
    this.#ownWaiting++;
    return work.finally(() => {
      this.#ownWaiting--;
    });
  }

  /** The number of callers' requests in flight, without internal commands. */
  get callsWaiting(): number {
    return this.#replica.waitingCount - this.#ownWaiting;
  }

  /** Whether the cluster's initial sequences are still being defined. */
  get #isSeeding(): boolean {
    return this.#seedIsAwaited && !this.#seed.isApplied();
  }

  /**
   * The error for a request that arrives before the seed is applied. It prefers the replica's own reason: a node that
   * lost its disk has no seed either, and SEEDING would wrongly suggest that waiting helps.
   */
  #unseededFailure(): OperatingFailure {
    return new OperatingFailure("NOT_EXECUTED", this.#replica.view().refusal || SEEDING, 1000);
  }

  propose(command: Command, options?: ProposeOptions): Promise<CommandResult> {
    if (!hasPlaceholder(command)) return this.#propose(command, options);
    return placeholderRefusal(this, command, options).then((refusal) => refusal ?? this.#propose(command, options));
  }

  #propose(command: Command, options?: ProposeOptions): Promise<CommandResult> {
    // Only a draw may be dropped when its caller disconnects. If a confirmation were dropped, its number could be
    // released and reused, although a document carries it.
    const isAborted = command.kind === "draw" ? options?.isAborted : undefined;
    const deadlineMs = Math.min(options?.deadlineMs ?? Number.POSITIVE_INFINITY, this.#requestDeadlineMs);
    const graceMs = Math.min(options?.graceMs ?? 0, this.#requestDeadlineMs - deadlineMs);
    const proposed = this.admit(command, deadlineMs, (restMs) => this.#submit(command, restMs, { isAborted, graceMs }));
    return proposed.then((result) => this.#futureDates.addTo(command, result));
  }

  #submit(command: Command, deadlineMs: number, caller?: ProposeOptions): Promise<CommandResult> {
    try {
      requireLevel(this.#replica, levelOf(command));
      const payload = encodeCommand(command, this.#writer);
      // The cast is safe, because the replica returns the sequence machine's result unchanged.
      const proposed = propose(this.#replica, { machine: SEQUENCE_MACHINE_ID, payload }, deadlineMs, caller);
      return proposed as Promise<CommandResult>;
    } catch (error) {
      // A writer that was left in the middle of a command would prepend it to the next one.
      this.#writer = new WireWriter();
      return Promise.reject(error);
    }
  }

  async query<Fields, Answer>(
    query: Query<Fields, Answer>,
    fields: NoInfer<Fields>,
    consistency: Consistency,
    options?: ProposeOptions,
  ): Promise<QueryResult<Awaited<Answer>>> {
    const { deadlineMs = this.#requestDeadlineMs, callerKey = "", isAborted, isBrief } = options ?? {};
    const isLong = !isBrief && query.isLong?.(fields) === true;
    const freeSlot = isLong ? this.#longReads.take(callerKey) : undefined;
    try {
      if (consistency === "linearizable") await this.#caughtUp(Math.min(deadlineMs, this.#requestDeadlineMs));
      requireLevel(this.#replica);
      // The answer for a missing definition says whether a draw may create it, which depends on the seed.
      if (
        consistency === "linearizable" &&
        Object.is(query, readDefinition) &&
        !this.#seedIsAwaited &&
        !this.#seed.isApplied()
      )
        await this.proposeInternal(this.#seed.command);
      // Reads of events are queued too. They don't count against the caller's long reads, because event streams have
      // their own limit.
      const turns = isLong || Object.is(query, readEvents) ? this.#turnsOf(query) : undefined;
      const pause = pauseWhile(turns?.pause ?? this.#queries.pause, isAborted);
      const read = () => this.#replica.reading(() => this.#readNow(query, fields, pause));
      return await (turns === undefined ? read() : turns.enqueue(callerKey, () => pause().then(read)));
    } finally {
      freeSlot?.();
    }
  }

  #turnsOf(query: object): ReadTurns {
    const turns = this.#turns.get(query) ?? new ReadTurns(this.#queries.pause);
    this.#turns.set(query, turns);
    return turns;
  }

  async #readNow<Fields, Answer>(
    query: Query<Fields, Answer>,
    fields: Fields,
    pause: () => Promise<void>,
  ): Promise<QueryResult<Awaited<Answer>>> {
    const { appliedIndex, appliedTime, level } = this.#replica;
    // The state cannot be older than its newest entry, whatever this node's clock says.
    const answer = await this.#queries.run(query, fields, Math.max(this.#wall(), appliedTime), level, pause);
    const { leader, commitIndex, executesCommands: clusterHealthy } = this.#viewAfter(appliedIndex);
    const lag = Math.max(0, commitIndex - appliedIndex);
    return { answer, servedBy: this.#nodeId, leaderId: leader, appliedIndex, lag, clusterHealthy };
  }

  /** The reads that finish together share a view of the replica, which costs as much as looking up a number. */
  #viewAfter(appliedIndex: number): ReplicaView {
    if (this.#sharedView?.appliedIndex === appliedIndex) return this.#sharedView;
    this.#sharedView = this.#replica.view();
    void Promise.resolve().then(() => {
      this.#sharedView = undefined;
    });
    return this.#sharedView;
  }

  #caughtUp(deadlineMs = this.#requestDeadlineMs): Promise<void> {
    return caughtUpAndLive(this.#replica, deadlineMs);
  }

  get isLeader(): boolean {
    return this.#replica.isLeader;
  }

  /** Reports that the node is not ready while it still serves. @param noticeMs how long load balancers take to notice */
  async announceStop(noticeMs: number): Promise<void> {
    this.#isStopAnnounced = true;
    await sleep(noticeMs);
  }

  cluster(): ClusterView {
    const replicaView = this.#replica.view();
    // The replica knows nothing of an announced stop or a full disk, but both make the node unready.
    const reason = this.#isStopAnnounced ? STOPPING : this.#isDiskFull?.() ? DISK_FULL : undefined;
    const view = reason === undefined ? replicaView : { ...replicaView, ready: false, reason };
    const ownCause = this.#isSeeding ? "seeding" : reason && (this.#isStopAnnounced ? "stopping" : "diskFull");
    const lastIndex = view.members.find(({ id }) => id === view.leader)?.lastIndex;
    return {
      clusterId: view.clusterId,
      nodeId: this.#nodeId,
      leaderId: view.leader,
      term: view.term,
      level: view.level,
      commitIndex: view.commitIndex,
      appliedIndex: view.appliedIndex,
      logEntries: view.logEntries,
      logBytes: view.logBytes,
      nodes: view.members.map((member) => memberView(member, lastIndex)),
      hasQuorum: view.healthy,
      healthy: view.executesCommands && !this.#isSeeding,
      refusal: view.refusal || (this.#isSeeding ? SEEDING : ""),
      remedy: view.remedy,
      causes: view.refusal === "" && ownCause !== undefined ? [ownCause] : view.causes,
      remedyCauses: view.remedyCauses,
      ready: view.ready && !this.#isSeeding,
      reason: view.ready && this.#isSeeding ? SEEDING : view.reason,
      isJoining: this.#isJoining?.(),
      recentElections: view.recentElections,
      timeAheadMs: view.timeAheadMs,
      clockSkewMs: view.clockSkewMs,
      warning: view.warning,
      timeZone: this.#clusterFacts.timeZone,
      lastBackup: this.#clusterFacts.lastBackup,
      archive: this.#archive?.(),
      pause: this.#clusterFacts.pause,
      isRestoredFromArchive: this.#clusterFacts.isRestoredFromArchive === true,
      // Report these only when ready. A node that hasn't caught up may compare its variables with outdated settings.
      ignoredSettings: view.ready ? this.#ignoredSettings?.() : undefined,
    };
  }
}

/** Extends `pause` so that a long read ends when its caller disconnects. */
function pauseWhile(pause: () => Promise<void>, isAborted: (() => boolean) | undefined): () => Promise<void> {
  if (isAborted === undefined) return pause;
  return async () => {
    await pause();
    if (isAborted()) throw new OperatingFailure("NOT_EXECUTED", "The client disconnected.");
  };
}

function memberView(member: MemberReport, leaderLastIndex: number | undefined): MemberView {
  const { lastIndex } = member;
  const lag =
    leaderLastIndex === undefined || lastIndex === undefined ? undefined : Math.max(0, leaderLastIndex - lastIndex);
  return { ...member, role: roleOf(member), lag };
}

function roleOf({ kind, role, reachable }: MemberReport): MemberView["role"] {
  // An unreachable node's last report is stale.
  if (!reachable) return "unknown";
  if (kind === "learner") return "learner";
  return role === "preCandidate" ? "candidate" : role;
}
