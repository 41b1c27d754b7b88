import type { Configuration } from "../../../../src/raft/core/types.js";
import type { Stores } from "../../../../src/raft/offline/stores.js";
import type { Closure } from "../../../../src/raft/replica/requests/gate.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { readHeader } from "../../../../src/raft/state-machine/header.js";
import { scanRows } from "../../../../src/raft/state-machine/row-scan.js";
import { SnapshotEncoder } from "../../../../src/raft/storage/snapshot/stream.js";
import type { Command } from "../../../../src/sequence/command.js";
import { SequenceQueries } from "../../../../src/sequence/machine/queries/queries.js";
import type { Query } from "../../../../src/sequence/public/queries.js";
import type { CommandResult } from "../../../../src/sequence/result.js";
import type { ArchivedReplica } from "../../../../src/server/recovery/archive/archiver.js";
import { OfflineNode } from "../../../../src/server/recovery/rebuild/offline-node.js";
import { NO_PEERS } from "../archive/scripted-node.js";
import type { Block, Facts } from "./blocks.js";
import { addressOf, type Cluster, type Disks, type Settings, type Site } from "./cluster.js";
import { open } from "./shell.js";
import { WatchedArchiver } from "./watched-archiver.js";

/** A cluster of one node, with the real archiver but no replica. It leads at once, and applies each command as it comes. */
export class SingleNode implements Cluster {
  readonly disks: Disks;
  readonly settings: Settings;
  readonly isPartlyClosed = false;
  readonly #site: Site;
  readonly #stores: Stores;
  readonly #offline: OfflineNode;
  readonly #archive: WatchedArchiver;
  #configuration: Configuration | undefined;
  #closure: Closure | undefined;

  private constructor(site: Site, disks: Disks, settings: Settings) {
    this.#site = site;
    this.disks = disks;
    this.settings = settings;
    this.#stores = open(disks.of(1, site.ids));
    this.#offline = new OfflineNode(this.#stores, { nodeId: 1, nonce: site.ids.id() });
    this.#archive = new WatchedArchiver(site, {
      name: settings.name,
      cluster: this,
      nodeId: 1,
      state: this.#stores.state,
      restore: () => this.tables.restore(),
      hasResumed: () => this.#offline.machine.hasResumed,
      clock: site.time,
      timers: site.time,
      clusterId: () => this.clusterId,
      isClosed: () => this.#closure !== undefined,
    });
  }

  static async start(site: Site, disks: Disks, settings: Settings): Promise<SingleNode> {
    const node = new SingleNode(site, disks, settings);
    if (disks.tip !== undefined) {
      await node.#offline.applyLog();
      await node.#offline.flush();
      await node.#lead(readHeader(node.#stores.state).configuration);
    }
    node.#archive.archiver?.start(node.#replica());
    return node;
  }

  get clusterId(): string {
    return this.#configuration?.clusterId ?? "";
  }

  get tables() {
    return this.#offline.machine.tables;
  }

  get problem(): string {
    return this.#archive.archiver?.status().problem ?? "";
  }

  async obstacle(): Promise<string> {
    if (this.#configuration === undefined) {
      const veto = this.#archive.archiver?.bootstrapVeto() ?? "";
      if (veto !== "") return veto;
      await this.#createCluster();
    }
    return this.#closure?.reason ?? "";
  }

  async run(command: Command, factsOf: (result: CommandResult) => Facts): Promise<CommandResult> {
    const [result] = await this.#offline.run([command], this.#site.time.wall());
    if (result === undefined) throw new Error("a command must have a result");
    this.#site.oracle.issue(this.#record(factsOf(result)), (draw) => this.#archive.ignorance(draw));
    return result;
  }

  query<Fields, Answer>(query: Query<Fields, Answer>, fields: NoInfer<Fields>): Promise<Awaited<Answer>> {
    const { machine, end } = this.#offline;
    const host = { pause: () => Promise.resolve(), appliedIndex: () => end.index, setBackMs: () => 0 };
    return new SequenceQueries(this.#stores.state, machine, host).run(
      query,
      fields,
      this.#site.time.wall(),
      NEWEST_LEVEL,
    );
  }

  async snapshot(): Promise<Uint8Array[]> {
    const configuration = this.#configuration;
    if (configuration === undefined) throw new Error("an empty node has no backup");
    await this.#offline.flush();
    const encoder = new SnapshotEncoder();
    const position = this.#offline.end;
    const source = { clusterId: this.clusterId, configuration, nodeId: 1, version: "test", level: NEWEST_LEVEL };
    const chunks = [encoder.header({ ...source, position, currentTerm: position.term, time: this.#site.time.wall() })];
    chunks.push(encoder.rows(await scanRows(this.#stores.state, { gte: "", lt: "\x7f", limit: 1e9 })));
    return [...chunks, encoder.end()];
  }

  async stop(how: "SIGTERM" | "SIGKILL"): Promise<void> {
    await this.#site.time.finish(Promise.resolve(how === "SIGTERM" ? this.#archive.archiver?.stop() : undefined));
    this.#archive.kill();
    this.disks.of(1, this.#site.ids).crash("durable");
  }

  async #createCluster(): Promise<void> {
    const { log } = this.#stores;
    const members = [{ id: 1, kind: "voter", storeId: log.storeId, address: addressOf(1) } as const];
    await new Promise((resolve) => log.bootstrap({ clusterId: "", members }, resolve));
    await this.#lead({ clusterId: this.#site.ids.id(), members });
  }

  async #lead(configuration: Configuration | undefined): Promise<void> {
    if (configuration === undefined) throw new Error("data must belong to a cluster");
    const { clusterId, members } = configuration;
    await this.#offline.lead({ clusterId, address: members[0]?.address ?? "", term: this.#offline.end.term + 1 });
    // An empty batch registers the node's session. A real node writes that entry even while it refuses to serve.
    await this.#offline.run([], this.#site.time.wall());
    await this.#offline.raiseLevel();
    this.#configuration = configuration;
    this.#record({});
  }

  #record(facts: Facts): Block {
    const by = { clusterId: this.clusterId, counts: this.settings.counts };
    this.disks.tip = this.#site.oracle.record(this.#stores.state, this.#offline.end.index, by, facts);
    return this.disks.tip;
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
