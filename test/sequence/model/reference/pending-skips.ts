import { listPendingSkips } from "../../../../src/sequence/public/queries.js";
import { type Books, findSeries, hasHardClose, insist, same } from "./books.js";
import { activeSkipPoints, findTarget, owedDistance, type Target } from "./numbers.js";
import { pausesOf } from "./pause.js";
import { HQ } from "./predictions.js";
import { type Folio, read } from "./reader.js";

/**
 * Checks the `pendingSkips` query, which lists the series that could repeat a lost draw if skipping ended now. Every
 * listed series must still have a safety distance to skip, and no import since the restore. Conversely, every such
 * series of the current period must be listed.
 */
export async function judgePendingSkips(books: Books, folio: Folio): Promise<void> {
  const { isSkipping, counters } = await read(folio, listPendingSkips, {});
  same("whether the cluster skips", isSkipping, books.skips.length > 0 || pausesOf(books).distance !== undefined);
  // A deferred skip outlasts the pause, so it puts no series at risk.
  if (books.skips.length === 0) return same("series at risk", counters, []);
  const today = (prefix: string) => findTarget(books, { prefix, scope: HQ, documentDate: "" });
  const isPending = (target: Target) =>
    !target.sequence.importedSinceRestore.has(`${target.period}/${target.scopeKey}`) &&
    (owedDistance(books, target) !== undefined || activeSkipPoints(books, target).length > 0);
  for (const { prefix, period, scopeKey } of counters) {
    const sequence = books.sequence(prefix);
    const target = { ...today(prefix), period, scopeKey, series: findSeries(sequence, period, scopeKey) };
    insist(sequence !== undefined && isPending(target), `${prefix} ${period} ${scopeKey} is named, but isn't at risk`);
  }
  for (const sequence of books.living) {
    const { prefix, settings } = sequence;
    const target = today(prefix);
    const exists = target.series !== undefined || sequence.series.size === 0;
    if (!exists || settings.tenantRequired || hasHardClose(sequence, target.days) || !isPending(target)) continue;
    const isNamed = counters.some((counter) => counter.prefix === prefix && counter.period === target.period);
    insist(isNamed, `ending the skipping doesn't name ${prefix} ${target.period}`);
  }
}
