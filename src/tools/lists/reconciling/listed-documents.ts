// Compares the document ids in a list with those in Folio.

import { foldedDocument } from "../../../sequence/public/names.js";
import { type Respelling, respelling } from "../id-spellings.js";
import { normalizeText } from "../match-numbers.js";
import type { ListedNumber } from "../number-lists/number-list.js";

/** The document ids of one number, in the list and in Folio. */
export interface Documented {
  /** The ids as the list writes them, keyed by `comparedForm`. */
  readonly documents: Map<string, string>;
  /** Folio's documents. There are several if a forced reset issued the number again, and then any of them is right. */
  issuedFor: readonly { readonly documentRef: string; readonly time: string }[];
  /** The documents come from a column that doesn't seem to hold Folio's, so they are shown but not compared. */
  isDoubted?: boolean;
  /** Absent unless the number is in use. */
  origin?: Origin;
}

export type Origin = "imported" | "drawn";

/** Streams the rows of a list, once for each of their numbers. */
export type EachRow = (visit: (row: ListedNumber, number: Documented) => void) => void;

export type Agreement = "same" | Respelling | "different";

/** Normalises an id as a draw does, so that two ids are equal here exactly if Folio treats them as one document. */
export function comparedForm(documentRef: string): string {
  return foldedDocument(normalizeText(documentRef));
}

export function addDocument({ documents }: Documented, documentRef: string): void {
  if (documentRef !== "") documents.set(comparedForm(documentRef), normalizeText(documentRef));
}

export function isIssuedForDocument({ issuedFor }: Documented): boolean {
  return issuedFor.length > 0 && issuedFor.every(({ documentRef }) => documentRef !== "");
}

/**
 * Compares a number's ids in the list with those in Folio; undefined unless both have one.
 * @param listed the list's ids, already in `comparedForm`
 */
export function agreement(number: Documented, listed = [...number.documents.keys()]): Agreement | undefined {
  if (listed.length === 0 || !isIssuedForDocument(number)) return undefined;
  const issued = number.issuedFor.map(({ documentRef }) => comparedForm(documentRef));
  if (issued.some((one) => listed.includes(one))) return "same";
  return issued.flatMap((one) => listed.flatMap((other) => respelling(one, other) ?? []))[0] ?? "different";
}

/** An id of this length, such as a UUID, an ObjectId or a snowflake, never matches by chance. */
export const UNIQUE_LENGTH = 16;

/** The long ids that Folio has for these numbers, in `comparedForm`. */
export function longIdsOf(numbers: readonly Documented[]): ReadonlySet<string> {
  const ids = numbers.flatMap(({ issuedFor }) => issuedFor.map(({ documentRef }) => comparedForm(documentRef)));
  return new Set(ids.filter((id) => id.length >= UNIQUE_LENGTH));
}
