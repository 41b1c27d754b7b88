/**
 * The IETF draft writes an idempotency key in quotes, as a structured string (RFC 8941 §3.3.3), but most callers send
 * it plain. From this level on both are the same key.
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

/** The spellings to look a key up by, its own first. Quoted keys from below ONE_KEY_LEVEL still count. */
export function spellingsOf(key: string, level: number): readonly string[] {
  const plain = rememberedKey(key, level);
  if (plain !== key) return [key, plain];
  if (level < ONE_KEY_LEVEL || STRUCTURED.test(key)) return [key];
  return [key, `"${key.replace(/["\\]/g, "\\$&")}"`];
}
