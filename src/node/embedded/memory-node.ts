import type { Backend, ClusterView, QueryResult } from "../../api/backend.js";
import type { Command, CommandResult } from "../../sequence/command.js";
import { encodeCommand } from "../../sequence/machine/codec/commands.js";
import { SequenceQueries } from "../../sequence/machine/queries/queries.js";
import { SEQUENCE_MACHINE_ID } from "../../sequence/machine/sequence-machine.js";
import type { Query } from "../../sequence/query.js";
import { MemoryState } from "./memory-state.js";

const { NODE_ID: ID, STORE_ID } = MemoryState;

/** Tests may replace the timers of their process; a node that waits for those would stand still. */
const { setImmediate: afterInput } = globalThis;
const pause = () => new Promise<void>((resolve) => void afterInput(() => resolve()));

/** A node in memory that is alone, at the time that its owner says. */
export class MemoryNode implements Backend {
  readonly #now: () => number;
  readonly #memory: MemoryState;
  readonly #queries: SequenceQueries;

  /** @param now ms since the epoch */
  constructor(now: () => number) {
    this.#now = now;
    const memory = new MemoryState({ now, defer: afterInput });
    this.#memory = memory;
    this.#queries = new SequenceQueries(memory.state, memory.machines.sequence, {
      pause,
      appliedIndex: () => memory.appliedIndex,
      setBackMs: () => memory.setBackMs,
    });
  }

  async propose(command: Command): Promise<CommandResult> {
    return this.#memory.apply({ machine: SEQUENCE_MACHINE_ID, payload: encodeCommand(command) }) as CommandResult;
  }

  async query(query: Query): Promise<QueryResult> {
    const answer = await this.#queries.run(query, this.#now(), this.#memory.level);
    const { appliedIndex } = this.#memory;
    return { answer, servedBy: ID, leaderId: ID, appliedIndex, lag: 0, clusterHealthy: true };
  }

  cluster(): ClusterView {
    const { appliedIndex, level } = this.#memory;
    return {
      ...{ clusterId: STORE_ID, nodeId: ID, leaderId: ID, term: 1, level, nodes: [] },
      ...{ commitIndex: appliedIndex, appliedIndex, logEntries: 0, logBytes: 0, timeAheadMs: 0 },
      ...{ healthy: true, ready: true, reason: "", warning: "", timeZone: "", lastBackup: undefined },
    };
  }
}
