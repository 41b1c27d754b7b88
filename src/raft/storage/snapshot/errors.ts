/** A snapshot or backup is corrupt, and no part of it may be used. The message says what was found. */
export class SnapshotDamaged extends Error {
  override readonly name = "SnapshotDamaged";
}
