/**
 * The reference's checks for changes of a definition, including the rules that stop two formats from producing the same
 * full number (src/sequence/definition-checks/README.md). A "spelling" is a template with its prefix filled in and
 * without the counter's width. A "form" is a spelling plus the reset rule and scope.
 */

import type { Configure } from "../../../../src/sequence/command.js";
import {
  type Books,
  type Call,
  expectSame,
  type Form,
  insist,
  periodOf,
  type Reasons,
  type Sequence,
  type Settings,
} from "./books.js";
import { ALL_DAYS, dateAt, dateTokens, daysOfPeriod, fiscalStart } from "./calendar.js";
import {
  carryLost,
  carryOver,
  followsLostDraws,
  isDoubtful,
  issuedExtent,
  type LastUse,
  resetNotes,
  TIES_LEVEL,
} from "./carried.js";
import { REUSE_IN_ORDER_LEVEL } from "./date-order.js";
import {
  COUNTER_DIGITS_MAX,
  localName,
  type Pattern,
  PROFILES,
  patternOf,
  profileAllowsSettings,
  shareText,
  showsSeries,
  spellingOf,
  tenantPart,
} from "./formats.js";
import { hasText, lettersIn } from "./letters.js";
import { followChange } from "./pause.js";
import { issuedBeforeDistance, rangeListReasons, skipAgainAfterChange, withSpan } from "./ranges.js";

/** Returns the settings after a change, keeping `padding` and the template's `{SEQ:n}` consistent. */
export function changeSettings(before: Settings, { zoneTransitions: _, ...change }: Configure["change"]): Settings {
  const letters = lettersIn(change.template ?? before.template);
  const { maximum: given = before.maximum } = change;
  const followsFormat = change.maximum === undefined && given === lettersIn(before.template)?.last;
  const maximum =
    followsFormat || given === Number.MAX_SAFE_INTEGER ? (letters?.last ?? Number.MAX_SAFE_INTEGER) : given;
  const next = withSpan({ ...before, ...change, maximum } as Settings);
  if (letters !== undefined) return { ...next, padding: change.padding ?? letters.positions.length };
  if (next.template === "") return next;
  const padding = change.padding ?? Number(/\{SEQ:(\d+)\}/.exec(next.template)?.[1] ?? 0);
  const template = next.template.replace(/\{SEQ(:\d+)?\}/, padding === 0 ? "{SEQ}" : `{SEQ:${padding}}`);
  return { ...next, template, padding };
}

/** Whether both settings print numbers alike. With `{FY}`, the fiscal year must also start on the same day. */
function isSameSpelling(prefix: string, a: Settings, b: Settings): boolean {
  const spelling = spellingOf(prefix, a);
  return spelling === spellingOf(prefix, b) && (!spelling.includes("{FY}") || fiscalStart(a) === fiscalStart(b));
}

/** A key that is equal for two forms if they divide numbers into series in the same way. */
function countersName({ settings, datedYears }: Pick<Form, "settings" | "datedYears">): string {
  const { resetRule, scope } = settings;
  return `${scope} ${resetRule} ${resetRule === "yearly" ? `${fiscalStart(settings)} ${datedYears}` : ""}`;
}

function usedForms({ forms }: Sequence): Form[] {
  return forms.filter(({ highest }) => highest >= 0);
}

/** The texts that a form has written. */
function writtenPattern(prefix: string, { settings, widths, highest }: Form): Pattern {
  return patternOf(spellingOf(prefix, settings), Math.min(...widths), Math.max(...widths, String(highest).length));
}

/** Whether the settings could write a text of a form with another spelling. */
function mayRepeatText(sequence: Sequence, next: Settings): boolean {
  const { prefix } = sequence;
  const coming = patternOf(spellingOf(prefix, next), next.padding, COUNTER_DIGITS_MAX);
  return usedForms(sequence).some(
    (form) => !isSameSpelling(prefix, form.settings, next) && shareText(writtenPattern(prefix, form), coming),
  );
}

/**
 * The full numbers that a format produces while the counter fits its padding. Folio ignores longer numbers when it
 * checks whether two sequences overlap.
 */
export function intendedPattern(prefix: string, settings: Settings): Pattern {
  const { padding } = settings;
  return patternOf(spellingOf(prefix, settings), padding, padding > 1 ? padding : COUNTER_DIGITS_MAX);
}

export function isSameFormat(a: Settings | undefined, b: Settings): boolean {
  return a?.template === b.template && a.padding === b.padding && a.separator === b.separator;
}

/** The other sequences that could write a text of these settings within one tenant. An unchanged format isn't checked again. */
export function overlapping(books: Books, prefix: string, next: Settings): Sequence[] {
  const before = books.sequence(prefix)?.settings;
  const isNew = !isSameFormat(before, next);
  const [own, tenant] = [intendedPattern(prefix, next), tenantPart(prefix)];
  const sharesText = (other: Sequence) =>
    other.prefix !== prefix && patternsOf(other).some((candidate) => shareText(own, candidate));
  // Every tenant that has no copy of a `per_tenant` definition may still get one.
  const ofTenants = books.living.filter(
    (other) => tenantPart(other.prefix) !== "" && !books.sequence(tenantPart(other.prefix) + prefix),
  );
  const takers = next.perTenant && (isNew || !before?.perTenant) ? ofTenants : [];
  if (!isNew) return takers.filter(sharesText);
  const existing = books.living.filter((other) => tenantPart(other.prefix) === tenant);
  // A tenant's first draw copies a `per_tenant` definition without an overlap check, so count future copies too.
  const copies = books.living
    .map((other) => tenant + other.prefix)
    .filter((name) => tenant !== "" && books.sharedDefinition(name)?.prefix === name.slice(tenant.length))
    .filter((name) => !books.sequence(name) && !isSameFormat(books.sequence(localName(prefix))?.settings, next))
    .map((name) => books.sequenceOrNew(name));
  return [...existing, ...copies, ...takers].filter(sharesText);
}

/** The texts that a sequence has written in any format, or is about to. */
export function patternsOf(sequence: Sequence): Pattern[] {
  const { prefix, settings } = sequence;
  return [intendedPattern(prefix, settings), ...usedForms(sequence).map((form) => writtenPattern(prefix, form))];
}

/**
 * The highest issued counter, which a new maximum must not be below. From level 12 on, a sequence with a single series
 * ignores numbers in formats that it used before its counter was restarted.
 */
function highestInUse(books: Books, sequence: Sequence, next: Settings): number {
  if (books.level < 12 || next.resetRule !== "never" || next.scope !== "global") return sequence.highest;
  const changed = { ...sequence, floor: { ...sequence.floor } };
  changed.forms = sequence.forms.map((form) => ({ ...form, widths: new Set(form.widths) }));
  changeForm(changed, next, books.level);
  const forms = changed.forms.filter((form) => !form.isSuperseded || form === changed.forms.at(-1));
  const guard = sequence.series.get("/")?.guard ?? -1;
  const issued = issuedBeforeDistance(books, sequence, next) ?? sequence.highest;
  return Math.min(
    sequence.highest,
    Math.max(issued, changed.floor.counter),
    Math.max(guard, changed.floor.counter, ...forms.map(({ highest }) => highest)),
  );
}

function letterReasons(books: Books, prefix: string, next: Settings): Reasons {
  const letters = lettersIn(next.template);
  const existing = books.sequence(prefix);
  const pattern = (settings: Settings) => patternOf(spellingOf(prefix, settings), settings.padding, COUNTER_DIGITS_MAX);
  const isRival = (other: Settings | undefined) =>
    other !== undefined &&
    (letters ?? lettersIn(other.template)) !== undefined &&
    spellingOf(prefix, other) !== spellingOf(prefix, next) &&
    shareText(pattern(other), pattern(next));
  const restorable = [
    ...(existing?.earlierSettings ?? []),
    existing?.settings,
    books.sharedDefinition(prefix)?.settings,
  ];
  return {
    "CONFLICT: a restore could bring back another alphabet":
      !isSameFormat(existing?.settings, next) && restorable.some(isRival),
    ...(letters && {
      "VALIDATION_ERROR: letters have a fixed width": next.padding !== letters.positions.length,
      "VALIDATION_ERROR: the start or maximum has no text": !hasText(next, next.start) || !hasText(next, next.maximum),
      "VALIDATION_ERROR: letters have no profile or ranges": next.profile !== "" || next.ranges.length > 0,
      "VALIDATION_ERROR: the check ignores letters": /CHECK:(?!rf|mod97)/.test(next.template),
    }),
  };
}

export function configureReasons(books: Books, command: Configure): Reasons {
  const { prefix, change, expectedVersion, ifAbsent, onlyCopy = false } = command;
  const existing = books.sequence(prefix);
  if (ifAbsent && existing !== undefined) return {};
  const sequence = books.sequenceOrNew(prefix);
  const next = changeSettings(sequence.settings, change);
  const today = dateAt(books.time, next.timeZone);
  return {
    "PRECONDITION_FAILED: the version differs":
      expectedVersion !== undefined && expectedVersion !== (existing?.version ?? 0),
    "VALIDATION_ERROR: the maximum is below the start": next.maximum < next.start,
    "VALIDATION_ERROR: reused numbers can't be chronological":
      next.chronological && next.gapPolicy === "reuse" && books.level < REUSE_IN_ORDER_LEVEL,
    "VALIDATION_ERROR: it would never be valid": next.validUntil !== "" && next.validFrom > next.validUntil,
    "VALIDATION_ERROR: the format doesn't show the period or scope": !showsSeries(next),
    "VALIDATION_ERROR: a tenant's sequence has no tenants": next.perTenant && tenantPart(prefix) !== "",
    "VALIDATION_ERROR: only a per-tenant definition can require tenants": next.tenantRequired && !next.perTenant,
    "NOT_FOUND: there is nothing to copy": onlyCopy && !books.existsOrIsCopied(prefix),
    "CONFLICT: it was deleted, and must stay so":
      command.keepsDeleted === true && books.level >= 11 && existing === undefined && books.history(prefix).length > 0,
    "VALIDATION_ERROR: the profile forbids it":
      !profileAllowsSettings(prefix, next, today) ||
      (books.level < REUSE_IN_ORDER_LEVEL && PROFILES[next.profile]?.order === "by date" && next.gapPolicy === "reuse"),
    "CONFLICT: the maximum is below an issued number": next.maximum < highestInUse(books, sequence, next),
    ...letterReasons(books, prefix, next),
    ...rangeListReasons(books, sequence, next, change),
    "CONFLICT: the format could repeat a number": mayRepeatText(sequence, next),
  };
}

export function judgeConfigure(books: Books, call: Call<Configure>): void {
  const { command, result, rest } = call;
  const { prefix, change, ifAbsent } = command;
  const existing = books.sequence(prefix);
  const sequence = books.sequenceOrNew(prefix);
  const before = sequence.settings;
  const next = changeSettings(before, change);
  const must: Reasons = {
    ...configureReasons(books, command),
    "CONFLICT: another sequence has the same texts":
      rest?.allowsOverlap === false && overlapping(books, prefix, next).length > 0,
  };
  if (!books.wasAccepted(call, must)) return;
  insist(result.kind === "configured", "a definition has another kind of result");
  const choosesZone = change.timeZone !== undefined && !sequence.hasChosenZone;
  const differs = JSON.stringify(next) !== JSON.stringify(before) || !sequence.isDefined || choosesZone;
  const isChanged = existing === undefined || (differs && !ifAbsent);
  expectSame(call, "created, changed", [result.created, result.changed], [existing === undefined, isChanged]);
  if (existing !== undefined && result.changed) sequence.version++;
  expectSame(call, "version", result.definition.version, sequence.version);
  if (rest?.allowsOverlap) sequence.mayOverlap = books.living;
  if (!isChanged) return;
  const { datedYears } = sequence;
  const lastUse = lastUseOf(books, sequence);
  changeForm(sequence, next, call.level);
  carryResets(books, call, sequence, { next, datedYears });
  if (call.level >= TIES_LEVEL && existing !== undefined) tieCarried(books, sequence, { next, datedYears, lastUse });
  if (next.step !== before.step) for (const series of sequence.series.values()) series.hasKnownGaps = false;
  if (books.skips.length > 0) skipAgainAfterChange(books, sequence, next);
  existing?.earlierSettings.push(before);
  sequence.settings = next;
  sequence.isDefined = true;
  sequence.hasChosenZone ||= choosesZone;
  sequence.largestStep = Math.max(sequence.largestStep, next.step);
  books.sequences.set(prefix, sequence);
  const hasOtherCounters = countersName({ settings: before, datedYears }) !== countersName(sequence);
  const hasOtherFormat = !isSameSpelling(prefix, before, next);
  if (existing || tenantPart(prefix)) followChange(books, call, sequence, { before, hasOtherCounters, hasOtherFormat });
}

/** Runs while the sequence still has its old settings. @param datedYears as it was before the change */
function carryResets(
  books: Books,
  { command, rest }: Call<Configure>,
  sequence: Sequence,
  { next, datedYears }: { readonly next: Settings; readonly datedYears: number },
): void {
  const { prefix, settings } = sequence;
  const notes = resetNotes(sequence);
  const [origin, target] = [countersName({ settings, datedYears }), countersName({ ...sequence, settings: next })];
  if (origin !== target) {
    notes.carried = notes.carried.filter((one) => one.origin !== target);
    const inUse = [...sequence.series.values()].filter(
      ({ period, scopeKey }) =>
        (scopeKey.split("=")[0] || "global") === settings.scope &&
        periodOf(daysOfPeriod(period, settings).first, settings, datedYears) === period,
    );
    // Only a command that the API has prepared brings the counters along.
    if (rest !== undefined || command.resetCounters !== undefined)
      carryOver(books, sequence, inUse, origin, next.start);
    else notes.skipped = [];
  }
  if (isSameSpelling(prefix, settings, next)) return;
  notes.skipped = [];
  if (books.level >= TIES_LEVEL) return;
  const isNewFormat = !usedForms(sequence).some((form) => isSameSpelling(prefix, form.settings, next));
  for (const one of notes.carried) {
    one.isDormant = isNewFormat && sequence.highest >= one.counter && sequence.lastDate >= one.days.first;
  }
}

function lastUseOf(books: Books, sequence: Sequence): LastUse {
  const { settings, datedYears, floor } = sequence;
  const { lastUse, carried, skipsAgain } = resetNotes(sequence);
  const copies = carried.map((one) => ({ ...one }));
  if (lastUse !== undefined && !lastUse.precedesRedoneChange && !followsLostDraws(books, sequence)) return lastUse;
  return { settings, datedYears, floor, floorCounter: floor.counter, carried: copies, skipsAgain, leftAt: books.time };
}

/** Decides in which formats the carried counters hold. Runs while the sequence still has its old settings. */
function tieCarried(
  books: Books,
  sequence: Sequence,
  { next, datedYears, lastUse }: { readonly next: Settings; readonly datedYears: number; readonly lastUse: LastUse },
): void {
  const { prefix, settings } = sequence;
  const notes = resetNotes(sequence);
  const isNext = (form: Pick<Form, "settings" | "datedYears">) =>
    isSameSpelling(prefix, form.settings, next) && countersName(form) === countersName({ ...sequence, settings: next });
  if (isNext({ settings, datedYears })) return;
  const knownUse = notes.lastUse ?? lastUse;
  Object.assign(notes, { lastUse, skipsAgain: lastUse.skipsAgain });
  if (isNext(lastUse)) {
    const keepsFloor = sequence.floor.counter >= 0 && books.skips.length > 0 && lastUse.leftAt < books.restoreTime;
    if (!keepsFloor) sequence.floor = Object.assign(lastUse.floor, { counter: lastUse.floorCounter });
    Object.assign(notes, { carried: lastUse.carried, lastUse: undefined });
    return;
  }
  const { highest, lastDate } = issuedExtent(books, sequence);
  const used = [...usedForms(sequence), lastUse].map((form) => form.settings).concat(notes.resetSettings ?? []);
  const mayBeRedone = followsLostDraws(books, sequence);
  for (const one of notes.carried.filter(({ isDormant }) => isDormant || !mayBeRedone)) {
    if (!one.isDormant) one.tiedTo ??= highest >= one.counter && lastDate >= one.days.first ? used : undefined;
    else if (!isDoubtful(books, sequence, one))
      one.tiedTo ??= used.filter((old) => !isSameSpelling(prefix, old, settings));
    one.isDormant = one.tiedTo?.some((old) => isSameSpelling(prefix, old, next)) === false;
  }
  const today = dateAt(books.time, next.timeZone);
  const hasOtherCounters = countersName(lastUse) !== countersName({ ...sequence, settings: next });
  const carriesHighest = hasOtherCounters || sequence.floor.counter >= 0;
  if (mayBeRedone && carriesHighest) {
    const counter = Math.max(sequence.highest, ...[...lastUse.carried, ...notes.carried].map((one) => one.counter));
    carryLost(books, sequence, { counter, lastDate: ALL_DAYS.last }, today);
  }
  // A copy shares `lowered` with its original.
  const held = lastUse.carried.filter((one) => !one.isDormant).map((one) => one.lowered);
  const isRaised =
    sequence.floor.counter >= 0 || notes.carried.some((one) => !one.isDormant && !held.includes(one.lowered));
  sequence.hadFloor ||= isRaised;
  if (isRaised && books.skips.length > 0) notes.skipsAgain = new Set(sequence.series.values());
  if (!mayBeRedone && !knownUse.precedesRedoneChange) return;
  notes.lastUse = isNext(knownUse) ? undefined : { ...knownUse, precedesRedoneChange: true };
  const mayHaveLostUse = books.skips.length > 0 && knownUse.leftAt < books.restoreTime;
  if (isNext(knownUse) && sequence.floor.counter >= 0 && !mayHaveLostUse) {
    sequence.floor = { ...knownUse.floor, counter: knownUse.floorCounter };
  }
  if (mayBeRedone && !carriesHighest)
    carryLost(books, sequence, { ...lastUse.floor, counter: lastUse.floorCounter }, today);
}

/**
 * Switches the sequence to the form of the new settings. If the new form could repeat an old number (the same spelling
 * with other series, or a return to a superseded form), sets a floor at the highest counter so far.
 */
function changeForm(sequence: Sequence, settings: Settings, level: number): void {
  const { prefix, forms, version } = sequence;
  const current = forms.at(-1) as Form;
  const hasOtherCounters = countersName({ settings, datedYears: current.datedYears }) !== countersName(current);
  if (level >= 4 && hasOtherCounters && settings.resetRule === "yearly") {
    sequence.datedYears = lastDatedYear(sequence, settings);
  }
  const unused: Form = { settings, datedYears: sequence.datedYears, widths: new Set(), version, highest: -1 };
  const isSpeltAlike = (form: Form) => isSameSpelling(prefix, form.settings, settings);
  const isSameForm = (form: Form) => isSpeltAlike(form) && countersName(form) === countersName(unused);
  const used = usedForms(sequence);
  const form = used.find(isSameForm) ?? unused;
  form.widths.add(settings.padding);
  sequence.forms = [...used.filter((other) => other !== form), form];
  if (isSameForm(current)) return;
  if (used.some((other) => isSpeltAlike(other) && (other !== form || other.isSuperseded))) {
    sequence.floor = { counter: sequence.highest, lastDate: sequence.lastDate };
    sequence.hadFloor = true;
  } else sequence.floor.counter = -1;
}

/** The last year whose plain name already belongs to a fiscal year with other days. */
function lastDatedYear(sequence: Sequence, next: Settings): number {
  const years = usedForms(sequence)
    .filter(({ settings }) => settings.resetRule === "yearly")
    .map(({ settings, datedYears }) => {
      if (fiscalStart(settings) === fiscalStart(next)) return datedYears;
      const year = Number(dateTokens(sequence.lastDate, settings).FY);
      return year > datedYears ? year : 0;
    });
  return Math.max(0, ...years);
}
