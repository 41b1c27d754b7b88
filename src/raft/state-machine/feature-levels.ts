/**
 * A level is a version of apply's rules. Every node applies the log itself and responds with its own results, so nodes
 * that run different versions of Folio must get the same results. Any change in what apply decides, writes or can read
 * therefore needs a new level, which a cluster reaches by a log entry once every member supports it. README.md has the
 * rules.
 */
export const FIRST_LEVEL = 1;

/**
 * The highest level that this version supports; CHANGELOG.md lists what came with each. A released level never
 * changes, so the first change to apply after a release raises this number.
 */
export const NEWEST_LEVEL = 17;

/** The level that introduced each feature of the replication layer. Each state machine has its own such table. */
export const LOG_LEVELS = {
  /** A command may have several parts (transaction.ts). */
  transactions: 3,
  /** A snapshot's chunks may be sent in pieces. */
  snapshotPieces: 7,
  /**
   * A configuration also records the ids of retired nodes, the highest node id so far, and any older cluster that has
   * contacted this one.
   */
  clusterHistory: 9,
  /** The state digest also covers the hashes that the machines add to their audit chains (`Machine.lastLinks`). */
  linksDigest: 9,
  /** Digests of all rows get rarer as the log grows (replica/health/rows-digest.ts). */
  rarerRowsDigests: 12,
  /**
   * If nodes' row digests differ and no majority decides, they hash their rows again at each session registration
   * (replica/health/README.md).
   */
  tieBreakingDigests: 13,
  /** Peers send receipts, and take large messages in pieces (replica/flow). Apply isn't affected. */
  flowControl: 13,
} as const;

/** Whether a cluster at this level has a feature of the replication layer. */
export function logSupports(level: number, feature: keyof typeof LOG_LEVELS): boolean {
  return level >= LOG_LEVELS[feature];
}

/** Explains that a node's version is too old. Callers add the full stop. */
export function levelTooOldMessage(who: string, known: number, level: number): string {
  return (
    `${who} runs a version of Folio that supports feature levels up to ${known}, but the cluster is ` +
    `at level ${level}: upgrade it to the version that the other nodes run`
  );
}
