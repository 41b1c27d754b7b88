import { MemoryReplica } from "../../../raft/offline.js";
import { encodeCommand, SEQUENCE_MACHINE_ID, SequenceQueries } from "../../../sequence/public/host.js";
import type { Query } from "../../../sequence/public/queries.js";
import type { Command, CommandResult } from "../../../sequence/public/requests.js";
import type { Backend, ClusterView, QueryResult } from "../../api/backend.js";
import { hasPlaceholder, placeholderRefusal } from "../../api/numbers/placeholders.js";
import { mountMachines } from "../../recovery/state-machines.js";

const { NODE_ID: ID, STORE_ID } = MemoryReplica;

/** Captured early, because tests may install fake timers, which would stall the node. */
const { setImmediate: afterInput } = globalThis;
const pause = () => new Promise<void>((resolve) => void afterInput(() => resolve()));

/** A single in-memory node with an injected clock. */
export class MemoryNode implements Backend {
  readonly #now: () => number;
  readonly #memory: MemoryReplica<ReturnType<typeof mountMachines>>;
  readonly #queries: SequenceQueries;

  /** @param now ms since the epoch */
  constructor(now: () => number) {
    this.#now = now;
    const memory = new MemoryReplica(mountMachines, { now, defer: afterInput });
    this.#memory = memory;
    this.#queries = new SequenceQueries(memory.state, memory.machines.sequence, {
      pause,
      appliedIndex: () => memory.appliedIndex,
      // The total by which the cluster's clock was set back. Queries add it to get the steady time.
      setBackMs: () => memory.setBackMs,
    });
  }

  async propose(command: Command): Promise<CommandResult> {
    const refusal = hasPlaceholder(command) ? await placeholderRefusal(this, command) : undefined;
    if (refusal !== undefined) return refusal;
    return this.#memory.apply({ machine: SEQUENCE_MACHINE_ID, payload: encodeCommand(command) }) as CommandResult;
  }

  async query<Fields, Answer>(
    query: Query<Fields, Answer>,
    fields: NoInfer<Fields>,
  ): Promise<QueryResult<Awaited<Answer>>> {
    const answer = await this.#queries.run(query, fields, this.#now(), this.#memory.level);
    const { appliedIndex } = this.#memory;
    return { answer, servedBy: ID, leaderId: ID, appliedIndex, lag: 0, clusterHealthy: true };
  }

  cluster(): ClusterView {
    const { appliedIndex, level } = this.#memory;
    return {
      clusterId: STORE_ID,
      nodeId: ID,
      leaderId: ID,
      term: 1,
      level,
      nodes: [],
      commitIndex: appliedIndex,
      appliedIndex,
      logEntries: 0,
      logBytes: 0,
      timeAheadMs: 0,
      hasQuorum: true,
      healthy: true,
      refusal: "",
      ready: true,
      reason: "",
      warning: "",
      timeZone: "",
      lastBackup: undefined,
    };
  }
}
