/** The range of the state's keys. The store's own keys begin with a space or "!" and lie below it. */
export const STATE_KEYS = { gte: '"', lt: "\x7f" } as const;

const [SPACE, EXCLAMATION, TILDE] = [0x20, 0x21, 0x7e];

/** Checks for printable ASCII. It runs for every put, and a regular expression would take five times as long. */
export function isStateKey(key: string): boolean {
  for (let place = 0; place < key.length; place++) {
    const code = key.charCodeAt(place);
    if (code < SPACE || code > TILDE) return false;
  }
  return key.charCodeAt(0) > EXCLAMATION;
}
