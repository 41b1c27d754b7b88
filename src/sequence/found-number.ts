import type { AuditRecord } from "./audit-trail.js";
import { type CivilDate, formatCivilDate } from "./definition/civil-date.js";
import type { NumberSlot } from "./format/parse.js";
import type { SlotState } from "./state/slot-states.js";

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
  /** Advice for a caller who tries to release a document's number. */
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
