import { Server, type ServerDuplexStream, status } from "@grpc/grpc-js";
import t from "tap";
import { PeerLink } from "../../../src/raft/transport/grpc/peer.js";
import { PLAIN_PEERS } from "../../../src/raft/transport/grpc/tls.js";
import { identify, LISTENER_OPTIONS, PEER_SERVICE } from "../../../src/raft/transport/protocol.js";
import { newCounters } from "../../../src/raft/transport/transport.js";
import { listenOnLoopback } from "../../support/grpc-port.js";
import { Witness } from "./witness.js";

/**
 * Starts a fake node 2 that records its incoming streams. It rejects the first `refusal.times`, and accepts the rest.
 */
async function listen(refusal?: { readonly code: status; readonly details: string; readonly times: number }) {
  const calls: ServerDuplexStream<Buffer, Buffer>[] = [];
  let called: () => void = () => {};
  const server = new Server(LISTENER_OPTIONS);
  server.addService(PEER_SERVICE, {
    exchange: (call: ServerDuplexStream<Buffer, Buffer>) => {
      calls.push(call);
      if (refusal !== undefined && calls.length <= refusal.times) {
        call.emit("error", Object.assign(new Error(refusal.details), refusal));
      } else call.sendMetadata(identify(2));
      call.on("data", () => {});
      called();
    },
  });
  const port = await listenOnLoopback(server);
  const untilCalled = async (times: number): Promise<void> => {
    while (calls.length < times) {
      await new Promise<void>((resolve) => {
        called = resolve;
      });
    }
  };
  return { address: `127.0.0.1:${port}`, calls, untilCalled, stop: () => server.forceShutdown() };
}

t.test("a node with a lower id dials on its first tick after startup, but waits before redialling", async (t) => {
  const two = await listen();
  t.teardown(two.stop);
  const witness = new Witness();
  const link = new PeerLink({
    self: 1,
    storeId: "one",
    peer: 2,
    wall: () => 0,
    security: PLAIN_PEERS,
    random: () => 0.5,
    notice: () => {},
    counters: newCounters(),
    events: () => witness,
    ended: () => {},
  });
  t.teardown(() => link.close({ code: 1, details: "the test is over" }));
  link.dialAt(two.address);
  // Of two peers, the one with the higher id normally dials. Node 1 therefore doesn't dial at once, and after a
  // disconnect it leaves node 2 three ticks to redial.
  link.dial();
  t.equal(two.calls.length, 0);
  link.tick();
  await two.untilCalled(1);
  await witness.untilSaw("connected 2");

  two.calls[0]?.end();
  await witness.untilSaw("disconnected 2");
  for (let tick = 0; tick < 3; tick++) link.tick();
  t.equal(link.connected, false);
  t.equal(two.calls.length, 1);
  link.tick();
  await two.untilCalled(2);
});

for (const { code, times, notices } of [
  { code: status.ALREADY_EXISTS, times: 1, notices: 0 },
  // Repeated rejections suggest that another process is connected with this node's id, which deserves a warning.
  { code: status.ALREADY_EXISTS, times: 3, notices: 1 },
  { code: status.RESOURCE_EXHAUSTED, times: 1, notices: 1 },
]) {
  t.test(
    `a dial rejected ${times} times with ${status[code]} is retried ${notices === 0 ? "silently" : "with a warning"}`,
    async (t) => {
      const two = await listen({ code, details: "so it is", times });
      t.teardown(two.stop);
      const witness = new Witness();
      const told: string[] = [];
      const link = new PeerLink({
        self: 1,
        storeId: "one",
        peer: 2,
        wall: () => 0,
        security: PLAIN_PEERS,
        random: () => 0.5,
        notice: (level, message) => told.push(`${level}: ${message}`),
        counters: newCounters(),
        events: () => witness,
        ended: () => {},
      });
      t.teardown(() => link.close({ code: 1, details: "the test is over" }));
      link.dialAt(two.address);
      link.tick();
      await witness.untilSaw("connected 2");
      t.equal(two.calls.length, times + 1, "the first dial after the rejections succeeds");
      t.strictSame(told, notices === 0 ? [] : [`warn: node 2 cannot be reached at ${two.address}; retrying`]);
    },
  );
}
