import { isOneSequence, selects } from "../../tenants.js";
import { definitionRange, formerRange, prefixOfKey } from "../codec/row-keys.js";
import type { Reading } from "../reading.js";

const PREFIXES_PER_SLICE = 100;

/**
 * The existing and deleted sequences that a prefix or pattern selects, each once; undefined selects all.
 * @param after leaves out a pattern's existing sequences up to this one
 */
export async function* eachPrefix(reading: Reading, pattern: string | undefined, after = ""): AsyncGenerator<string> {
  if (pattern !== undefined && isOneSequence(pattern)) return yield pattern;
  const existing = definitionRange(after, "", pattern);
  for (const range of [existing, formerRange(pattern)]) {
    for await (const { key } of reading.rows({ ...range, limit: PREFIXES_PER_SLICE })) {
      const prefix = prefixOfKey(key);
      if (pattern !== undefined && !selects(pattern, prefix)) continue;
      if (range === existing || reading.tables.sequence(prefix) === undefined) yield prefix;
    }
  }
}
