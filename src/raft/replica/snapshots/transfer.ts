import type { LogIndex, NodeId } from "../../core/types.js";
import { levelTooOldMessage } from "../../state-machine/feature-levels.js";
import { scanProgress } from "../../state-machine/journal.js";
import type { SnapshotHeader } from "../../storage/snapshot/header.js";
import { SnapshotDamaged } from "../../storage/snapshot/header.js";
import { SnapshotDecoder, type SnapshotPart } from "../../storage/snapshot/stream.js";
import type { StateBuilder, StateRow } from "../../storage/state-store.js";
import type { SnapshotFetch, SnapshotSink, Transport } from "../../transport/transport.js";
import { isDisplaced } from "../membership/identities.js";
import { LIMITS } from "../options.js";
import type { Clock } from "../ports.js";
import { ChunkJoiner } from "./pieces.js";

/** A complete and durable state, built beside the current one. */
export interface BuiltSnapshot {
  readonly header: SnapshotHeader;
  readonly builder: StateBuilder;
}

interface SnapshotTransferOptions {
  readonly from: NodeId;
  readonly least: LogIndex;
  readonly self: { readonly nodeId: NodeId; readonly storeId: string };
  readonly builder: StateBuilder;
  /** The expected cluster id; "": any that the leader sends. */
  readonly clusterId: string;
  /** The newest level that this node knows (raft/state-machine/feature-levels.ts). */
  readonly newestLevel: number;
  /** Whether this node has already committed up to the index. */
  readonly isOvertaken: (index: LogIndex) => boolean;
  readonly clock: Clock;
  readonly built: (snapshot: BuiltSnapshot) => void;
  /** Reports the reason. The caller must discard the builder. */
  readonly failed: (reason: string) => void;
}

/** One snapshot on its way from a peer into a state that is built aside. Ends once, as `built` or as `failed`. */
export class SnapshotTransfer implements SnapshotSink {
  readonly from: NodeId;
  readonly builder: StateBuilder;
  readonly startedAt: number;
  readonly #options: SnapshotTransferOptions;
  readonly #joiner = new ChunkJoiner();
  readonly #decoder = new SnapshotDecoder();
  #fetch: SnapshotFetch | undefined;
  #header: SnapshotHeader | undefined;
  #bytes = 0;
  #share = 0;
  /** Since when this node has waited for the sender; undefined while it processes a chunk. */
  #awaitedSince: number | undefined;
  #isOver = false;

  constructor(options: SnapshotTransferOptions) {
    this.#options = options;
    this.from = options.from;
    this.builder = options.builder;
    this.startedAt = options.clock.monotonic();
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The estimated progress, from 0 to 1. */
  get share(): number {
    return this.#share;
  }

  /** The index of the snapshot's last entry; 0 until the header arrives. */
  get index(): LogIndex {
    return this.#header?.position.index ?? 0;
  }

  start(transport: Pick<Transport, "fetchSnapshot">): void {
    this.#awaitedSince = this.#options.clock.monotonic();
    this.#fetch = transport.fetchSnapshot(this.from, this.#options.least, this);
  }

  chunk(bytes: Uint8Array, taken: () => void): void {
    if (this.#isOver) return;
    this.#awaitedSince = undefined;
    this.#bytes += bytes.length;
    const part = this.#decoded(bytes);
    if (part === undefined) return;
    if (part.kind === "rows") {
      this.#share = scanProgress(part.rows.at(-1)?.key ?? "", this.index);
      this.#add(part.rows, taken);
    } else if (part.kind === "header") this.#begin(part.header, taken);
    else this.#awaitNext(taken);
  }

  /** Decodes a message. Any damage fails the whole transfer. */
  #decoded(bytes: Uint8Array): SnapshotPart | { readonly kind: "piece" } | undefined {
    try {
      const chunk = this.#joiner.take(bytes);
      return chunk === undefined ? { kind: "piece" } : this.#decoder.take(chunk);
    } catch (error) {
      if (!(error instanceof SnapshotDamaged)) throw error;
      this.#fail(error.message);
      return undefined;
    }
  }

  #begin(header: SnapshotHeader, taken: () => void): void {
    const { clusterId, position, level } = header;
    this.#header = header;
    if (this.#options.clusterId !== "" && clusterId !== this.#options.clusterId) {
      this.#fail(`it is of cluster ${clusterId}, and this node belongs to ${this.#options.clusterId}`);
    } else if (level > this.#options.newestLevel) {
      this.#fail(levelTooOldMessage("this node", this.#options.newestLevel, level));
    } else if (position.index < this.#options.least) {
      this.#fail(`it ends at entry ${position.index}, and ${this.#options.least} is needed`);
    } else if (isDisplaced(header.configuration, this.#options.self)) {
      // Installing it would silence this node for good, although a later entry may have added it again.
      this.#fail(`at its entry ${position.index}, this node's id belongs to another store`);
    } else if (this.#options.isOvertaken(position.index)) {
      this.#fail("this node caught up without it");
    } else this.#awaitNext(taken);
  }

  #add(rows: readonly StateRow[], taken: () => void): void {
    this.builder.add(rows, (failure) => {
      if (this.#isOver) return;
      if (failure !== undefined) this.#fail(failure.message);
      else this.#awaitNext(taken);
    });
  }

  #awaitNext(taken: () => void): void {
    this.#awaitedSince = this.#options.clock.monotonic();
    taken();
  }

  ended(failure: Error | undefined): void {
    if (this.#isOver) return;
    this.#awaitedSince = undefined;
    const header = this.#header;
    if (failure !== undefined) this.#fail(failure.message);
    else if (!this.#decoder.isComplete || header === undefined) this.#fail("it broke off before its end");
    else {
      this.builder.finish((unfinished) => {
        if (this.#isOver) return;
        if (unfinished !== undefined) this.#fail(unfinished.message);
        else {
          this.#isOver = true;
          this.#options.built({ header, builder: this.builder });
        }
      });
    }
  }

  endIfStalled(now: number): void {
    if (this.isSilent(now, LIMITS.snapshotStallMs)) this.#fail("the sender was silent for too long");
  }

  /** Whether the sender has sent nothing for this long. */
  isSilent(now: number, forMs: number): boolean {
    return this.#awaitedSince !== undefined && now - this.#awaitedSince >= forMs;
  }

  cancel(reason: string): void {
    this.#fail(reason);
  }

  #fail(reason: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#fetch?.cancel();
    this.#options.failed(reason);
  }
}
