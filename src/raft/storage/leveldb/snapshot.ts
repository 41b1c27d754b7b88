import type { AbstractSnapshot } from "abstract-level";
import type { Level } from "level";
import type { RowSnapshot } from "../brief-snapshot.js";

export interface LevelSnapshot extends RowSnapshot {
  readonly snapshot: AbstractSnapshot;
}

/**
 * A snapshot that LevelDB lets go of within the call of `release`, although an iterator was made with it: abstract-level counts
 * who reads with a snapshot, closes it only when all have ended, and refuses reads behind that. LevelDB itself looks at a snapshot
 * only while it makes the iterator (DBImpl::NewIterator).
 */
export function takeLevelSnapshot(level: Level<string, Buffer>): LevelSnapshot {
  const snapshot = level.snapshot();
  snapshot.ref = uncounted;
  snapshot.unref = uncounted;
  // The snapshot closes synchronously. The promise only serves reference counting.
  return { snapshot, release: () => void snapshot.close() };
}

function uncounted(): void {}
