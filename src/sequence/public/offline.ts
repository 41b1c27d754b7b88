// The entry point for restoring or recovering a stopped node's data (../README.md).

export { EventCursors } from "../machine/audit/event-cursors.js";
export { type OwedSkips, readOwedSkips } from "../machine/restore/inherited-skips.js";
export { type Proposal, propose, recentRate } from "../machine/restore/proposal.js";
export { beyond, mergeReaches, type Reach, readReaches } from "../machine/restore/reaches.js";
export { type EncodedCommands, type SkippedSeries, skipAhead } from "../machine/restore/safety-distance.js";
export { possibleSetBacks } from "../machine/restore/set-backs.js";
export { findShortfall, type Shortfall } from "../machine/restore/shortfall.js";
export type { HistoryEnd, Restore } from "../state/state.js";
