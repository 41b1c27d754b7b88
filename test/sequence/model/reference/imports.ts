/**
 * The reference's checks for imports (docs/taking-over.md). A "list" holds the numbers that the previous system issued.
 */

import { isDeepStrictEqual } from "node:util";
import type { Command, Import } from "../../../../src/sequence/command.js";
import {
  type Books,
  type Call,
  entryIndex,
  expectSame,
  type Form,
  findSeries,
  gapDate,
  type Holding,
  hasHardClose,
  insist,
  MANUAL_LEVEL,
  mayBeOffStep,
  type Reasons,
  type Series,
} from "./books.js";
import { datesOf } from "./calendar.js";
import { carriedTo, noteIssued, resetNotes } from "./carried.js";
import { keepOnlyDate, latestKeptDate } from "./date-order.js";
import { keptSpelling, spellings } from "./documents.js";
import { noteTakeover } from "./earlier-periods.js";
import { lacksCentury, lacksScope, numberFormat, profileAllowsNumbers } from "./formats.js";
import { hasText } from "./letters.js";
import {
  countersBetween,
  countersFrom,
  dateReasons,
  enterNumbers,
  findTarget,
  listEndOf,
  malformedReasons,
  nextCounter,
  passOver,
  scopeText,
  type Target,
} from "./numbers.js";
import { awaitsList, awaitsResumption, deferredSkip, followCounter, isPaused } from "./pause.js";
import { isGranted, isGrantedOn, skipCounters } from "./ranges.js";

/** Splits an import's numbers into new and known ones, and lists the reasons to reject it. */
export function planImport(books: Books, given: Import) {
  const target = aboveCarriedReset(books, findTarget(books, given), given);
  const drawn = drawnMeanwhile(books, given, target);
  const wasLeftOut = spellings(given.documentRef, books.level).some(
    (documentRef) => target.series && target.sequence.leftOut.has(entryName(target.series, { ...given, documentRef })),
  );
  const command = drawn === undefined && !wasLeftOut ? given : { ...given, documentRef: "" };
  const { prefix, documentDate, behind } = command;
  const { sequence, series } = target;
  const { settings } = sequence;
  const listed = countersFrom(command.first, command.count, settings.step);
  const added = listed.filter((counter) => !series?.slots.has(counter));
  const known = listed.flatMap((counter) => series?.slots.get(counter) ?? []);
  const order = orderReasons(books, target, listed, added);
  const must: Reasons = {
    ...malformedReasons(command),
    "NOT_FOUND: there is no such sequence": !books.existsOrIsCopied(prefix),
    "PRECONDITION_FAILED: it was parsed with other settings": isParsedOtherwise(books, command),
    "PRECONDITION_FAILED: the definition has changed": command.expectedVersion !== sequence.version,
    "VALIDATION_ERROR: a counter has no text": listed.some((counter) => !hasText(settings, counter)),
    "VALIDATION_ERROR: the maximum is exceeded": listed.some((counter) => counter > settings.maximum),
    "VALIDATION_ERROR: a site, partition or type is missing": lacksScope(settings, command.scope),
    "VALIDATION_ERROR: the format can't show its year": lacksCentury(settings, target.date),
    ...holderReasons(books, command, known),
    ...(added.length > 0 && {
      ...dateReasons(books, command, target, documentDate),
      ...order.must,
      "CONFLICT: a number has no range for its date": added.some((one) => !isGrantedOn(settings, one, target.date)),
      "CONFLICT: the profile has no such number": !profileAllowsNumbers(prefix, settings, target, listed),
      "CONFLICT: the number before it is missing":
        behind !== undefined && (behind >= command.first || !series?.slots.has(behind)),
    }),
  };
  const may: Reasons = {
    ...order.may,
    "CONFLICT: below level 9, a released import counts as drawn if drawn numbers follow it":
      books.level < 9 &&
      known.some(({ counter }) => !series?.imported.has(counter)) &&
      known.some((holding) => ["released", "reserved"].includes(books.stateOf(holding))),
    "CONFLICT: the void number may have been another document's":
      command.documentRef !== "" && known.length === 1 && known[0]?.state === "void",
  };
  // Texts that differ only in the counter's leading zeros mean the same number.
  const format = numberFormat(prefix, { ...settings, padding: 0 }, target.date, command.scope);
  const otherText = known.find(({ counter, bareText }) => bareText !== format(counter));
  return { command, drawn, target, added, known, otherText, must, may };
}

/**
 * Returns the number that the imported row's document drew from Folio while the import was unfinished, or after a
 * restore. The document keeps that number, and the row is imported without its document id.
 */
function drawnMeanwhile(books: Books, command: Import, target: Target) {
  const { prefix, documentRef, first, count } = command;
  const end = listEndOf(target);
  const document = documentRef === "" ? undefined : books.document(prefix, documentRef);
  if (document === undefined) return undefined;
  const { sequence, series } = target;
  const last = first + (count - 1) * sequence.settings.step;
  const isNew = !countersFrom(first, count, sequence.settings.step).some((counter) => series?.slots.has(counter));
  const drawnIn = books.grantedIn.get(document) ?? 0;
  const skips = [...books.skips, deferredSkip(books, target) ?? []].flat();
  const restores = [...skips.map(({ since }) => since), ...(series?.restoredIndex ? [series.restoredIndex] : [])];
  const isRetry = books.level >= 12 && restores.some((since) => drawnIn >= since);
  const isAwaited = isNew && (isRetry || (end !== undefined && last <= end.counter && drawnIn >= end.since));
  if (!isAwaited && !(series && sequence.leftOut.has(entryName(series, command)))) return undefined;
  const [head, ...rest] = books.held(document) as [Holding, ...Holding[]];
  if (head.series.imported.has(head.counter)) return undefined;
  const run = [head, ...rest].filter(({ counter }, index) => counter === head.counter + index * head.settings.step);
  const { period, scopeKey } = head.series;
  const isListed = period === target.period && scopeKey === target.scopeKey && head.counter === first;
  // A batch is named by its first number, as a retry returns it, even if that one is void.
  return isListed && run.at(-1)?.counter === last ? undefined : document.holdings[0];
}

/**
 * Whether Folio's own draw is the last thing that moved the counter, so higher numbers can't be imported. From level 13
 * on, they can after a restore, because they may be lost draws.
 */
function isDrawing(books: Books, series: Series | undefined): boolean {
  const { level, skips } = books;
  if (series === undefined || awaitsList(books, series)) return false;
  return series.hasDrawn && series.current === series.runEnd && (level < 13 || skips.length === 0);
}

function entryName({ sequence, period, scopeKey, epoch }: Series, { first, count, documentRef }: Import): string {
  return [period, scopeKey, epoch, first, first + (count - 1) * sequence.settings.step, documentRef.trim()].join("/");
}

/** Records the list ends that an accepted import announces. An end that couldn't itself be imported is ignored. */
function noteEnds(books: Books, call: Call<Import>): void {
  const { prefix, ends = [] } = call.command;
  const noted: string[] = [];
  for (const { counter, scope, documentDate } of ends) {
    const target = findTarget(books, { prefix, scope, documentDate });
    const { sequence, series, date, days } = target;
    const { settings } = sequence;
    const isHard = (day: string) => sequence.closedDays.get(day) === "hard";
    const isInvalid =
      Object.values(malformedReasons({ count: 1, documentDate })).includes(true) ||
      dateReasons(books, call.command, target, documentDate)["VALIDATION_ERROR: its date is too far ahead"] ||
      lacksScope(settings, scope) ||
      lacksCentury(settings, date) ||
      counter > settings.maximum ||
      !isGranted(settings, counter) ||
      !profileAllowsNumbers(prefix, settings, target, [counter]) ||
      (isHard(days.first) && isHard(days.last) && datesOf(days).every(isHard));
    const earlier = listEndOf(target);
    if (isInvalid || isDrawing(books, series) || counter <= (series?.guard ?? -1)) continue;
    const isLower = earlier !== undefined && counter <= earlier.counter;
    if (isLower && call.level < 12) continue;
    const form = sequence.forms.at(-1) as Form;
    form.highest = Math.max(form.highest, counter);
    sequence.highest = Math.max(sequence.highest, counter);
    if (date > sequence.lastDate) sequence.lastDate = date;
    noteIssued(sequence, counter, date);
    if (isLower) {
      if ([earlier, ...earlier.replaced].some((one) => one.counter === counter)) continue;
      const lower = [...earlier.replaced, { since: earlier.since, counter, notedBy: undefined, replaced: [] }];
      const replaced = lower.sort((a, b) => b.counter - a.counter).slice(0, 9);
      sequence.listEnds.set(`${target.period}/${target.scopeKey}`, { ...earlier, replaced });
      continue;
    }
    const notedBy = call.level >= 12 ? call : undefined;
    const replaced = notedBy && earlier ? [earlier, ...earlier.replaced].slice(0, 9) : [];
    const end = { since: entryIndex(call), ...earlier, counter, notedBy, replaced };
    if (end.notedBy) noted.push(numberFormat(prefix, settings, date, scope)(counter));
    sequence.listEnds.set(`${target.period}/${target.scopeKey}`, end);
  }
  expectSame(call, "noted ends", Object(call.result).notedEnds ?? [], noted);
}

/** Abandoning an import removes its list end and restores the next lower one, if any. Later draws verify that. */
export function judgeGiveUp(books: Books, call: Call<Extract<Command, { readonly kind: "giveUpImport" }>>): void {
  const { prefix, period, scopeKey, counter } = call.command;
  const sequence = books.sequence(prefix);
  const end = sequence?.listEnds.get(`${period}/${scopeKey}`);
  const series = sequence && findSeries(sequence, period, scopeKey);
  const since = Math.max(end?.since ?? 0, series?.restoredIndex ?? 0);
  const must: Reasons = {
    "NOT_FOUND: no list ends there": end?.counter !== counter,
    "CONFLICT: the counter has passed the end": counter <= (series?.guard ?? -1),
    "CONFLICT: lost draws may have passed the end":
      books.skips.some((skip) => skip.since > since) ||
      counter <= (deferredSkip(books, { sequence: { prefix }, period, scopeKey })?.last ?? -1),
  };
  if (!books.wasAccepted(call, must)) return;
  const [lower, ...replaced] = end?.replaced.filter((one) => one.counter > (series?.guard ?? -1)) ?? [];
  if (lower === undefined) sequence?.listEnds.delete(`${period}/${scopeKey}`);
  else sequence?.listEnds.set(`${period}/${scopeKey}`, { ...lower, replaced });
}

function isParsedOtherwise(books: Books, { prefix, sharedVersion }: Import): boolean {
  if (sharedVersion === undefined) return false;
  const shared = books.sharedDefinition(prefix);
  const copy = { ...shared?.settings, perTenant: false, tenantRequired: false };
  return shared?.version !== sharedVersion || !isDeepStrictEqual(copy, books.sequenceOrNew(prefix).settings);
}

export function judgeImport(books: Books, call: Call<Import>): void {
  judgeNumbers(books, call);
  if (call.result.kind === "refused") return;
  followCounter(books, call, findTarget(books, call.command));
  noteEnds(books, call);
}

function judgeNumbers(books: Books, call: Call<Import>): void {
  const { result } = call;
  const { command, drawn, target, added, known, otherText, must, may } = planImport(books, call.command);
  const byText: Reasons = {
    "CONFLICT: its counter has another text": call.rest !== undefined && otherText !== undefined,
  };
  if (call.level < 9 && hasSameEnds(books, command, target)) {
    const reasons = { ...must, ...may, "CONFLICT: an older level takes a batch with another step for the list": true };
    const isAccepted = books.wasAccepted(call, {}, reasons);
    insist(!isAccepted || ("repeated" in result && result.repeated), "numbers were imported within a batch");
    return;
  }
  if (!books.wasAccepted(call, { ...must, ...byText }, may)) return;
  insist(result.kind === "takenOver", "an import has another kind of result");
  const counters = result.repeated ? [] : call.numbers.map(({ counter }) => counter);
  expectSame(call, "new counters", counters, added);
  expectSame(call, "the number drawn meanwhile", result.drawnNumber, drawn?.text);
  if (call.level >= 13) target.sequence.importedSinceRestore.add(`${target.period}/${target.scopeKey}`);
  if (result.repeated) return;
  const end = listEndOf(target);
  const last = command.first + (command.count - 1) * target.sequence.settings.step;
  if (end !== undefined && last >= end.counter) target.sequence.listEnds.delete(`${target.period}/${target.scopeKey}`);
  books.sequences.set(command.prefix, target.sequence);
  noteTakeover(books, target, !isPaused(books, command.prefix));
  const hole = holeBeside(target, command);
  const reached = target.series?.current ?? -1;
  const { series, holdings } = enterNumbers(books, call, target, { state: "issued", expiresAt: 0 });
  const documentRef = keptSpelling(call.command.documentRef, call.level);
  if (drawn !== undefined) target.sequence.leftOut.add(entryName(series, { ...call.command, documentRef }));
  for (const counter of counters) series.imported.add(counter);
  const { step } = target.sequence.settings;
  const isBesideGap = (counter: number) =>
    [...series.skipped].some((candidate) => Math.abs(candidate - counter) < step);
  series.hasKnownGaps &&= !counters.some(isBesideGap);
  skipCounters(series, hole);
  passOver(series, call, hole[0] ?? 1, hole.at(-1) ?? 0, target.date);
  if (!series.hasDrawn && series.current !== reached) {
    series.runEnd = series.current;
    if (call.level < 17 || books.skips.length === 0) resetNotes(target.sequence).skipsAgain.delete(series);
  }
  // If `start` was lowered after a reset below level 9, the reset appears to have skipped the values from the new start
  // on. The reference can't predict the gaps then.
  const unlisted = hole.filter((counter) => counter > command.first && counter >= Math.min(...series.firstSkipped));
  series.unlisted.push(...unlisted);
  series.hasKnownGaps &&= unlisted.length === 0;
  series.hasOldGaps ||= call.level < 8;
  series.wasRelisted ||= series.hasUnlistedUndo && target.sequence.largestStep > 1;
  series.hasKnownGaps &&= !series.hasOldGaps && !series.wasRelisted;
  series.hasOldImports ||= call.level < MANUAL_LEVEL;
  const dates = [latestKeptDate(series.memory), !command.isDateAssumed || call.level < 4 ? target.date : ""];
  keepOnlyDate(series, dates.sort().at(-1) ?? "");
  const grant = { holdings: [...known, ...holdings], scope: scopeText(command.scope) };
  books.giveToDocument(command.prefix, command.documentRef, grant);
}

/** Whether the document has a batch with the list's first and last counter, but another step. */
function hasSameEnds(books: Books, { prefix, documentRef, first, count }: Import, target: Target): boolean {
  const { step } = target.sequence.settings;
  const holdings = books.document(prefix, documentRef)?.holdings ?? [];
  const [head] = holdings;
  if (count < 2 || head?.counter !== first || head.series !== target.series || head.settings.step === step)
    return false;
  return holdings.some(({ counter }) => counter === first + (count - 1) * step);
}

/** During the pause, a series' first number is a lost draw's, which began above a carried reset. */
function aboveCarriedReset(books: Books, target: Target, { prefix, first }: Import): Target {
  const carried = carriedTo(target, ({ isLost }) => !isLost);
  const isFirst = (target.series?.slots.size ?? 0) === 0;
  if (!isFirst || carried >= first || !awaitsResumption(books, prefix)) return target;
  return { ...target, guard: Math.max(target.guard, carried) };
}

/** The hole that the import leaves: below its numbers, or above them if they precede everything else in the series. */
function holeBeside(target: Target, { first, count }: Import): number[] {
  const { series, sequence } = target;
  const { step } = sequence.settings;
  const next = nextCounter({ ...target, carried: -1, doubtful: -1 });
  if (next < first || series === undefined) return countersBetween(next, first - 1, step);
  const { slots, skipped, passed, current = 0 } = series;
  const knownFrom = Math.min(current + 1, ...slots.keys(), ...skipped, ...passed.map((range) => range.first));
  return countersBetween(first + count * step, knownFrom - 1, step);
}

/** Reasons to reject an import because its numbers or its document already belong elsewhere. */
function holderReasons(books: Books, { prefix, documentRef, count }: Import, known: readonly Holding[]): Reasons {
  const document = books.document(prefix, documentRef);
  const grants = books.grantsOf(prefix, documentRef);
  // A UUID can have a void number in one letter case and a valid one in the other. Importing the void one is allowed.
  const voided = known[0]?.state === "void" ? grants.find(({ holdings }) => holdings[0] === known[0]) : undefined;
  const last = voided ?? document ?? grants[0];
  const isOwn = (holding: Holding) =>
    last?.holdings.some(({ series, counter }) => series === holding.series && counter === holding.counter) === true;
  // A document that lost a void number may have drawn again since.
  const isVoid = count === 1 && known[0]?.state === "void" && last !== undefined;
  // If the document's numbers aren't consecutive, the list must have the first run of them.
  const [first] = last?.holdings ?? [];
  const run = last?.holdings.filter(
    (holding, index) => first && holding.counter === first.counter + index * holding.settings.step,
  );
  const isListed =
    known.length === count && run?.length === count && known.every(isOwn) && known[0]?.counter === first?.counter;
  const isAgreed = isListed && (document !== undefined || isVoid);
  const drawn = known.filter(({ series, counter }) => !series.imported.has(counter));
  return {
    "CONFLICT: two systems issued a number":
      !isAgreed &&
      !known.some(({ series }) => awaitsList(books, series)) &&
      drawn.some(({ series, counter }) => series.restoredAt < MANUAL_LEVEL || counter >= series.firstAfterRestore),
    "CONFLICT: a number may still go to another document":
      !isAgreed && drawn.some((holding) => ["released", "reserved"].includes(books.stateOf(holding))),
    "CONFLICT: the document has another number": document !== undefined && !isAgreed && !isVoid,
    "CONFLICT: a number belongs to another document": documentRef !== "" && known.length > 0 && !isAgreed && !isVoid,
  };
}

/** Reasons to reject new numbers because of where they would lie: above the series' counter, or in its holes. */
function orderReasons(books: Books, target: Target, listed: readonly number[], added: readonly number[]) {
  const { sequence, series, guard, floor, days } = target;
  const reached = series?.current ?? -1;
  const beyond = added.filter((counter) => counter > reached);
  const fills = series?.hasDrawn ? added : added.filter((counter) => counter <= reached);
  const dates = series ? added.filter((counter) => counter <= reached).map((item) => gapDate(series, item)) : [];
  const { step } = sequence.settings;
  // Importing 10 and 20 with a step of 10 also removes the gaps 11 to 19, so their days mustn't be hard-closed.
  const spanned = added
    .filter((counter) => counter <= reached && added.includes(counter - step))
    .flatMap((counter) => countersBetween(counter - step + 1, counter - 1))
    .map((counter) => series && gapDate(series, counter));
  const must: Reasons = {
    "CONFLICT: Folio has drawn the numbers before them": beyond.length > 0 && isDrawing(books, series),
    "CONFLICT: another counter may have issued them":
      beyond.some((counter) => counter <= guard) || fills.some((counter) => counter <= floor),
    "CONFLICT: they fill a gap of a hard-closed day": [...dates, ...spanned].some(
      (date = "") => sequence.closedDays.get(date) === "hard",
    ),
    "CONFLICT: one would lie between two steps": series !== undefined && isOffStep(series, listed, added),
  };
  const may: Reasons = {
    "CONFLICT: an earlier epoch may have issued them":
      series !== undefined &&
      series.epoch > 0 &&
      fills.some((fill) => fill <= Math.min(series.guard, ...series.slots.keys())),
    "CONFLICT: they may fill an undated gap of a hard-closed day":
      [...dates, ...spanned].includes(undefined) && hasHardClose(sequence, days),
    "CONFLICT: an older level may have put numbers between two steps": mayBeOffStep(sequence),
  };
  return { must, may };
}

/** Whether a number would lie between two others that are one step apart. */
function isOffStep({ slots, sequence }: Series, listed: readonly number[], added: readonly number[]): boolean {
  const { step } = sequence.settings;
  const has = (counter: number) => slots.has(counter) || listed.includes(counter);
  const encloses = (low: number, high: number) =>
    has(low) && has(high) && countersBetween(low + 1, high - 1).some((counter) => slots.has(counter));
  return added.some(
    (counter) =>
      encloses(counter - step, counter) ||
      encloses(counter, counter + step) ||
      [...slots.values()].some(
        (next) => counter < next.counter && next.counter - next.step < counter && slots.has(next.counter - next.step),
      ),
  );
}
