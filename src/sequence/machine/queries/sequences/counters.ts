import { eachPrefix } from "../../audit/prefixes.js";
import { seriesRange, seriesRangeIn } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import { seriesOf } from "../slots/series-scan.js";

const ROWS_PER_SCAN = 100;

/** Whether a series of this prefix or pattern exists, in any period. With `scopeKey`, only those series count. */
export async function hasCounter(
  reading: Reading,
  { prefix: pattern, scopeKey }: { prefix: string; scopeKey?: string },
): Promise<boolean> {
  for await (const prefix of eachPrefix(reading, pattern)) {
    if (scopeKey === undefined) {
      for await (const _ of seriesOf(reading, prefix, undefined)) return true;
    } else {
      for await (const period of periodsOf(reading, prefix)) {
        if (reading.tables.series(prefix, period, scopeKey) !== undefined) return true;
      }
    }
  }
  return false;
}

/** Reads one row of each period, however many sites it has. */
async function* periodsOf(reading: Reading, prefix: string): AsyncGenerator<string> {
  const all = seriesRange(prefix);
  for (let { gte } = all; ; await reading.pause()) {
    const [first] = await reading.page({ ...all, gte, limit: 1 });
    if (first === undefined) return;
    const { period } = seriesOfRow(first);
    yield period;
    gte = seriesRangeIn(prefix, period).lt;
  }
}

/** The scope keys of a sequence's series that equal one of `like` in any letter case, each once. */
export async function listScopeSpellings(
  reading: Reading,
  { prefix, like }: { prefix: string; like: readonly string[] },
) {
  const wanted = new Set(like.map((key) => key.toLowerCase()));
  const found = new Set<string>();
  let rowsRead = 0;
  for await (const row of reading.rows({ ...seriesRange(prefix), limit: ROWS_PER_SCAN })) {
    const { period, scopeKey } = seriesOfRow(row);
    rowsRead++;
    // The series of a deleted sequence still have rows, but the tables hide them.
    if (wanted.has(scopeKey.toLowerCase()) && reading.tables.series(prefix, period, scopeKey)) found.add(scopeKey);
  }
  return { scopeKeys: [...found], rowsRead };
}
listScopeSpellings.isLong = () => true;
