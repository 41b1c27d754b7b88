import type { AuditKind, AuditRecord } from "./audit-trail.js";
import type { Checkpoint } from "./checkpoint-text.js";
import type { Configure, Configured } from "./commands/configure.js";
import type { CorrectDate, DateCorrected } from "./commands/correct-date.js";
import type { TakenOver, TakeOver } from "./commands/import.js";
import type { CivilDate } from "./definition/civil-date.js";
import { formatCivilDate } from "./definition/civil-date.js";
import type { Closing, Days } from "./definition/closed-periods.js";
import type { Definition } from "./definition/definition.js";
import type { SharedNumber } from "./definition/overlap-index.js";
import type { ScopeValues } from "./definition/template/template.js";
import type { NumberSlot } from "./format/parse.js";
import type { Refused } from "./rejection.js";
import type { Calendar } from "./report/calendar.js";
import type { ReportLists } from "./report/report.js";
import type { Gap, GapsAnswer, GapsQuery, ValidationAnswer, ValidationQuery } from "./slot-query.js";
import type { KeyHoldersAnswer } from "./state/api-keys.js";
import type { Drawn } from "./state/draw-request.js";
import type { SlotState } from "./state/slot-states.js";

export type { AuditKind, AuditRecord } from "./audit-trail.js";

export type Query =
  | ({ readonly kind: "status"; readonly prefix: string; readonly scope: ScopeValues } & OrShared)
  /** The definition in force, or an earlier version. */
  | ({ readonly kind: "definition"; readonly prefix: string; readonly version?: number | undefined } & OrShared)
  /** The sequence's closed days. */
  | { readonly kind: "closings"; readonly prefix: string }
  | DefinitionsQuery
  | TenantsQuery
  /** The next `count` numbers as they would be drawn now. */
  | { readonly kind: "preview"; readonly prefix: string; readonly scope: ScopeValues; readonly count: number }
  | DryRunQuery
  | SharedNumbersQuery
  | OverlapsQuery
  | OtherTextQuery
  | CorrectionQuery
  | ImportDryRunQuery
  /** The numbers that a document has. */
  | { readonly kind: "document"; readonly prefix: string; readonly documentRef: string }
  | NumberQuery
  | CounterQuery
  | CounterSearchQuery
  | PeriodQuery
  | PeriodReportQuery
  | GapsQuery
  | ValidationQuery
  | AuditQuery
  | ExportQuery
  | CheckpointsQuery
  /** The callers that have API keys stored in the cluster. */
  | { readonly kind: "keyHolders" }
  | EventsQuery;

export interface OrShared {
  /** If a tenant doesn't have the sequence yet, answer as its copy of the per-tenant definition would, with version 0. */
  readonly orShared?: boolean | undefined;
}

/** A page of the tenants that have sequences or are suspended, in the order of their sequences. */
export interface TenantsQuery {
  readonly kind: "tenants";
  /** Start after this tenant; "" starts at the first. */
  readonly after: string;
  readonly limit: number;
  /** Only ids that contain this text, in any letter case. */
  readonly search: string;
  /** Only what one of these prefixes or patterns selects. */
  readonly patterns: readonly string[];
}

export interface TenantsAnswer {
  readonly kind: "tenants";
  readonly tenants: { readonly tenant: string; readonly suspended: boolean; readonly sequences: number }[];
  /** Pass as `after` for the following page; undefined at the end. A page can be short or empty before the end. */
  readonly next: string | undefined;
}

/** A page of definitions by prefix, ascending; those of tenants come last. */
export interface DefinitionsQuery {
  readonly kind: "definitions";
  /** Start after this prefix; "" starts at the first. */
  readonly after: string;
  readonly limit: number;
  /** Only prefixes that start with this text. */
  readonly start?: string;
  /** Only the sequences that this selects (tenants.ts). */
  readonly pattern?: string | undefined;
}

/** A search by text stops after this many numbers, since every tenant may have the same text. */
export const FOUND_MAX = 1000;

/** Who drew a full number, when, and what became of it. */
export interface NumberQuery {
  readonly kind: "number";
  readonly fullNumber: string;
  /** A prefix or pattern; undefined searches every sequence that could produce the text. */
  readonly prefix: string | undefined;
  /** Return only this many of the number's newest draws; absent: all. */
  readonly drawsMost?: number;
  /** Also look up the numbers' explanations, or why the number was skipped. */
  readonly withReasons?: true;
}

/** Numbers with this counter in any series, of one sequence or of all. */
export interface CounterSearchQuery extends Pick<NumberQuery, "prefix" | "withReasons"> {
  readonly kind: "counterSearch";
  readonly counter: number;
}

/** Like NumberQuery, but finds the number by its counter. */
export interface CounterQuery {
  readonly kind: "counter";
  readonly prefix: string;
  readonly counter: number;
  /** "" means the current period, unless `scopeKey` is given. */
  readonly period: string;
  readonly scope: ScopeValues;
  /** Selects the series by its key in audit records, instead of by `scope`. */
  readonly scopeKey?: string;
  /** Return only this many of the number's newest draws; absent: all. */
  readonly drawsMost?: number;
}

/** A dry run of these commands, in order. */
export interface DryRunQuery {
  readonly kind: "dryRun";
  readonly commands: readonly Configure[];
  /** The cluster's level. */
  readonly level: number;
}

/**
 * Whether another sequence could produce the same numbers. Each definition is compared with those in force and those
 * before it in the list.
 */
export interface SharedNumbersQuery {
  readonly kind: "sharedNumbers";
  readonly definitions: readonly Definition[];
}

/** The pairs of sequences that could produce the same number, and that no caller has allowed to. */
export interface OverlapsQuery {
  readonly kind: "overlaps";
  readonly limit: number;
  /** Only pairs with a sequence that this selects. */
  readonly pattern?: string | undefined;
}

/** The first listed number whose slot was issued with another text, or has another one earlier in the list. */
export interface OtherTextQuery {
  readonly kind: "otherText";
  readonly prefix: string;
  readonly commands: readonly TakeOver[];
}

/** A dry run of a date correction, and what would look wrong after it. */
export interface CorrectionQuery {
  readonly kind: "correction";
  readonly prefix: string;
  readonly command: CorrectDate;
}

/** A dry run of an import. */
export interface ImportDryRunQuery {
  readonly kind: "importDryRun";
  /** The sequence that all the commands are for. */
  readonly prefix: string;
  readonly commands: readonly TakeOver[];
  readonly level: number;
}

/** Conditions on audit records. An absent field matches everything. */
export interface AuditFilter {
  readonly kinds?: readonly AuditKind[];
  /** ms since the epoch, inclusive / exclusive. */
  readonly from?: number;
  readonly to?: number;
  readonly clientId?: string;
  readonly generatedBy?: string;
  readonly correlationId?: string;
  /** Ignores Unicode composition and surrounding spaces. */
  readonly documentRef?: string;
  /** Draws for this site and changes to its counters. Compared like `documentRef`. */
  readonly site?: string;
}

export interface AuditQuery {
  readonly kind: "audit";
  /** A prefix or pattern; absent: all sequences. */
  readonly prefix?: string;
  /** Absent: oldest first. */
  readonly newestFirst?: boolean;
  /** Start after this message id, in the requested order; "" starts at the beginning. */
  readonly after: string;
  /** 1 to 1000. */
  readonly limit: number;
  readonly filter: AuditFilter;
}

/** A sequence's records with their chain hashes, oldest first. */
export interface ExportQuery {
  readonly kind: "export";
  readonly prefix: string;
  /** ms since the epoch, inclusive / exclusive. */
  readonly from?: number;
  readonly to?: number;
  /** The previous page's `next`; 0 for the first page. */
  readonly after: number;
  /** The previous page's `until`; 0 means the newest entry now. */
  readonly until: number;
}

/** The head of each sequence's chain, ordered by prefix. */
export interface CheckpointsQuery extends OrShared {
  readonly kind: "checkpoints";
  /** undefined: all sequences. */
  readonly prefix: string | undefined;
  /** Start after this prefix. */
  readonly after: string;
  readonly limit: number;
}

/** Audit records for a client that follows the journal as it grows. The sequence doesn't have to exist yet. */
export interface EventsQuery {
  readonly kind: "events";
  readonly prefix?: string;
  /** A message id as in AuditQuery, LATEST, the message id of a part, or a cursor from a response. */
  readonly after: string;
  readonly limit: number;
  readonly filter: AuditFilter;
  /** Include every issued number in its event. */
  readonly expand?: boolean;
}

/** A value for `after` that returns only future events. */
export const LATEST = "latest";

export interface StatusAnswer {
  readonly kind: "status";
  readonly definition: Definition;
  readonly period: string;
  readonly epoch: number;
  /** The last number drawn (or set by a reset); start - step before the first. */
  readonly currentCounter: number;
  /** undefined when the maximum is reached. */
  readonly nextCounter: number | undefined;
  readonly nextFullNumber: string | undefined;
  /** Numbers drawn from all series of the sequence. */
  readonly totalGenerated: number;
  /** ms; undefined before the first draw. */
  readonly lastGenerated: number | undefined;
  readonly released: number;
  readonly reserved: number;
}

export interface DefinitionAnswer {
  readonly kind: "definition";
  readonly definition: Definition;
  /** The definition is an unused copy, and the tenant's earlier sequence was deleted. */
  readonly wasDeleted?: true;
}

export interface ClosingsAnswer {
  readonly kind: "closings";
  /** Ascending. */
  readonly closings: readonly Closing[];
}

export interface DefinitionsAnswer {
  readonly kind: "definitions";
  readonly definitions: readonly Definition[];
  /** Pass as `after` for the following page; undefined at the end. */
  readonly next: string | undefined;
}

export interface PreviewAnswer {
  readonly kind: "preview";
  readonly fullNumbers: readonly string[];
  readonly period: string;
}

export interface DocumentAnswer {
  readonly kind: "document";
  /** undefined: the document has none from this sequence. */
  readonly drawn: Drawn | undefined;
}

/** One use of a number: from a draw until it is drawn again, if ever. */
export interface FoundNumber extends NumberSlot {
  readonly fullNumber: string;
  /** Its state now, or just before it was drawn again. */
  readonly state: SlotState;
  /** The document's date, after any corrections. */
  readonly date: CivilDate;
  /** false: it was drawn again since, or its sequence was deleted or reset by force. */
  readonly isCurrent: boolean;
  /** A new series was started with `force` since, so its counter now stands for the new series' number. */
  readonly precedesForce?: true;
  /** The command that drew it, which may have drawn more numbers. */
  readonly draw: AuditRecord;
  /** Later changes, oldest first. */
  readonly changes: readonly AuditRecord[];
  /** With `withReasons`: the explanations of the number and its document, oldest first. */
  readonly explanations?: readonly AuditRecord[];
}

/** A reserved number gets its document when it is confirmed. @returns "" if it has none */
export function documentOf({ draw, changes }: Pick<FoundNumber, "draw" | "changes">): string {
  return [draw, ...changes].findLast(({ documentRef }) => documentRef)?.documentRef ?? "";
}

/** Names exactly this draw of a number in a command, whatever is drawn or reset before the command is applied. */
export function toNumberRef({ period, scopeKey, counter, fullNumber, date, draw }: FoundNumber) {
  const { prefix, messageId, epoch = 0 } = draw;
  return { prefix, period, scopeKey, epoch, counter, fullNumber, messageId, date: formatCivilDate(date) };
}

export interface NumberAnswer {
  readonly kind: "number";
  /** Oldest first within a sequence; several where it was released and drawn again, sequences write the same text, or a forced reset repeated it. */
  readonly numbers: readonly FoundNumber[];
  /** With `withReasons`, if there are no numbers: a gap that starts with the number, because it was skipped. */
  readonly skipped?: Gap | undefined;
}

export interface AuditAnswer {
  readonly kind: "audit";
  readonly records: readonly AuditRecord[];
  readonly next: string | undefined;
}

export interface ExportAnswer {
  readonly kind: "export";
  /** One JSON record per line. */
  readonly lines: readonly string[];
  readonly next: number | undefined;
  readonly until: number;
}

export type ChainHead = Pick<Checkpoint, "prefix" | "record" | "link">;

export interface CheckpointsAnswer {
  readonly kind: "checkpoints";
  readonly heads: readonly ChainHead[];
  /** For each head: the count and hash of the records that predate chains. */
  readonly earlier: readonly ChainHead[];
  /**
   * The head of the whole journal, numbered by entry, with the prefix "". Only on the first page of an unfiltered
   * query.
   */
  readonly journal?: ChainHead | undefined;
  readonly next: string | undefined;
}

export interface EventNumber {
  readonly counter: number;
  readonly fullNumber: string;
}

export interface EventRecord extends AuditRecord {
  /** Present if requested and the event issued numbers. */
  readonly numbers?: readonly EventNumber[];
  /** Resumes after this event. */
  readonly cursor?: string;
}

/** The cursor is not in this cluster's journal: it comes from another cluster, or from entries that were lost. */
export interface ForeignCursor {
  readonly kind: "foreignCursor";
}

export interface EventsAnswer {
  readonly kind: "events";
  readonly records: readonly EventRecord[];
  /** The cursor to resume from. Everything before it has been scanned. */
  readonly next: string;
  /** More entries are already waiting to be scanned. */
  readonly isMore: boolean;
  /** The newest entry that the response reflects. */
  readonly appliedIndex: number;
}

export interface ConfigureDryRun {
  readonly prefix: string;
  /** undefined if the sequence doesn't exist yet. */
  readonly before: Definition | undefined;
  readonly result: Configured | Refused;
  /** The first numbers that would be drawn afterwards; empty after a rejection. */
  readonly nextNumbers: readonly string[];
}

export interface DryRunAnswer {
  readonly kind: "dryRun";
  /** In the order of the commands. */
  readonly outcomes: readonly ConfigureDryRun[];
}

export interface SharedNumbersAnswer {
  readonly kind: "sharedNumbers";
  /** One per definition; undefined if it has no overlap or its format is unchanged. */
  readonly shared: readonly (SharedNumber | undefined)[];
  /** How many formats had been defined before the check. */
  readonly formatChanges: number;
}

export interface Overlap {
  readonly prefixes: readonly [string, string];
  /** A text that both could produce. */
  readonly fullNumber: string;
}

export interface OverlapsAnswer {
  readonly kind: "overlaps";
  readonly overlaps: readonly Overlap[];
  /** false: there may be more. */
  readonly isComplete: boolean;
}

/** Two texts for one slot. */
export interface OtherText {
  /** The index of the command that lists the number. */
  readonly command: number;
  readonly listed: string;
  readonly other: string;
  /** What tells the texts apart, although the counter doesn't. */
  readonly differsIn: "date" | "scope" | "format";
}

export interface OtherTextAnswer {
  readonly kind: "otherText";
  readonly found: OtherText | undefined;
}

export interface CorrectionAnswer {
  readonly kind: "correction";
  readonly result: DateCorrected | Refused;
  /** The text that the number would have had on the new date, if that is another. */
  readonly textOnDate: string | undefined;
  /** In a chronological sequence: the neighbours whose dates the new one passes. */
  readonly passed: readonly FoundNumber[];
}

export interface ImportDryRunAnswer {
  readonly kind: "importDryRun";
  /** In the order of the commands. */
  readonly results: readonly (TakenOver | Refused)[];
}

/** There is no such sequence. */
export interface Absent {
  readonly kind: "absent";
  /** The sequence was deleted; absent if the prefix was never used. */
  readonly wasDeleted?: boolean;
  /** true: a draw won't create it, so it has to be defined. */
  readonly needsDefinition?: true;
  /** The definition that the tenant would get. */
  readonly copy?: Definition;
  /** With `copy`: the version of the per-tenant definition. */
  readonly sharedVersion?: number;
}

export type QueryAnswer =
  | StatusAnswer
  | DefinitionAnswer
  | KeyHoldersAnswer
  | ClosingsAnswer
  | DefinitionsAnswer
  | TenantsAnswer
  | PreviewAnswer
  | DryRunAnswer
  | SharedNumbersAnswer
  | OverlapsAnswer
  | OtherTextAnswer
  | CorrectionAnswer
  | ImportDryRunAnswer
  | DocumentAnswer
  | NumberAnswer
  | PeriodAnswer
  | PeriodReportAnswer
  | GapsAnswer
  | ValidationAnswer
  | AuditAnswer
  | ExportAnswer
  | CheckpointsAnswer
  | EventsAnswer
  | ForeignCursor
  | Absent;

/** Resolves a period's name. */
export interface PeriodQuery extends OrShared {
  readonly kind: "period";
  readonly prefix: string;
  readonly period: string;
}

export interface PeriodAnswer {
  readonly kind: "period";
  readonly definition: Definition;
  /** undefined: the name isn't a period. */
  readonly days: Days | undefined;
  /** Oldest first. */
  readonly calendars: readonly Calendar[];
}

export interface PeriodReportQuery extends OrShared {
  readonly kind: "periodReport";
  readonly prefix: string;
  readonly days: Days;
  readonly calendars: readonly Calendar[];
  /** The checkpoint's record and time (ms since the epoch). Later records are left out. */
  readonly record: number;
  readonly time: number;
}

export interface PeriodReportAnswer {
  readonly kind: "periodReport";
  readonly lists: ReportLists;
  /** Where the records that prove the report begin, and when that entry was written (ms since the epoch). */
  readonly firstRecord: number;
  readonly firstRecordTime: number;
  /** The query's calendars, cut down to the time of those records. */
  readonly calendars: Calendar[];
  /** The latest earlier month that has records and isn't closed, YYYY-MM. */
  readonly previousOpenMonth: string | undefined;
}
