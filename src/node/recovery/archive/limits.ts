export const ARCHIVE_LIMITS = {
  /** The leader writes new entries this often. */
  writeIntervalMs: 500,
  /** How long callers of a starting node wait for the archive's response, and for the node to catch up with it. */
  holdMs: 3000,
  /** A starting node stays closed while the archive has failed or been silent for less than this. */
  silenceMs: 10_000,
  /** How long it stays closed at most while listings succeed. */
  startMs: 30_000,
  /** How often a node that is closed to callers checks whether it has caught up. */
  gateIntervalMs: 25,
  /** The pause after a failed call. It doubles with each failure, but less far for a starting node. */
  pauseFirstMs: 250,
  pauseMaxMs: 5000,
  startPauseMaxMs: 1000,
  /** The first pause while the archive keeps the node waiting, between two checks, and after a failed full backup. */
  retryMs: 2000,
  waitPauseMaxMs: 10_000,
  checkPauseMaxMs: 30_000,
  fullPauseMaxMs: 600_000,
  repairPauseMaxMs: 3_600_000,
  /** How often a follower checks the archive's progress until it has seen its leader keep up. */
  followIntervalMs: 15_000,
  /** A leader keeps up if the lag is below this. */
  followLagMs: 5000,
  /** How often every node reads the catalog, and the leader checks the names and deletes old objects. */
  upkeepIntervalMs: 600_000,
  /** How many folders of older segments such a check lists again. */
  revisitedFolders: 50,
  /** How long the status shows damage, so that it raises an alert even if it is repaired at once. */
  damageShownMs: 3_600_000,
  /** How long a stopping node waits for its last write. */
  stopMs: 3000,
  segmentBytes: 2_097_152,
  segmentEntries: 8192,
  /** A full backup follows a day with new entries, or this much log if that is also a quarter of the last backup's size. */
  fullAfterMs: 86_400_000,
  fullAfterBytes: 33_554_432,
};

export type ArchiveLimits = typeof ARCHIVE_LIMITS;
