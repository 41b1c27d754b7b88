import type { AuditKind, AuditRecord } from "./audit-trail.js";
import type { Checkpoint } from "./checkpoint-text.js";
import type { Configure, Configured } from "./commands/configure.js";
import type { TakenOver, TakeOver } from "./commands/import.js";
import type { CivilDate } from "./definition/civil-date.js";
import type { Closing } from "./definition/closed-periods.js";
import type { Definition } from "./definition/definition.js";
import type { SharedNumber } from "./definition/overlap-index.js";
import type { ScopeValues } from "./definition/template/template.js";
import type { NumberSlot } from "./format/parse.js";
import type { Refused } from "./rejection.js";
import type { GapsAnswer, GapsQuery, ValidationAnswer, ValidationQuery } from "./slot-query.js";
import type { KeyHoldersAnswer } from "./state/api-keys.js";
import type { Drawn } from "./state/draw-request.js";
import type { SlotState } from "./state/slot-states.js";

export type { AuditKind, AuditRecord } from "./audit-trail.js";

export type Query =
  | { readonly kind: "status"; readonly prefix: string; readonly scope: ScopeValues }
  | { readonly kind: "definition"; readonly prefix: string }
  /** The days whose documents take no more numbers. */
  | { readonly kind: "closings"; readonly prefix: string }
  | DefinitionsQuery
  /** The next `count` numbers as they would be drawn now. */
  | { readonly kind: "preview"; readonly prefix: string; readonly scope: ScopeValues; readonly count: number }
  | RehearsalQuery
  | SharedNumbersQuery
  | TakeOverRehearsalQuery
  /** The numbers that a document has. */
  | { readonly kind: "document"; readonly prefix: string; readonly documentRef: string }
  | NumberQuery
  | CounterQuery
  /** Numbers with this counter in any series, of one sequence or of all. */
  | { readonly kind: "counterSearch"; readonly prefix: string | undefined; readonly counter: number }
  | GapsQuery
  | ValidationQuery
  | AuditQuery
  | ExportQuery
  | CheckpointsQuery
  /** Who has a key that the cluster holds. */
  | { readonly kind: "keyHolders" }
  | EventsQuery;

/** A page of definitions by prefix, ascending. */
export interface DefinitionsQuery {
  readonly kind: "definitions";
  /** A prefix; those after it. "" from the first on. */
  readonly after: string;
  readonly limit: number;
  /** Only those whose prefix begins so. */
  readonly start?: string;
}

/** Who drew a full number, when, and what became of it. */
export interface NumberQuery {
  readonly kind: "number";
  readonly fullNumber: string;
  /** undefined: whichever sequences write such a number. */
  readonly prefix: string | undefined;
  /** The newest draws of the number are enough; absent: all. */
  readonly drawsMost?: number;
}

/** The same of a counter. */
export interface CounterQuery {
  readonly kind: "counter";
  readonly prefix: string;
  readonly counter: number;
  /** "": the current one, unless `scopeKey` names the series. */
  readonly period: string;
  readonly scope: ScopeValues;
  /** Instead of the scope: the series as records name it. */
  readonly scopeKey?: string;
  /** The newest draws of the number are enough; absent: all. */
  readonly drawsMost?: number;
}

/** What the commands would come to, one after the other, if they were given now; nothing changes. */
export interface RehearsalQuery {
  readonly kind: "rehearsal";
  readonly commands: readonly Configure[];
  /** The cluster's. */
  readonly level: number;
}

/** Whether another sequence could write the numbers of these. Each is held against those in force, and those before it in the list. */
export interface SharedNumbersQuery {
  readonly kind: "sharedNumbers";
  readonly definitions: readonly Definition[];
}

/** What numbers that another system issued would come to; nothing changes. */
export interface TakeOverRehearsalQuery {
  readonly kind: "takeOverRehearsal";
  /** Of all of them. */
  readonly prefix: string;
  readonly commands: readonly TakeOver[];
  readonly level: number;
}

/** What a record must have; absent: whatever it has. */
export interface AuditFilter {
  readonly kinds?: readonly AuditKind[];
  /** ms since the epoch, inclusive / exclusive. */
  readonly from?: number;
  readonly to?: number;
  readonly clientId?: string;
  readonly generatedBy?: string;
  readonly correlationId?: string;
  /** However its letters are composed, and whatever blanks stand at its ends. */
  readonly documentRef?: string;
  /** Likewise: draws for this site, and changes to its counters. */
  readonly site?: string;
}

export interface AuditQuery {
  readonly kind: "audit";
  /** Absent: of all sequences. */
  readonly prefix?: string;
  /** Absent: oldest first. */
  readonly newestFirst?: boolean;
  /** A message id; records behind it, in the order asked for. "" from the start. */
  readonly after: string;
  /** 1 to 1000. */
  readonly limit: number;
  readonly filter: AuditFilter;
}

/** The records of a sequence as its chain proves them, oldest first. */
export interface ExportQuery {
  readonly kind: "export";
  readonly prefix: string;
  /** ms since the epoch, inclusive / exclusive. */
  readonly from?: number;
  readonly to?: number;
  /** `next` of the page before; 0: from the first one on. */
  readonly after: number;
  /** That of the page before; 0: up to what is the newest entry now. */
  readonly until: number;
}

/** How far the chains have come, by prefix. */
export interface CheckpointsQuery {
  readonly kind: "checkpoints";
  /** undefined: of all sequences. */
  readonly prefix: string | undefined;
  /** A prefix; those after it. */
  readonly after: string;
  readonly limit: number;
}

/** The same records for a client that follows the journal as it grows: there may be none yet, of a sequence that is yet to come. */
export interface EventsQuery {
  readonly kind: "events";
  readonly prefix?: string;
  /** As in AuditQuery, or LATEST, or the message id of a part, or the cursor of an answer. */
  readonly after: string;
  readonly limit: number;
  readonly filter: AuditFilter;
  /** With every number that was handed out. */
  readonly expand?: boolean;
}

/** Instead of a message id: what comes from now on. */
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

/** From a draw of the number to the next one, if there is another. */
export interface FoundNumber extends NumberSlot {
  readonly fullNumber: string;
  /** What became of it by now, or by the time that it was drawn again. */
  readonly state: SlotState;
  /** The day it was drawn for, in the sequence's time zone. */
  readonly date: CivilDate;
  /** false: it was drawn again since, or its sequence was deleted or reset by force. */
  readonly isCurrent: boolean;
  /** The command that drew it, which may have drawn more numbers. */
  readonly draw: AuditRecord;
  /** What else happened to it, oldest first. */
  readonly changes: readonly AuditRecord[];
}

export interface NumberAnswer {
  readonly kind: "number";
  /** Oldest first within a sequence; several where it was released and drawn again, sequences write the same text, or a forced reset repeated it. */
  readonly numbers: readonly FoundNumber[];
}

export interface AuditAnswer {
  readonly kind: "audit";
  readonly records: readonly AuditRecord[];
  readonly next: string | undefined;
}

export interface ExportAnswer {
  readonly kind: "export";
  /** Of JSON, a record each. */
  readonly lines: readonly string[];
  readonly next: number | undefined;
  readonly until: number;
}

export type ChainHead = Pick<Checkpoint, "prefix" | "record" | "link">;

export interface CheckpointsAnswer {
  readonly kind: "checkpoints";
  readonly heads: readonly ChainHead[];
  /** Of each head: how many records there were before there were chains, and a link over them. */
  readonly earlier: readonly ChainHead[];
  /** Of the journal with everything in it, by the number of its entry: on the first page of all; its prefix is "". */
  readonly journal?: ChainHead | undefined;
  readonly next: string | undefined;
}

export interface EventNumber {
  readonly counter: number;
  readonly fullNumber: string;
}

export interface EventRecord extends AuditRecord {
  /** Where they were asked for, and the event handed out any. */
  readonly numbers?: readonly EventNumber[];
  /** To go on behind it. */
  readonly cursor?: string;
}

/** The place to go on from is in no journal of this cluster: it is of another one, or of what was lost. */
export interface ForeignCursor {
  readonly kind: "foreignCursor";
}

export interface EventsAnswer {
  readonly kind: "events";
  readonly records: readonly EventRecord[];
  /** Where to go on: everything up to there was looked at. */
  readonly next: string;
  /** There was more to look at already. */
  readonly isMore: boolean;
  /** The newest entry that the answer reflects. */
  readonly appliedIndex: number;
}

export interface RehearsedConfigure {
  readonly prefix: string;
  /** undefined: there is no such sequence before. */
  readonly before: Definition | undefined;
  readonly result: Configured | Refused;
  /** The first that would be drawn then; none after a refusal. */
  readonly nextNumbers: readonly string[];
}

export interface RehearsalAnswer {
  readonly kind: "rehearsal";
  /** In the order of the commands. */
  readonly outcomes: readonly RehearsedConfigure[];
}

export interface SharedNumbersAnswer {
  readonly kind: "sharedNumbers";
  /** Of each definition; undefined: its numbers are its own, or look as before. */
  readonly shared: readonly (SharedNumber | undefined)[];
}

export interface TakeOverRehearsalAnswer {
  readonly kind: "takeOverRehearsal";
  /** In the order of the commands. */
  readonly results: readonly (TakenOver | Refused)[];
}

/** There is no such sequence. */
export interface Absent {
  readonly kind: "absent";
  /** There was one; absent: the prefix was never used. */
  readonly wasDeleted?: boolean;
  /** true: a draw won't create it, so it has to be defined. */
  readonly needsDefinition?: true;
}

export type QueryAnswer =
  | StatusAnswer
  | DefinitionAnswer
  | KeyHoldersAnswer
  | ClosingsAnswer
  | DefinitionsAnswer
  | PreviewAnswer
  | RehearsalAnswer
  | SharedNumbersAnswer
  | TakeOverRehearsalAnswer
  | DocumentAnswer
  | NumberAnswer
  | GapsAnswer
  | ValidationAnswer
  | AuditAnswer
  | ExportAnswer
  | CheckpointsAnswer
  | EventsAnswer
  | ForeignCursor
  | Absent;
