import type { RaftCore } from "../core/raft.js";
import type { LogCut, LogIndex } from "../core/types.js";
import { LIMITS } from "./options.js";
import type { ReplicaObserver } from "./ports.js";

interface CompactionOptions {
  readonly entriesMax: number;
  readonly bytesMax: number;
  readonly tailEntries: number;
  readonly observer: ReplicaObserver;
  /** The lowest index that a snapshot in transit still needs; undefined: none. */
  readonly pinnedAt: (core: RaftCore) => LogIndex | undefined;
}

/**
 * Compacts the log below the durable checkpoint once it is large, keeping a tail for peers that lag a little. Entries
 * after a snapshot in transit are kept too, up to a hard limit, so that a slow receiver can't make the log grow without
 * bound.
 */
export class Compaction {
  readonly #options: CompactionOptions;
  /** The checkpoint for which the target was last computed. */
  #lookedAt: LogIndex = 0;
  /** The index to compact to, over several writes. */
  #target: LogIndex = 0;
  /** The cut that is not durable yet: at most one. */
  #outstanding: { readonly from: LogIndex } | undefined;

  constructor(options: CompactionOptions) {
    this.#options = options;
  }

  /** @param checkpointIndex what is durable in the state store: no entry above it is ever cut */
  cutIfDue(core: RaftCore, checkpointIndex: LogIndex, now: number): void {
    if (this.#outstanding !== undefined) return;
    if (checkpointIndex !== this.#lookedAt) {
      this.#lookedAt = checkpointIndex;
      this.#target = Math.max(this.#target, this.#wanted(core, checkpointIndex));
    }
    const from = core.baseIndex;
    if (this.#target <= from) return;
    this.#outstanding = { from };
    core.compact(Math.min(this.#target, from + LIMITS.cutEntriesMax), now);
  }

  /** Called when the log's new base is durable, after a compaction or a snapshot. */
  baseWritten(base: LogCut): void {
    const cut = this.#outstanding;
    this.#outstanding = undefined;
    if (cut === undefined || base.stateGeneration !== undefined) return;
    const baseIndex = base.position.index;
    this.#options.observer.logCut({ baseIndex, entries: baseIndex - cut.from });
  }

  #wanted(core: RaftCore, checkpointIndex: LogIndex): LogIndex {
    const base = core.baseIndex;
    if (checkpointIndex <= base) return base;
    const { log } = core.state;
    const entries = checkpointIndex - base;
    const bytes = log.bytesBetween(base, checkpointIndex);
    if (entries <= this.#options.entriesMax && bytes <= this.#options.bytesMax) return base;
    let target = Math.max(base, checkpointIndex - this.#options.tailEntries);
    // Entries may be large: the tail is a fraction of the log by bytes, too.
    while (target < checkpointIndex && log.bytesBetween(target, checkpointIndex) > this.#options.bytesMax / 2) target++;
    const pinned = this.#options.pinnedAt(core);
    const isPinned =
      entries <= LIMITS.pinnedEntriesFactor * this.#options.entriesMax &&
      bytes <= LIMITS.pinnedBytesFactor * this.#options.bytesMax;
    return pinned === undefined || !isPinned ? target : Math.max(base, Math.min(target, pinned));
  }
}
