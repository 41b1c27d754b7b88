import { setImmediate as drainMicrotasks } from "node:timers/promises";
import { JournalBlock } from "../../../../src/generated/folio/log/v1/log.js";
import type { Entry } from "../../../../src/raft/core/types.js";
import { blockIdAt } from "../../../../src/raft/offline/entries.js";
import type { Closure } from "../../../../src/raft/replica/requests/gate.js";
import { journalKey } from "../../../../src/raft/state-machine/journal.js";
import { SnapshotEncoder } from "../../../../src/raft/storage/snapshot/stream.js";
import { type ArchivedReplica, Archiver } from "../../../../src/server/recovery/archive/archiver.js";
import { listSegments, readCatalog, restorableRanges } from "../../../../src/server/recovery/archive/layout.js";
import type { ArchiveLimits } from "../../../../src/server/recovery/archive/limits.js";
import type { Store } from "../../../../src/server/recovery/archive/store.js";
import { memoryTarget, type Objects } from "../../../simulation/engine/memory-target.js";

export const ID = "c".repeat(32);
type Call = "list" | "size" | "read" | "write" | "remove";
/** A node's journal blocks, by row key. */
export type Journal = Map<string, Uint8Array>;

/** A stub for the alarm with which a rolled-back leader stops its peers. overtaken.slow.test.ts tests the real one. */
export const NO_PEERS: ArchivedReplica["alarm"] = {
  heardAt: undefined,
  testify: () => undefined,
  onElected: () => undefined,
};

/** An archive in memory, and a clock that only moves when the test says so. */
export class Site {
  objects: Objects = new Map();
  isBucket = false;
  wallOffsetMs = 0;
  readonly calls: Record<Call, number> = { list: 0, size: 0, read: 0, write: 0, remove: 0 };
  /** Runs before each call, and may fail or delay it. */
  before: (call: Call, key: string) => unknown = () => undefined;
  #nowMs = 0;
  readonly #timers = new Set<{ readonly atMs: number; readonly callback: () => void }>();

  monotonic = () => this.#nowMs;
  wall = () => 1_800_000_000_000 + this.#nowMs + this.wallOffsetMs;
  after = (delayMs: number, callback: () => void) => {
    const due = { atMs: this.#nowMs + delayMs, callback };
    this.#timers.add(due);
    return { cancel: () => void this.#timers.delete(due) };
  };
  sleep = (ms: number) => new Promise<void>((resolve) => this.after(ms, resolve));

  async pass(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    for (;;) {
      await drainMicrotasks();
      const [due] = [...this.#timers].sort((a, b) => a.atMs - b.atMs);
      if (due === undefined || due.atMs > endMs) break;
      this.#timers.delete(due);
      this.#nowMs = due.atMs;
      due.callback();
    }
    this.#nowMs = endMs;
  }

  keys(suffix: string): string[] {
    return [...this.objects.keys()].filter((key) => key.endsWith(suffix)).sort();
  }

  #visible() {
    return memoryTarget(this.objects, async (call) => call());
  }

  target(): Store {
    const enter = async (call: Call, key: string) => {
      this.calls[call]++;
      await this.before(call, key);
      return this.#visible();
    };
    return {
      name: "memory",
      isBucket: this.isBucket,
      list: async (folder) => (await enter("list", folder)).list(folder),
      size: async (key) => (await enter("size", key)).size(key),
      async *read(key) {
        yield* (await enter("read", key)).read(key);
      },
      write: async (key, bytes) => (await enter("write", key)).write(key, bytes),
      remove: async (folder, names) => (await enter("remove", folder)).remove(folder, names),
      close: () => undefined,
    };
  }

  /** Whether a restore would reach the node's last entry, using only objects that match the node's own journal. */
  async canRestore({ journal }: ScriptedNode): Promise<boolean> {
    const [cluster] = (await readCatalog(this.#visible())).clusters;
    const full = cluster?.fulls.at(-1);
    if (cluster === undefined || full === undefined) return false;
    const segments = await listSegments(this.#visible(), ID, full.index);
    const isOwn = [full, ...segments].every(
      ({ block }) => blockIdAt(journal, block.index)?.journalHash === block.journalHash,
    );
    return isOwn && (await restorableRanges(this.#visible(), cluster)).at(-1)?.last.index === journal.size;
  }
}

interface Script {
  /** The cluster's id. */
  readonly id?: string;
  /** To simulate nodes of one cluster, pass them the same journal. */
  readonly journal?: Journal;
  readonly isLeader?: boolean;
  readonly predecessors?: readonly string[];
  readonly limits?: Partial<ArchiveLimits>;
}

/** The real archiver on a fake replica, whose journal grows by one entry whenever the test calls `draw`. */
export class ScriptedNode {
  readonly journal: Journal;
  readonly archiver: Archiver;
  readonly role: { isLeader: boolean; term: number };
  closure: Closure | undefined;
  hasResumed = false;
  readonly #id: string;
  readonly #site: Site;

  constructor(site: Site, { id = ID, journal = new Map(), isLeader = true, predecessors, limits = {} }: Script = {}) {
    this.#site = site;
    this.#id = id;
    this.journal = journal;
    this.role = { isLeader, term: 1 };
    if (journal.size === 0) this.draw();
    this.archiver = new Archiver({
      nodeId: 1,
      target: site.target(),
      keepMs: 7 * 86_400_000,
      state: journal,
      restore: () => predecessors && { predecessors, time: 0, ends: [] },
      hasResumed: () => this.hasResumed,
      clock: site,
      timers: site,
      notice: () => undefined,
      limits,
    });
    this.archiver.start(this.#replica());
  }

  get status() {
    return this.archiver.status();
  }

  draw(text = "draw"): void {
    const index = this.journal.size + 1;
    const block = { index, time: this.#site.wall(), payload: Buffer.from(text), previousHash: Buffer.alloc(0) };
    this.journal.set(journalKey(index), JournalBlock.encode({ ...block, results: [], failures: [] }).finish());
  }

  /** Draws at an even rate. */
  async work(seconds: number, perSecond = 2): Promise<void> {
    for (let count = 0; count < seconds * perSecond; count++) {
      this.draw();
      await this.#site.pass(1000 / perSecond);
    }
  }

  #snapshot(): Uint8Array[] {
    const encoder = new SnapshotEncoder();
    const position = { index: this.journal.size, term: 1 };
    const members = [{ id: 1, kind: "voter", storeId: ID, address: "here:7070" } as const];
    const clusterId = this.#id;
    const source = { clusterId, configuration: { clusterId, members }, nodeId: 1, version: "test", level: 1 };
    return [encoder.header({ ...source, position, currentTerm: 1, time: this.#site.wall() }), encoder.end()];
  }

  #replica(): ArchivedReplica {
    const { journal, role } = this;
    const entry = (index: number): Entry => ({ index, term: 1, body: { kind: "command", payload: Buffer.from("x") } });
    return {
      clusterId: this.#id,
      isDistrusted: false,
      alarm: NO_PEERS,
      get appliedIndex() {
        return journal.size;
      },
      get isLeader() {
        return role.isLeader;
      },
      get core() {
        return { term: role.term, lastIndex: journal.size, baseIndex: 0 } as ArchivedReplica["core"];
      },
      appliedEntries: (first, last) =>
        Array.from({ length: Math.min(last, journal.size) - first + 1 }, (_, at) => entry(first + at)),
      openSnapshot: (done) => {
        const chunks = this.#snapshot();
        done({ source: { next: (give) => give(undefined, chunks.shift()), close: () => undefined } });
      },
      setGate: (_cause, closure) => {
        this.closure = closure;
      },
    };
  }
}
