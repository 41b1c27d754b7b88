// The entry point for restoring or recovering a stopped node's data (../README.md).

export { EventCursors } from "../machine/audit/event-cursors.js";
export { type OwedSkips, readOwedSkips } from "../machine/restore/inherited-skips.js";
export type { SkippedSeries } from "../machine/restore/known-numbers.js";
export { type EncodedCommands, isRestorable, pauseSequences } from "../machine/restore/pause-sequences.js";
export { type Proposal, propose, recentRate } from "../machine/restore/proposal.js";
export { beyond, mergeReaches, type Reach, readReaches } from "../machine/restore/reaches.js";
export { possibleSetBacks } from "../machine/restore/set-backs.js";
export { findShortfall, type Shortfall } from "../machine/restore/shortfall.js";
export type { HistoryEnd, Restore } from "../state/state.js";
