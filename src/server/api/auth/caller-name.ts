/** A key with its caller's name. All keys with the same name are the same caller. */
export interface NamedKey {
  /** Satisfies `isCallerName`. */
  readonly name: string;
  readonly key: string;
}

/**
 * The only entry of a list that is set, but is left without keys. An empty list would mean that no key is needed. This
 * one matches no caller, because an empty X-API-Key counts as none.
 */
export const NO_SECRET = "";

/** The secrets that a list of keys accepts. */
export function secretsOf(keys: readonly (string | NamedKey)[]): readonly string[] {
  return keys.map((key) => (typeof key === "string" ? key : key.key)).filter((secret) => secret !== NO_SECRET);
}

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;
/** Names that the journal already uses for other callers. */
const TAKEN: ReadonlySet<string> = new Set(["anonymous", "node"]);

/** Completes the sentence "name must be …". */
export const CALLER_NAME_EXPECTED =
  "1 to 63 characters (A-Z a-z 0-9 . _ -) starting with a letter or digit; anonymous and node are reserved";

export function isCallerName(text: string): boolean {
  return NAME.test(text) && !TAKEN.has(text);
}
