import type { Transport } from "../../../src/raft/transport/transport.js";
import { EventQueue } from "../../simulation/engine/event-queue.js";
import { SimulatedNetwork, steadyWeather } from "../../simulation/engine/network.js";
import { NodeTime } from "../../simulation/engine/node-time.js";
import { Random } from "../../simulation/engine/random.js";

/** The simulated network as the replica's tests use it, without replicas. */
export class MemoryWorld {
  readonly queue = new EventQueue();
  readonly network: SimulatedNetwork;
  /** The clock of all nodes. */
  readonly time = new NodeTime(this.queue, { originMs: 0 });

  constructor({ delayMs = 1, jitterMs = 0, seed = 1 } = {}) {
    const [random, calm] = [new Random(seed, "network"), steadyWeather(delayMs, jitterMs)];
    this.network = new SimulatedNetwork({ queue: this.queue, random, calm, keepsContract: true });
  }

  transport(id: number): Transport {
    return this.network.transport({ id, storeId: `store ${id}`, address: `node-${id}:7070`, time: this.time });
  }

  /** Runs until the condition holds or no event is left. */
  run(holds: () => boolean = () => false): void {
    while (!holds() && this.queue.step() !== undefined);
  }
}
