/** A key of a caller that has a lasting name: whichever of its keys it sends, it is the same caller. */
export interface NamedKey {
  /** As `isCallerName` has it. */
  readonly name: string;
  readonly key: string;
}

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;
/** Names that the journal already uses for other callers. */
const TAKEN: ReadonlySet<string> = new Set(["anonymous", "node"]);

/** What a caller's name may be, as it ends a sentence. */
export const CALLER_NAME_EXPECTED =
  "1 to 63 of A-Z a-z 0-9 . _ -, beginning with a letter or digit, and neither anonymous nor node";

export function isCallerName(text: string): boolean {
  return NAME.test(text) && !TAKEN.has(text);
}
