import { Batch, Group, SessionCommand } from "../../../src/generated/folio/log/v1/log.js";
import type { Entry } from "../../../src/raft/core/types.js";
import {
  type OwnOutcomes,
  ReplicatedState,
  SESSION_MACHINE_ID,
} from "../../../src/raft/state-machine/replicated-state.js";
import type { Machine } from "../../../src/raft/state-machine/state-machine.js";
import { MemoryDisk } from "../../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../src/raft/storage/state-store.js";
import { TallyMachine } from "../replica/harness/tally.js";

const STORE_ID = "0123456789abcdef0123456789abcdef";

/** One node's replicated state with a tally machine, on an in-memory disk. Tests apply entries to it without Raft. */
export class TallyNode {
  readonly disk: MemoryDisk;
  readonly state: StateStore;
  readonly tally: TallyMachine;
  readonly replicated: ReplicatedState;
  /** The results of the node's own commands. */
  readonly completed: [request: number, result: unknown][] = [];
  readonly registered: number[] = [];
  readonly #deferred: (() => void)[] = [];
  readonly #own: OwnOutcomes;

  constructor(
    options: {
      disk?: MemoryDisk;
      nonce?: string;
      machines?: readonly Machine[];
      /** The highest level that the node supports. */
      newestLevel?: number;
    } = {},
  ) {
    this.disk = options.disk ?? new MemoryDisk();
    const defer = (callback: () => void) => this.#deferred.push(callback);
    this.state = openMemoryStateStore({ disk: this.disk, nodeId: 1, storeId: STORE_ID, defer });
    this.tally = new TallyMachine(this.state);
    this.replicated = new ReplicatedState(this.state, [this.tally, ...(options.machines ?? [])], options.newestLevel);
    const { registered, completed } = this;
    this.#own = {
      get session() {
        return registered.at(-1) ?? 0;
      },
      nonce: options.nonce ?? "this life",
      registered: (session) => registered.push(session),
      completed: (request, result) => completed.push([request, result]),
    };
  }

  apply(entry: Entry): number {
    return this.replicated.apply(entry, this.#own);
  }

  /** Makes everything applied so far durable. */
  flush(): void {
    this.replicated.writeBack();
    this.state.flush((failure) => {
      if (failure !== undefined) throw failure;
    });
    this.settleWrites();
  }

  /** Completes the pending writes. */
  settleWrites(): void {
    for (const run of this.#deferred.splice(0)) run();
  }

  /** Installs another node's flushed state as a snapshot. */
  install(other: TallyNode): void {
    const every = { gte: '"', lt: "\x7f" };
    // Flush first, so that rows that were only in memory are deleted below too.
    this.flush();
    this.disk.apply(this.disk.rows(every).map(([key]) => ({ type: "delete", key })));
    this.disk.apply(other.disk.rows(every).map(([key, value]) => ({ type: "put", key, value })));
    this.replicated.reload();
  }

  /** Restarts the node from its flushed state. */
  reopened(nonce = "next life"): TallyNode {
    this.disk.crash("lost");
    return new TallyNode({ disk: this.disk, nonce });
  }
}

const text = new TextEncoder();

/** Encodes a group with one command for each [request, line]. The default machine is the tally machine. */
export function group(
  session: number,
  lowWater: number,
  lines: readonly (readonly [number, string])[],
  machine = 7,
): Uint8Array {
  const commands = lines.map(([request, line]) => ({ request, machine, payload: text.encode(line) }));
  return Group.encode({ session, lowWater, commands }).finish();
}

/**
 * Encodes a registration, which opens a session whose id is its entry's index. The nonce "this life" marks it as a
 * TallyNode's own.
 */
export function registrationOf(nodeId: number, nonce: string, storeId = `store-${nodeId}`): Uint8Array {
  const value = { nodeId, storeId, nonce };
  const payload = SessionCommand.encode({ body: { $case: "register", value } }).finish();
  return Group.encode({
    session: 0,
    lowWater: 0,
    commands: [{ request: 0, machine: SESSION_MACHINE_ID, payload }],
  }).finish();
}

export function levelRaise(level: number): Uint8Array {
  const payload = SessionCommand.encode({ body: { $case: "raiseLevel", value: { level } } }).finish();
  return Group.encode({
    session: 0,
    lowWater: 0,
    commands: [{ request: 0, machine: SESSION_MACHINE_ID, payload }],
  }).finish();
}

export function entry(index: number, time: number, ...groups: Uint8Array[]): Entry {
  return { index, term: 1, body: { kind: "command", payload: Batch.encode({ time, groups }).finish() } };
}
