// Fixtures that also apply commands of old levels, for tests that need the rows which those wrote.
import type { Machine, StateStore } from "../../src/raft/machine.js";
import { type MemoryOptions, MemoryReplica } from "../../src/raft/offline/memory-replica.js";
import { withFrozenRules } from "../../src/server/recovery/frozen-rules.js";
import { mountMachines } from "../../src/server/recovery/state-machines.js";

export function withOldLevels(state: StateStore, machine: Machine): Machine {
  return withFrozenRules(state, [machine])[0] as Machine;
}

/** Its `machines` are today's, which tests can query. */
export function replicaWithOldLevels(options: MemoryOptions): MemoryReplica<ReturnType<typeof mountMachines>> {
  let machines!: ReturnType<typeof mountMachines>;
  const replica = new MemoryReplica((state) => {
    machines = mountMachines(state);
    return Object.fromEntries(
      withFrozenRules(state, Object.values(machines)).map((machine) => [machine.name, machine]),
    );
  }, options);
  return Object.assign(replica, { machines });
}
