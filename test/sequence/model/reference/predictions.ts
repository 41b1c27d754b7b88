/**
 * Checks the queries that predict draws (status, preview and warnings about limits) against the reference's next draws.
 */

import type { ScopeValues } from "../../../../src/sequence/command.js";
import {
  findFutureDate,
  listUpcomingLimits,
  type NextRefusal,
  previewNumbers,
  readStatus,
} from "../../../../src/sequence/public/queries.js";
import { type Books, insist, type Sequence, same } from "./books.js";
import { daysBetween } from "./calendar.js";
import { latestDate } from "./date-order.js";
import { lacksCentury, lacksScope, NO_SCOPE, numberFormat, profileAllowsNumbers, tenantPart } from "./formats.js";
import {
  activeSkipPoints,
  drawReasons,
  findTarget,
  firstAbove,
  isReuseOpen,
  nextCounters,
  type Target,
} from "./numbers.js";
import { isPaused } from "./pause.js";
import { countUsable, firstUsable, isGrantedOn, rangeOf } from "./ranges.js";
import { type Folio, read } from "./reader.js";

export const HQ = { site: "HQ", partition: "HQ", documentType: "HQ" };
const NO_LIMIT = Number.MAX_SAFE_INTEGER;

/** Predictions ignore soft closes. So do an administrator's draws, which is why the reference predicts those. */
const ADMINISTRATOR = {
  provenance: { principal: "", clientId: "", generatedBy: "", correlationId: "", requestId: "", isAdministrator: true },
};

/** The next numbers of today, as single draws would get them, and why the first would be rejected. */
function upcoming(books: Books, { prefix, settings }: Sequence, scope: ScopeValues, most: number) {
  const request = { prefix, scope, documentDate: "", contiguous: false };
  const target = findTarget(books, request);
  const reasonsFor = (count: number) =>
    Object.entries(drawReasons(books, ADMINISTRATOR, target, { ...request, count })).flatMap(([reason, applies]) =>
      applies ? [reason] : [],
    );
  const counters = nextCounters(books, target, { ...request, count: most });
  const refusedAt = counters.findIndex((_, index) => reasonsFor(index + 1).length > 0);
  const accepted = refusedAt < 0 ? counters : counters.slice(0, refusedAt);
  // Unlike a batch, single draws go on to the next range.
  let last = rangeOf(settings, accepted[0])?.maximum;
  while (last !== undefined && accepted.length < most) {
    last = firstUsable(settings, last + 1, [target.date]);
    if (!isGrantedOn(settings, last, target.date) || !profileAllowsNumbers(prefix, settings, target, [last])) break;
    const { maximum = 0 } = rangeOf(settings, last) ?? {};
    if (activeSkipPoints(books, target).some((point) => point > (accepted[0] ?? 0) && point <= maximum)) break;
    accepted.push(last);
  }
  return {
    target,
    next: counters.find((counter) => counter <= settings.maximum),
    texts: accepted.length === 0 ? [] : accepted.map(numberFormat(prefix, settings, target.date, scope)),
    reasons: refusedAt === 0 ? reasonsFor(1) : [],
    isKnown: !isReuseOpen(target, request),
  };
}

function judgeRefusal(what: string, refusal: NextRefusal | undefined, reasons: readonly string[]): void {
  insist(
    refusal === undefined ? reasons.length === 0 : reasons.some((reason) => reason.startsWith(refusal.code)),
    `${what} names the refusal "${refusal?.detail ?? ""}", expected "${reasons.join('" or "')}"`,
  );
}

/** How many single draws would succeed before a limit stops them; undefined if none does. */
function countRemaining(books: Books, target: Target): number | undefined {
  const { prefix, settings } = target.sequence;
  const { step, maximum } = settings;
  const count = (target.series?.slots.size ?? 0) + 1;
  const counters = nextCounters(books, target, { count, contiguous: false });
  const reused = counters.findIndex((counter) => !target.series?.slots.has(counter));
  const first = counters[reused] ?? 0;
  const isAllowed = (last: number) => profileAllowsNumbers(prefix, settings, target, [first, last]);
  if (maximum === NO_LIMIT && isAllowed(maximum)) return undefined;
  let [allowed, refused] = [first - 1, maximum + 1];
  while (refused - allowed > 1) {
    const middle = allowed + Math.floor((refused - allowed) / 2);
    if (isAllowed(middle)) allowed = middle;
    else refused = middle;
  }
  const usableFrom = (counter: number) => countUsable(settings, counter, target.date);
  if (settings.ranges.length > 0) return reused + usableFrom(first) - usableFrom(allowed + 1);
  return reused + Math.floor((allowed - first) / step) + 1;
}

export async function judgeStatus(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix, settings, holdings } = sequence;
  const status = await read(folio, readStatus, { prefix, scope: HQ });
  const { target, next, texts, reasons, isKnown } = upcoming(books, sequence, HQ, 1);
  const { period, series, guard, date } = target;
  const count = (state: string) =>
    [...(series?.slots.values() ?? [])].filter((candidate) => books.stateOf(candidate) === state);
  const hasText = !lacksScope(settings, HQ) && !lacksCentury(settings, date);
  const { start, step } = settings;
  const ownNext = series?.current === undefined ? firstAbove(guard, start, step) : series.current + step;
  const expected = {
    period,
    isPaused: isPaused(books, prefix),
    epoch: series?.epoch ?? 0,
    totalGenerated: holdings.length,
    lastGenerated: holdings.at(-1)?.issuedAt,
    released: count("released").length,
    reserved: count("reserved").length,
    ...((series !== undefined || next !== undefined) && {
      currentCounter: firstAbove(target.carried, ownNext, step) - step,
    }),
    ...(isKnown && { nextCounter: next, nextFullNumber: texts[0] }),
    ...(isKnown && hasText && { remaining: countRemaining(books, target) }),
  };
  for (const [name, value] of Object.entries(expected)) same(`${name} of ${prefix}`, Reflect.get(status, name), value);
  if (isKnown) judgeRefusal(`the status of ${prefix}`, status.refusal, reasons);
}

export async function judgePreview(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  for (const scope of lacksScope(sequence.settings, NO_SCOPE) ? [HQ, NO_SCOPE] : [NO_SCOPE]) {
    const preview = await read(folio, previewNumbers, { prefix, scope, count: 3 });
    const { fullNumbers, period, refusal } = preview;
    same(`whether the preview of ${prefix} is paused`, preview.isPaused, isPaused(books, prefix));
    const { target, texts, reasons, isKnown } = upcoming(books, sequence, scope, 3);
    if (!isKnown) continue;
    same(`preview of ${prefix}`, [period, fullNumbers], [target.period, texts]);
    judgeRefusal(`the preview of ${prefix}`, refusal, reasons);
  }
}

/** The numbers that a counter in use can't reach today, because a range before them, or their own, isn't valid yet. */
function numbersOutOfReach({ sequence: { settings }, series, date }: Target, next: number | undefined): number {
  const future = settings.ranges.find(({ start, validFrom }) => start > (next ?? NO_LIMIT) && validFrom > date);
  return series === undefined || future === undefined ? 0 : countUsable(settings, future.start, date);
}

/** How many numbers the series has in total. With granted ranges, counts the range in use and those after it. */
function numbersInAll(target: Target, next: number | undefined): number {
  const { settings } = target.sequence;
  const range = rangeOf(settings, next);
  if (range !== undefined) return countUsable(settings, range.start, target.date) - numbersOutOfReach(target, next);
  return Math.floor((settings.maximum - settings.start) / settings.step) + 1;
}

/** A counter that waits for its next range to become valid has stopped, however many numbers that range has. */
function numbersBeforeStop(books: Books, target: Target, next: number | undefined): number | undefined {
  const validFrom = rangeOf(target.sequence.settings, next)?.validFrom ?? "";
  if (target.series !== undefined && validFrom > target.date) return 0;
  const left = countRemaining(books, target);
  return left === undefined ? left : left - numbersOutOfReach(target, next);
}

/**
 * Checks the warnings about sequences that will soon reject draws: exhausted series must be listed, with correct
 * figures.
 */
export async function judgeStops(books: Books, folio: Folio): Promise<void> {
  const { near, isComplete } = await read(folio, listUpcomingLimits, {});
  insist(isComplete, "the list of what will stop is incomplete");
  for (const sequence of books.living) {
    const { prefix, settings } = sequence;
    const listed = near.filter(({ definition }) => definition.prefix === prefix);
    if (!settings.isActive || settings.tenantRequired || books.suspended.has(tenantPart(prefix))) {
      same(`warnings about ${prefix}, which takes no draws`, listed.length, 0);
      continue;
    }
    const daysLeft = settings.validUntil === "" ? NO_LIMIT : daysBetween(books.today(sequence), settings.validUntil);
    const days = listed.flatMap((limit) => (limit.kind === "validity" ? [limit.daysLeft] : []));
    same(`days left of ${prefix}`, days, daysLeft <= 14 ? [daysLeft] : []);
    for (const scope of new Set([HQ, ...sequence.holdings.map((holding) => holding.scope)])) {
      const { target, next, isKnown } = upcoming(books, sequence, scope, 1);
      const isGlobal = settings.scope === "global";
      if (!isKnown || (!isGlobal && target.series === undefined) || lacksCentury(settings, target.date)) continue;
      // The scan only knows the value that selects the counter, so it can't try a format that shows others.
      const own = { site: "site", partition: "partition", document_type: "documentType" }[settings.scope as string];
      const known = own === undefined ? NO_SCOPE : { ...NO_SCOPE, [own]: Reflect.get(scope, own) };
      if (lacksScope(settings, known)) continue;
      const left = numbersBeforeStop(books, target, next);
      const [found] = listed.flatMap((limit) =>
        limit.kind === "range" && limit.laterPeriod === "" && limit.scopeKey === target.scopeKey ? [limit.left] : [],
      );
      const all = numbersInAll(target, next);
      const isFew = left !== undefined && left * 10 <= all;
      // Where a profile may end the range before the maximum, only an exhausted counter is certain to be listed.
      if (found !== undefined || left === 0 || (isFew && settings.profile === ""))
        same(`numbers left in the warning about ${prefix} ${target.scopeKey}`, found, left);
      insist(found === undefined || isFew, `${prefix} has a warning, although ${left} of ${all} numbers are left`);
    }
  }
}

/** Checks the date that blocks today's draws in a chronological series, and the number that is blamed for it. */
export async function judgeFutureDate(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix, settings, holdings } = sequence;
  for (const scope of new Set([HQ, holdings.at(-1)?.scope ?? HQ])) {
    if (lacksScope(settings, scope)) continue;
    const { series } = findTarget(books, { prefix, scope, documentDate: "" });
    const latest = latestDate(books, series);
    const { date, fullNumber, fixedLimit } = await read(folio, findFutureDate, { prefix, scope });
    const isBlocked = settings.chronological && latest > books.today(sequence);
    same(`future date of ${prefix}`, [date], [isBlocked ? latest : undefined]);
    const isAtLimit = isBlocked && fullNumber === undefined && latest === series?.memory.lastDate;
    same(`fixed limit of ${prefix}`, [fixedLimit?.date], [isAtLimit ? latest : undefined]);
    const hasDate = holdings.some((holding) => holding.text === fullNumber && holding.date === date);
    insist(fullNumber === undefined || hasDate, `${fullNumber} isn't dated ${date}`);
  }
}
