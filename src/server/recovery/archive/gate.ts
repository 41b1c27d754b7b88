import { ARCHIVE } from "../../../lib/advice.js";
import { invariant } from "../../../lib/assert.js";
import type { Closure, Replica } from "../../../raft/host.js";
import type { LogIndex } from "../../../raft/offline.js";
import { type History, type RestoreRecord, sharesFull } from "./histories.js";
import { FULL_BACKUP_GONE } from "./inspector.js";
import { type ArchivedCluster, type Catalog, hasEnd, readCatalog } from "./layout.js";
import type { ArchiveLimits } from "./limits.js";
import type { WatchedStore } from "./watched-store.js";
import { type ArchiveCause, bootstrapVeto, judge, supersession, type Verdict } from "./witness.js";
import type { Writer, WriterOptions } from "./writer.js";

// In messages, ARCHIVE is a placeholder for the archive's location, which only the node's own log fills in. A rollback
// alarm (`replica.alarm`) is a node's warning to its peers that the cluster may have lost committed entries.

export type GatedReplica = Pick<Replica, "clusterId" | "appliedIndex" | "core" | "isLeader" | "setGate" | "alarm">;

interface ArchiveGateOptions extends Pick<WriterOptions, "state" | "clock" | "limits" | "damaged"> {
  readonly target: WatchedStore;
  readonly restore: () => RestoreRecord | undefined;
  /** Why the last read, write or integrity check failed; "" if none did. */
  readonly lastFailure: () => string;
}

/**
 * Compares the node's log with the archive's catalog (the list of its objects), which gives a verdict (witness.ts). If
 * the archive has entries that the cluster has lost, it closes the node's gate, because the node would issue their
 * numbers again. It does the same once a successor issues numbers. Only this class changes its fields.
 */
export class ArchiveGate {
  readonly #options: ArchiveGateOptions;
  readonly #limits: ArchiveLimits;
  #replica: GatedReplica | undefined;
  startedAt = 0;
  /** The node has stopped waiting for the archive's first response. */
  #hasGivenUp = false;
  /** The last catalog that was read, with the monotonic time of the request. */
  seen: { readonly catalog: Catalog; readonly at: number } | undefined;
  /** The last verdict, with the catalog and the applied index that it was computed for. */
  #judged: { readonly catalog: Catalog; readonly index: LogIndex; readonly verdict: Verdict } | undefined;
  /** When the verdict last changed with the applied index, in monotonic ms. */
  progressAt = 0;
  /** When the catalog was last requested, in monotonic ms. */
  requestedAt = Number.NEGATIVE_INFINITY;
  /** The id of this node's cluster, once the archive has matched its log at least once; "" before that. */
  agreedFor = "";
  /**
   * The cluster may have been rolled back: the archive has an entry that the leader lacks. The node then rejects
   * commands, including forwarded ones, until its applied entries match the archive again.
   */
  #isHeld = false;

  constructor(options: ArchiveGateOptions) {
    this.#options = options;
    this.#limits = options.limits;
  }

  start(replica: GatedReplica): void {
    this.#replica = replica;
    this.startedAt = this.#options.clock.monotonic();
  }

  /** Opens or closes the replica's gate, and returns how it is closed. */
  update({ newEntries } = { newEntries: 0 }): Closure | undefined {
    const replica = this.#replica;
    invariant(replica !== undefined, "the archiver must be started first");
    const verdict = this.verdict();
    const disagrees = verdict?.kind === "behind" || verdict?.kind === "forked";
    // A leader has every committed entry. So if the archive has more, either a copy of the cluster wrote them, or the
    // disks were rolled back. A deposed leader may also see its successor's entries here. That is harmless: it can't
    // commit anything, and matches the archive again once it has caught up.
    const isOvertaken = replica.isLeader && this.#isLacking(verdict, newEntries);
    this.#isHeld = disagrees && (this.#isHeld || isOvertaken || replica.alarm.heardAt !== undefined);
    const closure = this.closure();
    replica.setGate("archive", closure);
    // An archive without this cluster proves nothing: its share may not be mounted.
    const agrees = this.own !== undefined && !disagrees;
    // Tell the rollback alarm what the archive shows, so that it can be raised or cleared.
    replica.alarm.testify({
      name: this.#options.target.name,
      finding: isOvertaken ? "overtaken" : agrees ? "agrees" : "none",
      end: verdict?.kind === "forked" ? "forked" : (this.own?.end.index ?? 0),
      readAt: this.seen?.at ?? Number.NEGATIVE_INFINITY,
    });
    return closure;
  }

  /** How the gate must restrict callers because of the archive; undefined if the node may serve. */
  closure(): (Closure & ArchiveCause) | undefined {
    const { clock } = this.#options;
    const verdict = this.verdict();
    // Once this node has matched the archive, being behind it is just replication lag. And if another cluster appears
    // in the archive later, that only stops a running one by resuming draws as its successor.
    const hasAgreed = verdict !== undefined && this.agreedFor === this.#replica?.clusterId;
    const isSettled = hasAgreed && verdict.kind !== "forked" && !this.#isHeld;
    const superseded = isSettled || verdict?.kind === "foreign" ? this.#supersession : undefined;
    if (isSettled && superseded === undefined) return undefined;
    // The last verdict still applies while the archive is unreadable, but its advice won't work then, so say so.
    const failure = this.#publicFailure;
    const outage = failure === "" ? "" : ` The archive can't be read now (${failure}).`;
    // `stopsPeers` also rejects commands that followers forward, and `isStale` allows only local reads.
    if (superseded !== undefined) {
      return { scope: "writes", kind: superseded.kind, reason: superseded.reason + outage, stopsPeers: true };
    }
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
    const mayBeBehind = this.seen === undefined ? this.isAwaitingResponse : this.seen.catalog.clusters.length > 0;
    if (!mayBeBehind) return undefined;
    const unread = `The archive ${ARCHIVE} can't be read (${failure}). The node retries before it serves without it.`;
    const lagging = { kind: "catchingUp", reason: `The node has not caught up with the archive ${ARCHIVE} yet.` };
    const isUnread = this.seen === undefined && this.failure !== "";
    const { kind, reason } = verdict?.kind === "behind" && this.#isLacking(verdict) ? verdict.cause : lagging;
    const cause = isUnread ? { kind: "archiveFailing", reason: unread } : { kind, reason: reason + outage };
    // In a normal start this takes no longer than the election, so callers wait instead of failing.
    const isStarting = clock.monotonic() - this.startedAt < this.#limits.holdMs && !this.#isHeld;
    return isStarting
      ? { scope: "pause", ...cause, isUnready: true }
      : { scope: "writes", ...cause, isStale: true, stopsPeers };
  }

  get #supersession(): ArchiveCause | undefined {
    return this.seen && supersession(this.#replica?.clusterId ?? "", this.seen.catalog);
  }

  /** Why this node must not help create a cluster, worded as part of a sentence; "" if it may. */
  bootstrapVeto(): string {
    const failure = this.#publicFailure;
    if (this.seen !== undefined && failure === "") return bootstrapVeto(this.seen.catalog);
    const why = failure === "" ? "has not responded yet" : `can't be read (${failure})`;
    return `the archive ${ARCHIVE} ${why}, and it may hold numbers that a new cluster would issue again`;
  }

  /** What the archive has of this node's cluster. */
  get own(): ArchivedCluster | undefined {
    return this.seen?.catalog.clusters.find(({ id }) => id === this.#replica?.clusterId);
  }

  get history(): History {
    const { state, restore } = this.#options;
    const { clusterId = "", appliedIndex = 0 } = this.#replica ?? {};
    return { clusterId, appliedIndex, state, restore: restore() };
  }

  /** Why the archive can't be read or written; "" if it can. */
  get failure(): string {
    const isSilent = this.#options.target.silentMs >= this.#limits.silenceMs;
    return this.#options.lastFailure() || (isSilent ? "no response" : "");
  }

  /**
   * `failure` without the archive's location or any address, for responses that need no API key. Network errors have
   * the address after their code, as in `connect ECONNREFUSED 10.0.0.1:9000`.
   */
  get #publicFailure(): string {
    const failure = this.failure.replaceAll(this.#options.target.name, ARCHIVE);
    return failure.replace(/\b(E[A-Z_]{3,}) [\w.:[\]-]+/g, "$1 <address>");
  }

  /** Whether a starting node still waits for its first catalog. */
  get isAwaitingResponse(): boolean {
    const { clock, target } = this.#options;
    const { startMs, silenceMs } = this.#limits;
    const deadline = Math.min(this.startedAt + startMs, Math.max(this.startedAt, target.listedAt) + silenceMs);
    this.#hasGivenUp ||= clock.monotonic() >= deadline;
    return this.seen === undefined && !this.#hasGivenUp;
  }

  /**
   * Compares this node with the archive. The verdict is "agrees", "behind" (the archive has more entries), "forked"
   * (its last entry differs from this node's) or "foreign" (another cluster's numbers are the current ones). It is
   * undefined until the archive has responded and the node knows its cluster.
   */
  verdict(): Verdict | undefined {
    const catalog = this.seen?.catalog;
    const { clusterId = "", appliedIndex = 0 } = this.#replica ?? {};
    if (catalog === undefined || clusterId === "") return undefined;
    const last = this.#judged;
    const isFinal = last?.verdict.kind === "agrees" && this.agreedFor === clusterId;
    if (last?.catalog === catalog && (isFinal || last.index === appliedIndex)) return last.verdict;
    const verdict = judge(this.history, catalog);
    if (last?.index !== appliedIndex) this.progressAt = this.#options.clock.monotonic();
    if (verdict.kind === "agrees") this.agreedFor = clusterId;
    this.#judged = { catalog, index: appliedIndex, verdict };
    return verdict;
  }

  /**
   * Whether this node's log certainly lacks the archive's last entry, as opposed to not having applied it yet.
   * @param newEntries how many entries at the log's end to ignore
   */
  #isLacking(verdict: Verdict | undefined, newEntries = 0): boolean {
    if (verdict?.kind !== "behind") return verdict?.kind === "forked";
    return (this.#replica?.core?.lastIndex ?? 0) - newEntries < verdict.end.index;
  }

  /** Reads the catalog, and keeps it unless the share seems to be unmounted. */
  async read(writer: Pick<Writer, "term" | "full"> | undefined): Promise<Catalog> {
    const { clock, target } = this.#options;
    const requestedAt = clock.monotonic();
    this.requestedAt = requestedAt;
    // If the last full backup has disappeared, it is reported below. A writer of the current term finds and reports
    // that in its own check, so don't report it twice.
    const isChecked = writer !== undefined && writer.term === this.#replica?.core?.term;
    const knownFull = isChecked ? undefined : (writer?.full ?? this.own?.fulls.at(-1));
    const catalog = await this.#withFork(await readCatalog(target));
    if (this.requestedAt !== requestedAt) return catalog;
    // An unmounted share must not end a rollback alarm. Its mount point may hold objects of this cluster too, so
    // require one of the full backups that were there before.
    if (this.#isHeld && !sharesFull(catalog, this.own)) {
      throw new Error(
        "its backups have disappeared: mount it again. If you emptied or replaced it on purpose, stop all nodes and then start them again",
      );
    }
    const wasEmptied = catalog.clusters.length === 0 && (this.seen?.catalog.clusters.length ?? 0) > 0;
    // While the gate is closed, don't accept a catalog that has lost this cluster, since the share may be unmounted.
    // The bare mount point needn't be empty: another cluster may have written there during an earlier unmount.
    const lostOwn = this.own !== undefined && !catalog.clusters.some(({ id }) => id === this.own?.id);
    if ((wasEmptied || (lostOwn && this.agreedFor !== "")) && this.closure() !== undefined) {
      throw new Error("it is suddenly empty: mount it again, or restart this node if you emptied it on purpose");
    }
    this.seen = { catalog, at: requestedAt };
    if (knownFull !== undefined && this.own?.fulls.at(-1) === undefined) this.#options.damaged(FULL_BACKUP_GONE);
    return catalog;
  }

  /**
   * Keeps a detected fork in the catalog. One of this leader's writes may have landed after the conflicting object, and
   * would hide it by becoming the archive's end. So the earlier view is kept for as long as that object exists.
   */
  async #withFork(catalog: Catalog): Promise<Catalog> {
    const own = this.own;
    const isForked = own !== undefined && this.#isHeld && this.verdict()?.kind === "forked";
    if (!isForked || !(await hasEnd(this.#options.target, own))) return catalog;
    return { ...catalog, clusters: catalog.clusters.map((one) => (one.id === own.id ? own : one)) };
  }
}
