// The entry point for code that sends commands and queries (../README.md).

// Commands and their results

export type { LastListed, UnfinishedImport } from "../bounds/bounds.js";
export {
  type ChangeKey,
  type Command,
  type Configure,
  type Confirm,
  type Draw,
  type Import,
  levelOf,
  type Provenance,
  type Reserve,
  type Reset,
  type SeedSettings,
  type Void,
} from "../command.js";
export { FORMAT_CHANGES_FIELD, RESET_COUNTERS_FIELD, restartRefusal } from "../commands/configure.js";
export type { Reserved } from "../commands/reserve.js";
export type {
  ClockSetBack,
  CommandResult,
  Configured,
  Drawn,
  Imported,
  LastBackup,
  NumberRange,
  PeriodClosed,
  Refused,
  ResetDone,
} from "../result.js";
export type { NumberRef } from "../settlement/number.js";

// Queries and their answers

export type { Found, Query, QueryAnswer, QueryKind } from "../query.js";
export type { Absent, OrShared } from "../query-kind.js";
export type { AuditFilter, ChainHead, EventRecord, ForeignCursor, FormattedNumber } from "../query-types/audit.js";
export { type ConfigureDryRun, MOVING_SETTINGS } from "../query-types/dry-runs.js";
export type { Gap, GapCursor, GapPosition, SeriesCount } from "../query-types/gaps.js";
export { type DocumentOwner, documentOf, FOUND_MAX, type FoundNumber, toNumberRef } from "../query-types/numbers.js";
export type { NextRefusal } from "../query-types/sequences.js";

// Rejections

export { MESSAGES } from "../messages.js";
export { invalid, isRefused, refused } from "../refusal.js";

// The values in them, and their limits

export { type KeyLimits, limitsRefusal } from "../state/api-keys.js";
export { prefixRefusal } from "../state/draw-request.js";
export { messageIdOf } from "../state/idempotency-record.js";
export { RESERVED_MAX, RESERVED_MS_MAX } from "../state/reservation.js";
export type { SeriesRef } from "../state/series.js";
export { KEYS_MAX, RETENTION_MS_MAX, type Settings } from "../state/settings.js";
export { sizeOf } from "../state/slot-ranges.js";
export { mayBecome, type SlotState } from "../state/slot-states.js";

// The rules of the newest level

export { NEWEST_RULES } from "../levels.js";
