import { ChoiceNeeded } from "../../../../src/lib/recovery-errors.js";
import type { DataFolders } from "../../../../src/raft/offline/data-folders.js";
import type { Stores } from "../../../../src/raft/offline/stores.js";
import { snapshotFile } from "../../../../src/raft/storage/snapshot/file.js";
import type { Files, RecoveryPorts } from "../../../../src/server/recovery/ports.js";
import { Directory } from "../directory.js";
import type { Site } from "./cluster.js";
import type { Location } from "./location.js";

/** The machine on which the operator types a command: its archives, backup files and data folders, in memory. */
export class Shell implements RecoveryPorts {
  readonly backupTo: string;
  holdsLevel = false;
  readonly clock: RecoveryPorts["clock"];
  readonly locations = new Map<string, Location>();
  readonly backups = new Map<string, readonly Uint8Array[]>();
  readonly directories = new Map<string, Directory>();
  /** The stores that the last command filled or recovered. */
  written: Stores | undefined;
  readonly #site: Site;

  constructor(site: Site, backupTo: Location | undefined) {
    this.#site = site;
    this.clock = site.time;
    this.backupTo = backupTo?.name ?? "";
    if (backupTo !== undefined) this.locations.set(backupTo.name, backupTo);
  }

  /** No virtual time passes during a command. */
  readonly wait = async () => undefined;

  readonly newClusterId = () => this.#site.ids.id();

  readonly notice = (message: string) => this.#site.note(`    ${message}`);

  readonly openArchive = async (name: string) => get(this.locations, name).target(async (call) => call());

  readonly files: Files = {
    isFolder: async (path) => this.locations.has(path) || this.directories.has(path),
    absolute: (path) => path,
    areSame: async (one, other) => one === other,
    read: (path) => snapshotFile(get(this.backups, path)),
    newestBackup: (folder) => Promise.reject(new ChoiceNeeded(`${folder} contains no backups`)),
  };

  readonly folders: DataFolders = {
    requireUnused: async () => undefined,
    requireFillable: async () => undefined,
    replacedDataIn: () => undefined,
    inspect: async (dataDir, run) => {
      const directory = get(this.directories, dataDir);
      return run(open(directory.copy()), directory.nodeId);
    },
    fill: async ({ dataDir, nodeId }, run) => {
      const directory = new Directory(this.#site.ids.id(), nodeId);
      const result = await this.#write(directory, run);
      this.directories.set(dataDir, directory);
      return result;
    },
    replace: async (folder, _others, run) => ({ result: await this.folders.fill(folder, run), moved: [] }),
    inScratch: (run) => this.#write(new Directory(), run),
    openToRecover: ({ dataDir }, run) => {
      const directory = get(this.directories, dataDir);
      return this.#write(directory, (stores) => run(stores, directory.planKeeper()));
    },
  };

  async #write<Result>(directory: Directory, run: (stores: Stores) => Promise<Result>): Promise<Result> {
    const stores = open(directory);
    const result = await run(stores);
    this.written = stores;
    return result;
  }
}

/** Opens the stores so that disk operations complete as microtasks, and no virtual time has to pass for them. */
export function open(directory: Directory): Stores {
  return directory.open(queueMicrotask);
}

function get<Value>(values: ReadonlyMap<string, Value>, path: string): Value {
  const value = values.get(path);
  if (value === undefined) throw new Error(`${path} doesn't exist`);
  return value;
}
