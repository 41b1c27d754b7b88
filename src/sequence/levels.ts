import { defineLevels } from "../lib/levels.js";

/**
 * The level that introduced each rule above OLDEST_LIVE_LEVEL (src/raft/state-machine/feature-levels.ts). A rule
 * is off while the cluster has older members. The rest of this state machine never compares levels, and tests the flags
 * in `context.rules` instead.
 */
const SINCE = {
  /** A restore only pauses, and each sequence resumes on its own (bounds/pause.ts). */
  pausesSequences: 18,
  /** A sequence that began with an import or reset opens no counter in an earlier period (draws/earlier-periods.ts). */
  guardsEarlierPeriods: 18,
  /** ChangeSettings can set the time zone of new sequences. */
  changesDefaultZone: 18,
  /** Skipped numbers can be explained. */
  explainsGaps: 18,
  /** A reset that goes back over part of a gap leaves the rest with its reason. */
  keepsGapReasons: 18,
} as const;

export type Rule = keyof typeof SINCE;
export type Rules = Readonly<Record<Rule, boolean>>;

export const { rulesAt, levelFor } = defineLevels(SINCE);

export const NEWEST_RULES = rulesAt(Number.POSITIVE_INFINITY);

/** Whether a command, a setting or a token is available. @param needs undefined if it always was */
export function supports(rules: Rules, needs: Rule | undefined): boolean {
  return needs === undefined || rules[needs];
}

// An audit row stores the level that wrote it, which tells a query what else was stored with it.

/** Whether this level indexed records by the months that they affect. */
export function indexedMonths(level: number): boolean {
  return level >= 7;
}

/** Whether this level gave every reset its own index row. */
export function indexedEveryReset(level: number): boolean {
  return level >= 9;
}
