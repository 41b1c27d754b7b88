import { defineLevels } from "../lib/levels.js";

/**
 * The level that introduced each rule (src/raft/state-machine/feature-levels.ts). The rest of this state machine never
 * compares levels, and tests the flags in `context.rules` instead. Every rule is on in a current cluster, so read each
 * flag as `true`. A flag up to OLDEST_LIVE_LEVEL is only off while an old log is replayed, so the API ignores
 * it. A later one is also off while older members are left.
 */
const SINCE = {
  /** Dates years from today, and a new prefix that differs from another only in letter case, are rejected. */
  typoChecks: 2,
  /** Sites and document ids that look the same are treated as equal (state/normalize.ts). */
  normalizesTexts: 2,
  /** An idempotency key is the same with and without quotes. */
  unquotesKeys: 2,
  /**
   * A document keeps its number when its date changes. A retry draws again if its earlier numbers are no longer valid.
   */
  documentsKeepNumbers: 2,
  deletion: 2,
  clockSetBack: 2,

  /** Numbers can be reserved, confirmed, released and voided. */
  settlement: 3,
  closedPeriods: 3,
  imports: 3,
  apiKeys: 3,
  /** Idempotency keys belong to the caller, under its current and former names, and not to its API key. */
  lastingNames: 3,
  /** Membership changes, backups and corrections of the clock are recorded. */
  clusterRecords: 3,
  auditChain: 3,
  /** Resets are indexed by the slots that they skip. */
  indexesResets: 3,
  /** `profile` is enforced, and no longer free text. */
  profiles: 3,
  /** Limits for document dates, and `chronological`. A series remembers the date of its last draw. */
  dateRules: 3,
  /** Weeks, quarters, fiscal years from any day, and their tokens. */
  calendars: 3,
  /** A cluster has a default time zone, and a definition knows whether its zone was chosen. */
  chosenZones: 3,

  /** An idempotency key stands for one call to one sequence, whatever the operation. */
  keyPerCall: 4,
  /** Limits of an API key must fit its role, and a restricted key can't change the cluster. */
  strictKeyLimits: 4,
  /**
   * After the fiscal year's start changes, old and new years of the same name, such as 2027, have separate counters.
   */
  datedYears: 4,
  /** An import without dates doesn't count as dated on the day of the import. */
  assumedDates: 4,

  explanations: 5,
  documentRequired: 5,

  /** Numbered keys share a row (retries/lanes.ts). */
  lanes: 6,
  /** A retried reservation is checked number by number for expiry or release, and may have another time limit. */
  heldKeys: 6,
  /** An import may fill skipped slots. */
  fills: 6,
  /** `document_required` also covers reservations. */
  confirmNeedsDocument: 6,
  /** The pool knows its numbers' dates, and those of closed periods are not reused. */
  closedNumbersStayGaps: 6,

  /** A hard close freezes the numbers and gaps of its days, and ends with the day of the close. */
  hardCloseFreezes: 7,
  /** Records are indexed by the months that they affect, and an explanation counts for its document's day. */
  monthIndex: 7,
  dateCorrections: 7,
  /**
   * An import may only list a number that Folio drew if it names the same document, or after a restore. An import below
   * a series' first number records the hole in between.
   */
  strictImports: 7,
  /** With a step of 10, an import can't put 15 between 10 and 20. Lookups find such numbers from older imports. */
  offStepChecks: 7,
  /** A key that was sent with a document finds its numbers through that document. */
  keysFollowDocuments: 7,
  /** A retry of a draw from a deleted sequence only gets its numbers again if they are still in use. */
  checksDeletedSeries: 7,
  /** A reservation can't be confirmed again once one of its numbers is void. */
  voidStaysVoid: 7,

  /** Resets and imports record each hole once, whatever `start` was when the series began. */
  gapsIgnoreStart: 8,
  /** An imported number only counts as already known if it lies on one of a run's steps, not between two. */
  runsKeepSteps: 8,

  /** A rejection is stored as a message id and values, so its wording can change (messages.ts). */
  messageIds: 9,
  /**
   * After a restore, a list needn't name the documents of numbers that Folio drew. This only applies to numbers from
   * before the restore.
   */
  restoreCoversOlderNumbers: 9,
  /** A number from before a restore, or imported since, stays a gap even if it is only released afterwards. */
  restoreEndsReuse: 9,
  /** In a format that it hasn't used, a counter can start again without force. A command names its number's epoch. */
  newSeries: 9,
  /**
   * A sequence records that a caller accepted an overlap: another sequence could produce the same full number. Formats
   * that are defined concurrently are checked against each other for overlaps.
   */
  overlapRecords: 9,
  /** A corrected date can't be centuries back or leave its own fiscal year, and a mistyped one no longer blocks a chronological series. */
  correctionChecks: 9,
  /**
   * A restore records its predecessors, and series that weren't in the backup skip its safety distance at their first
   * draw.
   */
  skipsAfterRestore: 9,
  /**
   * Every reset gets an index row, and a number after a reset starts a new run, so the `gaps` query agrees with period
   * reports.
   */
  indexesEveryReset: 9,
  /**
   * An import may list an imported number again after it was released, even if its run continues with drawn numbers.
   */
  reimportsReleased: 9,
  /** An import only matches a document's earlier batch if both have the same step. */
  importsCompareSteps: 9,
  /**
   * An import also finds the slots that an older level's reset skipped if they follow a forced reset or a floor, and so
   * doesn't record them as skipped a second time.
   */
  findsOldSkips: 9,
  /** The check of `offStepChecks` also works next to a number that an import at level 6 put between two steps. */
  looksPastOffStepRuns: 9,
  /** A prefix can have a tenant, whose first draw copies a `perTenant` definition. Keys can be restricted by patterns. */
  tenants: 9,

  /** A restore records the last entry of each log that it knew, by index and hash. */
  restoreRecordsEnds: 10,
  /** An import, a reset or a close copies a `perTenant` definition too, and so does adding a tenant. */
  copiesBeforeDraw: 10,
  tenantRequired: 10,
  suspensions: 10,
  /** A tenant's prefix in the wrong letter case gets a suggestion with its tenant. */
  suggestsTenant: 10,

  /** An import announces the last number of its list, and draws skip past that (bounds/list-ends.ts). */
  notesListEnds: 11,
  /** A reset that recreates a tenant's deleted sequence needs `force` to go below that sequence's last number. */
  resetsCheckDeleted: 11,
  /** An explanation can name a number, and is indexed by the draw that it is about. */
  explainsNumbers: 11,
  /** A request to add a tenant can ask to be rejected if it would recreate a deleted sequence. */
  keepsDeleted: 11,

  /** A document id that is a UUID is the same in either letter case (retries/documents.ts). */
  uuidsIgnoreCase: 12,
  /** The checks gs1, qr, ogm and rf. */
  referenceChecks: 12,
  /**
   * After a sequence's only counter has restarted in a new format, its maximum may be below the old format's numbers.
   */
  maximumPerSeries: 12,
  /**
   * An import accepts a document that has drawn a new number since a restore. The number that the list has for it is
   * imported without the document id.
   */
  importsAfterRetries: 12,
  /**
   * A list end gets an audit record, which explains the gap if a draw skips past it. An operator can give up an import.
   */
  recordsListEnds: 12,
  /** A definition can list its granted ranges (draws/ranges.ts). */
  ranges: 12,

  /** An administrator can change AUTO_CREATE and IDEMPOTENCY_KEYS_MAX. */
  settingsChanges: 13,
  /** After a restore, a counter skips again where a change of its ranges takes it (bounds/skip-points.ts). */
  skipsAtChangedRanges: 13,
  /** New ranges needn't include the counter if only a restore's safety distance moved it there. */
  rangesIgnoreRestore: 13,
  /** Until the skipping ends, an import may list numbers above those that Folio has drawn. */
  importsPastRetries: 13,
  /** Until the skipping ends, a series remembers that it had an import. */
  notesImportsAfterRestore: 13,
  /** An import that is rejected for the maximum or the valid dates names its number and a remedy. */
  importRemedies: 13,

  /** A counter can have letters, as in {SEQ:AA001..ZZ999}. */
  letters: 14,

  /** A change of the reset rule or scope continues from where resets left the counters (bounds/carried-counters.ts). */
  carriesResets: 15,
  /** A reset can have a key, so that sending it again changes nothing. */
  resetKeys: 15,

  /**
   * A carried counter only applies to the formats that it was used with, and the numbers that a restore skipped don't
   * count as a reset. Undoing a change of the definition leaves the counters as they were. If a change raises a counter
   * after a restore, that counter skips the safety distance again (bounds/carry-over.ts).
   */
  tiesCarriedCounters: 16,
  /** A reset reports the exact carried counter, and a draw that it leaves no number names the reset that helps. */
  namesCarriedCounters: 16,
  /**
   * A chronological series forgets the dates of released numbers, and may reuse those numbers in date order
   * (slots/date-order.ts). A void number's date can be corrected.
   */
  reuseInOrder: 16,

  /** Until the skipping ends, no change of a format, reset rule or scope lowers a counter (bounds/carry-over.ts). */
  carriesWhileSkipping: 17,
  /** Imports and resets leave the skip that such a change has caused to the next draw (bounds/position.ts). */
  keepsSecondSkip: 17,
  /** A chronological series remembers 62 dates instead of 8. */
  remembersTwoMonths: 17,
  /** A key that is restricted to sites can settle their numbers in a counter that all sites share. */
  settlesByDrawnSite: 17,
} as const;

export type Rule = keyof typeof SINCE;
export type Rules = Readonly<Record<Rule, boolean>>;

export const { rulesAt, levelFor } = defineLevels(SINCE);

export const NEWEST_RULES = rulesAt(Number.POSITIVE_INFINITY);

/** Whether a command, a setting or a token is available. @param needs undefined if it always was */
export function supports(rules: Rules, needs: Rule | undefined): boolean {
  return needs === undefined || rules[needs];
}
