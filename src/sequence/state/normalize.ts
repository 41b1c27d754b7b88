import type { ScopeValues } from "../definition/template/template.js";

/**
 * From this level on, sites and documents that look the same are the same: commands use the composed text (NFC), with
 * plain spaces and none at the ends. Apply never uses the platform's Unicode tables, so the node that receives a call
 * composes its texts.
 */
export const EQUAL_TEXT_LEVEL = 2;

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
const BLANKS = new RegExp(BLANK, "g");
const ENDS = new RegExp(`^${BLANK}+|${BLANK}+$`, "g");
const NO_BREAK = "\u00a0";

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
  if (text === "") return text;
  return text.replace(ENDS, "").replace(BLANKS, " ");
}

interface Worded extends NormalForms {
  readonly scope: ScopeValues;
}

/** The command's normalized scope. Returns the same object if nothing changes. */
export function normalizedScope(command: Worded, level: number): ScopeValues {
  if (level < EQUAL_TEXT_LEVEL) return command.scope;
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
export function normalizedDocument(draw: NormalForms & Pick<Texts, "documentRef">, level: number): string {
  if (level < EQUAL_TEXT_LEVEL || draw.documentRef === "") return draw.documentRef;
  return withPlainBlanks(draw.composed?.documentRef ?? draw.documentRef);
}

/** Whether a text stored below EQUAL_TEXT_LEVEL normalizes to `equal`. */
export function looksEqual(earlier: string, equal: string, decomposed: string | undefined): boolean {
  if (earlier === equal) return true;
  const plain = withPlainBlanks(earlier);
  return plain === equal || (decomposed !== undefined && plain === withPlainBlanks(decomposed));
}

/**
 * The other spellings under which data from below EQUAL_TEXT_LEVEL may hold the text: as sent, decomposed, with a space
 * at either end, or with no-break spaces.
 */
export function otherSpellings(equal: string, ...known: readonly (string | undefined)[]): readonly string[] {
  const spellings = new Set<string>();
  for (const text of [equal, ...known]) {
    if (text === undefined || text === "") continue;
    const plain = withPlainBlanks(text);
    for (const one of new Set([text, plain, plain.replaceAll(" ", NO_BREAK)])) {
      spellings.add(one).add(`${one} `).add(` ${one}`).add(`${one}${NO_BREAK}`);
    }
  }
  spellings.delete(equal);
  return [...spellings];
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
