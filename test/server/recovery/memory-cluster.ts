import type { Configuration, Position } from "../../../src/raft/core/types.js";
import { blockIdUpTo } from "../../../src/raft/offline/entries.js";
import { type Stores, writeLog } from "../../../src/raft/offline/stores.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { eachRow } from "../../../src/raft/state-machine/row-scan.js";
import { readSnapshotFile, snapshotFile } from "../../../src/raft/storage/snapshot/file.js";
import { SnapshotEncoder, type SnapshotPart } from "../../../src/raft/storage/snapshot/stream.js";
import type { StateRow } from "../../../src/raft/storage/state-store.js";
import type { Command } from "../../../src/sequence/command.js";
import { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import { readReaches } from "../../../src/sequence/machine/restore/reaches.js";
import { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import type { Query } from "../../../src/sequence/public/queries.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import { type Archive, markLineage } from "../../../src/server/recovery/archive/histories.js";
import { nameFull, readCatalog } from "../../../src/server/recovery/archive/layout.js";
import { recoverNewCluster } from "../../../src/server/recovery/rebuild/force-new-cluster.js";
import {
  type LaterHistory,
  type ReplacedData,
  type RestorePoint,
  readReachesAfter,
  readSkipping,
} from "../../../src/server/recovery/rebuild/issued.js";
import { readLater } from "../../../src/server/recovery/rebuild/later-history.js";
import { OfflineNode } from "../../../src/server/recovery/rebuild/offline-node.js";
import { loadState, restoreStores } from "../../../src/server/recovery/rebuild/restore-stores.js";
import { memoryTarget } from "../../simulation/engine/memory-target.js";
import { close, Directory, leave } from "./directory.js";

// Clusters of one node in memory, and what `folio restore` and `folio recover` do with their backups.

const ADDRESS = "here:7070";

/** The state of a cluster at one time: a backup file, a point in an archive, or the data of a node that is behind. */
export interface Backup {
  readonly cluster: MemoryCluster;
  readonly position: Position;
  readonly time: number;
  readonly rows: StateRow[];
}

/** A cluster of one node, on in-memory disks and without Raft. It applies each command at once. */
export class MemoryCluster {
  readonly id: string;
  readonly predecessors: readonly string[];
  readonly #stores: Stores;
  readonly #node: OfflineNode;

  constructor(id: string, stores: Stores, end: Position) {
    this.id = id;
    this.#stores = stores;
    this.#node = new OfflineNode(stores, { nodeId: 1, nonce: `node of ${id}`, end });
    this.predecessors = this.#node.machine.tables.restore()?.predecessors ?? [];
  }

  static async create(id: string): Promise<MemoryCluster> {
    const directory = new Directory();
    await leave(directory, { founding: configurationOf(id), entries: [], applied: 0 });
    const cluster = new MemoryCluster(id, directory.open(), { index: 0, term: 0 });
    await cluster.#node.lead({ clusterId: id, address: configurationOf(id).members[0]?.address ?? "", term: 1 });
    await cluster.#node.raiseLevel();
    return cluster;
  }

  get machine(): SequenceMachine {
    return this.#node.machine;
  }

  descendsFrom(other: MemoryCluster): boolean {
    return this === other || this.predecessors.includes(other.id);
  }

  async run(command: Command, time: number): Promise<CommandResult> {
    const [result] = await this.#node.run([command], time);
    if (result === undefined || result.kind === "refused") throw new Error(`rejected: ${JSON.stringify(result)}`);
    return result;
  }

  async query<Fields, Answer>(query: Query<Fields, Answer>, fields: NoInfer<Fields>): Promise<Awaited<Answer>> {
    await this.#node.flush();
    const host = { pause: () => Promise.resolve(), appliedIndex: () => this.#node.end.index, setBackMs: () => 0 };
    const queries = new SequenceQueries(this.#stores.state, this.machine, host);
    return await queries.run(query, fields, this.#node.time, NEWEST_LEVEL);
  }

  async backUp(): Promise<Backup> {
    await this.#node.flush();
    const rows: StateRow[] = [];
    for await (const row of eachRow(this.#stores.state, { gte: "", lt: "\x7f" })) rows.push(row);
    return { cluster: this, position: this.#node.end, time: this.#node.time, rows };
  }
}

export function configurationOf(clusterId: string): Configuration {
  return { clusterId, members: [{ id: 1, kind: "voter", storeId: new Directory().storeId, address: ADDRESS }] };
}

type BackupContent = Omit<Backup, "cluster"> & { readonly cluster: { readonly id: string } };

function fileOf({ cluster: { id }, position, time, rows }: BackupContent): AsyncGenerator<Uint8Array> {
  const source = { clusterId: id, configuration: configurationOf(id), nodeId: 1, version: "test", level: NEWEST_LEVEL };
  const encoder = new SnapshotEncoder();
  const header = encoder.header({ ...source, position, currentTerm: position.term, time });
  return snapshotFile([header, encoder.rows(rows), encoder.end()]);
}

export function partsOf(backup: BackupContent): AsyncGenerator<SnapshotPart> {
  return readSnapshotFile(fileOf(backup));
}

async function load(backup: Backup): Promise<Stores> {
  const stores = new Directory().open();
  await loadState(stores.state, { parts: partsOf(backup) });
  return stores;
}

async function readData(backup: Backup, after: RestorePoint): Promise<ReplacedData> {
  const { state } = await load(backup);
  return {
    folder: "data",
    reaches: await readReaches(state),
    issued: await readReachesAfter(state, { after, last: backup.position.index }),
    skipping: await readSkipping(state),
  };
}

function pointOf({ time, position }: Backup): { readonly time: number; readonly index: number } {
  return { time, index: position.index };
}

/** @param ends where each of the archive's clusters ends, oldest first */
export async function archiveOf(ends: readonly Backup[]): Promise<Archive> {
  const target = memoryTarget(new Map(), async (call) => call());
  for (const end of ends) {
    const { state } = await load(end);
    const { cluster, position, time } = end;
    const block = blockIdUpTo(state, position.index);
    if (block === undefined) throw new Error("an archive needs a journal");
    const restore = new SequenceMachine(state).tables.restore();
    const { clusters } = await readCatalog(target);
    await markLineage(target, { clusterId: cluster.id, restore, appliedIndex: position.index, state }, clusters);
    await target.write(nameFull(cluster.id, 1, { index: position.index, takenAt: time, block }).key, fileOf(end));
  }
  return { target, catalog: await readCatalog(target) };
}

/** Reads what an archive with these ends knows after a backup. */
export async function readArchive(ends: readonly Backup[], backup: Backup): Promise<LaterHistory | undefined> {
  const loaded = { ...(await load(backup)), clusterIds: [backup.cluster.id], point: pointOf(backup) };
  return readLater(loaded, {
    backupTo: await archiveOf(ends),
    inScratch: (run) => run(new Directory().open().state),
    notice: () => undefined,
  });
}

interface Options {
  readonly clusterId: string;
  readonly safetyDistance: number;
  readonly now: number;
  readonly later?: LaterHistory | undefined;
}

export async function restoreBackup(backup: Backup, options: Options, replaced?: Backup) {
  const readReplaced = async (after: RestorePoint) => (replaced === undefined ? [] : [await readData(replaced, after)]);
  const stores = new Directory().open();
  const { end } = await restoreStores(stores, partsOf(backup), {
    ...options,
    nodeId: 1,
    address: ADDRESS,
    readReplaced,
  });
  return new MemoryCluster(options.clusterId, stores, end);
}

/** Recovers from a node that has installed this state, and received nothing since. */
export async function recoverSurvivor(backup: Backup, options: Options): Promise<MemoryCluster> {
  const directory = new Directory();
  const installing = directory.open();
  const { position, configuration } = await loadState(installing.state, { parts: partsOf(backup) });
  const base = { position, configuration, keepsTail: false, stateGeneration: installing.state.generation };
  await writeLog(installing.log, { hardState: { term: position.term, votedFor: 1 }, base, entries: [] });
  await close(installing);
  const stores = directory.open();
  const { end } = await recoverNewCluster(stores, { ...options, nodeId: 1, address: ADDRESS }, directory.planKeeper());
  return new MemoryCluster(options.clusterId, stores, end);
}
