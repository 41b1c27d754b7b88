import { defineLevels } from "../lib/levels.js";

/**
 * The level that introduced each rule (src/raft/state-machine/feature-levels.ts). No other file of this machine knows a level:
 * they ask `context.rules`. Every rule is on in a current cluster, so read each flag as `true`. A flag is only off while
 * older members are left, or an old log is replayed.
 */
const SINCE = {
  /** Dates years from today, and a new prefix that differs from another only in letter case, are rejected. */
  typoChecks: 2,
  /** Sites and documents that look the same are the same (state/normalize.ts). */
  normalizesTexts: 2,
  /** An idempotency key is the same with and without quotes. */
  unquotesKeys: 2,
  /** A document keeps its number when its date changes. Keys and documents forget numbers that they have lost. */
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
  /** Members, backups and the clock have records. */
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
  /** A fiscal year and a calendar year of one name have separate counters. */
  datedYears: 4,
  /** An import without dates doesn't count as dated on the day of the import. */
  assumedDates: 4,
  /** An event cursor identifies its journal. */
  markedCursors: 4,

  explanations: 5,
  documentRequired: 5,

  /** Numbered keys share a row (retries/lanes.ts). */
  lanes: 6,
  /** A reservation's key follows each of its numbers, and the time limit is not part of the request. */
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
  /** A list may only name a drawn number with its document, or after a restore. An import records the hole after it. */
  strictImports: 7,
  /** With a step above 1, imports can't put a number between two that are one step apart, and such numbers are found. */
  offStepChecks: 7,
  /** A key that was sent with a document finds its numbers through that document. */
  keysFollowDocuments: 7,
  /** A deleted sequence only replays numbers that are still in use. */
  checksDeletedSeries: 7,
  /** A reservation can't be confirmed again once one of its numbers is void. */
  voidStaysVoid: 7,

  /** Resets and imports record each hole once, whatever `start` was when the series began. */
  gapsIgnoreStart: 8,
  /** A run only vouches for the listed numbers that lie on its own steps. */
  runsKeepSteps: 8,

  /** A rejection is stored as a message id and values, so its wording can change (messages.ts). */
  messageIds: 9,
  /** A restore only lets an import list the numbers drawn before it without their documents. */
  restoreCoversOlderNumbers: 9,
  /** A number from before a restore, or imported since, stays a gap even if it is only released afterwards. */
  restoreEndsReuse: 9,
  /** In a format that it hasn't used, a counter can start again without force. A command names its number's epoch. */
  newSeries: 9,
  /** A sequence records that an overlap was allowed, and definitions that race are compared with each other. */
  overlapRecords: 9,
  /** A corrected date can't be centuries back or leave its own fiscal year, and a mistyped one no longer blocks a chronological series. */
  correctionChecks: 9,
  /** A restore records its predecessors, and series that it didn't know skip its distance at their first draw. */
  skipsAfterRestore: 9,
  /** Every reset has its own row, and no run continues across its gap, so `gaps` can replay resets as a report does. */
  indexesEveryReset: 9,
  /** A list may repeat an imported number that was released, even if it continues with drawn numbers. */
  reimportsReleased: 9,
  /** A document's batch only vouches for a list with the same step. */
  importsCompareSteps: 9,
  /** An import doesn't record slots again that an old reset skipped after a forced reset or a floor. */
  findsOldSkips: 9,
  /** An import can't put a number between two steps where an import from level 6 has already put one. */
  looksPastOffStepRuns: 9,
  /** A prefix can have a tenant, whose first draw copies a `perTenant` definition. Keys can be restricted by patterns. */
  tenants: 9,

  /** A restore records where each history ended, by position and hash. */
  restoreRecordsEnds: 10,
  /** An import, a reset or a close copies a `perTenant` definition too, and so does adding a tenant. */
  copiesBeforeDraw: 10,
  tenantRequired: 10,
  suspensions: 10,
  /** A tenant's prefix in the wrong letter case gets a suggestion with its tenant. */
  suggestsTenant: 10,

  /** An import notes where its list ends, and draws skip past that (draws/list-ends.ts). */
  notesListEnds: 11,
  /** A reset that brings back a series of a deleted tenant needs force below its last number. */
  resetsGuardDeleted: 11,
  /** An explanation can name a number, and is indexed by the draw that it is about. */
  explainsNumbers: 11,
  /** Adding a tenant can refuse to create a deleted sequence again. */
  keepsDeleted: 11,

  /** A document id that is a UUID is the same in either letter case (retries/documents.ts). */
  uuidsIgnoreCase: 12,
  /** The checks gs1, qr, ogm and rf. */
  referenceChecks: 12,
  /** After a new series, the maximum of a sequence's only counter may be below the numbers of the old one. */
  maximumPerSeries: 12,
  /** A listed document that drew after a restore doesn't get the list rejected. Its listed number is imported without it. */
  importsAfterRetries: 12,
  /** Noting a list's end leaves a record, which the gap names, and a command gives an end up. */
  recordsListEnds: 12,
  /** A definition can list its granted ranges (draws/ranges.ts). */
  ranges: 12,

  /** An administrator can change AUTO_CREATE and IDEMPOTENCY_KEYS_MAX. */
  settingsChanges: 13,
  /** After a restore, a counter skips again where a change of its ranges takes it (draws/skip-points.ts). */
  skipsAtChangedRanges: 13,
  /** The slots that only a restore has passed needn't stay in the ranges. */
  rangesIgnoreRestore: 13,
  /** Until the skipping ends, a list may go beyond Folio's own draws. */
  importsPastRetries: 13,
  /** Until the skipping ends, a series remembers that it had an import. */
  notesImportsAfterRestore: 13,
  /** An import that is rejected for the maximum or the valid dates names its number and a remedy. */
  importRemedies: 13,
} as const;

export type Rule = keyof typeof SINCE;
export type Rules = Readonly<Record<Rule, boolean>>;

export const { rulesAt, levelFor } = defineLevels(SINCE);

export const NEWEST_RULES = rulesAt(Number.POSITIVE_INFINITY);

/** Whether a command, a setting or a token is available. @param needs undefined if it always was */
export function supports(rules: Rules, needs: Rule | undefined): boolean {
  return needs === undefined || rules[needs];
}
