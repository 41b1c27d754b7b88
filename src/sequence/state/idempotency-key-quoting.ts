/**
 * An idempotency key may stand in quotes: IETF's draft writes it as a structured string (RFC 8941 §3.3.3), most callers
 * plain. From this level on both are one key; before it, each was a key of its own.
 */
const ONE_KEY_LEVEL = 2;

const STRUCTURED = /^"(?:[^"\\]|\\["\\])+"$/;

/** The spelling under which a key is remembered. */
export function rememberedKey(key: string, level: number): string {
  if (level < ONE_KEY_LEVEL || !STRUCTURED.test(key)) return key;
  const plain = key.slice(1, -1).replace(/\\(["\\])/g, "$1");
  // A doubly quoted key stays distinct from the singly quoted one.
  return STRUCTURED.test(plain) ? key : plain;
}

/** Where to look for a key, its own spelling first: keys in quotes that are remembered from before the level count on. */
export function spellingsOf(key: string, level: number): readonly string[] {
  const plain = rememberedKey(key, level);
  if (plain !== key) return [key, plain];
  if (level < ONE_KEY_LEVEL || STRUCTURED.test(key)) return [key];
  return [key, `"${key.replace(/["\\]/g, "\\$&")}"`];
}
