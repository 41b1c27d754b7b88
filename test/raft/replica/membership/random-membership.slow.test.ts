import t from "tap";
import type { ChangeMembersRequest } from "../../../../src/raft/transport/transport.js";
import { Load } from "../harness/load.js";
import { VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

// Random histories: members join, leave, crash and are wiped, logs are compacted, and transfers break. Every answered
// command must appear in the log exactly once, at the position that it reported, and the cluster must recover.

const IDS_MAX = 6;

/** One random history of a three-node cluster. */
class Life {
  readonly cluster: VirtualCluster;
  readonly load: Load;
  readonly #asked: { reply: unknown }[] = [];

  constructor(seed: number) {
    this.cluster = new VirtualCluster(3, seed);
    const log = { logEntriesMax: 40, logTailEntries: 5, rowsDigestIntervalEntries: 64 };
    // On even seeds, the state is so large that a snapshot transfer takes about a second.
    const isLarge = seed % 2 === 0;
    this.cluster.options = { ...log, snapshotBytesPerSecond: isLarge ? 2_000_000 : 32_000_000 };
    this.load = new Load(this.cluster, { lineBytes: isLarge ? 2000 : 0 });
    this.cluster.network.loses = () => this.below(40) === 0;
  }

  below(limit: number): number {
    return this.cluster.random.integer(0, limit - 1);
  }

  any<Value>(values: readonly Value[]): Value | undefined {
    return values[this.below(values.length)];
  }

  get live(): VirtualNode[] {
    return this.cluster.nodes.filter((node) => node.replica !== undefined);
  }

  get down(): VirtualNode[] {
    return this.cluster.nodes.filter((node) => node.replica === undefined);
  }

  get members(): readonly { id: number; kind: string; storeId: string }[] {
    const cores = this.live.flatMap((node) => node.replica?.core ?? []);
    const newest = cores.sort((a, b) => b.commitIndex - a.commitIndex)[0];
    return newest?.configuration.members ?? [];
  }

  isMember(node: VirtualNode): boolean {
    return this.members.some(({ id, storeId }) => id === node.id && storeId === node.storeId);
  }

  // Takes one random action. Of 24 choices, 11 are faults, restarts or membership changes, and the rest propose
  // commands.
  async step(): Promise<void> {
    const choice = this.below(24);
    const node = this.any(this.cluster.nodes);
    if (node === undefined) return;
    const voters = this.members.filter(({ kind }) => kind === "voter");
    const downVoters = voters.filter(({ id }) => this.cluster.node(id).replica === undefined).length;
    if (choice === 0 && node.replica !== undefined) {
      // Never crash a voter that the majority needs.
      const mayDie = !voters.some(({ id }) => id === node.id) || downVoters * 2 + 2 < voters.length;
      if (mayDie) await node.crash(this.below(2) === 0 ? "durable" : "lost");
    } else if (choice < 3) await this.any(this.down)?.start();
    else if (choice === 3) await this.join();
    else if (choice === 4 && !this.isMember(node)) await this.replace(node);
    else if (choice < 7) this.ask({ kind: "promote", nodeId: node.id });
    else if (choice === 7 && this.members.length > 3) this.ask({ kind: "remove", nodeId: node.id });
    else if (choice === 8) this.ask({ kind: "transfer", nodeId: this.below(2) === 0 ? node.id : undefined });
    else if (choice === 9) await this.partition(node);
    else if (choice === 10 && node.replica !== undefined) {
      this.ask({ kind: "add", nodeId: node.id, storeId: node.storeId, address: node.address });
    } else if (this.live.length > 0) this.load.run(this.live, 1 + this.below(30), this.below(20));
  }

  /** An empty node asks to join. */
  async join(): Promise<void> {
    if (this.cluster.nodes.length >= IDS_MAX) return;
    const node = this.cluster.joiner(this.cluster.nodes.length + 1);
    await node.start();
    this.ask({ kind: "add", nodeId: node.id, storeId: node.storeId, address: node.address });
  }

  /** Wipes a node that isn't a member. */
  async replace(node: VirtualNode): Promise<void> {
    await node.crash();
    node.wipe();
    await node.start();
  }

  async partition(node: VirtualNode): Promise<void> {
    for (const other of this.cluster.nodes) if (other !== node) this.cluster.network.cut(node.id, other.id);
    this.load.run(this.live, this.below(20), this.below(60));
    this.heal(node);
  }

  heal(node: VirtualNode): void {
    for (const other of this.cluster.nodes) if (other !== node) this.cluster.network.heal(node.id, other.id);
  }

  ask(request: ChangeMembersRequest): void {
    const leader = this.live.find((node) => node.replica?.isLeader === true);
    if (leader !== undefined) this.#asked.push(leader.change(request));
  }

  /** Ends all faults, restarts all nodes, and waits until every member is ready. */
  async settle(): Promise<void> {
    this.cluster.network.loses = () => false;
    for (const node of this.down) await node.start();
    const members = () => this.live.filter((node) => this.isMember(node));
    this.cluster.time.until(() => this.unanswered === 0);
    // If a node was wiped just as it was added, its member entry names a store that no longer exists. That member can
    // never become ready, so remove it.
    for (const { id, storeId } of this.members) {
      if (this.cluster.node(id).storeId !== storeId) this.cluster.changed({ kind: "remove", nodeId: id });
    }
    this.cluster.time.until(() => members().length >= this.members.length && members().every((node) => node.isReady));
    this.load.run(members(), 20);
    this.load.untilAnswered();
    this.cluster.time.advance(5000);
    for (const node of this.live) if (!this.isMember(node)) await node.crash();
  }

  get unanswered(): number {
    return this.#asked.filter(({ reply }) => reply === undefined).length;
  }
}

/** How many seeds to run, starting at `FIRST`. CI sets FOLIO_FIRST_LIFE to run further ones. */
const SEEDS = Number(process.env["FOLIO_LIVES"] ?? 5);
const FIRST = Number(process.env["FOLIO_FIRST_LIFE"] ?? 1);

t.test("random membership changes cause no lost or duplicated commands", async (t) => {
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    const life = new Life(seed);
    await life.cluster.start();
    life.cluster.untilReady();
    try {
      for (let step = 0; step < 120; step++) await life.step();
      await life.settle();
    } catch (error) {
      throw new Error(`seed ${seed}: ${error instanceof Error ? error.stack : error}\n${life.cluster.describe()}`);
    }
    const { cluster, load } = life;
    t.equal(load.violation(), undefined, `seed ${seed}`);
    t.equal(life.unanswered, 0, `seed ${seed}: every request is answered`);
    t.same(
      cluster.nodes.flatMap(({ failures }) => failures),
      [],
      `seed ${seed}: no node failed`,
    );
    t.same(
      cluster.nodes.flatMap(({ divergences }) => divergences),
      [],
      `seed ${seed}: no two states differ`,
    );
  }
});
