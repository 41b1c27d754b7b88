/** The format of recorded logs, and their replay by this version or an earlier one. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import { LoneSession } from "../../../src/raft/offline/lone-session.js";
import { OLDEST_LIVE_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { readJournal } from "../../../src/raft/state-machine/journal.js";
import { ReplicatedState } from "../../../src/raft/state-machine/replicated-state.js";
import type { Machine } from "../../../src/raft/state-machine/state-machine.js";
import { MemoryDisk } from "../../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../../src/raft/storage/memory/state-store.js";
import type { StateRow, StateStore } from "../../../src/raft/storage/state-store.js";
import type { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import type { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import { withFrozenRules } from "../../../src/server/recovery/frozen-rules.js";
import { mountMachines } from "../../../src/server/recovery/state-machines.js";
import { within } from "../../cluster/harness/wait.js";

/** What a version of Folio needs to apply a log. */
export interface Version {
  readonly MemoryDisk: typeof MemoryDisk;
  readonly openMemoryStateStore: typeof openMemoryStateStore;
  readonly ReplicatedState: typeof ReplicatedState;
  mountMachines(state: StateStore): Readonly<Record<string, Machine>>;
  /** Releases up to 0.24.0 lack it, because their own machines apply every level. */
  readonly withFrozenRules?: typeof withFrozenRules;
}

export const THIS_VERSION: Version = {
  MemoryDisk,
  openMemoryStateStore,
  ReplicatedState,
  mountMachines,
  withFrozenRules,
};

/** As a restore mounts the machines. The frozen ones then keep their changes in their caches for many entries. */
export const AS_IN_RESTORE: Version = {
  ...THIS_VERSION,
  withFrozenRules: (state, machines) => withFrozenRules(state, machines, { areRead: false }),
};

/** What applying a log produced. Bytes are latin1 strings, which compress well. */
export interface Outcome {
  /** For each entry, the journal's record of each command. */
  readonly records: readonly (readonly string[])[];
  /** The digest of all rows of a table, by the first part of their keys. */
  readonly rows: Readonly<Record<string, string>>;
}

/** The log of one cluster, from its first entry. */
interface RecordedLog extends Outcome {
  readonly name: string;
  /** The payload of each entry. */
  readonly entries: readonly string[];
}

export interface Recording {
  /** The release that computed the outcomes. */
  readonly commit: string;
  readonly logs: readonly RecordedLog[];
}

function recordingPath(level: number): string {
  return fileURLToPath(new URL(`../../../../test/released/logs/level-${level}.json.br`, import.meta.url));
}

export function hasRecording(level: number): boolean {
  return existsSync(recordingPath(level));
}

export function readRecording(level: number): Recording {
  return JSON.parse(brotliDecompressSync(readFileSync(recordingPath(level))).toString());
}

export function writeRecording(level: number, recording: Recording): void {
  writeFileSync(recordingPath(level), brotliCompressSync(JSON.stringify(recording)));
}

export const toText = (bytes: Uint8Array) => Buffer.from(bytes).toString("latin1");
const toBytes = (text: string) => new Uint8Array(Buffer.from(text, "latin1"));

/** The session that the first entry of every log registers. */
export const SESSION = 1;

/** A node's replicated state, in memory. */
export class Replayer {
  readonly #state: StateStore;
  readonly #replicated: ReplicatedState;
  readonly #records: string[][] = [];
  readonly #machines: Readonly<Record<string, Machine>>;

  constructor(version: Version) {
    this.#state = version.openMemoryStateStore({ disk: new version.MemoryDisk(), nodeId: 1, storeId: "0".repeat(32) });
    this.#machines = version.mountMachines(this.#state);
    const machines = Object.values(this.#machines);
    this.#replicated = new version.ReplicatedState(
      this.#state,
      version.withFrozenRules?.(this.#state, machines) ?? machines,
    );
  }

  /**
   * Creates the query API for this state. The class is a parameter because coverage.ts instruments everything that this
   * file imports, and the branches of queries shouldn't count there.
   */
  queries(Queries: typeof SequenceQueries): SequenceQueries {
    const node = { pause: () => Promise.resolve(), appliedIndex: () => this.#records.length, setBackMs: () => 0 };
    return new Queries(this.#state, this.#machines["sequence"] as SequenceMachine, node);
  }

  /** Applies the next entry, and returns its results by request. */
  apply(entry: string): Map<number, unknown> {
    const index = this.#records.length + 1;
    const results = new Map<number, unknown>();
    const completed = (id: number, result: unknown) => results.set(id, result);
    // Up to 0.13.0, the `completed` callback was called `settled`.
    const own = { session: SESSION, nonce: "", registered: () => undefined, completed, settled: completed };
    this.#replicated.apply({ index, term: 1, body: { kind: "command", payload: toBytes(entry) } }, own);
    const commands = readJournal(this.#state, index)?.commands ?? [];
    this.#records.push(commands.map(({ record, failure }) => (failure ? `failed: ${failure}` : toText(record))));
    return results;
  }

  /** Writes all cached rows and reads them afresh, as a restart does. */
  reload(): void {
    this.#replicated.writeBack();
    this.#replicated.reload();
  }

  /** Moves all rows to the disk. Until then, every scan has to look at each changed row. */
  flush(): Promise<void> {
    this.#replicated.writeBack();
    const flushed = new Promise<void>((resolve, reject) => {
      this.#state.flush((failure) => (failure === undefined ? resolve() : reject(failure)));
    });
    return within("the state to be flushed", flushed);
  }

  async finish(): Promise<Outcome> {
    this.#replicated.writeBack();
    // Keys before the quotation mark are the store's own, and aren't replicated.
    const range = { gte: '"', lt: "\x7f", limit: 1_000_000 };
    const found = await within(
      "the rows of the state",
      new Promise<StateRow[]>((resolve, reject) => {
        this.#state.scan(range, (failure, rows) => (failure === undefined ? resolve(rows) : reject(failure)));
      }),
    );
    await this.#state.close();
    const rows: Record<string, string> = {};
    for (const { key, value } of found) {
      const table = key.split("/", 1).join();
      const hash = createHash("sha256").update(`${rows[table]} ${key} `).update(value);
      rows[table] = hash.digest("hex").slice(0, 16);
    }
    return { records: this.#records, rows };
  }
}

/**
 * A recorded log whose cluster reaches the oldest live level after a third of its entries. The remaining commands then
 * run today's rules on old rows. The raise replaces an entry, because commands refer to others by their index.
 */
export function upgradedEarly(entries: readonly string[]): string[] {
  const raise = new LoneSession("").levelRaise(OLDEST_LIVE_LEVEL, 0);
  return entries.with(Math.ceil(entries.length / 3), raise.kind === "command" ? toText(raise.payload) : "");
}

/** @param reloadEvery how many entries lie between two reloads */
export function replay(version: Version, entries: readonly string[], reloadEvery = Infinity): Promise<Outcome> {
  const replayer = new Replayer(version);
  for (const [offset, entry] of entries.entries()) {
    replayer.apply(entry);
    if ((offset + 1) % reloadEvery === 0) replayer.reload();
  }
  return replayer.finish();
}

/** Describes the first difference from the recorded outcome; undefined if there is none. */
export function findDifference(log: RecordedLog, actual: Outcome): string | undefined {
  const show = (bytes: string | undefined) => JSON.stringify(bytes);
  for (const [offset, records] of log.records.entries()) {
    const ordinal = records.findIndex((record, at) => record !== actual.records[offset]?.[at]);
    if (ordinal === -1) continue;
    return [
      `${log.name}: command ${offset + 1}-${ordinal} has a different result`,
      `entry:    ${show(log.entries[offset])}`,
      `recorded: ${show(records[ordinal])}`,
      `now:      ${show(actual.records[offset]?.[ordinal])}`,
    ].join("\n");
  }
  const tables = Object.keys({ ...log.rows, ...actual.rows }).filter((name) => log.rows[name] !== actual.rows[name]);
  if (tables.length === 0) return undefined;
  return `${log.name}: the results are the same, but the rows under ${tables.map((name) => `${name}/`).join(", ")} differ`;
}
