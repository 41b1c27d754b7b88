import type { Machine, StateStore } from "../raft/machine.js";
import { SequenceMachine } from "../sequence/machine/sequence-machine.js";
import { restoreWarning, shopMachines } from "../shop/state-machines.js";

/** Mounts all state machines without a node: for the offline tools, the simulator and the in-memory Folio. */
export function mountMachines(state: StateStore) {
  const sequence = new SequenceMachine(state);
  // Only the sequence machine stores API keys, so the shop's machines use its check of a command's sender.
  return { sequence, ...shopMachines(state, sequence.senderRefusal) };
}

export function allMachines(state: StateStore): readonly Machine[] {
  return Object.values(mountMachines(state));
}

/** What a restore to this state means for the shop; undefined if it isn't used. */
export function shopWarningOf(state: StateStore): string | undefined {
  return restoreWarning(mountMachines(state));
}
