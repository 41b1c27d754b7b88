import { readSnapshotFile, SnapshotDamaged } from "../../../raft/offline.js";
import { possibleSetBacks } from "../../../sequence/public/offline.js";
import type { ArchivedCluster, ArchiveTarget, FullBackup, Segment } from "../archive/layout.js";

/**
 * Returns a test for whether a segment may contain a `folio clock set-back`. A segment's name only has its last time,
 * which hides a set-back if the clock also jumped ahead in that segment. So this reads the audit rows of the newest
 * intact full backup, which locate the set-backs before it. Any segment after that backup may contain one.
 */
export async function locateSetBacks(
  target: ArchiveTarget,
  { fulls }: ArchivedCluster,
): Promise<(segment: Segment) => boolean> {
  const start = fulls[0]?.index ?? 0;
  for (const full of fulls.slice(1).reverse()) {
    try {
      const indexes = await possibleSetBacks(rowsOf(target, full), start, full.index);
      return ({ first, block }) => block.index > full.index || indexes.some((at) => first <= at && at <= block.index);
    } catch (error) {
      // The replay reports the damage if it needs the backup.
      if (!(error instanceof SnapshotDamaged)) throw error;
    }
  }
  return () => true;
}

/** @throws SnapshotDamaged */
async function* rowsOf(target: ArchiveTarget, full: FullBackup) {
  for await (const part of readSnapshotFile(target.read(full.key))) if (part.kind === "rows") yield part.rows;
}
