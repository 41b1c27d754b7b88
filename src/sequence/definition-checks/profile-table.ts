import type { DefinitionSettings, ProfileName, SettingName } from "../definition/definition.js";
import type { MessageId } from "../messages.js";

// The requirements of each profile. A profile is a named set of numbering rules, such as a country's rules for
// invoices. profiles.ts enforces them. The web console also bundles this file to fill in its form, so it must import
// only types.

/** The settings that profiles have requirements for. */
export type DemandedSettings = Pick<
  DefinitionSettings,
  | "step"
  | "maximum"
  | "resetRule"
  | "fiscalYearStart"
  | "fiscalYearStartDay"
  | "scope"
  | "gapPolicy"
  | "chronological"
  | "validUntil"
  | "seriesCode"
  | "ranges"
>;

/** A profile's requirement on a definition. */
export interface Demand {
  readonly setting: keyof DemandedSettings;
  readonly isMet: (settings: DemandedSettings) => boolean;
  /** Completes the message "the profile needs …". */
  readonly needs: Extract<MessageId, `needs${string}`>;
  /** Values that meet it. */
  readonly metBy?: Partial<DemandedSettings>;
  /** The settings to ask for, if only the user knows their values. */
  readonly asks?: readonly SettingName[];
}

export interface Profile {
  readonly demands: readonly Demand[];
  /** Each number is the last one plus one: none is skipped. */
  readonly isConsecutive: boolean;
  /** The format of every full number. */
  readonly format: RequiredFormat;
  /** The highest counter that the format allows. */
  readonly last?: number;
}

interface RequiredFormat {
  readonly pattern: RegExp;
  /** The id of the message that describes the format to a user. */
  readonly words: Extract<MessageId, `look${string}`>;
  /** A template that matches the pattern. Absent if the usual templates do. */
  readonly example?: string;
  /** Extracts the year from a number that must show its document's year. */
  readonly year?: (number: string) => string;
}

const STEP: Demand = { setting: "step", isMet: ({ step }) => step === 1, needs: "needsStep", metBy: { step: 1 } };
const KEPT: Demand = {
  setting: "gapPolicy",
  isMet: ({ gapPolicy }) => gapPolicy === "keep",
  needs: "needsKeep",
  metBy: { gapPolicy: "keep" },
};
const DATES: Demand = {
  setting: "chronological",
  isMet: ({ chronological }) => chronological,
  needs: "needsChronological",
  metBy: { chronological: true },
};
const NEVER: Demand = {
  setting: "resetRule",
  isMet: ({ resetRule }) => resetRule === "never",
  needs: "needsNoRestart",
  metBy: { resetRule: "never" },
};
const YEARLY: Demand = {
  setting: "resetRule",
  isMet: ({ resetRule }) => resetRule === "never" || resetRule === "yearly",
  needs: "needsYearly",
  metBy: { resetRule: "yearly" },
};
const APRIL: Demand = {
  setting: "fiscalYearStart",
  isMet: ({ resetRule, fiscalYearStart, fiscalYearStartDay }) =>
    resetRule !== "yearly" || (fiscalYearStart === 4 && fiscalYearStartDay === 1),
  needs: "needsApril",
  metBy: { fiscalYearStart: 4, fiscalYearStartDay: 1 },
};
/** For series that are registered with the tax authority, which assigns each a code. */
const REPORTED: readonly Demand[] = [
  {
    setting: "seriesCode",
    isMet: ({ seriesCode }) => /^\S+$/.test(seriesCode),
    needs: "needsSeriesCode",
    asks: ["seriesCode"],
  },
  { ...NEVER, needs: "needsReportedNoRestart" },
  {
    setting: "scope",
    isMet: ({ scope }) => scope === "global",
    needs: "needsOneCounter",
    metBy: { scope: "global" },
  },
];
/** For a single range of numbers that an authority has granted until a certain day. */
const GRANTED: readonly Demand[] = [
  {
    setting: "maximum",
    isMet: ({ maximum }) => maximum < Number.MAX_SAFE_INTEGER,
    needs: "needsMaximum",
    asks: ["start", "maximum"],
  },
  {
    setting: "validUntil",
    isMet: ({ validUntil }) => validUntil !== "",
    needs: "needsValidUntil",
    asks: ["validFrom", "validUntil"],
  },
];

const NO_LIST: Demand = { setting: "ranges", isMet: ({ ranges }) => ranges.length === 0, needs: "needsNoRanges" };

const PLAIN: RequiredFormat = { pattern: /^\S(.*\S)?$/, words: "lookPlain" };
/** Numbers only go up, in steps of 1, and released ones aren't reused. */
const RISING = [STEP, KEPT];
/** A profile that allows no gaps. */
const consecutive = (format: RequiredFormat, ...demands: readonly Demand[]): Profile => ({
  demands: [...RISING, ...demands, NO_LIST],
  isConsecutive: true,
  format,
});
/** A profile that allows no gaps, and wants numbers in date order. It allows reuse, which then keeps that order. */
const byDate = (format: RequiredFormat): Profile => ({ demands: [STEP, DATES, NO_LIST], isConsecutive: true, format });
const upTo = (last: number, profile: Profile): Profile => ({ ...profile, last });

/** Each rule, and where it was read, is in profile-sources.md. */
export const PROFILES: Readonly<Record<ProfileName, Profile>> = {
  free: { demands: [], isConsecutive: false, format: PLAIN },
  mexico: {
    demands: [],
    isConsecutive: false,
    format: {
      pattern: /^([A-Za-z0-9]{1,25}-)?[A-Za-z0-9]{1,40}$/,
      words: "lookMexico",
    },
  },
  ordered: { demands: RISING, isConsecutive: false, format: PLAIN },
  italy: {
    demands: [...RISING, YEARLY],
    isConsecutive: false,
    format: { pattern: /^(?=.*\d)\S(.{0,18}\S)?$/, words: "lookItaly" },
  },
  gapless: byDate(PLAIN),
  france: byDate({ pattern: /^\S(.{0,33}\S)?$/, words: "lookFrance" }),
  spain: byDate({ pattern: /^(?! )[ !#-&(-;?-~]{1,60}$(?<! )/, words: "lookSpain" }),
  india: consecutive(
    {
      pattern: /^[A-Za-z1-9][A-Za-z0-9/-]{0,15}$/,
      words: "lookIndia",
      example: "{PREFIX}{FY}-{SEQ:4}",
    },
    APRIL,
  ),
  portugal: consecutive(
    {
      pattern: /^(?=.{1,60}$)[^ ]+ [^/^ ]+\/[0-9]+$/,
      words: "lookPortugal",
      example: "FT {PREFIX}/{SEQ}",
    },
    ...REPORTED,
  ),
  turkey: upTo(
    999_999_999,
    consecutive({
      pattern: /^[A-Z0-9]{3}20\d{11}$/,
      words: "lookTurkey",
      example: "ABC{YYYY}{SEQ:9}",
      year: (number) => number.slice(3, 7),
    }),
  ),
  peru: upTo(
    99_999_999,
    consecutive(
      {
        pattern: /^[FB][A-Z0-9]{3}-[1-9]\d{0,7}$/,
        words: "lookPeru",
        example: "F001-{SEQ}",
      },
      NEVER,
    ),
  ),
  argentina: upTo(
    99_999_999,
    consecutive({ pattern: /^\d{4,5}-\d{8}$/, words: "lookArgentina", example: "00001-{SEQ:8}" }, NEVER),
  ),
  brazil: upTo(
    999_999_999,
    consecutive(
      {
        pattern: /^(0|[1-9]\d{0,2})\/[1-9]\d{0,8}$/,
        words: "lookBrazil",
        example: "1/{SEQ}",
      },
      NEVER,
    ),
  ),
  granted: { demands: [...RISING, NEVER, ...GRANTED], isConsecutive: false, format: PLAIN },
  chained: consecutive(PLAIN, NEVER),
};
