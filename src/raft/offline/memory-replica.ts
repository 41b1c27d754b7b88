import type { EntryBody } from "../core/types.js";
import type { ProposedCommand } from "../replica/requests/proposals.js";
import { NEWEST_LEVEL } from "../state-machine/feature-levels.js";
import { ReplicatedState } from "../state-machine/replicated-state.js";
import type { Machine } from "../state-machine/state-machine.js";
import { MemoryDisk } from "../storage/memory/disk.js";
import { openMemoryStateStore } from "../storage/memory/state-store.js";
import type { StateStore } from "../storage/state-store.js";
import { LoneSession } from "./lone-session.js";

export interface MemoryOptions {
  /** The time for each entry, in ms since the epoch. */
  readonly now: () => number;
  /** The cluster's feature level; default: the newest. */
  readonly level?: number;
  /** Runs a callback later, such as `setImmediate`. The in-memory disk completes its operations through it. */
  readonly defer: (callback: () => void) => void;
}

/** The state of a single node in memory, without a log. Each command gets its own entry and is applied at once. */
export class MemoryReplica<Machines extends Record<string, Machine>> {
  static readonly NODE_ID = 1;
  static readonly STORE_ID = "0".repeat(32);

  readonly state: StateStore;
  readonly machines: Machines;
  readonly #now: () => number;
  readonly #replicated: ReplicatedState;
  readonly #session = new LoneSession("memory");

  constructor(createMachines: (state: StateStore) => Machines, { now, level = NEWEST_LEVEL, defer }: MemoryOptions) {
    const { NODE_ID: nodeId, STORE_ID: storeId } = MemoryReplica;
    this.#now = now;
    this.state = openMemoryStateStore({ disk: new MemoryDisk(), nodeId, storeId, defer });
    this.machines = createMachines(this.state);
    this.#replicated = new ReplicatedState(this.state, Object.values(this.machines));
    this.#append(this.#session.registration({ nodeId, storeId }, now()));
    if (level > 1) this.raiseLevel(level);
  }

  raiseLevel(level: number): void {
    this.#append(this.#session.levelRaise(level, this.#now()));
  }

  get appliedIndex(): number {
    return this.#replicated.applied.index;
  }

  get level(): number {
    return this.#replicated.level;
  }

  get setBackMs(): number {
    return this.#replicated.setBackMs;
  }

  /** Applies a command and returns its result. */
  apply(command: ProposedCommand): unknown {
    const { body, results } = this.#session.pack([command], this.#now());
    this.#append(body);
    return results()[0];
  }

  #append(body: EntryBody): void {
    this.#replicated.apply({ index: this.appliedIndex + 1, term: 1, body }, this.#session);
  }
}
