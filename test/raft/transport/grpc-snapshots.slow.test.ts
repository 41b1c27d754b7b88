import { Client, credentials, Metadata, Server, type ServerWritableStream, status } from "@grpc/grpc-js";
import t from "tap";
import { encodeChunk, encodeFetch } from "../../../src/raft/transport/codec/frames.js";
import { FETCH_OPTIONS, identify, LISTENER_OPTIONS, PEER_SERVICE } from "../../../src/raft/transport/protocol.js";
import { listenOnLoopback } from "../../support/grpc-port.js";
import { GrpcWorld, worldOf } from "./grpc-world.js";
import { snapshotContract } from "./snapshot-contract.js";
import { CheckingSink, CountingSource, chunkOf, gate, offers } from "./snapshot-ends.js";
import { connect, Witness } from "./witness.js";

// `fetchSnapshot(1, 5, sink)` asks node 1 for a snapshot that reaches at least entry 5. `offers` gives a node the
// sources to answer with. A sink ends with "whole" or an error message, and its `hold` delays it at a chunk. A Witness
// records a transport's events.

snapshotContract(t, "gRPC", () => new GrpcWorld());

/** Requests a snapshot with a bare gRPC client, so that a test can send any metadata and bytes. */
function fetchRaw(address: string, metadata: Metadata, request = encodeFetch(5)) {
  const client = new Client(`dns:${address}`, credentials.createInsecure(), FETCH_OPTIONS);
  const { path, requestSerialize, responseDeserialize } = PEER_SERVICE.fetchSnapshot;
  const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, metadata);
  const ended = new Promise<{ code: number; details: string }>((resolve) => {
    call.on("error", (error: Error & { code: number; details: string }) => resolve(error));
  });
  const hangUp = (): void => {
    call.cancel();
    client.close();
  };
  return { call, ended, hangUp };
}

/**
 * Starts a fake snapshot sender. It identifies itself with the metadata in `name`, and passes each call to `onCall`.
 */
async function impersonate(name: Metadata, onCall: (call: ServerWritableStream<Buffer, Buffer>) => void) {
  const server = new Server(LISTENER_OPTIONS);
  server.addService(PEER_SERVICE, {
    fetchSnapshot: (call: ServerWritableStream<Buffer, Buffer>) => {
      call.sendMetadata(name);
      onCall(call);
    },
  });
  const port = await listenOnLoopback(server);
  return { address: `127.0.0.1:${port}`, stop: () => server.forceShutdown() };
}

t.test("a snapshot receiver with a missing or invalid identity is rejected", async (t) => {
  const world = worldOf(t);
  const one = await world.start(1, new Witness());
  for (const [metadata, code] of [
    [new Metadata(), status.UNAUTHENTICATED],
    [identify(1), status.INVALID_ARGUMENT],
  ] as const) {
    const caller = fetchRaw(one.address, metadata);
    caller.call.resume();
    t.equal((await caller.ended).code, code);
    caller.hangUp();
  }
  const garbled = fetchRaw(one.address, identify(2), Buffer.from([0x08]));
  garbled.call.resume();
  t.match(await garbled.ended, { code: status.INVALID_ARGUMENT, details: /malformed request/ });
  garbled.hangUp();
  t.strictSame(one.witness.log, []);
});

t.test("a snapshot sender with an unexpected identity is ignored", async (t) => {
  const world = worldOf(t);
  const two = await world.start(2, new Witness());
  for (const [name, words] of [
    [identify(3), /identifies itself as node 3/],
    [new Metadata(), /identifies itself as node \(no id\)/],
  ] as const) {
    const liar = await impersonate(name, (call) => call.write(encodeChunk(chunkOf(0, 100))));
    t.teardown(liar.stop);
    two.transport.setPeers([{ id: 1, address: liar.address }]);
    const sink = new CheckingSink();
    two.transport.fetchSnapshot(1, 5, sink);
    t.match(await sink.untilEnded(), words);
    t.equal(sink.count, 0);
  }
});

t.test("malformed chunks end the transfer", async (t) => {
  const world = worldOf(t);
  const two = await world.start(2, new Witness());
  const liar = await impersonate(identify(1), (call) => {
    call.write(encodeChunk(chunkOf(0, 100)));
    call.write(Buffer.from([0x0a, 0x7f, 0x00]));
  });
  t.teardown(liar.stop);
  two.transport.setPeers([{ id: 1, address: liar.address }]);
  const sink = new CheckingSink();
  two.transport.fetchSnapshot(1, 5, sink);
  t.match(await sink.untilEnded(), /malformed chunk/);
  t.equal(sink.count, 1);
});

t.test("a transfer times out if the sender goes silent, either before or after the first chunk", async (t) => {
  const world = worldOf(t);
  const one = await world.start(1, new Witness());
  const two = await world.start(2, new Witness(), { snapshotIdleMs: 150 });
  await connect(one, two);
  const sink = new CheckingSink();
  one.witness.onSnapshot = () => {};
  two.transport.fetchSnapshot(1, 5, sink);
  t.match(await sink.untilEnded(), /no data received for 150 ms/);

  const [source, later] = [new CountingSource({ chunks: 5 }), new CheckingSink()];
  const next = source.next.bind(source);
  source.next = (done) => {
    if (source.asked < 3) next(done);
  };
  offers(one.witness, source);
  two.transport.fetchSnapshot(1, 5, later);
  t.match(await later.untilEnded(), /no data received for 150 ms/);
  t.equal(later.count, 3);
  await source.untilClosed;
  t.equal(source.closed, 1);
});

t.test("time that the receiver spends processing a chunk doesn't count towards the sender's timeout", async (t) => {
  const world = worldOf(t);
  const one = await world.start(1, new Witness());
  const two = await world.start(2, new Witness(), { snapshotIdleMs: 150 });
  await connect(one, two);
  const [source, sink] = [new CountingSource({ chunks: 5 }), new CheckingSink()];
  offers(one.witness, source);
  sink.hold = (number) => (number === 1 ? new Promise((resolve) => setTimeout(resolve, 400)) : undefined);
  two.transport.fetchSnapshot(1, 5, sink);
  t.equal(await sink.untilEnded(), "whole");
});

t.test("a slow receiver still gets the last chunk before the end of the stream", async (t) => {
  const world = worldOf(t);
  const [one, two] = [await world.start(1, new Witness()), await world.start(2, new Witness())];
  await connect(one, two);
  for (const heldChunk of [0, 1, 2]) {
    const [source, sink, later] = [new CountingSource({ chunks: 3 }), new CheckingSink(), new CheckingSink()];
    offers(one.witness, source, new CountingSource({ chunks: 20 }));
    const held = gate();
    sink.hold = (number) => (number === heldChunk ? held.opened : undefined);
    two.transport.fetchSnapshot(1, 5, sink);
    await sink.until(() => sink.count === heldChunk + 1);
    await source.untilClosed;
    // Running a second transfer gives the first one's end of stream enough time to arrive, without a sleep.
    two.transport.fetchSnapshot(1, 5, later);
    t.equal(await later.untilEnded(), "whole");
    t.strictSame(sink.endings, [], "the stream doesn't end before every chunk is consumed");
    held.open();
    t.equal(await sink.untilEnded(), "whole");
    t.equal(sink.count, 3);
  }
});

t.test("a receiver that stalls too long is disconnected, and the source is closed", async (t) => {
  const world = worldOf(t);
  const one = await world.start(1, new Witness(), { snapshotStallMs: 150 });
  const two = await world.start(2, new Witness());
  await connect(one, two);
  const [source, sink] = [new CountingSource({ chunks: 400, chunkBytes: 256 * 1024 }), new CheckingSink()];
  offers(one.witness, source);
  const held = gate();
  sink.hold = () => held.opened;
  two.transport.fetchSnapshot(1, 5, sink);
  await source.untilClosed;
  t.equal(source.closed, 1);
  held.open();
  t.match(await sink.untilEnded(), /the receiver read nothing for 150 ms/);
});

t.test("each fetch uses the peer's current address", async (t) => {
  const world = worldOf(t);
  const two = await world.start(2, new Witness());
  two.transport.setPeers([{ id: 3, address: "127.0.0.1:1" }]);
  const lost = new CheckingSink();
  two.transport.fetchSnapshot(3, 5, lost);
  t.match(await lost.untilEnded(), /^could not fetch a snapshot from node 3: /);
  const three = await world.start(3, new Witness());
  offers(three.witness, new CountingSource({ chunks: 5 }), new CountingSource({ chunks: 5 }));
  two.transport.setPeers([{ id: 3, address: `localhost:${three.transport.port}` }]);
  const found = new CheckingSink();
  two.transport.fetchSnapshot(3, 5, found);
  t.equal(await found.untilEnded(), "whole");
});

t.test(
  "a snapshot transfer continues even if the peer stream closes and the sender removes the receiver from its peers",
  async (t) => {
    const world = worldOf(t);
    const [one, two] = [await world.start(1, new Witness()), await world.start(2, new Witness())];
    await connect(one, two);
    const [source, sink] = [new CountingSource({ chunks: 50 }), new CheckingSink()];
    offers(one.witness, source);
    const held = gate();
    sink.hold = (number) => (number === 3 ? held.opened : undefined);
    two.transport.fetchSnapshot(1, 5, sink);
    await sink.until(() => sink.count === 4);
    one.transport.setPeers([]);
    await two.witness.untilSaw("disconnected 1");
    held.open();
    t.equal(await sink.untilEnded(), "whole");
  },
);
