import t from "tap";
import { seeded } from "../../../../bench/lib/random.js";
import { Bootstrap } from "../../../../src/raft/replica/membership/bootstrap.js";
import { Identities } from "../../../../src/raft/replica/membership/identities.js";
import type { LogStore } from "../../../../src/raft/storage/log-store.js";
import { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import type { Hello } from "../../../../src/raft/transport/transport.js";
import { openMemoryLogStore } from "../../../simulation/engine/memory-log-store.js";
import { readyCluster, VirtualCluster } from "../harness/virtual-cluster.js";

const IDS = [1, 2, 3];
const MAJORITY = 2;
const FOUNDERS = IDS.map((id) => ({ id, address: `node-${id}:7070` }));

/** An initial member of a cluster. Its `bootstrap` is replaced on each restart, and its disk only by a wipe. */
class Founder {
  readonly id: number;
  disk = new MemoryDisk();
  log!: LogStore;
  bootstrap!: Bootstrap;
  /** The disk's pending write completions. */
  deferred: (() => void)[] = [];
  readonly #newId: () => string;
  readonly #tellAll: (from: Founder) => void;

  constructor(id: number, newId: () => string, tellAll: (from: Founder) => void) {
    this.id = id;
    this.#newId = newId;
    this.#tellAll = tellAll;
  }

  open(): void {
    const { id } = this;
    this.deferred = [];
    const defer = (callback: () => void) => this.deferred.push(callback);
    this.log = openMemoryLogStore({ disk: this.disk, nodeId: id, randomId: this.#newId, defer });
    const { storeId, recovery } = this.log;
    const identities = new Identities({
      self: { nodeId: id, storeId, address: `node-${id}:7070`, version: "test", level: 1 },
      requiredLevel: () => 1,
      wall: () => 0,
      founders: FOUNDERS,
      configuration: recovery.baseConfiguration,
      empty: recovery.empty,
    });
    this.bootstrap = new Bootstrap({
      identities,
      log: this.log,
      isStopping: () => false,
      observer: {
        transition: () => undefined,
        entryPacked: () => undefined,
        logWritten: () => undefined,
        entryApplied: () => undefined,
        flushWritten: () => undefined,
        logCut: () => undefined,
        snapshotTransferred: () => undefined,
        stateDiverged: () => undefined,
        notice: () => undefined,
      },
      decided: (configuration) => {
        this.bootstrap.adopt(configuration);
        this.#tellAll(this);
      },
      failed: (failure) => {
        throw failure;
      },
    });
    this.bootstrap.decide();
  }

  /** The store ids in the configuration that this node has durably adopted; "" if it has none yet. */
  get founded(): string {
    const { configuration } = this.bootstrap.hello();
    return (configuration?.members ?? []).map(({ storeId }) => storeId).join(" ");
  }
}

/** Three founders and their streams, driven by random steps. */
class Founding {
  readonly #founders: readonly Founder[];
  /** The handshake messages in flight on each stream, in order. The keys are "from>to". */
  readonly #streams = new Map<string, Hello[]>();
  /** Each configuration that a majority has held, and so could commit, with the number of wipes up to that moment. */
  readonly #able = new Map<string, number>();
  #wipes = 0;
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = seeded(seed);
    const newId = () =>
      Array.from({ length: 4 }, () =>
        this.#below(2 ** 32)
          .toString(16)
          .padStart(8, "0"),
      ).join("");
    this.#founders = IDS.map((id) => new Founder(id, newId, (from) => this.#tellAll(from)));
    for (const founder of this.#founders) founder.open();
    for (const founder of this.#founders) this.#connect(founder);
  }

  get #others() {
    return (founder: Founder) => this.#founders.filter((other) => other !== founder);
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }

  #send(from: Founder, to: Founder): void {
    const key = `${from.id}>${to.id}`;
    this.#streams.set(key, [...(this.#streams.get(key) ?? []), from.bootstrap.hello()]);
  }

  #tellAll(from: Founder): void {
    for (const to of this.#others(from)) this.#send(from, to);
  }

  #connect(founder: Founder): void {
    for (const other of this.#others(founder)) {
      this.#send(founder, other);
      this.#send(other, founder);
    }
  }

  #restart(founder: Founder, isWiped: boolean): void {
    founder.disk.crash(this.#below(2) === 0 ? "durable" : "lost");
    if (isWiped) founder.disk = new MemoryDisk();
    for (const other of this.#others(founder)) {
      this.#streams.delete(`${founder.id}>${other.id}`);
      this.#streams.delete(`${other.id}>${founder.id}`);
      other.bootstrap.disconnected(founder.id);
    }
    founder.open();
    this.#connect(founder);
  }

  // One random event: a restart, a wipe (at most two per run), a completed write, or a delivered hello.
  step(): void {
    const streams = [...this.#streams].filter(([, hellos]) => hellos.length > 0);
    const disks = this.#founders.filter(({ deferred }) => deferred.length > 0);
    const choice = this.#below(20);
    const founder = this.#founders[this.#below(3)];
    if (choice === 0 && founder !== undefined) this.#restart(founder, false);
    else if (choice === 1 && founder !== undefined && this.#wipes < 2) {
      this.#wipes++;
      this.#restart(founder, true);
    } else if (choice < 6 && disks.length > 0) disks[this.#below(disks.length)]?.deferred.shift()?.();
    else this.#deliver(streams[this.#below(streams.length)]);
  }

  #deliver(stream: [string, Hello[]] | undefined): void {
    if (stream === undefined) return;
    const [key, hellos] = stream;
    const to = this.#founders[Number(key.at(-1)) - 1];
    const hello = hellos.shift();
    if (to === undefined || hello === undefined) return;
    if (to.bootstrap.received(hello.nodeId, hello)) this.#tellAll(to);
  }

  /** Delivers all messages and completes all writes. */
  settle(): void {
    for (let step = 0; step < 1000; step++) {
      for (const founder of this.#founders) founder.deferred.shift()?.();
      this.#deliver([...this.#streams].find(([, hellos]) => hellos.length > 0));
    }
  }

  get reasons(): string[] {
    return this.#founders.map(({ bootstrap }) => bootstrap.reason);
  }

  get wipes(): number {
    return this.#wipes;
  }

  /**
   * Describes a violation, if there is one: two different configurations have each been held by a majority, although
   * fewer than a majority of the disks were wiped in between.
   */
  violation(): string | undefined {
    const held = this.#founders.map((founder) => ({ storeId: founder.log.storeId, stores: founder.founded }));
    for (const stores of new Set(held.map((one) => one.stores))) {
      const holders = held.filter((one) => one.stores === stores && stores.includes(one.storeId)).length;
      if (stores === "" || holders < MAJORITY) continue;
      for (const [earlier, wipesThen] of this.#able) {
        if (earlier !== stores && this.#wipes - wipesThen < MAJORITY) return `${earlier} and then ${stores}`;
      }
      if (!this.#able.has(stores)) this.#able.set(stores, this.#wipes);
    }
    return undefined;
  }
}

t.test(
  "a second cluster can never commit, no matter how the initial members are started, restarted or wiped",
  async (t) => {
    let founded = 0;
    for (let seed = 1; seed <= 600; seed++) {
      const founding = new Founding(seed);
      for (let step = 0; step < 120; step++) {
        founding.step();
        const violation = founding.violation();
        if (violation !== undefined) throw new Error(`seed ${seed}, step ${step}: ${violation}`);
      }
      founding.settle();
      if (founding.violation() !== undefined) throw new Error(`seed ${seed}: ${founding.violation()}`);
      const members = founding.reasons.filter((reason) => reason === "").length;
      if (members >= MAJORITY) founded++;
      if (founding.wipes > 0) continue;
      t.same(founding.reasons, ["", "", ""], `seed ${seed}: all nodes become members if no disk is wiped`);
    }
    t.ok(founded > 400, `${founded} of 600 runs created a cluster`);
  },
);

t.test(
  "an initial member wiped during bootstrap reports that the cluster has a different storage id for it",
  async (t) => {
    const cluster = new VirtualCluster(3);
    const [slow, other, wiped] = cluster.nodes;
    if (slow === undefined || other === undefined || wiped === undefined) throw new Error("expected three nodes");
    for (const node of [slow, other]) node.syncMs = 50;
    await cluster.start();
    // The two slow nodes have now chosen the initial configuration, and are still writing it.
    cluster.time.advance(10);
    await wiped.crash();
    wiped.wipe();
    await wiped.start();
    cluster.time.until(() => slow.isReady && other.isReady);
    cluster.time.advance(1000);
    t.match(wiped.replica?.view().reason, /node 3 is registered with storage id/);
  },
);

t.test("an initial member reports which peers it is waiting for, and why", async (t) => {
  const cluster = new VirtualCluster(3);
  await cluster.node(1).start();
  cluster.time.advance(100);
  t.match(cluster.node(1).replica?.view().reason, /node 2 has not responded yet; node 3 has not responded yet/);
  await cluster.node(2).start();
  cluster.time.advance(100);
  t.match(
    cluster.node(1).replica?.view().reason,
    /: node 2 has not connected to node 3 yet; node 3 has not responded yet/,
  );
});

t.test("an initial member that is the last to reach a peer only says that it is waiting for it", async (t) => {
  const cluster = new VirtualCluster(3);
  cluster.network.cut(1, 3);
  await cluster.start();
  cluster.time.advance(1000);
  t.strictSame(
    cluster.nodes.map((node) => node.replica?.view().reason),
    [
      "The cluster is starting: node 3 has not responded yet.",
      "The cluster is starting: node 1 has not connected to node 3 yet; node 3 has not connected to node 1 yet.",
      "The cluster is starting: node 1 has not responded yet.",
    ],
  );
  cluster.network.heal(1, 3);
  cluster.untilReady();
  t.ok(cluster.nodes.every((node) => node.isReady));
});

t.test("initial members with different PEERS settings don't create a cluster, and report why", async (t) => {
  const cluster = new VirtualCluster(3);
  cluster.node(3).founders = [...cluster.founders, { id: 4, address: "node-4:7070" }];
  cluster.node(1).founders = cluster.founders.slice(0, 2);
  await cluster.start();
  cluster.time.advance(5000);
  t.match(
    cluster.node(1).replica?.view().reason,
    /node 2 lists 1, 2, 3 as initial members, but this node lists 1, 2: PEERS must be/,
  );
  t.match(
    cluster.node(2).replica?.view().reason,
    /node 1 lists 1, 2 as initial members, but this node lists 1, 2, 3: PEERS/,
  );
  t.notOk(cluster.nodes.some((node) => node.replica?.core !== undefined));
});

t.test("initial members with different sequences files don't create a cluster, and report why", async (t) => {
  const cluster = new VirtualCluster(3);
  cluster.node(1).sequencesHash = "5e1f";
  cluster.node(2).sequencesHash = "c0de";
  await cluster.start();
  cluster.time.advance(5000);
  t.match(
    cluster.node(1).replica?.view().reason,
    /node 2 has different initial sequences \(c0de\) than this node \(5e1f\).*; node 3 .* \(none\) than this node \(5e1f\): SEQ/,
  );
  t.notOk(cluster.nodes.some((node) => node.replica?.core !== undefined));
  for (const node of cluster.nodes) {
    await node.crash();
    node.sequencesHash = "5e1f";
  }
  await cluster.start();
  cluster.untilReady();
});

t.test("a single node bootstraps its own cluster", async (t) => {
  const cluster = await readyCluster(1);
  const answer = cluster.node(1).propose("first");
  cluster.time.until(() => answer.result === 1);
  t.equal(cluster.leader.id, 1);
});

t.test(
  "the sole initial member of a cluster that has since grown isn't readmitted after its disk is wiped (seed 101627)",
  async (t) => {
    const cluster = await readyCluster(1);
    for (const nodeId of [2, 3]) {
      const joiner = cluster.joiner(nodeId);
      await joiner.start();
      const { storeId, address } = joiner;
      cluster.changed({ kind: "add", nodeId, storeId, address });
      cluster.time.until(() => joiner.isReady);
      cluster.changed({ kind: "promote", nodeId });
    }
    const [founder, ...others] = cluster.nodes;
    if (founder === undefined) throw new Error("expected three nodes");
    await founder.crash();
    founder.wipe();
    await founder.start();
    cluster.time.until(() => others.every(({ isReady }) => isReady));
    cluster.time.advance(10_000);
    t.equal(founder.replica?.core, undefined);
    t.match(founder.replica?.view().reason, /node 1 is registered with storage id .*It was wiped or replaced/);
  },
);

t.test("a member's address in PEERS overrides the one recorded at bootstrap", async (t) => {
  const cluster = await readyCluster(3);
  const [node] = cluster.nodes;
  await node?.crash();
  if (node === undefined) throw new Error("expected three nodes");
  node.founders = [...cluster.founders.slice(0, 2), { id: 3, address: "moved:7070" }];
  await node.start();
  cluster.untilReady();
  t.same(node.dialled, [
    { id: 2, address: "node-2:7070" },
    { id: 3, address: "moved:7070" },
  ]);
});

t.test("an initial member isn't bound to a cluster id that hasn't committed", async (t) => {
  // Whether node 3 can already hear the others while they elect the next leader, or only afterwards.
  for (const isBackFirst of [false, true]) {
    const cluster = new VirtualCluster(3);
    const [first, second, late] = [cluster.node(2), cluster.node(1), cluster.node(3)];
    second.syncMs = 20;
    // Node 3 gets no handshake that would let it complete the bootstrap. It first learns of the cluster from the first
    // leader, whose cluster id hasn't committed.
    cluster.network.filter = (from, to, messages) =>
      messages.filter((message) => {
        if (message.type === "voteRequest") return from === first.id;
        if (message.type !== "hello") return from !== first.id || message.type !== "appendRequest";
        const isComplete = message.seen.every(({ storeId }) => storeId !== "");
        const isNamed = (message.configuration?.clusterId ?? "") !== "";
        return to !== 3 || !isComplete || (from === first.id && isNamed);
      });
    await cluster.start();
    cluster.time.until(() => first.replica?.core?.roleName === "candidate");
    first.syncMs = 20;
    cluster.time.until(() => late.replica?.core !== undefined);
    t.equal(first.replica?.core?.commitIndex, 0, "nothing has committed");
    // The leader crashes before its cluster id is on any disk, so the next leader chooses another.
    await first.crash();
    for (const node of [first, second]) node.syncMs = 0.5;
    const isCut = (id: number) => id === late.id && !isBackFirst;
    cluster.network.filter = (from, to, messages) =>
      messages.filter(({ type }) => type === "hello" || !(isCut(from) || isCut(to)));
    await first.start();
    cluster.time.until(() => first.isReady && second.isReady);
    cluster.network.filter = (_from, _to, messages) => messages;
    cluster.untilReady();
    t.ok(late.isReady);
    const names = cluster.nodes.map(({ replica }) => replica?.core?.configuration.clusterId);
    t.same(names, [names[0], names[0], names[0]]);
    t.not(names[0], "");
  }
});
