export const ARCHIVE_LIMITS = {
  /** The leader writes new entries this often. */
  writeIntervalMs: 500,
  /** How long callers of a starting node wait for the archive's response, and for the node to catch up with it. */
  holdMs: 3000,
  /**
   * A starting node rejects callers until it has read the archive. It gives up after this long without a successful
   * listing.
   */
  silenceMs: 10_000,
  /** It also gives up after this long in total, even if some listings succeed. */
  startMs: 30_000,
  /** How often a node that is closed to callers checks whether it has caught up. */
  gateIntervalMs: 25,
  /**
   * The pause after a failed call. It doubles with each failure, up to `pauseMaxMs`, or `startPauseMaxMs` on a starting
   * node.
   */
  pauseFirstMs: 250,
  pauseMaxMs: 5000,
  startPauseMaxMs: 1000,
  /**
   * The first pause before a retry. It grows up to one of the four limits below: for rereading an archive that keeps
   * the node from serving, after a failed check, after a failed full backup, and between repairs of recurring damage.
   */
  retryMs: 2000,
  waitPauseMaxMs: 10_000,
  checkPauseMaxMs: 30_000,
  fullPauseMaxMs: 600_000,
  repairPauseMaxMs: 3_600_000,
  /** How often a follower checks the archive's progress until it has seen its leader keep up. */
  followIntervalMs: 15_000,
  /** A leader keeps up if the lag is below this. */
  followLagMs: 5000,
  /** How often every node looks for a cluster that was restored from its own. */
  lookIntervalMs: 60_000,
  /** How long a restore watches the archive for new entries. It spans several of a running leader's writes. */
  growthWatchMs: 3000,
  /** How often every node reads the catalog, and the leader checks the names and deletes old objects. */
  upkeepIntervalMs: 600_000,
  /** How many folders of older segments such a check lists again. */
  revisitedFolders: 50,
  /** How long the node's status keeps showing damage, so that monitoring sees it even if it was repaired at once. */
  damageShownMs: 3_600_000,
  /** How long a stopping node waits for its last write. */
  stopMs: 3000,
  segmentBytes: 2_097_152,
  segmentEntries: 8192,
  /**
   * A full backup is due after `fullAfterMs` if there are new entries. It is due earlier once the log written since the
   * last one reaches both `fullAfterBytes` and a quarter of that backup's size.
   */
  fullAfterMs: 86_400_000,
  fullAfterBytes: 33_554_432,
};

export type ArchiveLimits = typeof ARCHIVE_LIMITS;
