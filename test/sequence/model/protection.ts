/** What a restore must protect in any life, however its safety distance is planned. */
import { LAST_SKIPPING_LEVEL } from "../restores.js";
import { type Books, findSeries, type Holding, hasHardClose, insist } from "./reference/books.js";
import { findTarget, lostNames, nextCounters } from "./reference/numbers.js";
import { counterName, daysInUse, deferredSkip, pausesOf } from "./reference/pause.js";
import { HQ } from "./reference/predictions.js";
import { countUsable } from "./reference/ranges.js";

/** Notes the lost numbers that no draw may return, after a restore with an archive or a distance above every counter. */
export function protectLost(books: Books, lost: readonly Holding[], isArchived: boolean): void {
  for (const holding of lost) {
    const { series, text } = holding;
    const isKnown = isArchived || deferredSkip(books, series) !== undefined;
    const sequence = books.sequence(series.sequence.prefix);
    const hasCounter = isKnown || findSeries(sequence, series.period, series.scopeKey) !== undefined;
    if (books.level <= LAST_SKIPPING_LEVEL) books.lostTexts.add(lostNames(holding)[isArchived ? 1 : 0]);
    else if (hasCounter) pausesOf(books).lostNumbers.add(`${counterName(series)} ${text}`);
  }
}

/**
 * 0.24.0 moved every counter of the backup by the distance, and today's counter of every known site.
 * @param books as the backup has them
 * @returns a function that checks, after the restore, that the next draw of each is at least that much higher
 */
export function protectionCheck(books: Books, distance: number): () => void {
  const requests = books.living.flatMap((sequence) => {
    const { prefix, settings } = sequence;
    const today =
      settings.scope === "global" && !settings.tenantRequired ? [{ prefix, scope: HQ, documentDate: "" }] : [];
    return [...sequence.series.values()].reduce((all, series) => {
      const days = daysInUse(sequence, series);
      const site = series.scopeKey.split("=")[1] ?? "";
      const scope = { site, partition: site, documentType: site };
      const dates =
        days === undefined ? [] : settings.resetRule === "never" || settings.tenantRequired ? [""] : ["", days.first];
      return all.concat(dates.map((documentDate) => ({ prefix, scope, documentDate })));
    }, today);
  });
  const open = requests.filter((request) => {
    const { sequence, days, series } = findTarget(books, request);
    return !hasHardClose(sequence, days) && (series !== undefined || !sequence.settings.tenantRequired);
  });
  const nextOf = (request: (typeof open)[number]) =>
    nextCounters(books, findTarget(books, request), { count: 1, contiguous: true })[0] ?? 0;
  const before = open.map(nextOf);
  return () => {
    for (const [at, request] of books.level > LAST_SKIPPING_LEVEL ? open.entries() : []) {
      const target = findTarget(books, request);
      const { settings } = target.sequence;
      const [first = 0, next] = [before[at], nextOf(request)];
      const usable = (counter: number) => countUsable(settings, counter, books.today(target.sequence));
      const hasRanges = settings.ranges.length > 0;
      const skipped = hasRanges ? usable(first) - usable(next) : Math.ceil((next - first) / settings.step);
      const isUsedUp = next > settings.maximum || (hasRanges && usable(next) === 0);
      insist(isUsedUp || skipped >= distance, `${counterName(target)} only goes from ${first} to ${next}`);
    }
  };
}
