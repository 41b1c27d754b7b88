import type { ScopeValues } from "../definition/template/template.js";

// Normalizes sites and document ids, so that texts that look the same are treated as equal: Unicode NFC, plain spaces,
// and no spaces at either end. Unicode tables differ between Node.js versions, so apply must not use them. Instead, the
// node that receives a call computes the normal forms and puts them in the command.

/** The texts that identify counters and documents. */
export interface Texts extends ScopeValues {
  readonly documentRef: string;
}

/** The texts in both Unicode normal forms. Absent if they are all ASCII. */
export interface NormalForms {
  readonly composed?: Texts | undefined;
  readonly decomposed?: Texts | undefined;
}

const AS_GIVEN = { composed: undefined, decomposed: undefined } as const;
const ASCII = /^[\x20-\x7e]*$/;
const BLANK = "[ \\u00a0\\u1680\\u2000-\\u200a\\u202f\\u205f\\u3000]";
const ANY_BLANK = new RegExp(BLANK);
const BLANKS = new RegExp(BLANK, "g");
const ENDS = new RegExp(`^${BLANK}+|${BLANK}+$`, "g");

/** Computes the normal forms. Called by the node that receives a call, before the log. */
export function normalForms(
  scope: ScopeValues,
  documentRef: string,
): { readonly [Form in keyof Required<NormalForms>]: Texts | undefined } {
  const { site, partition, documentType } = scope;
  // This is on every draw's path, where a loop with a closure would cost more than the rest of the encoding.
  if (ASCII.test(site) && ASCII.test(partition) && ASCII.test(documentType) && ASCII.test(documentRef)) return AS_GIVEN;
  const texts: Texts = { site, partition, documentType, documentRef };
  const composed = mapped(texts, (text) => text.normalize("NFC"));
  return { composed, decomposed: mapped(texts, (text) => text.normalize("NFD")) };
}

/** Trims the text and replaces special spaces with plain ones. */
export function withPlainBlanks(text: string): string {
  if (text === "" || !ANY_BLANK.test(text)) return text;
  return text.replace(ENDS, "").replace(BLANKS, " ");
}

interface Worded extends NormalForms {
  readonly scope: ScopeValues;
}

/** The command's normalized scope. Returns the same object if nothing changes. */
export function normalizedScope(command: Worded): ScopeValues {
  const { site, partition, documentType } = command.composed ?? command.scope;
  const scope = {
    site: withPlainBlanks(site),
    partition: withPlainBlanks(partition),
    documentType: withPlainBlanks(documentType),
  };
  const { scope: given } = command;
  const isAsGiven =
    scope.site === given.site && scope.partition === given.partition && scope.documentType === given.documentType;
  return isAsGiven ? given : scope;
}

/** The command's normalized document reference. */
export function normalizedDocument(draw: NormalForms & Pick<Texts, "documentRef">): string {
  if (draw.documentRef === "") return draw.documentRef;
  return withPlainBlanks(draw.composed?.documentRef ?? draw.documentRef);
}

const UUID_LENGTH = 36;
const [DIGIT, LOWER, UPPER, DASH, OTHER] = [1, 2, 4, 8, 16];
/** The class of each ASCII character: a digit, a hexadecimal letter in either case, a dash, or anything else. */
const KINDS = Uint8Array.from({ length: 128 }, (_, code) => {
  const character = String.fromCharCode(code);
  return [DIGIT, LOWER, UPPER, DASH][[/\d/, /[a-f]/, /[A-F]/, /-/].findIndex((kind) => kind.test(character))] ?? OTHER;
});
const NO_SPELLINGS: readonly string[] = [];

/**
 * Returns a bit mask of the characters in a UUID (DIGIT, LOWER, UPPER), or 0 if the text isn't a UUID. This runs for
 * every draw, and a regular expression takes several times as long, because it branches on each random digit.
 */
function uuidDigits(text: string): number {
  if (text.length !== UUID_LENGTH) return 0;
  let kinds = 0;
  for (let at = 0; at < UUID_LENGTH; at++) {
    const kind = KINDS[text.charCodeAt(at)] ?? OTHER;
    // A UUID has its dashes at these four positions.
    if (at !== 8 && at !== 13 && at !== 18 && at !== 23) kinds |= kind;
    else if (kind !== DASH) return 0;
  }
  return kinds & (DASH | OTHER) ? 0 : kinds;
}

export function isUuid(text: string): boolean {
  return uuidDigits(text) !== 0;
}

export const ATTEMPT_PREFIX = "attempt:";

/**
 * Whether the id stands for one attempt of a transaction, as the clients' `Draws` send it for a number without a
 * document. The application doesn't store it, so it says nothing about which document has the number.
 */
export function isAttemptId(documentRef: string): boolean {
  return documentRef.startsWith(ATTEMPT_PREFIX) && isUuid(documentRef.slice(ATTEMPT_PREFIX.length));
}

/** The form in which normalized document ids are compared. Programs and databases write a UUID in different letter cases. */
export function foldedDocument(documentRef: string): string {
  return isUuid(documentRef) ? documentRef.toLowerCase() : documentRef;
}

/** For comparing an application's id with a stored one: ids that a draw takes for the same document have the same form. */
export function comparableDocument(documentRef: string): string {
  return foldedDocument(withPlainBlanks(documentRef.normalize("NFC")));
}

export function isSameDocument(one: string, other: string): boolean {
  return one === other || foldedDocument(one) === foldedDocument(other);
}

/** The spellings that a lookup tries after the exact one: a UUID in lower case, then in capitals. */
export function otherCases(documentRef: string, mayHaveCapitals = true): readonly string[] {
  const kinds = uuidDigits(documentRef);
  if (!(kinds & UPPER)) return kinds & LOWER && mayHaveCapitals ? [documentRef.toUpperCase()] : NO_SPELLINGS;
  return kinds & LOWER ? [documentRef.toLowerCase(), documentRef.toUpperCase()] : [documentRef.toLowerCase()];
}

/**
 * The spelling under which a document's rows are stored. It is the one that was sent, except that a UUID in mixed case
 * is stored in lower case: `otherCases` only tries all lower case and all capitals, and wouldn't find it otherwise.
 */
export function storedCase(documentRef: string): string {
  const kinds = uuidDigits(documentRef);
  return kinds & LOWER && kinds & UPPER ? documentRef.toLowerCase() : documentRef;
}

function mapped(texts: Texts, change: (text: string) => string): Texts {
  const { site, partition, documentType, documentRef } = texts;
  return {
    site: change(site),
    partition: change(partition),
    documentType: change(documentType),
    documentRef: change(documentRef),
  };
}
