// The entry point for code that sends commands (../README.md).

// Commands and their results

export type { LastListed, UnfinishedImport } from "../bounds/bounds.js";
export { MOVING_SETTINGS } from "../change-advice.js";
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
export { documentOf, FOUND_MAX, toNumberRef } from "../found-number.js";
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
