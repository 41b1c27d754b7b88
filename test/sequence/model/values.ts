/** The values that the generator chooses from. The pools are small, so that requests collide. */
import fc from "fast-check";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { ZONE_OFFSETS_MS } from "./reference/calendar.js";

export const pick = fc.constantFrom;
export const rarely = <Value>(usual: Value, ...others: Value[]) =>
  fc.oneof({ weight: 9, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary: pick(...others) });
export const recent = pick(0, 0, 0, 1, 1, 2, 3, 4, 6, 9, 14);
const laneKey = (turn: number, nonce = "nonce-one") => `~client-0123456789.0~${turn}~${nonce}`;

/** Dates whose leading digit is an offset from the run's base year: with 2020, "1-01-04" means 2021-01-04. */
const DATES = ["0-12-31", "1-01-01", "0-12-31", "1-01-01", "0-11-30", "1-01-04", "1-04-06", "0-01-05"] as const;

export const FIELDS = {
  prefix: rarely(0, 1, 1, 3),
  /** How a call through REST names a number. */
  naming: fc.oneof(
    { weight: 3, arbitrary: pick("text" as const) },
    { weight: 2, arbitrary: pick("counter" as const, "counter", "foreign", "current format", "unpadded") },
  ),
  allowsOverlap: rarely(false, true),
  principal: rarely("erp", "shop"),
  isAdministrator: pick(false, false, true),
  count: fc.oneof({ weight: 40, arbitrary: pick(1, 1, 1, 1, 2, 3, 5) }, { weight: 1, arbitrary: pick(0, 12) }),
  contiguous: pick(false, false, true),
  place: fc.oneof({ weight: 6, arbitrary: pick("HQ") }, { weight: 2, arbitrary: pick("B", "B", "B", "HQ ", "") }),
  date: fc.oneof(
    { weight: 40, arbitrary: pick("", "", ...DATES) },
    { weight: 1, arbitrary: pick("1-02-30", "3-01-01", "1026-12-31") },
  ),
  document: pick<string>("", "", "", "x", "x", "y", "y", "z", "w", "x "),
  key: pick("", "", "", "", "k", "k", "l", "m", '"k"', laneKey(1), laneKey(2), laneKey(2, "nonce-two"), laneKey(3)),
};
export type Fields = {
  readonly [Name in keyof typeof FIELDS]: (typeof FIELDS)[Name] extends fc.Arbitrary<infer Value> ? Value : never;
};

export const FORMATS: readonly DefinitionChange[] = [
  { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global" },
  { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global" },
  { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "yearly", scope: "global" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "yearly", scope: "global" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "never", scope: "global" },
  { template: "{PREFIX}{YYYY}{MM}/{SEQ:2}", resetRule: "monthly" },
  { template: "{PREFIX}{YYYY}{MM}/{SEQ:2}", resetRule: "yearly" },
  { template: "{PREFIX}{YY}{MM}{DD}.{SEQ}", resetRule: "daily" },
  { template: "{PREFIX}{IYYY}W{WW}-{SEQ}", resetRule: "weekly" },
  { template: "{PREFIX}{YYYY}Q{Q}-{SEQ}", resetRule: "quarterly" },
  { template: "{PREFIX}F{FY}-{SEQ}", resetRule: "yearly", fiscalYearStart: 4, fiscalYearStartDay: 6 },
  { template: "{PREFIX}_{SITE}_{YYYY}_{SEQ}", resetRule: "yearly", scope: "site" },
  { template: "{PREFIX}:{PARTITION}:{SEQ}", resetRule: "never", scope: "partition" },
  { template: "{PREFIX}~{TYPE}~{SEQ}", resetRule: "never", scope: "document_type" },
  { template: "", separator: "#", resetRule: "never", scope: "global" },
];

/** Formats that write the same texts, or nearly, whichever sequence has them. */
export const RIVAL_FORMATS: readonly DefinitionChange[] = [
  // biome-ignore format: several to a line
  ...[
    "RE-{SEQ:4}", "RE-{SEQ:4}", "RE-{SEQ:3}", "RE-0{SEQ:3}", "RE-{SEQ:1}", "RE-1{SEQ:1}", "RE-{YY}{SEQ:2}",
    "OLD-{SEQ:4}", "NEW-{SEQ:4}", "{PREFIX}{SEQ:2}", "{PREFIX}{SEQ:3}", "{PREFIX}-{SEQ}", "RE{YYYY}-{SEQ:4}",
  ].map((template) => ({ template, resetRule: "never", scope: "global" })),
  { template: "RE{YYYY}-{SEQ:4}", resetRule: "yearly", scope: "global" },
  { template: "RE-{YY}{SEQ:2}", resetRule: "yearly", scope: "global" },
  { template: "RE{YYYY}-{SITE}-{SEQ:2}", resetRule: "yearly", scope: "site" },
  { template: "RE{YYYY}-{SITE}-{SEQ:2}", resetRule: "never", scope: "global" },
];

/** Each profile, with settings that it allows. Later changes of the format or the settings often break its rules. */
export const PROFILED: readonly DefinitionChange[] = [
  { profile: "free" },
  { profile: "mexico", template: "{PREFIX}-{SEQ}" },
  { profile: "ordered" },
  { profile: "italy", template: "{PREFIX}-a-very-long-text-{SEQ}" },
  { profile: "gapless", chronological: true },
  { profile: "france", chronological: true },
  { profile: "spain", chronological: true },
  { profile: "india", template: "{PREFIX}/{FY}/ends-at/{SEQ:1}", resetRule: "yearly", fiscalYearStart: 4 },
  { profile: "portugal", template: "FT {PREFIX}/{SEQ}", seriesCode: "CSDF7T5H" },
  { profile: "turkey", template: "GI{PREFIX}{YYYY}{SEQ:9}" },
  { profile: "peru", template: "F00{PREFIX}-{SEQ}" },
  { profile: "argentina", template: "00003-{SEQ:8}" },
  { profile: "brazil", template: "1/{SEQ}" },
  { profile: "granted", start: 5, maximum: 60, validUntil: "1-04-06" },
  { profile: "chained" },
];

/** Whether tenants get copies, and whether they have to be added first. */
export const SHARING: readonly DefinitionChange[] = [
  { perTenant: true },
  { perTenant: true, tenantRequired: false },
  { perTenant: true, tenantRequired: true },
  { tenantRequired: true },
];

const FAR_EAST = "Etc/GMT-14";
export const FAR_EAST_ZONE = {
  timeZone: FAR_EAST,
  zoneTransitions: [{ from: 0, offsetSeconds: (ZONE_OFFSETS_MS[FAR_EAST] ?? 0) / 1000 }],
};

const each = <Name extends keyof DefinitionChange>(name: Name, ...values: DefinitionChange[Name][]) =>
  values.map((value): DefinitionChange => ({ [name]: value }));

/** The settings that a life may start with. */
export const COUNTING = [
  ...each("gapPolicy", "reuse", "reuse", "reuse", "keep"),
  ...each("step", 1, 2, 10, 10),
  ...each("start", 0, 10, 20),
];
/** Maximums below the numbers of a short history, and none. */
export const LIMITS = each("maximum", 2, 4, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
/** Changes that move a sequence's next number, and few enough that the same one recurs after a restore. */
export const LOST_CHANGES: readonly DefinitionChange[] = [
  { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global", gapPolicy: "reuse" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "yearly", scope: "global", gapPolicy: "reuse" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "never", scope: "global" },
  ...each("maximum", 3, 12, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
  ...each("step", 1, 10),
  ...each("start", 1, 20),
];
export const CHANGES: readonly DefinitionChange[] = [
  ...COUNTING,
  ...each("resetRule", "never", "never", "yearly", "yearly", "monthly", "quarterly", "weekly", "daily"),
  ...each("scope", "global", "site"),
  ...each("fiscalYearStart", 1, 4),
  ...each("fiscalYearStartDay", 1, 6),
  ...each("padding", 0, 4),
  ...each("separator", "", "#"),
  ...each("maximum", 12, 60, Number.MAX_SAFE_INTEGER),
  ...each("isActive", true, true, false),
  ...each("chronological", true, false),
  ...each("documentRequired", true, false),
  ...each("perTenant", true, false),
  ...each("anyDate", true, false),
  ...each("daysAhead", 1, 366),
  ...each("daysBack", 20, 3653),
  ...each("validFrom", "", "0-12-31"),
  ...each("validUntil", "", "1-01-01"),
  ...each("profile", "", "", "ordered", "free", "chained"),
  { profile: "gapless", chronological: true },
  { description: "Invoices", seriesCode: "CSDF7T5H", suppressedSeconds: 60 },
  { timeZone: "UTC" },
  FAR_EAST_ZONE,
];

const range = (start: number, maximum: number, validUntil = "", validFrom = "") => ({
  start,
  maximum,
  validFrom,
  validUntil,
});
/**
 * Lists of granted ranges. Years are relative: a life begins on "0-12-31". The lists have ranges in common, so
 * switching from one to another adds, drops, shrinks or extends some.
 */
export const RANGE_LISTS = each(
  "ranges",
  [range(1, 6)],
  [range(1, 6), range(11, 16)],
  [range(1, 6, "0-12-31"), range(11, 16, "1-01-04"), range(21, 40, "1-04-06")],
  [range(1, 6, "0-11-30"), range(7, 9, "0-12-31"), range(11, 16), range(21, 40, "", "1-01-01")],
  [range(1, 3), range(4, 6, "0-11-30"), range(11, 13, "1-01-01", "0-12-31"), range(21, 40)],
  [range(0, 16, "0-12-31"), range(21, 40), range(51, 120)],
  [range(11, 16), range(21, 40), range(51, 120)],
  [range(11, 16, "1-01-01"), range(51, 120, "1-04-06")],
  [range(21, 40), range(51, 120)],
);
/** The first range is long enough to warn before its last number, while the second isn't valid yet. */
export const LATE_RANGES = each("ranges", [range(1, 10), range(21, 40, "", "1-04-06")]);
/** Ranges that a safety distance may use up, and that are too far apart for it to reach the next by chance. */
export const SHORT_RANGES = each(
  "ranges",
  [range(1, 12)],
  [range(51, 62)],
  [range(101, 112)],
  [range(1, 12), range(51, 62)],
  [range(1, 12, "0-11-30"), range(51, 62)],
);
/** Invalid lists, and settings that ranges decide or rule out. */
export const RANGE_CHANGES: readonly DefinitionChange[] = [
  ...each("ranges", [], [range(1, 11), range(11, 16)], [range(1, 6, "0-11-30", "0-12-31")]),
  ...each("profile", "granted", "chained", ""),
  { start: 1, maximum: 40 },
  { validUntil: "1-04-06" },
  { step: 2 },
  { gapPolicy: "reuse" },
  { template: "{PREFIX}/{SEQ}" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "yearly" },
  { resetRule: "never" },
];

/** Values for the cluster's settings. Most key limits are so low that a short life reaches them. */
export const CLUSTER_SETTINGS = {
  autoCreate: pick(undefined, true, false),
  idempotencyKeysMax: pick(undefined, 1, 2, 3, 4, 6, 1000, 1000),
  zone: pick(undefined, undefined, undefined, FAR_EAST_ZONE, { timeZone: "UTC", zoneTransitions: [] }),
};
