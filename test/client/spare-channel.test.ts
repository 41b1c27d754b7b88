// Uses real channels and sockets, because most of what can go wrong here is in how grpc-js closes a channel.
import { setImmediate as nextTurn } from "node:timers/promises";
import { Client, connectivityState, credentials } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { destroyAbandonedDials } from "../../src/client/grpc/close-channel.js";
import { SpareChannel } from "../../src/client/grpc/spare-channel.js";
import { until } from "../cluster/harness/wait.js";
import { deadAddress, scriptedNode } from "./scripted-node.js";
import { silentServer } from "./silent-server.js";

const { READY, SHUTDOWN, TRANSIENT_FAILURE } = connectivityState;
const OPTIONS = {
  "grpc.use_local_subchannel_pool": 1,
  "grpc.initial_reconnect_backoff_ms": 10,
  "grpc.max_reconnect_backoff_ms": 10,
};

/** An owner that is in use and not connected, with a timer that the test fires. */
function createFixture(t: Test, address: string, security = credentials.createInsecure()) {
  const owner = { isConnected: false, isUsed: true, channel: undefined as Client | undefined };
  const opened: Client[] = [];
  const delaysMs: number[] = [];
  let onTimeout = (): void => undefined;
  const startTimer = (callback: () => void, delayMs: number) => {
    onTimeout = callback;
    delaysMs.push(delayMs);
    return { unref: () => ({}) };
  };
  const spare = new SpareChannel(
    {
      isConnected: () => owner.isConnected,
      isUsedSince: () => owner.isUsed,
      open: () => {
        const channel = new Client(address, security, OPTIONS);
        destroyAbandonedDials(channel);
        opened.push(channel);
        return channel;
      },
      replaceWith: (channel) => {
        owner.channel = channel;
      },
    },
    startTimer as unknown as typeof setTimeout,
  );
  t.teardown(() => {
    spare.cancel();
    owner.channel?.close();
  });
  spare.openLater();
  const states = () => opened.map((channel) => channel.getChannel().getConnectivityState(false));
  return { spare, owner, opened, delaysMs, states, timeOut: () => onTimeout() };
}

async function startNode(t: Test) {
  const node = await scriptedNode(["answer"]);
  t.teardown(() => node.stop());
  return node;
}

t.test("the time to connect doubles from 3 s to 30 s, and is reset once a spare connects", async (t) => {
  const server = await silentServer(t);
  const { spare, owner, opened, delaysMs, states, timeOut } = createFixture(t, server.address);
  for (let count = 1; count <= 5; count += 1) {
    spare.openLater();
    timeOut();
    await until(() => server.accepted.length === count);
  }
  t.same(delaysMs, [3000, 6000, 12_000, 24_000, 30_000, 30_000]);
  t.equal(owner.channel, undefined, "the owner keeps its channel until a spare has connected");
  server.forward(4, await startNode(t));
  await until(() => owner.channel === opened[4]);
  await nextTurn();
  t.same(states(), [SHUTDOWN, SHUTDOWN, SHUTDOWN, SHUTDOWN, READY]);
  spare.openLater();
  t.equal(delaysMs.at(-1), 3000);
});

t.test("while an address refuses connections, only the newest spare dials it", async (t) => {
  const address = await deadAddress();
  const { owner, states, timeOut } = createFixture(t, address);
  for (let count = 0; count < 4; count += 1) {
    timeOut();
    await until(() => states()[count] === TRANSIENT_FAILURE);
  }
  t.same(states(), [SHUTDOWN, SHUTDOWN, SHUTDOWN, TRANSIENT_FAILURE]);
  const server = await silentServer(t, Number(address.split(":")[1]));
  await until(() => server.accepted.length > 0);
  server.forward(0, await startNode(t));
  await until(() => owner.channel !== undefined);
  t.equal(server.accepted.length, 1);
});

for (const [name, security] of Object.entries({
  "HTTP/2": credentials.createInsecure(),
  TLS: credentials.createSsl(),
})) {
  t.test(`a closed spare leaves no socket behind that waits for the ${name} handshake`, async (t) => {
    const server = await silentServer(t);
    // A server name for TLS can't be an IP address.
    const { spare, timeOut } = createFixture(t, server.address.replace("127.0.0.1", "localhost"), security);
    for (let count = 1; count <= 3; count += 1) {
      timeOut();
      await until(() => server.accepted.length === count && server.open().length === 1);
    }
    t.same(server.open(), [2]);
    spare.cancel();
    await until(() => server.open().length === 0);
  });
}

t.test("a spare that is closed as soon as it was opened stays closed", async (t) => {
  const { spare, states, timeOut } = createFixture(t, await deadAddress());
  timeOut();
  spare.cancel();
  spare.openLater();
  timeOut();
  await until(() => states()[1] === TRANSIENT_FAILURE);
  t.equal(states()[0], SHUTDOWN);
});

t.test("a spare is closed if the owner's channel connects first", async (t) => {
  const { owner, states, timeOut } = createFixture(t, (await startNode(t)).address);
  timeOut();
  owner.isConnected = true;
  await until(() => states()[0] === SHUTDOWN);
  t.equal(owner.channel, undefined);
});

t.test("a client that is idle or connected opens no spare", async (t) => {
  for (const state of [{ isUsed: false }, { isConnected: true }]) {
    const { owner, opened, delaysMs, timeOut } = createFixture(t, await deadAddress());
    Object.assign(owner, state);
    timeOut();
    t.same({ opened, delaysMs }, { opened: [], delaysMs: [3000] }, JSON.stringify(state));
  }
});
