import type { Replica } from "../../../raft/host.js";
import type { StateStore } from "../../../raft/machine.js";
import { blockIdAt, blockIdUpTo, type LogIndex } from "../../../raft/offline.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type ArchiveTarget,
  describeFailure,
  type FullBackup,
  readSegment,
  type Segment,
  segmentsByFolder,
} from "./layout.js";

/** An object counts as unreadable after this many failed reads, if the store responds in between. */
const READS_MAX = 3;
const UNMOUNTED = "If it is a share, check that it is mounted on every node";
export const FULL_BACKUP_GONE = `its last full backup has disappeared. ${UNMOUNTED}`;

/** The newest full backup is missing or wrong, so a restore has nothing to build on. */
export class FullBackupLost extends ArchiveDamaged {}

export interface InspectorOptions {
  readonly target: ArchiveTarget;
  readonly state: Pick<StateStore, "get">;
  readonly replica: Pick<Replica, "appliedIndex">;
  readonly limits: { readonly revisitedFolders: number };
}

/** The objects that the leader had archived before it asked for the catalog, which must therefore list them. */
export interface Written {
  readonly full: FullBackup;
  /** The segments have every entry after the full backup, up to this one. */
  readonly last: LogIndex;
}

/**
 * Checks that a restore would reach the archive's end. A day of segments can fill thousands of folders, so each check
 * lists only the new ones, and a periodic check also lists a batch of the older ones. Its methods throw ArchiveDamaged,
 * or the target's error.
 */
export class Inspector {
  readonly #options: InspectorOptions;
  /** Up to this entry, the segments' names have been checked: none is missing, and all match this node's journal. */
  #checked: LogIndex = 0;
  /** The entry at which the next batch of older folders begins. */
  #revisited: LogIndex = 0;

  constructor(options: InspectorOptions) {
    this.#options = options;
  }

  /** Makes the next check cover every name since the full backup. */
  forget(): void {
    this.#checked = 0;
  }

  /**
   * Checks that the objects in `written` are still there, unbroken, and match this node's journal.
   * @param own what the archive lists for this cluster
   * @param revisits also lists the next batch of older folders again
   */
  async check(own: ArchivedCluster | undefined, written: Written, { revisits }: { readonly revisits: boolean }) {
    const full = own?.fulls.at(-1);
    if (own === undefined || full === undefined || full.index < written.full.index) {
      throw new FullBackupLost(FULL_BACKUP_GONE);
    }
    // The newest full backup may come from a copy of the cluster, and not match this node's journal. The repair is a
    // new backup, which only counts as the newest if it has a higher index. So check this only once this node has
    // applied an entry after its own last backup.
    if (written.full.index < this.#options.replica.appliedIndex) this.#requireOwnFull(full);
    if (written.last > Math.max(full.index, own.end.index)) throw hole(own.end.index);
    if (revisits) await this.#revisit(own.id, full.index, written.last);
    for await (const reached of this.#follow(own.id, Math.max(full.index, this.#checked), written.last)) {
      this.#checked = reached;
    }
    await this.#readLast(own, full);
  }

  /** The part of the check that a new leader needs before it continues the log. */
  async checkEnd(own: ArchivedCluster, full: FullBackup): Promise<void> {
    this.#requireOwnFull(full);
    await this.#readLast(own, full);
  }

  async #revisit(clusterId: string, fullIndex: LogIndex, last: LogIndex): Promise<void> {
    let folders = 0;
    for await (const reached of this.#follow(clusterId, Math.max(fullIndex, this.#revisited), last)) {
      this.#revisited = reached;
      if (++folders >= this.#options.limits.revisitedFolders) return;
    }
    this.#revisited = 0;
  }

  /** Follows the segments from an entry to their end. Yields its progress after each folder that leaves no hole. */
  async *#follow(clusterId: string, from: LogIndex, last: LogIndex): AsyncGenerator<LogIndex> {
    const { target, replica } = this.#options;
    let reached = from;
    for await (const listed of segmentsByFolder(target, clusterId, from)) {
      // Segments beyond this node's applied index can't be checked here. witness.ts deals with them.
      const segments = listed.filter(({ block }) => block.index <= replica.appliedIndex);
      for (const segment of segments) {
        this.#requireOwn(segment);
        if (segment.first <= reached + 1) reached = segment.block.index;
      }
      if (reached === segments.at(-1)?.block.index) yield reached;
    }
    if (reached < last) throw hole(reached);
  }

  #requireOwn({ key, block }: Segment): void {
    if (blockIdAt(this.#options.state, block.index)?.journalHash !== block.journalHash)
      throw new ArchiveDamaged(stray(key));
  }

  #requireOwnFull({ key, index, block }: FullBackup): void {
    const { state, replica } = this.#options;
    const own = blockIdUpTo(state, Math.min(index, replica.appliedIndex));
    if (own?.journalHash !== block.journalHash) throw new FullBackupLost(stray(key));
  }

  /** Reads the newest segment, to check its content as well as its name. */
  async #readLast({ id, lastSegment: last }: ArchivedCluster, full: FullBackup): Promise<void> {
    const { target, replica } = this.#options;
    if (last === undefined || last.block.index <= full.index || last.block.index > replica.appliedIndex) return;
    this.#requireOwn(last);
    for (let reads = 1; ; reads++) {
      try {
        await readSegment(target, last);
        return;
      } catch (error) {
        if (error instanceof ArchiveDamaged) throw error;
        // If this listing fails too, the store is down. Otherwise only this object is unreadable, as after a move to
        // Glacier.
        await target.list(id);
        if (reads === READS_MAX) throw new ArchiveDamaged(`${last.key} can't be read (${describeFailure(error)})`);
      }
    }
  }
}

function hole(after: LogIndex): ArchiveDamaged {
  return new ArchiveDamaged(`entries after ${after} are missing. ${UNMOUNTED}`);
}

function stray(key: string): string {
  return `${key} doesn't match this node's journal. Check that no copy of the cluster runs with the same BACKUP_TO`;
}
