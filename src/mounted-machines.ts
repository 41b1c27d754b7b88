import { SequenceMachine } from "./sequence/machine/sequence-machine.js";
import { shopMachines } from "./shop/machines.js";
import type { StateStore } from "./storage/state-store.js";

/** The machines of a node and its guests, for what applies the log without a node: the offline tools, the simulator, Folio in memory. */
export function mountMachines(state: StateStore) {
  const sequence = new SequenceMachine(state);
  return { sequence, ...shopMachines(state, sequence.senderProblem) };
}
