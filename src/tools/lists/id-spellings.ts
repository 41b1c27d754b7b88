import { isAttemptId, isUuid } from "../../sequence/public/names.js";
import { isRoundingOf } from "./spreadsheet/long-digits.js";

/**
 * Why the same id is written differently in the list and in Folio: a UUID in another notation, or a long integer that a
 * spreadsheet rounded. A draw would treat the two texts as different documents.
 */
export type Respelling = "uuid" | "rounded";

const ANY_UUID = /^(?:urn:uuid:|0x|\\x|[{(])?([\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12})[})]?$/i;

function uuidDigits(text: string): string | undefined {
  return ANY_UUID.exec(text)?.[1]?.replaceAll("-", "").toLowerCase();
}

/** Whether the text is a UUID without dashes, in braces, or as a database prints a binary column. */
export function isUnusualUuid(text: string): boolean {
  return !isUuid(text) && ANY_UUID.test(text);
}

/** Whether two different texts are spellings of the same id, and of which kind; undefined if they aren't. */
export function respelling(one: string, other: string): Respelling | undefined {
  if (isRoundingOf(one, other) || isRoundingOf(other, one)) return "rounded";
  const digits = uuidDigits(one);
  return digits !== undefined && digits === uuidDigits(other) ? "uuid" : undefined;
}

/** Whether the application may know a document by this id. */
export function isStoredId(documentRef: string): boolean {
  return documentRef !== "" && !isAttemptId(documentRef);
}
