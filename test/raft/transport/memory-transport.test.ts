import fc from "fast-check";
import t from "tap";
import type { PeerCalls } from "../../../src/raft/transport/transport.js";
import { callsContract } from "./calls-contract.js";
import { MemoryWorld } from "./memory-world.js";
import { snapshotContract } from "./snapshot-contract.js";
import { type TestNetwork, transportContract } from "./transport-contract.js";
import { connect, forward, type Site, Witness } from "./witness.js";

/**
 * A simulated network that runs by itself, one millisecond per iteration of the real event loop. The contract tests
 * need that, because they await promises instead of advancing the time.
 */
class RunningWorld extends MemoryWorld implements TestNetwork {
  readonly calls: PeerCalls = this.network.calls(0);
  readonly #sites: Site[] = [];
  #turn: NodeJS.Immediate | undefined;

  constructor() {
    super();
    this.time.wall = () => Date.now();
    this.#tick();
  }

  #tick(): void {
    this.#turn = setImmediate(() => this.#tick());
    this.queue.advance(1);
  }

  async start(id: number, witness: Witness): Promise<Site> {
    const [address, transport] = [`node-${id}:7070`, this.transport(id)];
    await transport.start(witness);
    const site = { id, address, transport, witness };
    this.#sites.push(site);
    return site;
  }

  async end(): Promise<void> {
    for (const { transport } of this.#sites) await transport.stop();
    clearImmediate(this.#turn);
  }
}

transportContract(t, "memory", () => new RunningWorld());
snapshotContract(t, "memory", () => new RunningWorld());
callsContract(t, "memory", () => new RunningWorld());

t.test("partitioned nodes disconnect, and reconnect when the partition heals", async (t) => {
  const world = new RunningWorld();
  t.teardown(() => world.end());
  const [one, two] = [await world.start(1, new Witness()), await world.start(2, new Witness())];
  await connect(one, two);
  one.transport.send(2, [forward(1)]);
  world.network.cut(1, 2);
  await Promise.all([one.witness.untilSaw("disconnected 2"), two.witness.untilSaw("disconnected 1")]);
  one.transport.send(2, [forward(2)]);
  world.network.heal(2, 1);
  await Promise.all([one.witness.untilSaw("connected 2", 2), two.witness.untilSaw("connected 1", 2)]);
  one.transport.send(2, [forward(3)]);
  await two.witness.untilSaw("frame 1");
  t.strictSame(two.witness.forwardIds(1), [3], "messages in flight during the cut are lost");
});

t.test("a filter decides which messages of a frame arrive", async (t) => {
  const world = new RunningWorld();
  world.network.filter = (from, _to, messages) =>
    messages.filter((message) => from === 2 && message.type === "forward" && message.forwardId % 2 === 0);
  t.teardown(() => world.end());
  const [one, two] = [await world.start(1, new Witness()), await world.start(2, new Witness())];
  await connect(one, two);
  one.transport.send(2, [forward(2)]);
  two.transport.send(1, [forward(1)]);
  two.transport.send(1, [forward(2), forward(3), forward(4)]);
  await one.witness.untilSaw("frame 2");
  t.strictSame(one.witness.forwardIds(2), [2, 4]);
  t.strictSame(two.witness.messages, []);
});

t.test("two running nodes can't share a node id", async (t) => {
  const world = new RunningWorld();
  t.teardown(() => world.end());
  await world.start(1, new Witness());
  await t.rejects(world.transport(1).start(new Witness()), /node 1 is already on the network/);
});

t.test("regardless of delays, frames on a stream arrive in order, after the connected event", async (t) => {
  const property = fc.property(fc.nat(), fc.nat(30), (seed, count) => {
    const world = new MemoryWorld({ jitterMs: 20, seed });
    const sites = [1, 2].map((id) => ({ id, address: "", transport: world.transport(id), witness: new Witness() }));
    for (const { transport, witness } of sites) void transport.start(witness);
    for (const { transport } of sites) transport.setPeers(sites);
    world.run();
    const ids = Array.from({ length: count }, (_, index) => index);
    for (const id of ids) sites[0]?.transport.send(2, [forward(id)]);
    world.run();
    const { log } = sites[1]?.witness ?? new Witness();
    if (log[0] !== "connected 1") throw new Error(`began with ${log[0]}`);
    if (String(sites[1]?.witness.forwardIds(1)) !== String(ids)) throw new Error("out of order");
  });
  t.doesNotThrow(() => fc.assert(property, { numRuns: 200 }));
});
