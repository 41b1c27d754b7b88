import type { ScopeValues } from "../definition/template/template.js";

/**
 * Texts that look equal are one site, one document. From this level on draws and resets go by the composed text (NFC) with plain
 * blanks and none at its ends. Apply never asks the platform's Unicode tables: the node that a call came to composes.
 */
export const EQUAL_TEXT_LEVEL = 2;

/** What callers name counters and documents by. */
export interface Texts extends ScopeValues {
  readonly documentRef: string;
}

/** The same texts in Unicode's two normal forms. Absent where all are ASCII: then they are as given. */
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

/** For the node that a call comes to, before the log. */
export function normalForms(
  scope: ScopeValues,
  documentRef: string,
): { readonly [Form in keyof Required<NormalForms>]: Texts | undefined } {
  const { site, partition, documentType } = scope;
  // Every draw comes by here: a loop over names with a closure costs more than all the rest of its encoding.
  if (ASCII.test(site) && ASCII.test(partition) && ASCII.test(documentType) && ASCII.test(documentRef)) return AS_GIVEN;
  const texts: Texts = { site, partition, documentType, documentRef };
  const composed = mapped(texts, (text) => text.normalize("NFC"));
  return { composed, decomposed: mapped(texts, (text) => text.normalize("NFD")) };
}

/** Without blanks at its ends, and with plain ones within. */
export function withPlainBlanks(text: string): string {
  if (text === "") return text;
  return text.replace(ENDS, "").replace(BLANKS, " ");
}

interface Worded extends NormalForms {
  readonly scope: ScopeValues;
}

/** The scope that a command goes by, the very object where it is as given. */
export function equalScope(command: Worded, level: number): ScopeValues {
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

/** The document that a draw goes by. */
export function equalDocument(draw: NormalForms & Pick<Texts, "documentRef">, level: number): string {
  if (level < EQUAL_TEXT_LEVEL || draw.documentRef === "") return draw.documentRef;
  return withPlainBlanks(draw.composed?.documentRef ?? draw.documentRef);
}

/** Whether a text from before the level is the same one. */
export function looksEqual(earlier: string, equal: string, decomposed: string | undefined): boolean {
  if (earlier === equal) return true;
  const plain = withPlainBlanks(earlier);
  return plain === equal || (decomposed !== undefined && plain === withPlainBlanks(decomposed));
}

/**
 * Under which other spellings the text may stand in data from before the level: as it was given, decomposed, with a blank at an
 * end, with no-break spaces.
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
