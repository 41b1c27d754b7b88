import { RaftCore } from "../../../src/raft/core/raft.js";
import type { Configuration, Entry } from "../../../src/raft/core/types.js";
import type { PlanKeeper, RecoveryPlan } from "../../../src/raft/offline/data-folders.js";
import { type Stores, writeLog } from "../../../src/raft/offline/stores.js";
import { ReplicatedState } from "../../../src/raft/state-machine/replicated-state.js";
import { MemoryDisk } from "../../../src/raft/storage/memory/disk.js";
import { MemoryStateDisks, openMemoryStateStore } from "../../../src/raft/storage/memory/state-store.js";
import { withFrozenRules } from "../../../src/server/recovery/frozen-rules.js";
import { allMachines, mountMachines } from "../../../src/server/recovery/state-machines.js";
import { within } from "../../cluster/harness/wait.js";
import { openMemoryLogStore } from "../../simulation/engine/memory-log-store.js";

const NODE_ID = 1;

/** A node's data directory, in memory. */
export class Directory {
  /** The recovery plan, which is stored beside the stores and survives a crash. */
  plan: RecoveryPlan | undefined;
  readonly logDisk = new MemoryDisk("log");
  readonly stateDisks = new MemoryStateDisks("state");
  readonly storeId: string;
  readonly nodeId: number;

  constructor(storeId = "1".repeat(32), nodeId = NODE_ID) {
    this.nodeId = nodeId;
    this.storeId = storeId;
  }

  open(defer: (callback: () => void) => void = setImmediate): Stores {
    return this.#open(defer);
  }

  /** A snapshot of the disks, which may be in use. */
  copy(): Directory {
    const copy = new Directory(this.storeId, this.nodeId);
    const copyRows = (from: MemoryDisk | undefined, to: MemoryDisk) =>
      to.apply((from?.rows({ gte: "", lt: "\xff" }) ?? []).map(([key, value]) => ({ type: "put", key, value })));
    copyRows(this.logDisk, copy.logDisk);
    for (const generation of this.stateDisks.generations) {
      copyRows(this.stateDisks.disk(generation), copy.stateDisks.replace(generation));
    }
    return copy;
  }

  /** Opens the stores for a simulated process that dies after `work` disk operations. `death` resolves then. */
  openUntil(work: number): { readonly stores: Stores; readonly death: Promise<"died"> } {
    let left = work;
    let die: (how: "died") => void = () => undefined;
    const death = new Promise<"died">((resolve) => {
      die = resolve;
    });
    const stores = this.#open((callback) => {
      left--;
      setImmediate(left >= 0 ? callback : () => die("died"));
    });
    return { stores, death };
  }

  #open(defer: (callback: () => void) => void): Stores {
    const log = openMemoryLogStore({ disk: this.logDisk, nodeId: this.nodeId, randomId: () => this.storeId, defer });
    const { storeId } = log;
    const generation = log.recovery.stateGeneration;
    const state = openMemoryStateStore({ disk: this.stateDisks, generation, nodeId: this.nodeId, storeId, defer });
    return { log, state };
  }

  planKeeper(): PlanKeeper {
    return {
      interrupted: this.plan,
      keep: async (plan) => {
        this.plan = plan;
      },
      drop: async () => {
        this.plan = undefined;
      },
    };
  }

  crash(inFlight: "durable" | "lost"): void {
    this.logDisk.crash(inFlight);
    this.stateDisks.crash(inFlight);
  }
}

export async function close({ log, state }: Stores): Promise<void> {
  await state.close();
  await log.close();
}

/** Fills a directory as a stopped node would leave it: the log has `entries`, and the first `applied` are applied. */
export async function leave(
  directory: Directory,
  history: { readonly founding: Configuration; readonly entries: readonly Entry[]; readonly applied: number },
): Promise<void> {
  const stores = directory.open();
  await within(
    "the log to be bootstrapped",
    new Promise<void>((resolve, reject) => {
      stores.log.bootstrap(history.founding, (failure) => (failure === undefined ? resolve() : reject(failure)));
    }),
  );
  const term = history.entries.at(-1)?.term ?? 0;
  await writeLog(stores.log, { hardState: { term, votedFor: 2 }, entries: history.entries });
  const node = replicatedOf(stores);
  for (const entry of history.entries.slice(0, history.applied)) node.apply(entry);
  await node.flush();
  await close(stores);
}

/** Builds the replicated state over the stores, without a session. */
export function replicatedOf({ state }: Stores) {
  const machines = mountMachines(state);
  const replicated = new ReplicatedState(state, withFrozenRules(state, Object.values(machines)));
  const own = { session: 0, nonce: "nobody's", registered: () => undefined, completed: () => undefined };
  return {
    machine: machines.sequence,
    replicated,
    apply: (entry: Entry) => replicated.apply(entry, own),
    flush: () => {
      replicated.writeBack();
      return within(
        "a flush",
        new Promise<void>((resolve, reject) => {
          state.flush((failure) => (failure === undefined ? resolve() : reject(failure)));
        }),
      );
    },
  };
}

/** Restarts the node's core without any peer. Returns it once it leads and has committed an entry of its own term. */
export async function leadAlone({ log, state }: Stores): Promise<RaftCore> {
  const { hardState, base, baseConfiguration, terms, sizes, configurations } = log.recovery;
  if (baseConfiguration === undefined) throw new Error("the node was never in a cluster");
  const core = new RaftCore(
    {
      id: NODE_ID,
      electionTimeoutMs: 300,
      heartbeatMs: 50,
      inFlightMax: 4,
      appendBytesMax: 1_000_000,
      appendEntriesMax: 1000,
      readsMax: 10,
      seed: 7,
      foundingClusterId: "never used",
    },
    {
      hardState,
      log: { base, baseConfiguration, terms, sizes, configurations },
      commitIndex: new ReplicatedState(state, allMachines(state)).applied.index,
    },
    0,
  );
  const last = base.index + terms.length;
  for (let now = 50; now < 5000; now += 50) {
    core.tick(now);
    core.takeEffects(now);
    for (let write = core.takeWrite(); write !== undefined; write = core.takeWrite()) {
      await writeLog(log, write.log);
      core.persisted(write.ticket, now);
      core.takeEffects(now);
    }
    if (core.roleName === "leader" && core.applicableIndex > last) return core;
  }
  throw new Error("the node does not lead alone");
}
