/**
 * A level is a version of apply's rules. Every node applies the log itself and responds with its own results, so nodes
 * that run different versions of Folio must get the same results. Any change in what apply decides, writes or can read
 * therefore needs a new level, which a cluster reaches by a log entry once every member supports it. README.md has the
 * rules.
 */
export const FIRST_LEVEL = 1;

/**
 * The highest level that this version supports; CHANGELOG.md names each release's level. A released level never
 * changes, so the first change to apply after a release raises this number.
 */
export const NEWEST_LEVEL = 18;

/**
 * The lowest level at which a cluster serves. Entries of lower levels are only replayed, by rules that were frozen at
 * level 17 (src/server/recovery/frozen-rules.ts). So this can't rise above 18 until newer ones are frozen.
 */
export const OLDEST_LIVE_LEVEL = 17;

/** Whether a cluster at this level may serve. */
export function isLiveLevel(level: number): boolean {
  return level >= OLDEST_LIVE_LEVEL;
}

/** The level that introduced each feature of the replication layer. Each state machine has its own such table. */
export const LOG_LEVELS = {
  /** The state digest also covers the hashes that the machines add to their audit chains (`Machine.lastLinks`). */
  linksDigest: 9,
} as const;

/** Whether a cluster at this level has a feature of the replication layer. */
export function logSupports(level: number, feature: keyof typeof LOG_LEVELS): boolean {
  return level >= LOG_LEVELS[feature];
}

/** Explains that a node's version is too old. Callers add the full stop. */
export function levelTooOldMessage(who: string, known: number, level: number): string {
  return (
    `${who} runs a version of Folio that supports feature levels up to ${known}, but the cluster ` +
    `needs level ${level}: upgrade it`
  );
}
