import { promises as dns } from "node:dns";
import { credentials, Metadata } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { FolioError } from "../../src/client/error.js";
import { FolioClient } from "../../src/client/folio-client.js";
import { NodeConnection } from "../../src/client/grpc/connection.js";
import { until } from "../cluster/harness/wait.js";
import { withoutSecondLoopback } from "../support/probes.js";
import { StallingProxy } from "../support/stalling-proxy.js";
import { scriptedNode } from "./scripted-node.js";
import { silentServer } from "./silent-server.js";

/** An established connection. */
async function connected(t: Test): Promise<NodeConnection> {
  const node = await scriptedNode(["answer"]);
  const options = { credentials: credentials.createInsecure(), metadata: () => new Metadata() };
  const connection = new NodeConnection({ address: node.address, ...options });
  t.teardown(() => {
    connection.close();
    node.stop();
  });
  await untilReady(connection);
  return connection;
}

function untilReady({ channel }: NodeConnection): Promise<void> {
  return new Promise((resolve, reject) => {
    channel.waitForReady(Date.now() + 20_000, (error) => (error ? reject(error) : resolve()));
  });
}

t.test("a connection that is still being established is kept when the calls waiting for it time out", async (t) => {
  const server = await silentServer(t);
  const client = new FolioClient({ addresses: [server.address], deadlineMs: 200 });
  t.teardown(() => client.close());
  for (let count = 0; count < 3; count += 1) await t.rejects(client.next("SG"), FolioError);
  t.equal(server.accepted.length, 1);
});

// Each case waits 3 s for its spare, so they run at once.
t.test("when the first connection hangs", { jobs: 4 }, async (t) => {
  const node = await scriptedNode(["answer"]);
  t.teardown(() => node.stop());

  for (const retry of [{ waitsForNodes: false }, { attemptsMax: 1 }]) {
    t.test(`a waiting call moves to the spare, also with ${JSON.stringify(retry)}`, async (t) => {
      const server = await silentServer(t);
      const client = new FolioClient({ addresses: [server.address], deadlineMs: 60_000, retry });
      t.teardown(() => client.close());
      const drawn = client.next("SG");
      // The scripted node doesn't implement events, so NOT_FOUND is its response.
      const read = t.rejects(client.events()[Symbol.asyncIterator]().next(), { code: "NOT_FOUND" });
      await until(() => server.accepted.length === 2);
      server.forward(1, node);
      t.has(await drawn, { counter: 1 });
      await read;
    });
  }

  t.test("close() also closes the spare", async (t) => {
    const server = await silentServer(t);
    const client = new FolioClient({ addresses: [server.address], deadlineMs: 200 });
    t.teardown(() => client.close());
    await until(async () => {
      await client.next("SG").catch(() => undefined);
      return server.accepted.length === 2;
    });
    t.ok(server.open().includes(1));
    client.close();
    // A spare that was left open would now connect, and stay.
    server.forward(1, node);
    await until(() => !server.open().includes(1));
  });
});

t.test("a connection is replaced only after an attempt gets no response", async (t) => {
  const connection = await connected(t);
  const { channel } = connection;
  const end = (code: "OUTCOME_UNKNOWN" | "NOT_EXECUTED", isUnanswered: boolean) =>
    t.rejects(connection.attempt(() => Promise.reject(new FolioError(code, "so it ended", { isUnanswered }))));
  await end("OUTCOME_UNKNOWN", false);
  await end("NOT_EXECUTED", false);
  t.equal(connection.channel, channel, "an error response from the node keeps the connection");
  await end("NOT_EXECUTED", true);
  t.not(connection.channel, channel);
});

t.test("after the connection was replaced, only a call that was never sent is repeated", async (t) => {
  for (const isUnreached of [true, false]) {
    const connection = await connected(t);
    let runs = 0;
    const attempt = connection.attempt(async () => {
      runs += 1;
      if (runs > 1) return;
      connection.reconnect();
      await untilReady(connection);
      throw new FolioError(isUnreached ? "NOT_EXECUTED" : "OUTCOME_UNKNOWN", "the connection closed", { isUnreached });
    });
    await (isUnreached ? t.resolves(attempt) : t.rejects(attempt, { code: "OUTCOME_UNKNOWN" }));
    t.equal(runs, isUnreached ? 2 : 1);
  }
});

t.test("an OUTCOME_UNKNOWN error from a node counts as a response when checking connection health", async (t) => {
  const node = await scriptedNode(["unknown"]);
  const client = new FolioClient({ addresses: [node.address], deadlineMs: 5000, retry: { attemptsMax: 1 } });
  t.teardown(() => {
    client.close();
    node.stop();
  });
  await t.rejects(client.next("SG"), { code: "OUTCOME_UNKNOWN", isUnanswered: false });
});

t.test("an unresponsive stream is reopened on a new connection", async (t) => {
  const node = await scriptedNode(["answer"]);
  const proxy = await StallingProxy.start(Number(node.address.split(":")[1]));
  const client = new FolioClient({ addresses: [`127.0.0.1:${proxy.port}`], deadlineMs: 1000 });
  t.teardown(async () => {
    client.close();
    await proxy.stop();
    node.stop();
  });
  await client.next("SG");
  // Block what the client ("dialler") sends on the open connections. New connections still work.
  proxy.stall("dialler");
  // The scripted node doesn't implement events. Receiving its NOT_FOUND proves that a new connection works.
  await t.rejects(client.events()[Symbol.asyncIterator]().next(), { code: "NOT_FOUND" });
});

t.test("a client follows a node's name to its new address", { skip: withoutSecondLoopback }, async (t) => {
  const node = await scriptedNode(["answer"]);
  // The node isn't listening at its old address, which the first lookup still returns.
  const addresses = ["127.0.0.2"];
  const lookups = t.capture(dns, "lookup", async () => [{ address: addresses.shift() ?? "127.0.0.1", family: 4 }]);
  // By default, grpc-js wouldn't look the name up again within this deadline.
  const options = { deadlineMs: 20_000, retry: { attemptsMax: 1000 } };
  const client = new FolioClient({ addresses: [node.address.replace("127.0.0.1", "folio.test")], ...options });
  t.teardown(() => {
    client.close();
    node.stop();
  });
  t.has(await client.next("SG"), { counter: 1 });
  t.ok(lookups().length > 1);
});
