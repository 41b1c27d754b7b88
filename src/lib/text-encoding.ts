/** The byte-order marks. */
const MARKS = [
  { encoding: "utf-8", mark: [0xef, 0xbb, 0xbf] },
  { encoding: "utf-16le", mark: [0xff, 0xfe] },
  { encoding: "utf-16be", mark: [0xfe, 0xff] },
] as const;
const SAMPLE_BYTES = 4096;

/** The encoding that a file's first bytes reveal; undefined if it has no byte-order mark and isn't UTF-16. */
export function unicodeEncoding(start: Buffer): string | undefined {
  const marked = MARKS.find(({ mark }) => mark.every((byte, index) => start[index] === byte));
  return marked?.encoding ?? unmarkedUtf16(start);
}

/** Plain text in UTF-16 has a zero in every second byte. */
function unmarkedUtf16(file: Buffer): string | undefined {
  const sample = file.subarray(0, SAMPLE_BYTES);
  const zeros = [0, 0];
  for (const [index, byte] of sample.entries()) if (byte === 0) zeros[index % 2] = (zeros[index % 2] ?? 0) + 1;
  const [even = 0, odd = 0] = zeros;
  if (odd > sample.length / 4 && even === 0) return "utf-16le";
  return even > sample.length / 4 && odd === 0 ? "utf-16be" : undefined;
}
