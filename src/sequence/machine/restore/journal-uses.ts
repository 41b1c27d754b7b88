import { type JournalEntry, readJournal, type StateStore } from "../../../raft/machine.js";
import type { Command } from "../../command.js";
import { decodeCommand } from "../codec/commands.js";
import type { SequenceMachine } from "../sequence-machine.js";

export function* newestFirst(state: StateStore, last: number): Generator<JournalEntry> {
  for (let index = last; index > 0; index--) {
    const entry = readJournal(state, index);
    if (entry !== undefined) yield entry;
  }
}

/** The entry's draws, reservations, confirmations and imports, without retries, and its resets by an earlier restore. */
export function usesOf(machine: SequenceMachine, { index, time, commands }: JournalEntry) {
  return commands.flatMap(({ machine: id, payload, record, ordinal }) => {
    if (id !== machine.id || record.length === 0) return [];
    const result = machine.outcomeOf(payload, record, { index, ordinal, time });
    const isNew =
      ((result.kind === "drawn" || result.kind === "reserved") && !result.replayed) ||
      ((result.kind === "confirmed" || result.kind === "takenOver") && !result.repeated) ||
      (result.kind === "reset" && skipsDistance(decodeCommand(payload)));
    return isNew ? [result] : [];
  });
}

/**
 * Whether an earlier restore made this reset to skip its safety distance. Only such resets have `mayBeIssued`, which
 * makes the skipped slots count as issued.
 */
function skipsDistance(command: Command): boolean {
  return command.kind === "reset" && command.mayBeIssued === true;
}

export type Use = ReturnType<typeof usesOf>[number];
