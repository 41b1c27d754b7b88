export type { CommandResult } from "./command.js";
export type { Configured } from "./commands/configure.js";
export type { ResetDone } from "./commands/reset.js";
export type { ClockSetBack } from "./commands/set-clock-back.js";
export type { RefusalCode, Refused } from "./rejection.js";
export type { Drawn } from "./state/draw-request.js";
export type { NumberRange } from "./state/series.js";
export type { LastBackup } from "./state/state.js";
