// The entry point for writing a state machine (README.md). These modules do no I/O and read no clock.

export { type CommandFailure, readLastFailure } from "./state-machine/command-failure.js";
export { isLiveLevel, NEWEST_LEVEL, OLDEST_LIVE_LEVEL } from "./state-machine/feature-levels.js";
export {
  eachJournalEntry,
  indexKey,
  type JournalEntry,
  type JournaledCommand,
  journalKey,
  journalLink,
  lastJournalEntry,
  readJournal,
} from "./state-machine/journal.js";
export { eachRow, scanRows } from "./state-machine/row-scan.js";
export {
  type Applied,
  type CommandContext,
  type CommandPlace,
  type Machine,
  type PrepareResult,
  type RowRange,
  runToEnd,
  type Steps,
} from "./state-machine/state-machine.js";
export { storedUnderKey, Table } from "./state-machine/table.js";
export type { KeyFilterSettings, StateRange, StateRow, StateStore } from "./storage/state-store.js";
