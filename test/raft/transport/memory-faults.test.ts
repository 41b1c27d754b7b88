import fc from "fast-check";
import t from "tap";
import { seeded } from "../../../bench/lib/random.js";
import type { PeerCallFailure } from "../../../src/raft/transport/transport.js";
import { MemoryWorld } from "./memory-world.js";
import { CheckingSink, CountingSource, chunkOf, offers } from "./snapshot-ends.js";
import { Witness } from "./witness.js";

function start(world: MemoryWorld, id: number) {
  const [transport, witness] = [world.transport(id), new Witness()];
  void transport.start(witness);
  transport.setPeers([1, 2, 3].map((peer) => ({ id: peer, address: "" })));
  return { transport, witness };
}

/** A snapshot of 20 chunks that calls back synchronously, so that a transfer runs entirely in simulated time. */
class InstantSource extends CountingSource {
  override next(done: (failure: Error | undefined, chunk: Uint8Array | undefined) => void): void {
    const number = this.asked++;
    done(undefined, number < 20 ? chunkOf(number, 50) : undefined);
  }
}

/**
 * Starts nodes 1 and 2, and lets node 2 fetch a snapshot from node 1. The sink ends with "whole" or an error message.
 */
function transferring(world: MemoryWorld) {
  const [one, two] = [start(world, 1), start(world, 2)];
  const [source, sink] = [new InstantSource({ chunks: 20 }), new CheckingSink()];
  one.witness.onSnapshot = (_from, _least, done) => done({ source });
  const fetch = two.transport.fetchSnapshot(1, 5, sink);
  return { one, two, source, sink, fetch };
}

t.test("each snapshot chunk takes one round trip on the simulated link", async (t) => {
  const world = new MemoryWorld({ delayMs: 10 });
  const { sink, source } = transferring(world);
  world.run(() => sink.endings.length > 0);
  t.strictSame([sink.endings, sink.count, source.closed], [["whole"], 20, 1]);
  // 21 round trips of 20 ms: one for each chunk, and one for the end.
  t.equal(world.queue.nowMs, 420);
});

t.test("cutting a link ends only the transfers over that link", async (t) => {
  const world = new MemoryWorld();
  const { sink, source, two } = transferring(world);
  const three = start(world, 3);
  const [other, undisturbed] = [new InstantSource({ chunks: 20 }), new CheckingSink()];
  three.witness.onSnapshot = (_from, _least, done) => done({ source: other });
  two.transport.fetchSnapshot(3, 5, undisturbed);
  world.run(() => sink.count === 4);
  world.network.cut(2, 1);
  t.strictSame([source.closed, sink.endings], [1, []], "the receiver isn't notified synchronously");
  world.run();
  t.strictSame(sink.endings, ["could not fetch a snapshot from node 1: the connection was lost"]);
  t.strictSame([undisturbed.endings, other.closed, sink.count], [["whole"], 1, 4]);
  const again = new CheckingSink();
  two.transport.fetchSnapshot(1, 5, again);
  world.run();
  t.strictSame(again.endings, ["could not fetch a snapshot from node 1: the connection was lost"]);
});

t.test("losing a message in either direction ends the snapshot transfer on both sides", async (t) => {
  for (const direction of [1, 2]) {
    const world = new MemoryWorld();
    const { sink, source } = transferring(world);
    world.run(() => sink.count === 7);
    world.network.loses = (_from, to) => to === direction;
    world.run();
    t.strictSame(sink.endings, ["could not fetch a snapshot from node 1: the connection was lost"]);
    t.strictSame([sink.count, source.closed], [7, 1]);
  }
});

t.test("a source that never responds times out after 10 s of simulated time", async (t) => {
  const world = new MemoryWorld();
  const [one, two] = [start(world, 1), start(world, 2)];
  const [source, sink] = [new InstantSource({ chunks: 20 }), new CheckingSink()];
  source.next = () => {};
  one.witness.onSnapshot = (_from, _least, done) => done({ source });
  two.transport.fetchSnapshot(1, 5, sink);
  world.run();
  t.strictSame(sink.endings, ["could not fetch a snapshot from node 1: timed out waiting for the next chunk"]);
  t.strictSame([source.closed, world.queue.nowMs], [1, 10_001]);
});

t.test("calls fail if the link is down, or if they are interrupted or lost in flight", async (t) => {
  const world = new MemoryWorld();
  const one = start(world, 1);
  one.witness.onMembersChange = () => {};
  const kinds: string[] = [];
  const ask = (from: number): void => {
    const call = world.network.calls(from).changeMembers("node-1:7070", { kind: "remove", nodeId: 3 }, 60_000);
    call.catch((failure: PeerCallFailure) => kinds.push(failure.kind));
  };
  ask(2);
  world.run(() => one.witness.count("change remove") === 1);
  world.network.cut(1, 2);
  ask(2);
  world.run();
  await Promise.resolve();
  t.strictSame(kinds, ["unanswered", "unreachable"]);
  one.witness.onMembersChange = (_request, done) => done({ outcome: "done", reason: "", leaderAddress: "", nodeId: 3 });
  world.network.loses = (from) => from === 1;
  ask(3);
  world.run();
  await Promise.resolve();
  t.strictSame(kinds, ["unanswered", "unreachable", "unanswered"]);
  t.equal(one.witness.count("change remove"), 2);
});

t.test(
  "a snapshot source is closed exactly once and its sink ends at most once, despite message loss, cancellation or shutdown",
  async (t) => {
    const fault = fc.constantFrom("none", "cancel", "cut", "lose", "stopSender", "stopReceiver");
    const property = fc.property(fc.nat(), fault, fc.nat(400), fc.boolean(), (seed, what, atMs, late) => {
      const world = new MemoryWorld({ jitterMs: 20, seed });
      const [one, two] = [start(world, 1), start(world, 2)];
      const [source, sink] = [new InstantSource({ chunks: 20 }), new CheckingSink()];
      one.witness.onSnapshot = (_from, _least, done) => {
        if (late) world.queue.after(100, () => done({ source }));
        else done({ source });
      };
      const fetch = two.transport.fetchSnapshot(1, 5, sink);
      world.queue.after(atMs, () => {
        if (what === "cancel") fetch.cancel();
        else if (what === "cut") world.network.cut(1, 2);
        else if (what === "lose") world.network.loses = () => true;
        else if (what === "stopSender") void one.transport.stop();
        else if (what === "stopReceiver") void two.transport.stop();
      });
      world.run();
      // Whether node 1 got node 2's request (for entry 5), and so handed out the source.
      const wasGiven = one.witness.count("snapshot 2 5") === 1;
      if (source.closed !== (wasGiven ? 1 : 0)) throw new Error(`closed ${source.closed} times`);
      const isSilent = what === "cancel" || what === "stopReceiver";
      if (sink.endings.length !== 1 && !(isSilent && sink.endings.length === 0)) {
        throw new Error(`ends: ${sink.endings.join("; ")}`);
      }
      if (sink.endings[0] === "whole" && sink.count !== 20) throw new Error(`whole after ${sink.count} chunks`);
    });
    t.doesNotThrow(() => fc.assert(property, { numRuns: 500 }));
  },
);

t.test("runs with the same delays and faults are deterministic", async (t) => {
  const course = (): string => {
    const random = seeded(7);
    const world = new MemoryWorld({ jitterMs: 16, seed: 7 });
    world.network.loses = () => random() < 0.01;
    const log: string[] = [];
    const [one, two] = [start(world, 1), start(world, 2)];
    for (let round = 0; round < 20; round += 1) {
      const sink = new CheckingSink();
      offers(one.witness, new InstantSource({ chunks: 20 }));
      two.transport.fetchSnapshot(1, round, sink);
      world.run();
      log.push(`${world.queue.nowMs} ${sink.count} ${sink.endings.join()}`);
    }
    return log.join("\n");
  };
  t.equal(course(), course());
  t.match(course(), /whole/);
  t.match(course(), /connection was lost/);
});
