import { getManyValues, none } from "stream-chain/core";
import { Assembler } from "stream-json/core/assembler.js";
import { jsonParser, type Token } from "stream-json/core/parser.js";
import { propertiesOf } from "../../lib/properties.js";
import type { SavedReport } from "./report.js";

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface ReportFile {
  /** The file's JSON, in which the array `records` is left empty. */
  readonly body: SavedReport;
  /** A forger could repeat a field: a parser keeps the last value, but a person reads the first. */
  readonly hasRepeatedField: boolean;
}

/** A file from a ZIP file is one chunk, whose tokens shouldn't all be in memory at once. */
const SLICE_BYTES = 65_536;

/**
 * Parses a saved report as a stream, because a year's records may not fit into a string. A list of checkpoints, or any
 * other JSON, is returned whole.
 * @param onRecord gets each item of `records`, and the fields that came before that array
 * @returns undefined if the file isn't valid JSON
 */
export async function parseReportFile(
  bytes: Bytes,
  onRecord?: (record: unknown, fieldsSoFar: SavedReport) => void,
): Promise<ReportFile | undefined> {
  const tokenize = jsonParser({ streamValues: false });
  const json = new Assembler();
  let body: SavedReport | undefined;
  let field = "";
  let hasRepeatedField = false;
  const consume = (token: Token) => {
    if (token.name === "keyValue") {
      hasRepeatedField ||= Object.hasOwn(propertiesOf(json.current), token.value);
      if (json.depth === 1) field = token.value;
    }
    const { current, depth } = json.consume(token);
    body ??= propertiesOf(current);
    if (field !== "records" || depth !== 2 || !Array.isArray(current)) return;
    for (const record of current.splice(0)) onRecord?.(record, body);
  };
  for await (const text of decode(bytes)) {
    let tokens: ReturnType<typeof tokenize>;
    try {
      // The library's types leave out `none` as an argument.
      tokens = tokenize(text as string);
    } catch {
      return undefined;
    }
    if (tokens !== none) getManyValues(tokens).forEach(consume);
  }
  return body && { body, hasRepeatedField };
}

/** Yields the text without a byte order mark, and then `none`, which tells the parser that the file has ended. */
async function* decode(bytes: Bytes): AsyncGenerator<string | typeof none> {
  const decoder = new TextDecoder();
  for await (const chunk of bytes) {
    for (let start = 0; start < chunk.length; start += SLICE_BYTES) {
      yield decoder.decode(chunk.subarray(start, start + SLICE_BYTES), { stream: true });
    }
  }
  yield decoder.decode();
  yield none;
}
