import type { Backend, ClusterView, QueryResult } from "../../api/backend.js";
import { Batch, Group, SessionCommand } from "../../generated/folio/log/v1/log.js";
import { OperatingFailure } from "../../lib/errors.js";
import type { ProposedCommand } from "../../raft/replica/requests/proposals.js";
import { NEWEST_LEVEL } from "../../raft/state-machine/feature-levels.js";
import { ReplicatedState, SESSION_MACHINE_ID } from "../../raft/state-machine/replicated-state.js";
import { MemoryDisk } from "../../raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../raft/storage/memory/state-store.js";
import type { StateStore } from "../../raft/storage/state-store.js";
import type { Command, CommandResult } from "../../sequence/command.js";
import { encodeCommand } from "../../sequence/machine/codec/commands.js";
import { SequenceQueries } from "../../sequence/machine/queries/queries.js";
import { SEQUENCE_MACHINE_ID } from "../../sequence/machine/sequence-machine.js";
import type { Query, QueryKind } from "../../sequence/query.js";
import { mountMachines } from "../state-machines.js";

const NONCE = "memory";

export interface MemoryStateOptions {
  /** The time for each entry, in ms since the epoch. */
  readonly now: () => number;
  /** The cluster's feature level; default: the newest. */
  readonly level?: number;
  readonly defer: (callback: () => void) => void;
}

/** The in-memory state of a single node. Each command gets its own entry and is applied at once. */
export class MemoryState {
  static readonly NODE_ID = 1;
  static readonly STORE_ID = "0".repeat(32);

  readonly state: StateStore;
  readonly machines: ReturnType<typeof mountMachines>;
  readonly #now: () => number;
  readonly #replicated: ReplicatedState;
  #session = 0;
  #request = 0;

  constructor({ now, level = NEWEST_LEVEL, defer }: MemoryStateOptions) {
    const { NODE_ID: nodeId, STORE_ID: storeId } = MemoryState;
    this.#now = now;
    this.state = openMemoryStateStore({ disk: new MemoryDisk(), nodeId, storeId, defer });
    this.machines = mountMachines(this.state);
    this.#replicated = new ReplicatedState(this.state, Object.values(this.machines));
    this.#applyOwn({ $case: "register", value: { nodeId, storeId, nonce: NONCE } });
    if (level > 1) this.#applyOwn({ $case: "raiseLevel", value: { level } });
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
  apply({ joined = [], ...part }: ProposedCommand): unknown {
    const request = ++this.#request;
    const commands = [{ request, ...part }, ...joined.map((other) => ({ request, ...other, joined: true }))];
    return this.#applyGroup({ session: this.#session, lowWater: request, commands });
  }

  #applyOwn(body: NonNullable<SessionCommand["body"]>): void {
    const payload = SessionCommand.encode({ body }).finish();
    this.#applyGroup({ session: 0, lowWater: 0, commands: [{ request: 0, machine: SESSION_MACHINE_ID, payload }] });
  }

  #applyGroup(group: Parameters<typeof Group.encode>[0]): unknown {
    const payload = Batch.encode({ time: this.#now(), groups: [Group.encode(group).finish()] }).finish();
    let outcome: unknown;
    const own = {
      session: this.#session,
      nonce: NONCE,
      registered: (session: number) => {
        this.#session = session;
      },
      settled: (_request: number, result: unknown) => {
        outcome = result;
      },
    };
    this.#replicated.apply({ index: this.appliedIndex + 1, term: 1, body: { kind: "command", payload } }, own);
    if (outcome instanceof OperatingFailure) throw outcome;
    return outcome;
  }
}

const { NODE_ID: ID, STORE_ID } = MemoryState;

/** Captured early, because tests may install fake timers, which would stall the node. */
const { setImmediate: afterInput } = globalThis;
const pause = () => new Promise<void>((resolve) => void afterInput(() => resolve()));

/** A single in-memory node with an injected clock. */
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

  async query<Kind extends QueryKind>(query: Query<Kind>): Promise<QueryResult<Kind>> {
    const answer = await this.#queries.run(query, this.#now(), this.#memory.level);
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
      healthy: true,
      ready: true,
      reason: "",
      warning: "",
      timeZone: "",
      lastBackup: undefined,
    };
  }
}
