import { type Archive, planRetirement, retire } from "../../../../src/node/archive/histories.js";
import { ArchiveDamaged, readCatalog } from "../../../../src/node/archive/layout.js";
import { clustersIn, recoverNewCluster } from "../../../../src/node/recovery/force-new-cluster.js";
import { survey } from "../../../../src/node/recovery/inspect.js";
import {
  type ReplacedData,
  type RestorePoint,
  readReaches,
  readSkipping,
} from "../../../../src/node/recovery/issued.js";
import { readLater } from "../../../../src/node/recovery/later-history.js";
import { OfflineNode } from "../../../../src/node/recovery/offline-node.js";
import { type LoadedState, loadState, type RestoreSource, restore } from "../../../../src/node/recovery/restore.js";
import {
  type ChosenHistory,
  chooseHistory,
  isBroken,
  loadHistory,
  type SourceOptions,
} from "../../../../src/node/recovery/sources.js";
import { ChoiceNeeded, endOf, RecoveryRefused } from "../../../../src/node/recovery/stores.js";
import { readSnapshotFile, snapshotFile } from "../../../../src/raft/storage/snapshot/file.js";
import type { Block } from "./blocks.js";
import type { Location } from "./location.js";
import { ADDRESS, Disk, type Site } from "./node.js";
import { type Given, requireDocuments } from "./oracle.js";

// The commands of cli/backup, on disks and archives in memory.

export type Source =
  | ({ readonly kind: "archive"; readonly location: Location } & SourceOptions)
  | { readonly kind: "file"; readonly name: string; readonly chunks: readonly Uint8Array[] }
  | { readonly kind: "survivor"; readonly name: string; readonly disk: Disk };

export interface Order {
  readonly source: Source;
  /** BACKUP_TO in the shell. */
  readonly shell: Location | undefined;
  readonly replace: Disk | undefined;
  /** The operator sees from a dry run where the restored data ends. */
  readonly distance: (base: Block, given: Given) => number | "auto";
  readonly counts: boolean;
}

export type Outcome =
  | { readonly kind: "done"; readonly disk: Disk; readonly base: Block }
  /** It prints the --until that ends before the damage. */
  | { readonly kind: "damaged"; readonly message: string; readonly until: number }
  | { readonly kind: "refused"; readonly message: string };

async function open(location: Location): Promise<Archive> {
  const target = location.target(async (call) => call());
  return { target, catalog: await readCatalog(target) };
}

export async function startAfresh(location: Location, keep: string | undefined): Promise<void> {
  const { target, catalog } = await open(location);
  await retire(target, planRetirement(catalog, keep));
  location.folder.giveUp(keep);
}

/** `folio restore`, or `folio recover` for a survivor. */
export async function rebuild(site: Site, order: Order): Promise<Outcome> {
  site.note(`  ${describe(order)}`);
  try {
    const { source } = order;
    return await (source.kind === "survivor"
      ? recover(site, source.disk.copy(), order)
      : restoreFrom(site, source, order));
  } catch (error) {
    if (error instanceof Error) site.note(`    ${error.message}`);
    if (isBroken(error)) return { kind: "damaged", message: error.message, until: error.intactUntil };
    const isRefusal =
      error instanceof ChoiceNeeded || error instanceof RecoveryRefused || error instanceof ArchiveDamaged;
    if (isRefusal) return { kind: "refused", message: error.message };
    throw error;
  }
}

function describe({ source, shell, replace }: Order): string {
  const { until, cluster } = source.kind === "archive" ? source : ({} as SourceOptions);
  const words = [
    shell && `BACKUP_TO=${shell.name}`,
    source.kind === "survivor" ? "recover" : "restore",
    source.kind === "archive" ? source.location.name : source.name,
    cluster && `--cluster ${cluster}`,
    until && `--until ${new Date(until).toISOString()}`,
    replace && "--replace",
  ];
  return words.filter(Boolean).join(" ");
}

function laterFor(site: Site, source: ChosenHistory | undefined, backupTo: Archive | undefined) {
  const notice = (message: string) => site.note(`    ${message}`);
  return (loaded: LoadedState) =>
    readLater(loaded, { source, backupTo, notice, inScratch: (run) => run(new Disk().open().state) });
}

async function restoreFrom(site: Site, source: Exclude<Source, { kind: "survivor" }>, order: Order): Promise<Outcome> {
  const { oracle, time, ids } = site;
  const location = source.kind === "archive" ? source.location : undefined;
  const chosen = source.kind === "archive" ? chooseHistory(await open(source.location), source) : undefined;
  const load = <Result>(run: (from: RestoreSource) => Promise<Result>) =>
    chosen === undefined
      ? run({ parts: readSnapshotFile(snapshotFile(source.kind === "file" ? source.chunks : [])) })
      : loadHistory(chosen, () => undefined, run);
  const trial = await load(async (from) => {
    const { state } = new Disk().open();
    const loaded = await loadState(state, from);
    return { ...loaded, base: oracle.find(state, loaded.position.index) };
  });
  const { base } = trial;
  if (base === undefined) throw new Error("the restored data has no block that a cluster wrote");
  if (source.kind === "archive" && source.cluster === undefined && source.until === undefined) {
    requireDocuments(source.location.folder, base);
  }
  const shell = order.shell === undefined || order.shell === location ? undefined : await open(order.shell);
  const given = { source: location?.folder, shell: order.shell?.folder, replaced: order.replace?.tip };
  const safetyDistance = order.distance(base, given);
  const cluster = { nodeId: 1, address: ADDRESS, clusterId: ids.id(), now: time.wall(), safetyDistance };
  const knowledge = {
    readReplaced: async (after: RestorePoint) =>
      order.replace?.tip === undefined ? [] : [await readReplaced(order.replace, after)],
    readLater: laterFor(site, chosen, shell),
  };
  return load(async ({ parts, log }) => {
    const disk = new Disk();
    const stores = disk.open();
    const report = await restore(stores, parts, { ...cluster, ...knowledge, log });
    const restored = oracle.restored(base, given, { slots: report.safetyDistance, isAuto: safetyDistance === "auto" });
    disk.tip = oracle.record(stores.state, report.end.index, { ...cluster, counts: order.counts }, { restored });
    return finish(site, disk, base, `${report.safetyDistance}${safetyDistance === "auto" ? " (auto)" : ""}`);
  });
}

async function recover(site: Site, disk: Disk, order: Order): Promise<Outcome> {
  const { oracle, time, ids } = site;
  const base = disk.tip;
  if (base === undefined) return { kind: "refused", message: "the folder is empty" };
  const stores = disk.open();
  const { newestTime, logEnd } = survey(stores, 1);
  const read = laterFor(site, undefined, order.shell && (await open(order.shell)));
  const point = { time: newestTime, index: logEnd.index };
  const later = await read({ state: stores.state, clusterIds: clustersIn(stores), point });
  const given = { source: undefined, shell: order.shell?.folder, replaced: undefined };
  const wanted = order.distance(base, given);
  // `folio recover` proposes no distance.
  const safetyDistance = wanted === "auto" ? 100 : wanted;
  const cluster = { nodeId: 1, address: ADDRESS, clusterId: ids.id(), now: time.wall(), safetyDistance };
  const { end } = await recoverNewCluster(stores, { ...cluster, later }, disk.directory.planKeeper());
  const restored = oracle.restored(base, given, { slots: safetyDistance, isAuto: false });
  disk.tip = oracle.record(stores.state, end.index, { ...cluster, counts: order.counts }, { restored });
  disk.overlooked.length = 0;
  return finish(site, disk, base, String(safetyDistance));
}

function finish({ note }: Site, disk: Disk, base: Block, distance: string): Outcome {
  disk.directory.crash("durable");
  note(`    cluster ${disk.tip?.clusterId} from entry ${base.index} of ${base.clusterId}, with distance ${distance}`);
  return { kind: "done", disk, base };
}

async function readReplaced(disk: Disk, after: RestorePoint): Promise<ReplacedData> {
  const stores = disk.copy().open();
  const node = new OfflineNode(stores, { nodeId: 1, nonce: "", end: endOf(stores.log.recovery) });
  await node.applyLog();
  await node.checkpoint();
  return {
    folder: "the data folder",
    reaches: await readReaches(stores.state),
    issued: await readReaches(stores.state, { after, last: node.end.index }),
    skipping: await readSkipping(stores.state),
  };
}
