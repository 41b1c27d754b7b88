import type { StateRow } from "../../../raft/machine.js";
import { CLUSTER } from "../../text.js";
import { decodeClock } from "../codec/clock.js";
import { auditRange, CLOCK_KEY, lastNumberOf } from "../codec/row-keys.js";

/**
 * The indexes of the entries that may be set-backs: those in the cluster's own audit trail after `start`, up to the
 * last set-back.
 * @param pages the rows of a backup whose newest entry is `end`
 */
export async function possibleSetBacks(
  pages: AsyncIterable<readonly StateRow[]>,
  start: number,
  end: number,
): Promise<readonly number[]> {
  const { gte, lt } = auditRange(CLUSTER, { first: start + 1, last: end });
  const audited: number[] = [];
  let last = 0;
  for await (const rows of pages) {
    for (const { key, value } of rows) {
      if (key >= gte && key < lt) audited.push(lastNumberOf(key));
      // This row has the index of the last set-back. Earlier ones are somewhere among the audited entries before it.
      else if (key === CLOCK_KEY) last = decodeClock(value);
    }
  }
  return [...audited.filter((index) => index < last), last];
}
