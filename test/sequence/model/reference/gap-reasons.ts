/** Tracks whose reason each skipped number has: that of the reset that skipped it, or of its newest explanation. */

import type { ExplainedGap } from "../../../../src/sequence/commands/explain.js";
import { findSkippedSlots } from "../../../../src/sequence/public/queries.js";
import { type Books, type Call, isValid, type Sequence, type Series, same } from "./books.js";
import { type Folio, read } from "./reader.js";

/** From this level on, gaps can be explained, and a reset that goes back keeps the reasons of what stays skipped. */
export const GAP_REASONS_LEVEL = 18;

/** The id of the call that gave each counter its reason. Counters that a draw or an import skipped are left out. */
const authors = new WeakMap<Series, Map<number, string>>();

function authorsOf(series: Series): Map<number, string> {
  const known = authors.get(series) ?? new Map<number, string>();
  authors.set(series, known);
  return known;
}

/** @param added the counters that the reset newly skipped */
export function noteResetReasons(series: Series, call: Call, newValue: number, added: readonly number[]): void {
  const known = authorsOf(series);
  // Older levels give the rest of a gap the reason of the reset that went back.
  const keptUpTo = call.level >= GAP_REASONS_LEVEL || added.length > 0 ? newValue : -1;
  for (const counter of known.keys()) if (counter > keptUpTo) known.delete(counter);
  if (call.level < GAP_REASONS_LEVEL - 1) return;
  for (const counter of added) if (series.skipped.has(counter)) known.set(counter, call.id);
}

export function judgeGapExplanation(books: Books, call: Call, prefix: string, gap: ExplainedGap): void {
  const { period, scopeKey, epoch, first, last } = gap;
  const series = books
    .sequence(prefix)
    ?.epochs.find((one) => isValid(one) && one.period === period && one.scopeKey === scopeKey && one.epoch === epoch);
  const isInside = (counter: number) => first <= counter && counter <= last;
  const isAccepted = books.wasAccepted(call, {
    "NOT_FOUND: the counter hasn't passed the numbers": last > (series?.current ?? -1),
    "CONFLICT: one of the numbers was issued": [...(series?.slots.keys() ?? [])].some(isInside),
  });
  if (!isAccepted || series === undefined) return;
  for (const counter of series.skipped) if (isInside(counter)) authorsOf(series).set(counter, call.id);
}

/** Checks the record that a list or a report shows for these skipped counters. */
export function compareReasons(what: string, series: Series, counters: readonly number[], id: string | undefined) {
  if (!series.hasKnownGaps) return;
  for (const counter of counters) same(`reason of ${counter} ${what}`, id, authorsOf(series).get(counter) ?? id);
}

/** A counter is found exactly if it is skipped. */
export async function judgeSkippedSlots(_books: Books, folio: Folio, { prefix, epochs }: Sequence): Promise<void> {
  for (const { period, scopeKey, epoch, skipped, current = 0 } of epochs.filter(
    (one) => isValid(one) && one.hasKnownGaps,
  )) {
    const [lowest = 1] = skipped;
    for (const counter of new Set([lowest - 1, lowest, lowest + 1, current, current + 1].filter((one) => one >= 0))) {
      const slot = { period, scopeKey, epoch, counter };
      const { slots } = await read(folio, findSkippedSlots, { prefix, number: slot });
      same(`the skipped slot ${counter}`, slots, skipped.has(counter) ? [slot] : []);
    }
  }
}
