import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { connect, constants } from "node:http2";
import type { Socket } from "node:net";
import { credentials } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { HealthRequest, SequentialIDServiceClient } from "../../../../src/generated/sequentialid/sequential_id.js";
import { Listener } from "../../../../src/server/api/grpc/listener.js";
import { until } from "../../../cluster/harness/wait.js";
import { withoutSecondLoopback } from "../../../support/probes.js";
import { silentConnection, stayingConnections, takesTwoConnections } from "../../../support/silent-connection.js";
import { responseOf, startTestServer } from "../harness/grpc.js";

/** The HTTP/2 connection preface and an empty SETTINGS frame: all that a client sends before its first call. */
const HTTP2_PREFACE = Buffer.concat([
  Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]),
]);

function isHealthy(t: Test, address: string): Promise<boolean> {
  const client = new SequentialIDServiceClient(address, credentials.createInsecure());
  t.teardown(() => client.close());
  return responseOf((done) => client.health(HealthRequest.fromPartial({}), done)).then(
    () => true,
    () => false,
  );
}

t.test("at the connection limit, the server evicts the connection that has been idle longest", async (t) => {
  const { address, port, log } = await startTestServer(t, { connectionsMax: 2 });
  // Opens five idle connections, and checks that the server keeps only the two newest.
  await takesTwoConnections(t, port);
  t.match(
    log.filter(({ connections_max }) => connections_max !== undefined),
    [{ level: 40, connections_max: 2, dropped: 1, msg: /^the gRPC port has reached its connection limit/ }],
  );
  t.ok(await isHealthy(t, address), "a new caller is served");
});

t.test("a connection isn't evicted until its call has finished", async (t) => {
  const { address, port } = await startTestServer(t, { connectionsMax: 1 });
  const session = connect(`http://${address}`).on("error", () => undefined);
  t.teardown(() => session.destroy());
  const path = "/grpc.health.v1.Health/Watch";
  const watch = session.request({ ":method": "POST", ":path": path, "content-type": "application/grpc" });
  await once(watch.end(Buffer.alloc(5)), "data");
  const refused = await silentConnection(t, port);
  await until(() => refused.closed);
  t.notOk(watch.closed);
  watch.close(constants.NGHTTP2_CANCEL);
  await until(() => isHealthy(t, address));
  await until(() => session.destroyed);
});

t.test("connections that never send data don't delay draining", async (t) => {
  const { port, server } = await startTestServer(t, { drainMs: 1 });
  const silent = await silentConnection(t, port);
  const closed = once(silent, "close");
  await server.drain();
  await closed;
  t.ok(silent.closed);
});

for (const [what, callerOf] of [
  ["keeps its side half-open", (t: Test, port: number) => silentConnection(t, port, { allowHalfOpen: true })],
  ["stops reading", async (t: Test, port: number) => (await silentConnection(t, port)).pause()],
] as const) {
  t.test(`a client that ${what} after GOAWAY doesn't delay draining`, { timeout: 20_000 }, async (t) => {
    const { port, server, client } = await startTestServer(t, { drainMs: 1 });
    (await callerOf(t, port)).write(HTTP2_PREFACE);
    // This call is sent after the preface, so once it returns, the server has read the preface too.
    await responseOf((done) => client.health(HealthRequest.fromPartial({}), done));
    await server.drain();
    t.pass("the server finished draining");
  });
}

t.test("closing the server drops every connection immediately", { timeout: 20_000 }, async (t) => {
  const { port, server, client } = await startTestServer(t);
  const caller = await silentConnection(t, port, { allowHalfOpen: true });
  caller.write(HTTP2_PREFACE);
  await responseOf((done) => client.health(HealthRequest.fromPartial({}), done));
  let refused = false;
  caller.once("error", () => {
    refused = true;
  });
  server.close();
  // The client keeps its side open, so it only notices that the server has destroyed the socket when a write fails.
  await until(() => {
    if (!refused) caller.write("more");
    return refused;
  });
  t.ok(caller.destroyed);
});

t.test("a connection that stops sending data is dropped, while an active one is kept", async (t) => {
  const taken: Socket[] = [];
  const listener = new Listener({
    onConnection: (socket) => taken.push(socket.resume()),
    limit: undefined,
    lookup: undefined,
    silentMsMax: 200,
  });
  const port = await listener.listen("127.0.0.1", 0);
  t.teardown(() => listener.close(0));
  const speaking = await silentConnection(t, port);
  const answers = setInterval(() => speaking.write("."), 10);
  t.teardown(() => clearInterval(answers));
  // This client sends once and then never closes its side of the connection, like a frozen peer.
  const silent = await silentConnection(t, port, { allowHalfOpen: true });
  silent.write("once");
  await until(() => taken.some(({ destroyed }) => destroyed));
  t.same(
    taken.map(({ destroyed }) => destroyed),
    [false, true],
  );
});

t.test("the server listens on every local address of a host name", async (t) => {
  const { server, log } = await startTestServer(t, { connectionsMax: 2 });
  const port = await server.listen("localhost", 0);
  const reached: string[] = [];
  for (const { address, family } of await lookup("localhost", { all: true })) {
    const authority = family === 6 ? `[${address}]:${port}` : `${address}:${port}`;
    if (await isHealthy(t, authority)) reached.push(address);
  }
  t.ok(reached.length > 0, reached.join(" "));
  t.strictSame(log, []);
});

t.test(
  "the connection limit is shared by all the addresses that the server binds for a host name",
  { timeout: 20_000, skip: withoutSecondLoopback },
  async (t) => {
    const addresses = ["192.0.2.1", "127.0.0.1", "127.0.0.2"];
    const { server } = await startTestServer(t, {
      connectionsMax: 2,
      lookup: async (host) => (host === "several.test" ? addresses : [host]),
    });
    const port = await server.listen("several.test", 0);
    // Opens three connections to the first address and one to the second, and counts those that stay open.
    t.equal(await stayingConnections(t, port, ["127.0.0.1", "127.0.0.2"]), 2);
  },
);

t.test("if one of a host name's addresses can't be bound for any reason, it is skipped", async (t) => {
  // Only the last can be bound: the first is link-local without an interface, and the second is reserved for
  // documentation (RFC 5737).
  const addresses = ["fe80::1", "192.0.2.1", "127.0.0.1"];
  const { server } = await startTestServer(t, {
    lookup: async (host) => (host === "several.test" ? addresses : [host]),
  });
  const port = await server.listen("several.test", 0);
  t.ok(await isHealthy(t, `127.0.0.1:${port}`));
});

t.test("a host name that doesn't resolve is named in the error", async (t) => {
  const { server } = await startTestServer(t);
  await t.rejects(server.listen("nowhere.invalid", 7), { message: /^gRPC cannot listen on nowhere\.invalid:7: / });
});
