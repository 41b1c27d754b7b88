import { type ArchivedReplica, Archiver } from "../../../../src/node/archive/archiver.js";
import type { ArchiveTarget } from "../../../../src/node/archive/layout.js";
import { OfflineNode } from "../../../../src/node/recovery/offline-node.js";
import { endOf, rowsOf } from "../../../../src/node/recovery/stores.js";
import type { Configuration } from "../../../../src/raft/core/types.js";
import type { Closure } from "../../../../src/raft/replica/requests/gate.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { readHeader } from "../../../../src/raft/state-machine/header.js";
import { SnapshotEncoder } from "../../../../src/raft/storage/snapshot/stream.js";
import type { Command } from "../../../../src/sequence/command.js";
import type { CommandResult } from "../../../../src/sequence/result.js";
import { DAY_MS } from "../../../sequence/world.js";
import type { Random } from "../../../simulation/engine/random.js";
import { Directory, type OpenStores } from "../../recovery/directory.js";
import { NO_PEERS } from "../scripted-node.js";
import { type Block, type Exception, type Facts, isHidden, protects } from "./blocks.js";
import type { Folder, Location } from "./location.js";
import { type Oracle, Violation } from "./oracle.js";
import type { Time } from "./time.js";

export const ADDRESS = "here:7070";
/** The manual: a starting node with data retries errors for this long. */
const RETRIES_MS = 10_000;

/** What all machines share. */
export interface Site {
  readonly time: Time;
  readonly oracle: Oracle;
  readonly ids: Random;
  readonly note: (line: string) => void;
  /** Ends the history after the current step. */
  readonly fail: (violation: Violation) => void;
}

/** A data folder, and the newest block in it. */
export class Disk {
  readonly directory: Directory;
  tip: Block | undefined;
  /** This data has continued these archives without some draws, for a reason that the manual lists. */
  readonly overlooked: { readonly folder: Folder; readonly draw: Block; readonly exception: Exception }[] = [];

  constructor(directory = new Directory()) {
    this.directory = directory;
  }

  /** Without timers, so that one drain of the microtasks ends all work. */
  open(): OpenStores {
    return this.directory.open(queueMicrotask);
  }

  copy(): Disk {
    const copy = new Disk(this.directory.copy());
    copy.tip = this.tip;
    copy.overlooked.push(...this.overlooked);
    return copy;
  }
}

export interface Settings {
  readonly name: string;
  readonly backupTo: Location | undefined;
  readonly keepDays: number;
  /** It is production. */
  readonly counts: boolean;
}

/** One process of a one-node cluster, with the real archiver. It leads at once, and applies each command as it comes. */
export class Node {
  readonly disk: Disk;
  readonly settings: Settings;
  readonly #site: Site;
  readonly #stores: OpenStores;
  readonly #offline: OfflineNode;
  readonly #archiver: Archiver | undefined;
  readonly #startedAt: number;
  #configuration: Configuration | undefined;
  #closure: Closure | undefined;
  /** The draws that this process couldn't learn of from the archive before it opened. */
  #unwitnessed: ReadonlyMap<Block, Exception> | undefined;
  #isDead = false;

  private constructor(site: Site, disk: Disk, settings: Settings) {
    this.#site = site;
    this.disk = disk;
    this.settings = settings;
    this.#startedAt = site.time.monotonic();
    this.#stores = disk.open();
    const end = endOf(this.#stores.log.recovery);
    this.#offline = new OfflineNode(this.#stores, { nodeId: 1, nonce: site.ids.id(), end });
    this.#archiver = settings.backupTo && this.#createArchiver(settings.backupTo);
  }

  static async start(site: Site, disk: Disk, settings: Settings): Promise<Node> {
    const node = new Node(site, disk, settings);
    if (disk.tip !== undefined) {
      await node.#offline.applyLog();
      await node.#offline.checkpoint();
      await node.#lead(readHeader(node.#stores.state).configuration);
    }
    node.#archiver?.start(node.#replica());
    return node;
  }

  get clusterId(): string {
    return this.#configuration?.clusterId ?? "";
  }

  get tables() {
    return this.#offline.machine.tables;
  }

  /** What its status says about the archive; "" if all is well. */
  get problem(): string {
    return this.#archiver?.status().problem ?? "";
  }

  /** Why it issues no numbers; "" if it does. An empty node creates a cluster as soon as it may. */
  async obstacle(): Promise<string> {
    if (this.#configuration === undefined) {
      const veto = this.#archiver?.bootstrapVeto() ?? "";
      if (veto !== "") return veto;
      await this.#createCluster();
    }
    return this.#closure?.reason ?? "";
  }

  /** @param factsOf what the result means to the oracle */
  async run(command: Command, factsOf: (result: CommandResult) => Facts): Promise<CommandResult> {
    const [result] = await this.#offline.run([command], this.#site.time.wall());
    if (result === undefined) throw new Error("a command must have a result");
    this.#site.oracle.issue(this.#record(factsOf(result)), (draw) => this.#ignorance(draw));
    return result;
  }

  /** The chunks of a backup. */
  async snapshot(): Promise<Uint8Array[]> {
    const configuration = this.#configuration;
    if (configuration === undefined) throw new Error("an empty node has no backup");
    await this.#offline.checkpoint();
    const encoder = new SnapshotEncoder();
    const position = this.#offline.end;
    const source = { clusterId: this.clusterId, configuration, nodeId: 1, version: "test", level: NEWEST_LEVEL };
    const chunks = [encoder.header({ ...source, position, currentTerm: position.term, time: this.#site.time.wall() })];
    for await (const rows of rowsOf(this.#stores.state, { gte: "", lt: "\x7f" })) chunks.push(encoder.rows(rows));
    return [...chunks, encoder.end()];
  }

  async stop(how: "SIGTERM" | "SIGKILL"): Promise<void> {
    let isStopping = how === "SIGTERM" && this.#archiver !== undefined;
    if (isStopping) {
      void this.#archiver?.stop().then(() => {
        isStopping = false;
      });
    }
    do await this.#site.time.pass(isStopping ? 100 : 0);
    while (isStopping);
    this.#isDead = true;
    this.disk.directory.crash("durable");
  }

  async #createCluster(): Promise<void> {
    const { log } = this.#stores;
    const members = [{ id: 1, kind: "voter", storeId: log.storeId, address: ADDRESS } as const];
    await new Promise((resolve) => log.bootstrap({ clusterId: "", members }, resolve));
    await this.#lead({ clusterId: this.#site.ids.id(), members });
  }

  async #lead(configuration: Configuration | undefined): Promise<void> {
    if (configuration === undefined) throw new Error("data must belong to a cluster");
    await this.#offline.lead(configuration, this.#offline.end.term + 1);
    // Registers the session, as a node does even while it waits.
    await this.#offline.run([], this.#site.time.wall());
    await this.#offline.raiseLevel();
    this.#configuration = configuration;
    this.#record({});
  }

  #record(facts: Facts): Block {
    const by = { clusterId: this.clusterId, counts: this.settings.counts };
    this.disk.tip = this.#site.oracle.record(this.#stores.state, this.#offline.end.index, by, facts);
    return this.disk.tip;
  }

  #ignorance(draw: Block): Exception | undefined {
    if (this.#archiver === undefined) return "old data without BACKUP_TO";
    if (this.#unwitnessed !== undefined) return this.#unwitnessed.get(draw);
    const hasRetried = this.#site.time.monotonic() - this.#startedAt >= RETRIES_MS;
    return hasRetried ? "old data, and the archive can't be read" : undefined;
  }

  #witness(folder: Folder): ReadonlyMap<Block, Exception> {
    const { stored, inForce } = folder;
    const found = new Map<Block, Exception>();
    for (const draw of this.#site.oracle.draws.filter((draw) => !protects(this.disk.tip, draw))) {
      const tips = inForce.map(({ tip }) => tip).filter((tip) => protects(tip, draw));
      if (tips.length > 0) {
        if (tips.every((tip) => isHidden(draw, tip, this.disk.tip)))
          found.set(draw, "two clusters at once, hidden by a copy");
        continue;
      }
      const isGivenUp = stored.some(({ tip }) => protects(tip, draw));
      found.set(draw, isGivenUp ? "start-afresh" : "old data, and the archive lacks the draws");
    }
    for (const earlier of this.disk.overlooked)
      if (earlier.folder === folder) found.set(earlier.draw, earlier.exception);
    return found;
  }

  #createArchiver(location: Location): Archiver {
    const { time, note } = this.#site;
    const { tables } = this.#offline.machine;
    return new Archiver({
      nodeId: 1,
      target: this.#target(location),
      keepMs: this.settings.keepDays * DAY_MS,
      state: this.#stores.state,
      restore: () => tables.restore(),
      clock: time,
      timers: { after: (delayMs, callback) => time.after(delayMs, () => this.#isDead || callback()) },
      notice: (level, message) => level === "info" || note(`    ${this.settings.name} logs: ${message}`),
      // A waiting node would otherwise tick 40 times a second.
      limits: { gateIntervalMs: 500 },
    });
  }

  #target(location: Location): ArchiveTarget {
    const { time, fail } = this.#site;
    const target = location.target(async (call) => {
      if (location.latencyMs > 0) await new Promise<void>((resolve) => time.after(location.latencyMs, resolve));
      if (this.#isDead) await new Promise(() => undefined);
      if (time.monotonic() < location.downUntilMs) throw new Error("503 Service Unavailable");
      return call();
    });
    return {
      ...target,
      list: async (folder) => {
        const listing = await target.list(folder);
        // A node that has agreed with the archive need not stop for another cluster, so only its start counts.
        if (this.#unwitnessed === undefined || this.#closure !== undefined || this.clusterId === "")
          this.#unwitnessed = this.#witness(location.folder);
        return listing;
      },
      write: async (key, bytes) => {
        await target.write(key, bytes);
        const { folder } = location;
        for (const [draw, exception] of this.#unwitnessed ?? []) {
          if (this.disk.overlooked.some((other) => other.folder === folder && other.draw === draw)) continue;
          this.disk.overlooked.push({ folder, draw, exception });
        }
      },
      remove: (folder, names) => {
        if (!folder.startsWith(this.clusterId)) {
          fail(new Violation(`${this.clusterId} deletes another cluster's ${folder}/${names[0]}`));
        }
        return target.remove(folder, names);
      },
    };
  }

  #replica(): ArchivedReplica {
    const { log } = this.#stores;
    const offline = this.#offline;
    const clusterId = () => this.clusterId;
    const baseIndex = log.recovery.base.index;
    return {
      get clusterId() {
        return clusterId();
      },
      get appliedIndex() {
        return offline.end.index;
      },
      get isLeader() {
        return clusterId() !== "";
      },
      get core() {
        return { term: offline.end.term, lastIndex: offline.end.index, baseIndex } as ArchivedReplica["core"];
      },
      isDistrusted: false,
      alarm: NO_PEERS,
      appliedEntries: (first, last) =>
        first <= baseIndex || first > offline.end.index ? [] : log.read(first, Math.min(last, offline.end.index)),
      openSnapshot: (done) =>
        void this.snapshot().then((chunks) =>
          done({ source: { next: (give) => give(undefined, chunks.shift()), close: () => undefined } }),
        ),
      setGate: (_cause, closure) => {
        this.#closure = closure;
      },
    };
  }
}
