const NEWLINE = 0x0a;
/** The line ending of classic Mac OS. */
const RETURN = 0x0d;

export interface TextLine {
  /** Without the spaces at its end. */
  readonly text: string;
  /** Counted from 1. */
  readonly line: number;
}

/** The lines that aren't blank. They are decoded one at a time, since the file may be large. @param bytes in UTF-8 */
export function* textLines(bytes: Buffer): Iterable<TextLine> {
  const ending = bytes.includes(NEWLINE) ? NEWLINE : RETURN;
  let begin = 0;
  for (let line = 1; begin < bytes.length; line++) {
    const found = bytes.indexOf(ending, begin);
    const end = found === -1 ? bytes.length : found;
    // The console's Buffer has no toString() with offsets.
    const text = bytes.subarray(begin, end).toString("utf8").trimEnd();
    begin = end + 1;
    if (text !== "") yield { text, line };
  }
}
