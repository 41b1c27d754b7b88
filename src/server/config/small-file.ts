import { closeSync, openSync, readSync } from "node:fs";
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

/**
 * Reads UTF-8, or UTF-16 with a byte order mark. Invalid bytes become U+FFFD.
 * Stops at the limit instead of asking for the size, because the path may name a pipe or a device.
 */
export function readSmallFile(path: string, bytesMax: number): string {
  const bytes = Buffer.alloc(bytesMax + 1);
  const descriptor = openSync(path, "r");
  try {
    let length = 0;
    while (length <= bytesMax) {
      const count = readSync(descriptor, bytes, length, bytes.length - length, null);
      if (count === 0) return legacyHookDecode(bytes.subarray(0, length));
      length += count;
    }
    throw new Error(`it is larger than ${bytesMax} bytes`);
  } finally {
    closeSync(descriptor);
  }
}

/** Splits at the line endings of Unix, Windows and old Macs. A file that was converted twice has two carriage returns. */
export function splitLines(text: string): readonly string[] {
  return text.split(/\r{0,2}\n|\r/);
}
