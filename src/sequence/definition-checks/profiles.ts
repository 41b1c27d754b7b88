import type { Message } from "../../lib/messages.js";
import type { CommandContext } from "../apply-context.js";
import { type CivilDate, formatCivilDate } from "../definition/civil-date.js";
import type { Definition, DefinitionChange, SettingName } from "../definition/definition.js";
import { PROFILE_NAMES, profileNamed } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { EMPTY_SCOPE, type ScopeValues } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import { NumberRenderers } from "../format/render.js";
import { invalid, phrase, type Refused, refused, refusedWith } from "../refusal.js";
import type { NumberRange, Series } from "../state/series.js";
import { PROFILES, type Profile } from "./profile-table.js";

/** Caches the renderers of frequently used definitions. */
const renderers = new NumberRenderers();

/** The highest counter that the definition's profile allows; MAX_SAFE_INTEGER if it has no limit. */
export function profiledMaximum(definition: Definition): number {
  return profileOf(definition)?.last ?? Number.MAX_SAFE_INTEGER;
}

function profileOf({ profile }: Definition): Profile | undefined {
  const name = profile === "" ? undefined : profileNamed(profile);
  return name && PROFILES[name];
}

/** Checks a definition against its profile. */
export function profileRefusal(
  definition: Definition,
  change: DefinitionChange,
  { time }: Pick<CommandContext, "time">,
): Refused | undefined {
  if (change.profile !== undefined && change.profile !== "" && profileNamed(change.profile) === undefined) {
    return invalid("profile", "unknownProfile", { names: PROFILE_NAMES });
  }
  const profile = profileOf(definition);
  if (profile === undefined) return undefined;
  // The field that a rejection names: preferably one that this change has set.
  const blamed = (setting: SettingName) =>
    [setting, "profile" as const, "ranges" as const].find((name) => change[name] !== undefined) ?? "profile";
  const unmet = profile.demands.find(({ isMet }) => !isMet(definition));
  if (unmet !== undefined) {
    return invalid(blamed(unmet.setting), "profileNeeds", { profile: definition.profile, demand: phrase(unmet.needs) });
  }
  // A format with scope tokens can only be checked when a draw supplies their values.
  if (templateOf(definition).scopeFields.size > 0) return undefined;
  const date = localDate(time, definition.zoneTransitions);
  const violation = formatViolation(definition, profile, date, EMPTY_SCOPE, definition.start);
  return violation === undefined ? undefined : refusedWith("VALIDATION_ERROR", blamed("template"), violation);
}

/** Why an authority would reject numbers that are about to be drawn. */
export function profiledDrawRefusal(
  definition: Definition,
  { first, last }: NumberRange,
  { date, scope }: { readonly date: CivilDate; readonly scope: ScopeValues },
): Refused | undefined {
  const profile = profileOf(definition);
  if (profile === undefined) return undefined;
  if (definition.profile === "granted" && first < definition.start) {
    return refused("CONFLICT", "prefix", "beforeGrantedRange", {
      first,
      start: definition.start,
      counter: definition.start - 1,
    });
  }
  // Checking both ends is enough, since numbers only get longer.
  const reason =
    formatViolation(definition, profile, date, scope, first) ?? formatViolation(definition, profile, date, scope, last);
  return reason === undefined ? undefined : refusedWith("CONFLICT", "prefix", reason);
}

/**
 * The highest counter that draws after `last` can reach within the profile's format and the maximum; `last` if the next
 * draw would be rejected. A number can only outgrow its format by gaining a digit, so this runs the draw's check at
 * each power of ten.
 */
export function lastAllowedCounter(
  definition: Definition,
  last: number,
  appearance: { readonly date: CivilDate; readonly scope: ScopeValues },
): number {
  const { maximum, step, profile } = definition;
  if (profile === "" || last > maximum - step) return maximum;
  const first = last + step;
  const reaches = (end: number) => profiledDrawRefusal(definition, { first, last: end }, appearance) === undefined;
  if (reaches(maximum)) return maximum;
  if (!reaches(first)) return last;
  let wider = 10 ** String(first).length;
  while (wider < maximum && reaches(wider)) wider *= 10;
  return Math.min(maximum, wider - 1);
}

function formatViolation(
  definition: Definition,
  { format }: Profile,
  date: CivilDate,
  scope: ScopeValues,
  counter: number,
): Message | undefined {
  const number = renderers.renderer(definition, date, scope)(counter);
  const hasYear = format.year === undefined || format.year(number) === String(date.year);
  if (format.pattern.test(number) && hasYear) return undefined;
  return phrase("profileLook", { profile: definition.profile, number, expected: phrase(format.words) });
}

interface ProfiledReset {
  readonly newEpoch: boolean;
  readonly isNewSeries?: true;
  readonly skipped: NumberRange | undefined;
}

/** Brazil requires unused numbers to be declared by this day of the next month. */
const BRAZILIAN_DAY = 10;

/** Whether the profile requires unused numbers to be reported to the tax authority. */
export function declaresUnused({ profile }: Definition): boolean {
  return profile === "brazil";
}

/**
 * The deadline for declaring an unused number, YYYY-MM-DD; "" if the profile has none.
 * @param since when it became unused: a day, or a time in ms
 */
export function declareUnusedBy(definition: Definition, since: number | CivilDate): string {
  if (!declaresUnused(definition)) return "";
  const { year, month } = typeof since === "number" ? localDate(since, definition.zoneTransitions) : since;
  const next = month === 12 ? { year: year + 1, month: 1 } : { year, month: month + 1 };
  return formatCivilDate({ ...next, day: BRAZILIAN_DAY });
}

export function profiledResetRefusal(
  definition: Definition,
  series: Series | undefined,
  reset: ProfiledReset,
): Refused | undefined {
  const profile = profileOf(definition);
  if (profile === undefined || reset.isNewSeries) return undefined;
  if (reset.newEpoch) return refused("CONFLICT", "force", "profileRepeats", { profile: definition.profile });
  const hasBegun = series?.run !== undefined;
  if (!profile.isConsecutive || !hasBegun || reset.skipped === undefined) return undefined;
  return refused("CONFLICT", "newValue", "profileSkips", {
    profile: definition.profile,
    first: reset.skipped.first,
    last: reset.skipped.last,
  });
}

/** Rejects a reservation without late binding under a gapless profile: if it expired, it would leave a gap. */
export function profiledReserveRefusal(definition: Definition): Refused | undefined {
  if (profileOf(definition)?.isConsecutive !== true) return undefined;
  return refused("CONFLICT", "late", "profileReserves", { profile: definition.profile });
}

/** Rejects an attempt to delete a sequence with a profile, because a later one would repeat its numbers. */
export function profiledDeleteRefusal(definition: Definition): Refused | undefined {
  if (profileOf(definition) === undefined) return undefined;
  return refused("CONFLICT", "force", "profileDeletes", { profile: definition.profile, prefix: definition.prefix });
}
