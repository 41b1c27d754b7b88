import { invariant } from "../../../lib/assert.js";
import type { Clock } from "../../../lib/clock.js";
import { isVoter } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import { levelTooOldMessage } from "../../state-machine/feature-levels.js";
import type { StorageFailure } from "../../storage/log-store.js";
import type { SnapshotHeader } from "../../storage/snapshot/header.js";
import { SnapshotEncoder } from "../../storage/snapshot/stream.js";
import type { StateView } from "../../storage/state-store.js";
import type { SnapshotResponse, SnapshotSource } from "../../transport/transport.js";
import type { ReplicaContext } from "../lifecycle.js";
import type { Membership } from "../membership/membership.js";
import { DEFAULTS, LIMITS } from "../options.js";
import type { Applier } from "../storage/applier.js";
import { ByteRateLimiter } from "../timers.js";
import { cutPiece, PIECE_BYTES } from "./pieces.js";

/**
 * Keeps the entries after a sent snapshot from being compacted, until the receiver is within `logTailEntries` of the
 * log's end. Otherwise the receiver would need another snapshot right away.
 */
interface Pin {
  readonly peer: NodeId;
  /** The receiver's last known index. */
  index: LogIndex;
  /** When the pin expires unless the receiver advances, in monotonic ms. */
  until: number;
}

/** Serves consistent snapshots of this node's state, to lagging peers and for backups. */
export class SnapshotServer {
  readonly #context: ReplicaContext;
  readonly #membership: Pick<Membership, "core" | "level">;
  readonly #applier: Applier;
  /** Shared by all snapshots that this node sends. */
  readonly #rateLimiter: ByteRateLimiter;
  /** The open sources and their receivers; undefined: a backup. */
  readonly #open = new Map<FlushedSource, NodeId | undefined>();
  /** Requests that wait for their flush, of each kind. */
  readonly #preparing = { peer: 0, backup: 0 };
  #pins: readonly Pin[] = [];

  constructor(context: ReplicaContext, membership: Pick<Membership, "core" | "level">, applier: Applier) {
    this.#context = context;
    this.#membership = membership;
    this.#applier = applier;
    const bytesPerSecond = context.options.snapshotBytesPerSecond ?? DEFAULTS.snapshotBytesPerSecond;
    this.#rateLimiter = new ByteRateLimiter(bytesPerSecond, context.ports);
  }

  /**
   * Opens a snapshot that includes the entry at `least`. `done` is called once, possibly synchronously.
   * @param peer undefined for a backup, which needs no log entries after it
   */
  open(peer: NodeId | undefined, least: LogIndex, done: (response: SnapshotResponse) => void): void {
    const kind = peer === undefined ? "backup" : "peer";
    // Don't evict another transfer for a request that would be rejected anyway.
    if (this.#isVoter(peer) && this.#unavailableReason(least) === undefined) this.#makeRoom();
    const refusal = this.#levelRejection(peer) ?? this.#rejection(kind, least);
    if (refusal !== undefined) {
      done({ refusal });
      return;
    }
    this.#preparing[kind]++;
    this.#context.lifecycle.runOrFail(() =>
      this.#applier.flush(() => {
        this.#preparing[kind]--;
        // The state may have been replaced, or the node asked to stop, while this waited for its flush.
        const reason = this.#rejection(kind, least);
        if (reason === undefined) done({ source: this.#openSource(peer) });
        else done({ refusal: reason });
      }),
    );
  }

  /**
   * Why the peer's version is too old for the snapshot. A peer whose level is unknown checks the snapshot's header
   * itself.
   */
  #levelRejection(peer: NodeId | undefined): string | undefined {
    const { level } = this.#membership;
    const known = peer === undefined ? undefined : level.reportedBy(peer);
    if (known === undefined || known >= level.required) return undefined;
    return levelTooOldMessage(`node ${peer}`, known, level.required);
  }

  #isVoter(peer: NodeId | undefined): boolean {
    const configuration = this.#membership.core?.configuration;
    return peer !== undefined && configuration !== undefined && isVoter(configuration, peer);
  }

  /** Ends a learner's transfer to make room for a voter's, on which commits may depend. */
  #makeRoom(): void {
    const open = [...this.#open].filter(([, peer]) => peer !== undefined);
    if (open.length + this.#preparing.peer < LIMITS.snapshotsServedMax) return;
    const [source] = open.findLast(([, peer]) => !this.#isVoter(peer)) ?? [];
    source?.end("the transfer was cancelled to serve a voter first");
  }

  #unavailableReason(least: LogIndex): string | undefined {
    const { lifecycle, gate } = this.#context;
    const applier = this.#applier;
    if (lifecycle.isStopping) return "this node is shutting down";
    // `distrust` is set while this node's state may be wrong, for example because its digest differs from a peer's. A
    // snapshot would spread a wrong state to other nodes.
    if (gate.distrust !== "") return "this node's state may be wrong";
    if (this.#membership.core === undefined || applier.clusterId === "")
      return "this node is not a member of a cluster yet";
    if (applier.appliedIndex >= least) return undefined;
    return `this node has only applied entries up to ${applier.appliedIndex}, but entry ${least} was requested`;
  }

  #rejection(kind: "peer" | "backup", least: LogIndex): string | undefined {
    const unavailable = this.#unavailableReason(least);
    if (unavailable !== undefined) return unavailable;
    const { snapshotsServedMax } = LIMITS;
    const open = [...this.#open.values()].filter((peer) => (peer === undefined) === (kind === "backup")).length;
    if (open + this.#preparing[kind] < snapshotsServedMax) return undefined;
    return `this node is already sending ${snapshotsServedMax} ${kind === "backup" ? "backups" : "snapshots"}`;
  }

  #openSource(peer: NodeId | undefined): SnapshotSource {
    const { state, clock } = this.#context.ports;
    const { nodeId, version } = this.#context.options;
    const { position, configuration, level } = this.#applier.flushed;
    const currentTerm = this.#membership.core?.term;
    invariant(
      configuration !== undefined && currentTerm !== undefined,
      "a member must have applied a configuration before it serves a snapshot",
    );
    const { clusterId } = configuration;
    const source = new FlushedSource({
      header: { clusterId, position, currentTerm, configuration, time: clock.wall(), nodeId, version, level },
      view: state.openView(),
      isBackup: peer === undefined,
      rateLimiter: this.#rateLimiter,
      clock,
      ended: (closed, failure) => this.#ended(closed, failure),
      // This node can't read its own state, so stop it. Lagging peers fetch their snapshots from the leader, and could
      // never catch up for as long as this node led.
      unreadable: (failure) => this.#context.lifecycle.fail(failure),
    });
    this.#open.set(source, peer);
    return source;
  }

  #ended(source: FlushedSource, failure: string | undefined): void {
    const { clock, observer } = this.#context.ports;
    const peer = this.#open.get(source);
    this.#open.delete(source);
    const { index } = source.header.position;
    const now = clock.monotonic();
    if (failure === undefined && peer !== undefined) {
      const others = this.#pins.filter((pin) => pin.peer !== peer);
      this.#pins = [...others, { peer, index, until: now + LIMITS.snapshotPinMs }];
    }
    const { bytes, startedAt } = source;
    observer.snapshotTransferred({ direction: "sent", peer, index, bytes, durationMs: now - startedAt, failure });
  }

  /** The lowest index that a snapshot's receiver still needs. */
  pinnedAt(core: RaftCore): LogIndex | undefined {
    const wanted: LogIndex[] = this.#pins.filter((pin) => this.#isBehind(core, pin)).map(({ index }) => index);
    for (const [source, peer] of this.#open) if (peer !== undefined) wanted.push(source.header.position.index);
    return wanted.length === 0 ? undefined : Math.min(...wanted);
  }

  /** Ends transfers whose receiver has stalled. */
  expire(now: number): void {
    if (this.#context.gate.rejectsReads) this.stop("this node's state may be wrong");
    for (const source of [...this.#open.keys()]) {
      if (source.isStalled(now)) source.end("the receiver did not request the next chunk in time");
    }
    const { core } = this.#membership;
    for (const pin of this.#pins) {
      const matchIndex = core?.matchIndexOf(pin.peer) ?? 0;
      if (matchIndex <= pin.index) continue;
      pin.index = matchIndex;
      pin.until = now + LIMITS.snapshotPinMs;
    }
    this.#pins = this.#pins.filter((pin) => now < pin.until && (core === undefined || this.#isBehind(core, pin)));
  }

  #isBehind(core: RaftCore, { peer, index }: Pin): boolean {
    const matchIndex = core.matchIndexOf(peer);
    if (matchIndex === undefined) return false;
    return (
      matchIndex < index ||
      core.lastIndex - matchIndex > (this.#context.options.logTailEntries ?? DEFAULTS.logTailEntries)
    );
  }

  /** Ends all transfers. */
  stop(reason: string): void {
    for (const source of [...this.#open.keys()]) source.end(reason);
  }
}

type ChunkCallback = (failure: Error | undefined, chunk: Uint8Array | undefined) => void;

interface FlushedSourceOptions {
  readonly header: SnapshotHeader;
  readonly view: StateView;
  /** A backup is sent in whole chunks. A peer takes large ones in pieces (pieces.ts). */
  readonly isBackup: boolean;
  readonly rateLimiter: ByteRateLimiter;
  readonly clock: Clock;
  /** Called once. There is no failure if the receiver read the whole snapshot. */
  readonly ended: (source: FlushedSource, failure: string | undefined) => void;
  /** This node's own state is damaged. */
  readonly unreadable: (failure: StorageFailure) => void;
}

/** Streams the flushed rows as snapshot chunks, paced by the receiver and by the rate limit. */
class FlushedSource implements SnapshotSource {
  readonly header: SnapshotHeader;
  readonly startedAt: number;
  readonly #options: FlushedSourceOptions;
  readonly #encoder = new SnapshotEncoder();
  #stage: "header" | "rows" | "ended" = "header";
  /** The current chunk, and where its unsent part begins. */
  #chunk: Uint8Array = new Uint8Array(0);
  #start = 0;
  /** The size that the pending request asks for. */
  #pieceBytes: number | undefined;
  #bytes = 0;
  /** The pending request for a chunk. */
  #pendingRead: ChunkCallback | undefined;
  /** When the last chunk was sent, in monotonic ms. */
  #sentAt: number;
  #isDone = false;

  constructor(options: FlushedSourceOptions) {
    this.#options = options;
    this.header = options.header;
    this.startedAt = options.clock.monotonic();
    this.#sentAt = this.startedAt;
  }

  /** The bytes sent so far. */
  get bytes(): number {
    return this.#bytes;
  }

  next(done: ChunkCallback, pieceBytes?: number): void {
    if (this.#isDone) {
      done(new Error("the snapshot transfer has ended"), undefined);
      return;
    }
    this.#pendingRead = done;
    this.#pieceBytes = pieceBytes;
    if (this.#sendPiece()) return;
    switch (this.#stage) {
      case "header":
        this.#stage = "rows";
        this.#sendChunk(this.#encoder.header(this.header));
        return;
      case "rows":
        this.#options.view.next(LIMITS.snapshotChunkBytes, (failure, rows) => {
          if (this.#isDone) return;
          if (failure !== undefined) {
            this.end(failure.message);
            this.#options.unreadable(failure);
          } else if (rows.length > 0) this.#sendChunk(this.#encoder.rows(rows));
          else {
            this.#stage = "ended";
            this.#sendChunk(this.#encoder.end());
          }
        });
        return;
      case "ended":
        // Record success first: the receiver closes the source in its callback, which would look like an abort.
        this.#finish(undefined);
        this.#respond(undefined, undefined);
    }
  }

  #sendChunk(chunk: Uint8Array): void {
    this.#chunk = chunk;
    this.#start = 0;
    this.#sendPiece();
  }

  /** @returns false if no piece is left */
  #sendPiece(): boolean {
    const chunk = this.#chunk;
    if (this.#start === chunk.length) return false;
    const whole = { piece: chunk, end: chunk.length };
    const { piece, end } = this.#options.isBackup ? whole : cutPiece(chunk, this.#start, this.#pieceBytes);
    this.#start = end;
    this.#sendWhenDue(piece, piece.length);
    return true;
  }

  /**
   * Sends a piece once the rate limit allows it. A backup's chunks aren't split, so their bytes are charged in steps. At
   * a low rate, charging a large chunk at once would block the peers' transfers until they time out.
   */
  #sendWhenDue(piece: Uint8Array, unspentBytes: number): void {
    const bytes = this.#options.isBackup ? Math.min(unspentBytes, PIECE_BYTES) : unspentBytes;
    this.#options.rateLimiter.spend(bytes, () => {
      if (this.#isDone) return;
      this.#bytes += bytes;
      if (bytes < unspentBytes) this.#sendWhenDue(piece, unspentBytes - bytes);
      else this.#respond(undefined, piece);
    });
  }

  #respond(failure: Error | undefined, chunk: Uint8Array | undefined): void {
    const pendingRead = this.#pendingRead;
    this.#pendingRead = undefined;
    this.#sentAt = this.#options.clock.monotonic();
    pendingRead?.(failure, chunk);
  }

  /** Whether the receiver has stopped asking for chunks. */
  isStalled(now: number): boolean {
    return this.#pendingRead === undefined && now - this.#sentAt >= LIMITS.snapshotStallMs;
  }

  close(): void {
    this.#finish("the receiver cancelled the transfer");
  }

  /** Ends the transfer from this side. A pending request gets the reason. */
  end(reason: string): void {
    if (this.#isDone) return;
    this.#finish(reason);
    this.#respond(new Error(reason), undefined);
  }

  #finish(failure: string | undefined): void {
    if (this.#isDone) return;
    this.#isDone = true;
    this.#options.view.close();
    this.#options.ended(this, failure);
  }
}
