import type { AuditRecord } from "../audit-trail.js";
import type { Reserve } from "../commands/reserve.js";
import { type CivilDate, formatCivilDate } from "../definition/civil-date.js";
import type { ScopeValues } from "../definition/template/template.js";
import type { NumberSlot } from "../format/parse.js";
import type { Absent, Kind } from "../query-kind.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import type { SlotState } from "../state/slot-states.js";
import type { Gap } from "./gaps.js";

/** Lookups of single numbers. */
export interface NumberQueries {
  /**
   * The numbers that a document has; `drawn` is undefined if it has none from this sequence. `use` is only looked up
   * with `withState`.
   */
  document: Kind<
    { prefix: string; documentRef: string; withState?: true },
    { drawn: Drawn | undefined; use?: DocumentState },
    Absent
  >;

  /** Whether the command's idempotency key still stands for an earlier call. */
  keyInUse: Kind<{ command: Draw | Reserve }, { isInUse: boolean }>;

  /** The first date among a draw's numbers that isn't `documentDate`, counting corrections; undefined if there is none. */
  otherDate: Kind<{ drawn: Drawn; documentDate: string }, { date: string | undefined }>;

  /**
   * The future date that blocks today's draws in a chronological series, if any. `fullNumber` has that date, and is
   * absent unless it is among the newest. The series is named by its scope, its key or one of its reservations.
   * `fixedLimit` is set if a date that the series no longer counts blocks `documentDate`, which defaults to today.
   */
  futureDate: Kind<
    { prefix: string; scope?: ScopeValues; scopeKey?: string; reservation?: string; documentDate?: string },
    { date: string | undefined; fullNumber?: string; fixedLimit?: { date: string; profile: string } },
    Absent
  >;

  /** Who drew a full number, when, and what became of it. */
  number: Kind<NumberSearch & Newest & { fullNumber: string }, Numbers>;

  /** Numbers with this counter in one sequence or in all. With `series`, only that series of the sequence is searched. */
  counterSearch: Kind<NumberSearch & { counter: number; series?: Omit<NumberSlot, "counter"> }, Numbers>;

  /** Like `number`, but finds the number by its counter. */
  counter: Kind<
    Newest & {
      prefix: string;
      counter: number;
      /** "" means the current period, unless `scopeKey` is given. */
      period: string;
      scope: ScopeValues;
      /** Selects the series by its key in audit records, instead of by `scope`. */
      scopeKey?: string;
    },
    Numbers,
    Absent
  >;
}

export interface DocumentState {
  /** "issued" while any of the document's numbers waits for its confirmation. */
  readonly state: "issued" | "confirmed";
  readonly isImported: boolean;
}

interface NumberSearch {
  /** A prefix or pattern; undefined searches every sequence that could produce the text. */
  readonly prefix: string | undefined;
  /** Also look up the numbers' explanations, or why the number was skipped. */
  readonly withReasons?: true;
}

interface Newest {
  /** Return only this many of the number's newest draws; absent: all. */
  readonly maxDraws?: number;
}

interface Numbers {
  /** Oldest first within a sequence; several where it was released and drawn again, sequences write the same text, or a forced reset repeated it. */
  readonly numbers: readonly FoundNumber[];
  /** With `withReasons`, if there are no numbers: a gap that starts with the number, because it was skipped. */
  readonly skipped?: Gap | undefined;
  /** If there are no numbers: a sequence whose format the text matches in everything but its check digits. */
  readonly wrongCheckOf?: string;
}

/** A search by text stops after this many numbers, since every tenant may have the same text. */
export const FOUND_MAX = 1000;

/**
 * A plugin that stores a document in the transaction that draws its number. Such a number can't be lost, so it needs no
 * confirmation. It is recognised by the transaction in the journal, because any caller could send the plugin's
 * `client_id`.
 */
export interface DocumentOwner {
  /** The id of the state machine that stores the documents. */
  readonly machine: number;
  /** The plugin's name in the API. */
  readonly name: string;
  /** Completes "NUMBER belongs to …". */
  readonly document: string;
  /** What to do instead of releasing a document's number. */
  readonly insteadOfRelease: string;
}

/** One use of a number: from a draw until it is drawn again, if ever. */
export interface FoundNumber extends NumberSlot {
  readonly fullNumber: string;
  /** Its state now, or just before it was drawn again. */
  readonly state: SlotState;
  /** The document's date, after any corrections. */
  readonly date: CivilDate;
  /** The site that it was drawn for; "" if none. `draw` lacks it for a late-binding reservation. */
  readonly site: string;
  /** false: it was drawn again since, or its sequence was deleted or reset by force. */
  readonly isCurrent: boolean;
  /**
   * The counter has since restarted in a new format with `force`, so a lookup by counter alone prefers the newer
   * number.
   */
  readonly precedesForce?: true;
  /** The command that drew it, which may have drawn more numbers. */
  readonly draw: AuditRecord;
  /** The plugin that stores its document, if any. */
  readonly owner?: DocumentOwner;
  /** Later changes, oldest first. */
  readonly changes: readonly AuditRecord[];
  /** With `withReasons`: the explanations of the number and its document, oldest first. */
  readonly explanations?: readonly AuditRecord[];
}

/** A reserved number gets its document when it is confirmed. @returns "" if it has none */
export function documentOf({ draw, changes }: Pick<FoundNumber, "draw" | "changes">): string {
  return [draw, ...changes].findLast(({ documentRef }) => documentRef)?.documentRef ?? "";
}

/** Identifies this draw of a number for a command, so that the command can't hit a later use of the same counter. */
export function toNumberRef({ period, scopeKey, counter, fullNumber, date, draw }: FoundNumber) {
  const { prefix, messageId, epoch = 0 } = draw;
  return { prefix, period, scopeKey, epoch, counter, fullNumber, messageId, date: formatCivilDate(date) };
}
