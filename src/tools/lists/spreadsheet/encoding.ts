import { isUtf8 } from "node:buffer";
// In the console, this entry uses the browser's decoders, so that the bundle needs no tables of characters.
import { getBOMEncoding, TextDecoder } from "@exodus/bytes/encoding-browser.js";
import { ListError } from "./errors.js";

export interface ListText {
  /** In UTF-8, without a byte-order mark. */
  readonly bytes: Buffer;
  /** The file's original encoding. */
  readonly encoding: string;
  /** Whether the encoding is a guess: the one that most spreadsheets on Windows write. */
  readonly isAssumed: boolean;
}

const REPLACEMENT = "\ufffd";

/**
 * Converts a file to UTF-8.
 * @param given the encoding that the user gave; detected if omitted
 * @throws ListError if the bytes aren't text in that encoding
 */
export function decodeText(file: Buffer, given?: string): ListText {
  const encoding = given ?? getBOMEncoding(file);
  if (encoding !== null) return { bytes: toUtf8(file, encoding), encoding, isAssumed: false };
  if (file.includes(0)) {
    throw new ListError(
      "the file contains null bytes: expected CSV, xlsx or NDJSON. If it is UTF-16, save it as UTF-8, or pass --encoding",
    );
  }
  if (isUtf8(file)) return { bytes: file, encoding: "utf-8", isAssumed: false };
  rejectBrokenUtf8(file);
  return { bytes: toUtf8(file, "windows-1252"), encoding: "windows-1252", isAssumed: true };
}

export function encodingHint(assumed: string): string {
  return `Read as ${assumed}. If characters look wrong, pass --encoding.`;
}

/**
 * Rejects a file that is mostly valid UTF-8, but has some broken characters. If valid multi-byte characters outnumber
 * the broken ones, the file isn't in windows-1252, and reading it that way would garble all of them.
 */
function rejectBrokenUtf8(file: Buffer): void {
  const text = file.toString("utf8");
  const broken = text.indexOf(REPLACEMENT);
  const whole = text.match(/[\u0080-\ufffc]/g)?.length ?? 0;
  if (whole < text.split(REPLACEMENT).length) return;
  const line = text.slice(0, broken).split(/\r\n|\n|\r/).length;
  throw new ListError("invalid UTF-8 on this line: fix the character, or pass --encoding", line);
}

function toUtf8(file: Buffer, encoding: string): Buffer {
  try {
    return Buffer.from(new TextDecoder(encoding, { fatal: true }).decode(file), "utf8");
  } catch (error) {
    if (error instanceof RangeError) {
      throw new ListError(`${encoding} is not a known encoding; try utf-8, windows-1252, iso-8859-2 or shift_jis`);
    }
    if (encoding === "utf-8") rejectBrokenUtf8(file);
    throw new ListError(`the file is not valid ${encoding} text`);
  }
}
