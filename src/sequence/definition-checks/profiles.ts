import { type CivilDate, formatCivilDate } from "../definition/civil-date.js";
import type { Definition, DefinitionChange, SettingName } from "../definition/definition.js";
import { PROFILE_NAMES, type ProfileName, profileNamed } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { EMPTY_SCOPE, type ScopeValues } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import { NumberRenderers } from "../format/render.js";
import type { Rules } from "../levels.js";
import { invalid, type Refused, refused } from "../rejection.js";
import type { NumberRange, Series } from "../state/series.js";

/** A profile's requirement on a definition. */
interface Demand {
  readonly setting: SettingName;
  readonly isMet: (definition: Definition) => boolean;
  /** Completes the message "the profile needs …". */
  readonly needs: string;
}

interface Profile {
  readonly demands: readonly Demand[];
  /** Each number is the last one plus one: none is skipped or reused. */
  readonly isConsecutive: boolean;
  /** The format of every full number. */
  readonly look: Look;
  /** The highest counter that the format allows. */
  readonly last?: number;
}

interface Look {
  readonly pattern: RegExp;
  readonly words: string;
  /** Extracts the year from a number that must show its document's year. */
  readonly year?: (number: string) => string;
}

const STEP: Demand = { setting: "step", isMet: ({ step }) => step === 1, needs: "a step of 1" };
const KEPT: Demand = {
  setting: "gapPolicy",
  isMet: ({ gapPolicy }) => gapPolicy === "keep",
  needs: "the gap policy keep: a number that was released would come after later ones",
};
const DATES: Demand = {
  setting: "chronological",
  isMet: ({ chronological }) => chronological,
  needs: "chronological to be true",
};
const NEVER: Demand = { setting: "resetRule", isMet: ({ resetRule }) => resetRule === "never", needs: "no restart" };
const YEARLY: Demand = {
  setting: "resetRule",
  isMet: ({ resetRule }) => resetRule === "never" || resetRule === "yearly",
  needs: "a restart each year or none",
};
const APRIL: Demand = {
  setting: "fiscalYearStart",
  isMet: ({ resetRule, fiscalYearStart, fiscalYearStartDay }) =>
    resetRule !== "yearly" || (fiscalYearStart === 4 && fiscalYearStartDay === 1),
  needs: "a fiscal year from 1 April",
};
const REPORTED: readonly Demand[] = [
  {
    setting: "seriesCode",
    isMet: ({ seriesCode }) => /^\S+$/.test(seriesCode),
    needs: "the code that the authority gave the series as seriesCode",
  },
  { ...NEVER, needs: "no restart: each series is reported and has a code of its own" },
  {
    setting: "scope",
    isMet: ({ scope }) => scope === "global",
    needs: "one counter: each series is reported and has a code of its own",
  },
];
const GRANTED: readonly Demand[] = [
  {
    setting: "maximum",
    isMet: ({ maximum }) => maximum < Number.MAX_SAFE_INTEGER,
    needs: "the last number of the granted range as maximum, and its first one as start",
  },
  {
    setting: "validUntil",
    isMet: ({ validUntil }) => validUntil !== "",
    needs: "the last day of the grant as validUntil",
  },
];

const PLAIN: Look = { pattern: /^\S(.*\S)?$/, words: "any text without blanks at its ends" };
const RISING = [STEP, KEPT];
const consecutive = (look: Look, ...demands: readonly Demand[]): Profile => ({
  demands: [...RISING, ...demands],
  isConsecutive: true,
  look,
});
const upTo = (last: number, profile: Profile): Profile => ({ ...profile, last });

/** Each rule, and where it was read, is in docs/reference/profile-sources.md. */
const PROFILES: Readonly<Record<ProfileName, Profile>> = {
  free: { demands: [], isConsecutive: false, look: PLAIN },
  mexico: {
    demands: [],
    isConsecutive: false,
    look: {
      pattern: /^([A-Za-z0-9]{1,25}-)?[A-Za-z0-9]{1,40}$/,
      words:
        "a folio of at most 40 letters and digits, and before it, if you like, a series of at most 25 and -, such as A-123",
    },
  },
  ordered: { demands: RISING, isConsecutive: false, look: PLAIN },
  italy: {
    demands: [...RISING, YEARLY],
    isConsecutive: false,
    look: { pattern: /^(?=.*\d)\S(.{0,18}\S)?$/, words: "at most 20 characters, one digit at least" },
  },
  gapless: consecutive(PLAIN, DATES),
  france: consecutive({ pattern: /^\S(.{0,33}\S)?$/, words: "at most 35 characters" }, DATES),
  spain: consecutive(
    { pattern: /^(?! )[ !#-&(-;?-~]{1,60}$(?<! )/, words: "at most 60 characters of ASCII without \" ' < > =" },
    DATES,
  ),
  india: consecutive(
    {
      pattern: /^[A-Za-z1-9][A-Za-z0-9/-]{0,15}$/,
      words: "1 to 16 of letters, digits, / and -, not beginning with 0, / or -",
    },
    APRIL,
  ),
  portugal: consecutive(
    {
      pattern: /^(?=.{1,60}$)[^ ]+ [^/^ ]+\/[0-9]+$/,
      words: "the type of document, a blank, the series, / and the number, such as FT A/1, at most 60 characters",
    },
    ...REPORTED,
  ),
  turkey: upTo(
    999_999_999,
    consecutive({
      pattern: /^[A-Z0-9]{3}20\d{11}$/,
      words: "three capitals or digits, the year and nine digits, such as GIB2026000000001",
      year: (number) => number.slice(3, 7),
    }),
  ),
  peru: upTo(
    99_999_999,
    consecutive(
      {
        pattern: /^[FB][A-Z0-9]{3}-[1-9]\d{0,7}$/,
        words: "a series of four characters that begins with F or B, - and up to eight digits, such as F001-1",
      },
      NEVER,
    ),
  ),
  argentina: upTo(
    99_999_999,
    consecutive(
      { pattern: /^\d{4,5}-\d{8}$/, words: "the point of sale, - and eight digits, such as 00003-00000042" },
      NEVER,
    ),
  ),
  brazil: upTo(
    999_999_999,
    consecutive(
      {
        pattern: /^(0|[1-9]\d{0,2})\/[1-9]\d{0,8}$/,
        words: "a series from 0 to 999, / and a number from 1 to 999999999, such as 1/250",
      },
      NEVER,
    ),
  ),
  granted: { demands: [...RISING, NEVER, ...GRANTED], isConsecutive: false, look: PLAIN },
  chained: consecutive(PLAIN, NEVER),
};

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

/**
 * Checks a definition against its profile.
 * @param time decides today's date, ms
 */
export function profileProblem(definition: Definition, change: DefinitionChange, time: number): Refused | undefined {
  if (change.profile !== undefined && change.profile !== "" && profileNamed(change.profile) === undefined) {
    return invalid("profile", `profile must be empty or one of ${PROFILE_NAMES.join(", ")}`);
  }
  const profile = profileOf(definition);
  if (profile === undefined) return undefined;
  const blamed = (setting: SettingName) => (change[setting] === undefined ? "profile" : setting);
  const unmet = profile.demands.find(({ isMet }) => !isMet(definition));
  if (unmet !== undefined) {
    return invalid(blamed(unmet.setting), `the profile ${definition.profile} needs ${unmet.needs}`);
  }
  // A format with scope tokens can only be checked when a draw supplies their values.
  if (templateOf(definition).scopeFields.size > 0) return undefined;
  const date = localDate(time, definition.zoneTransitions);
  const look = lookProblem(definition, profile, date, EMPTY_SCOPE, definition.start);
  return look === undefined ? undefined : invalid(blamed("template"), look);
}

/** Why an authority would refuse numbers that are about to be drawn. */
export function profiledDrawProblem(
  definition: Definition,
  { first, last }: NumberRange,
  { date, scope }: { readonly date: CivilDate; readonly scope: ScopeValues },
  rules: Rules,
): Refused | undefined {
  const profile = rules.profiles ? profileOf(definition) : undefined;
  if (profile === undefined) return undefined;
  if (definition.profile === "granted" && first < definition.start) {
    const detail = `${first} is before the granted range, which begins with ${definition.start}: reset the counter to ${definition.start - 1}`;
    return refused("CONFLICT", "prefix", detail);
  }
  // Checking both ends is enough, since numbers only get longer.
  const problem =
    lookProblem(definition, profile, date, scope, first) ?? lookProblem(definition, profile, date, scope, last);
  return problem === undefined ? undefined : refused("CONFLICT", "prefix", problem);
}

function lookProblem(
  definition: Definition,
  { look }: Profile,
  date: CivilDate,
  scope: ScopeValues,
  counter: number,
): string | undefined {
  const number = renderers.renderer(definition, date, scope)(counter);
  const hasYear = look.year === undefined || look.year(number) === String(date.year);
  if (look.pattern.test(number) && hasYear) return undefined;
  return `the profile ${definition.profile} has no number "${number}": expected ${look.words}`;
}

interface ProfiledReset {
  readonly newEpoch: boolean;
  readonly skipped: NumberRange | undefined;
  /** After a recovery, a gap is better than a duplicate. */
  readonly mayBeIssued?: boolean;
}

/** Brazil requires unused numbers to be declared by this day of the next month. */
const BRAZILIAN_DAY = 10;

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

export function profiledResetProblem(
  definition: Definition,
  series: Series | undefined,
  reset: ProfiledReset,
  rules: Rules,
): Refused | undefined {
  const profile = rules.profiles ? profileOf(definition) : undefined;
  if (profile === undefined || reset.mayBeIssued === true) return undefined;
  if (reset.newEpoch) {
    return refused("CONFLICT", "force", `the profile ${definition.profile} has no number twice`);
  }
  const hasBegun = series?.segment !== undefined;
  if (!profile.isConsecutive || !hasBegun || reset.skipped === undefined) return undefined;
  const detail = `the profile ${definition.profile} has no gaps: this would pass over ${reset.skipped.first} to ${reset.skipped.last}`;
  return refused("CONFLICT", "newValue", detail);
}

/** Refuses early reservations under a gapless profile. */
export function profiledReserveProblem(definition: Definition): Refused | undefined {
  if (profileOf(definition)?.isConsecutive !== true) return undefined;
  const detail = `the profile ${definition.profile} has no gaps, and reserved numbers may become some: reserve them late`;
  return refused("CONFLICT", "late", detail);
}

/** Refuses to delete a sequence with a profile, because a later one would repeat its numbers. */
export function profiledDeleteProblem(definition: Definition, rules: Rules): Refused | undefined {
  if (!rules.profiles || profileOf(definition) === undefined) return undefined;
  const detail = `the profile ${definition.profile} has no number twice, and a later ${definition.prefix} would repeat some`;
  return refused("CONFLICT", "force", detail);
}
