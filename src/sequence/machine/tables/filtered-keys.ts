import type { KeyFilterSettings } from "../../../raft/machine.js";
import { allKeyedDraws, DOCUMENT_ROWS } from "../codec/row-keys.js";

const LOWER_CASE_BIT = 0x20;
const CAPITAL_A = 0x41;
const UUID_LENGTH = 36;

/**
 * Nearly every draw looks up an idempotency key or a document, and doesn't find it. While no document's id is a UUID in
 * capitals, a new UUID also needs only one lookup instead of two.
 */
export const FILTERED_KEYS: KeyFilterSettings = {
  prefixes: [allKeyedDraws.gte, DOCUMENT_ROWS],
  isWatched: (key) => endsInCapitalUuid(key) && key.startsWith(DOCUMENT_ROWS),
};

/**
 * True for every key whose last part is a UUID in capitals, and for a few others. It only checks the length, one dash and the
 * last letter, because every row that is written passes here.
 */
function endsInCapitalUuid(key: string): boolean {
  const start = key.length - UUID_LENGTH;
  if (start < 1 || key[start - 1] !== "/" || key[start + 8] !== "-") return false;
  for (let at = key.length - 1; at >= start; at--) {
    const code = key.charCodeAt(at);
    if (code >= CAPITAL_A) return (code & LOWER_CASE_BIT) === 0;
  }
  return false;
}
