import type { StateStore } from "../raft/storage/state-store.js";
import { SequenceMachine } from "../sequence/machine/sequence-machine.js";
import { shopMachines } from "../shop/state-machines.js";

/** The machines of a node and its plugins, for what applies the log without a node: the offline tools, the simulator, Folio in memory. */
export function mountMachines(state: StateStore) {
  const sequence = new SequenceMachine(state);
  return { sequence, ...shopMachines(state, sequence.senderProblem) };
}
