import type { ScopeValues } from "../../../sequence/public/definitions.js";
import type { Respelling } from "../id-spellings.js";
import type { Line } from "../spreadsheet/rows.js";

// The input and output types of a reconciliation, which compares another system's list with the numbers that Folio
// issued.

/** The numbers that one command issued. */
export interface Issue {
  readonly period: string;
  readonly scopeKey: string;
  /** Counters start again in each epoch. */
  readonly epoch: number;
  readonly ranges: readonly { readonly first: number; readonly last: number }[];
  readonly firstFullNumber: string;
  readonly lastFullNumber: string;
  readonly count: number;
  /** "" if none was given. */
  readonly documentRef: string;
  readonly scope?: ScopeValues;
  /** RFC 3339. */
  readonly time: string;
  readonly messageId: string;
  /** The document's date as YYYY-MM-DD, which defaults to the day of the record. Absent if dates don't matter. */
  readonly date?: string;
  /** The numbers were imported without a date, so no period's list is expected to have them. */
  readonly isUndated?: boolean;
  readonly isImported?: boolean;
  /** The record confirms a reservation, so its own date is ignored: the numbers keep the reservation's. */
  readonly isConfirmation?: boolean;
}

/** Numbers that no document carries: released, void, or only reserved. */
export interface Ended {
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
  readonly reason: string;
  /** Unlike released and reserved numbers, void ones never get a document. Only the whole trail's reader sets this. */
  readonly isVoid?: boolean;
  /** RFC 3339. */
  readonly time: string;
}

/** Tells the user how to add an explanation to the audit trail. The command line has no command for that. */
export const AN_EXPLANATION = "an explanation (in the console, or with POST /api/v1/audit/PREFIX)";

/** The kinds of findings, with the phrase for each. */
export const FINDING_TEXTS = {
  absent: "missing from the list",
  unknown: "never issued",
  ended: "released or void in Folio, but present in the list",
  twice: "listed for several documents",
  document: "issued for a different document",
  void: "void in the list, but not in Folio",
  date: "with a different date",
  ambiguous: "counter of several numbers",
} as const;

/** A document's date, and when it was recorded. */
export interface Dating {
  readonly date: string;
  readonly time: string;
}

export interface Finding {
  readonly kind: keyof typeof FINDING_TEXTS;
  readonly firstFullNumber: string;
  readonly lastFullNumber: string;
  readonly count: number;
  /** The list's lines with the number; none if it is absent. */
  readonly lines: readonly Line[];
  readonly listedDocuments: readonly string[];
  readonly listedDates: readonly string[];
  /** The draw or import that last issued the number. Only set if the finding is about the date. */
  readonly issue?: (Issue & { readonly counter: number }) | undefined;
  /** Set if the list and Folio have the same id in different forms. */
  readonly respelling?: Respelling;
  /** Set if an unknown number doesn't have any of the sequence's formats. */
  readonly isOtherFormat?: true;
  /** Set if an unknown number was issued after the time that the list was compared at. */
  readonly isIssuedLater?: true;
  /** The document's date in Folio; "" unless the finding is about the date. */
  readonly date: string;
  /** For a number that the list has as void: its date in Folio. */
  readonly issuedFor?: string;
  readonly documentRef: string;
  /** When the number was issued; "" if it never was. */
  readonly time: string;
  /** Why the number doesn't fit the sequence, or why it was released or voided; "" if unknown. */
  readonly reason: string;
}
