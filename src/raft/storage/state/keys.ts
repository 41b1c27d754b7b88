/** All keys of the state, and nothing of the store's own: what begins with a space or "!". */
export const STATE_KEYS = { gte: '"', lt: "\x7f" } as const;

const [SPACE, EXCLAMATION, TILDE] = [0x20, 0x21, 0x7e];

/** Printable ASCII. Looked at letter by letter: every row that is put asks, and a regular expression takes five times as long. */
export function isStateKey(key: string): boolean {
  for (let place = 0; place < key.length; place++) {
    const code = key.charCodeAt(place);
    if (code < SPACE || code > TILDE) return false;
  }
  return key.charCodeAt(0) > EXCLAMATION;
}
