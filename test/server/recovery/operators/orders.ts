import { ArchiveFailure, ChoiceNeeded, RecoveryRefused } from "../../../../src/lib/recovery-errors.js";
import type { Stores } from "../../../../src/raft/offline/stores.js";
import { startAfresh } from "../../../../src/server/recovery/archives.js";
import type { NewClusterReport, StartCommands } from "../../../../src/server/recovery/new-cluster.js";
import { OfflineNode } from "../../../../src/server/recovery/rebuild/offline-node.js";
import type { SourceOptions } from "../../../../src/server/recovery/rebuild/sources.js";
import { recover } from "../../../../src/server/recovery/recover.js";
import { previewRestore, restore } from "../../../../src/server/recovery/restore.js";
import type { Directory } from "../directory.js";
import type { Block, Restored } from "./blocks.js";
import { addressOf, Disks, type Site } from "./cluster.js";
import type { Location } from "./location.js";
import { type Given, requireDocuments, requireTime } from "./oracle.js";
import { open, Shell } from "./shell.js";

// Runs the real `folio restore`, `recover` and `start-afresh` for the simulated operator, and tells the oracle which
// data each could read.

export type Source =
  | ({
      readonly kind: "archive";
      readonly location: Location;
      /** The entry whose timestamp the operator passed as --until. */
      readonly wanted?: Block;
    } & SourceOptions)
  | { readonly kind: "file"; readonly name: string; readonly chunks: readonly Uint8Array[] }
  | { readonly kind: "survivor"; readonly name: string; readonly disks: Disks };

export interface Order {
  readonly source: Source;
  /** BACKUP_TO in the shell. */
  readonly shell: Location | undefined;
  readonly replace: Disks | undefined;
  /** Chooses the safety distance. `base` is the last block of the restored data, which a dry run shows the operator. */
  readonly distance: (base: Block, given: Given) => number | "auto";
  readonly counts: boolean;
}

export interface Rebuilt {
  readonly kind: "done";
  readonly disks: Disks;
  readonly base: Block;
  readonly commands: StartCommands;
}

export type Outcome = Rebuilt | { readonly kind: "refused"; readonly message: string };

export async function giveUp(site: Site, location: Location, keep: string | undefined): Promise<void> {
  site.note(`  start-afresh ${location.name}${keep === undefined ? "" : ` --keep ${keep}`}`);
  await startAfresh(new Shell(site, location), { location: undefined, keep }, undefined);
  location.folder.giveUp(keep);
}

/** `folio restore`, or `folio recover` for a survivor. */
export async function rebuild(site: Site, order: Order): Promise<Outcome> {
  site.note(`  ${describe(order)}`);
  const shell = new Shell(site, order.shell);
  try {
    const { source } = order;
    return await (source.kind === "survivor"
      ? recoverFrom(site, shell, source.disks, order)
      : restoreFrom(site, shell, source, order));
  } catch (error) {
    if (error instanceof Error) site.note(`    ${error.message}`);
    const isRefusal =
      error instanceof ChoiceNeeded || error instanceof RecoveryRefused || error instanceof ArchiveFailure;
    if (isRefusal) return { kind: "refused", message: error.message };
    throw error;
  }
}

function describe({ source, shell, replace }: Order): string {
  const { until, untilEntry, cluster } = source.kind === "archive" ? source : ({} as SourceOptions);
  const words = [
    shell && `BACKUP_TO=${shell.name}`,
    source.kind === "survivor" ? "recover" : "restore",
    source.kind === "archive" ? source.location.name : source.name,
    cluster && `--cluster ${cluster}`,
    until && `--until ${new Date(until).toISOString()}`,
    untilEntry && `--until-entry ${untilEntry}`,
    replace && "--replace",
  ];
  return words.filter(Boolean).join(" ");
}

async function restoreFrom(site: Site, shell: Shell, source: Exclude<Source, { kind: "survivor" }>, order: Order) {
  const { oracle } = site;
  const location = source.kind === "archive" ? source.location : undefined;
  if (source.kind === "archive") shell.locations.set(source.location.name, source.location);
  else shell.backups.set(source.name, source.chunks);
  const what = source.kind === "archive" ? { ...source, source: source.location.name } : { source: source.name };
  const { facts } = await previewRestore(shell, { ...what, safetyDistance: "auto" });
  const base = oracle.find(writtenBy(shell).state, "newest_entry" in facts ? facts.newest_entry : 0);
  if (base === undefined) throw new Error("the restored data has no block that a cluster wrote");
  if (source.kind === "archive") {
    const { folder } = source.location;
    const { cluster, until, untilEntry, wanted } = source;
    if ([cluster, until, untilEntry].every((option) => option === undefined)) requireDocuments(folder, base);
    if (wanted !== undefined) requireTime(folder, base, wanted);
  }
  const { node, replaced } = await chooseFolders(site, shell, order.replace);
  const given = { source: location?.folder, shell: order.shell?.folder, replaced };
  const safetyDistance = order.distance(base, given);
  const report = await restore(shell, { ...what, ...node, safetyDistance });
  const distance = { slots: report.safetyDistance, isAuto: safetyDistance === "auto" };
  const restored = oracle.restored(base, given, distance);
  const done = `${distance.slots}${distance.isAuto ? " (auto)" : ""}`;
  return finish(site, shell, { report, dataDir: node.dataDir, base, restored, distance: done, counts: order.counts });
}

/** The operator restores on one node, and may name the other nodes' folders too. */
async function chooseFolders(site: Site, shell: Shell, old: Disks | undefined) {
  const all = [...(old?.directories.values() ?? [])];
  const own = all.length === 0 ? undefined : site.ids.pick(all);
  const { nodeId = 1 } = own ?? {};
  const first = { dataDir: "data", nodeId, address: addressOf(nodeId) };
  if (own === undefined) return { node: first, replaced: undefined };
  const others = site.ids.chance(0.5) ? all.filter((other) => other !== own) : [];
  shell.directories.set("data", own);
  for (const other of others) shell.directories.set(`data-${other.nodeId}`, other);
  const replace = others.map((other) => `data-${other.nodeId}`);
  const tips: (Block | undefined)[] = [];
  for (const directory of [own, ...others]) tips.push(await tipOf(site, directory));
  const replaced = tips.reduce((a, b) => ((b?.index ?? 0) > (a?.index ?? 0) ? b : a));
  // If the folder has data, omit --node-id and --address: the restore reads them from that data.
  return { node: { ...(tips[0] === undefined ? first : { dataDir: "data" }), replace }, replaced };
}

/** The newest block that a node would have after applying its whole log. */
async function tipOf({ oracle }: Site, directory: Directory): Promise<Block | undefined> {
  const stores = open(directory.copy());
  const node = new OfflineNode(stores, { nodeId: directory.nodeId, nonce: "" });
  await node.applyLog();
  return oracle.find(stores.state, node.end.index);
}

async function recoverFrom(site: Site, shell: Shell, image: Disks, order: Order): Promise<Outcome> {
  const survivor = site.ids.pick([...image.directories.values()]).copy();
  const base = await tipOf(site, survivor);
  if (base === undefined) return { kind: "refused", message: "the folder is empty" };
  shell.directories.set("data", survivor);
  const given = { source: undefined, shell: order.shell?.folder, replaced: undefined };
  const wanted = order.distance(base, given);
  // `folio recover` has no `auto`, so the operator picks a number.
  const slots = wanted === "auto" ? 100 : wanted;
  const options = { dataDir: "data", nodeId: survivor.nodeId, safetyDistance: slots };
  const report = await recover(shell, options, async () => undefined);
  const restored = site.oracle.restored(base, given, { slots, isAuto: false });
  return finish(site, shell, {
    report,
    dataDir: "data",
    base,
    restored,
    distance: String(slots),
    counts: order.counts,
  });
}

interface Result {
  readonly report: NewClusterReport;
  readonly dataDir: string;
  readonly base: Block;
  readonly restored: Restored;
  readonly distance: string;
  readonly counts: boolean;
}

function finish({ note, oracle }: Site, shell: Shell, result: Result): Rebuilt {
  const { report, dataDir, base, restored, distance, counts } = result;
  const { cluster_id: clusterId, index } = report.cluster;
  const directory = shell.directories.get(dataDir) as Directory;
  const disks = new Disks();
  disks.directories.set(directory.nodeId, directory);
  disks.tip = oracle.record(writtenBy(shell).state, index, { clusterId, counts }, { restored });
  directory.crash("durable");
  note(`    cluster ${clusterId} from entry ${base.index} of ${base.clusterId}, with distance ${distance}`);
  return { kind: "done", disks, base, commands: report.commands };
}

function writtenBy({ written }: Shell): Stores {
  if (written === undefined) throw new Error("the command wrote no stores");
  return written;
}
