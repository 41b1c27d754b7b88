// The entry point for code that reads or edits a sequence's settings (../README.md).

// Settings and their checks

export {
  DEFINITION_SETTINGS,
  type Definition,
  type DefinitionChange,
  type DefinitionSettings,
  defaultDefinition,
  hasKnownWords,
  isSameValue,
  PROFILE_NAMES,
  type ProfileName,
  type PublicSettingName,
  publicSettingName,
  SETTING_NAMES,
  type SettingChange,
  type SettingName,
  type SettingValue,
  type SnakeCase,
  type ZoneTransition,
} from "../definition/definition.js";
export { NumbersInUse, type SharedNumber } from "../definition/overlap-index.js";
export { maximumAfter, outsideRefusal } from "../definition-checks/letters.js";
export { type Demand, type DemandedSettings, PROFILES } from "../definition-checks/profile-table.js";
export { declaresUnused, declareUnusedBy } from "../definition-checks/profiles.js";
export { changeDefinition } from "../definition-checks/validate.js";
export { hasSampleSettings, reusesAsSample, SITES_SEQUENCE } from "../sample.js";

// Granted ranges

export {
  countUngranted,
  type GrantedRanges,
  grantedParts,
  isValidOn,
  NO_RANGES,
  type publicRange,
  publicValue,
  RANGES_MAX,
  rangeHolding,
  SPAN_SETTINGS,
  ungrantedParts,
} from "../definition/ranges.js";

// Periods and time zones

export { ALL_DAYS, CLOSING_MODES, type Days, daysOfPeriod, dayText } from "../definition/closed-periods.js";
export { dayOfPeriod, periodEndDays, periodOf, periodStartDays, staysInPeriod } from "../definition/period.js";
export { dayStart, localDate } from "../definition/time-zone.js";

// Which series a number belongs to

export {
  EMPTY_SCOPE,
  givenScope,
  isSameScope,
  type ScopeField,
  type ScopeValues,
} from "../definition/template/template.js";
export { dateOf, farDateRefusal, validityRefusal } from "../draws/select-series.js";
export { identityText, scopeKeyOf, scopeValuesOf, seriesFields } from "../state/series-identity.js";
