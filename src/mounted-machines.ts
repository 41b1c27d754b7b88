import { SequenceMachine } from "./sequence/machine/sequence-machine.js";
import { InventoryMachine } from "./shop/domain/inventory/machine/inventory-machine.js";
import { OrdersMachine } from "./shop/domain/orders/machine/orders-machine.js";
import type { StateStore } from "./storage/state-store.js";

/**
 * The machines that apply the log, over one state: a node, the offline tools and the simulator mount the same ones.
 * docs/adding-a-command.md says what a new one needs.
 * @param sequencesKept so many stay decoded in memory; absent: few enough for any process
 */
export function mountMachines(
  state: StateStore,
  sequencesKept?: number,
): {
  readonly sequence: SequenceMachine;
  readonly inventory: InventoryMachine;
  readonly orders: OrdersMachine;
} {
  const sequence = new SequenceMachine(state, sequencesKept);
  return {
    sequence,
    inventory: new InventoryMachine(state, sequence.senderProblem),
    orders: new OrdersMachine(state, sequence.senderProblem),
  };
}
