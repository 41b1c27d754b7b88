// Follows a connection and its spares through whole outages, with real sockets and timers. Each case counts the
// sockets that grpc-js opens: those that are still open, and those that are closed but can't be collected.
import net, { type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connectivityState, credentials, Metadata } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { NodeConnection } from "../../src/client/grpc/connection.js";
import { until } from "../cluster/harness/wait.js";
import { garbageCollector } from "../support/garbage-collector.js";
import { scriptedNode } from "./scripted-node.js";
import { silentServer } from "./silent-server.js";

const collectGarbage = garbageCollector();
/** The sockets that were dialled to each port. */
const dialled = new Map<number, WeakRef<Socket>[]>();

function recordDials(t: Test): void {
  const { connect } = net;
  // `t.capture` would keep the sockets in memory.
  net.connect = ((address: net.TcpNetConnectOpts, onConnect: () => void) => {
    const socket = connect(address, onConnect);
    dialled.get(address.port)?.push(new WeakRef(socket));
    return socket;
  }) as typeof connect;
  t.teardown(() => Object.assign(net, { connect }));
}

/** A connection to an address at which the test starts and stops servers. At first, nothing listens there. */
async function createFixture(t: Test) {
  const port = (await freePorts(1, "127.0.0.1"))(1).grpc;
  const address = `127.0.0.1:${port}`;
  const dials: WeakRef<Socket>[] = [];
  dialled.set(port, dials);
  const options = { address, credentials: credentials.createInsecure(), metadata: () => new Metadata() };
  const connection = new NodeConnection(options);
  t.teardown(() => connection.close());
  const state = () => connection.channel.getChannel().getConnectivityState(true);
  const sockets = () => dials.flatMap((dial) => dial.deref() ?? []);
  /** Makes calls until the condition holds. */
  const useUntil = (condition: () => boolean) =>
    until(async () => {
      await connection.attempt(async () => state());
      return condition();
    });
  return {
    connection,
    dials,
    useUntil,
    isConnected: () => state() === connectivityState.READY,
    /** Starts a server that never responds. The connection's new channel will be the first that it accepts. */
    freeze() {
      connection.reconnect();
      return silentServer(t, port);
    },
    openCount: () => sockets().filter((socket) => !socket.destroyed).length,
    /** Waits for 40 more dials. @returns how many closed sockets are then still in memory */
    async countDeadSockets(): Promise<number> {
      const goal = dials.length + 40;
      await until(() => state() !== connectivityState.READY && dials.length >= goal);
      await nextTurn();
      collectGarbage();
      return sockets().filter((socket) => socket.destroyed).length;
    },
  };
}

type Fixture = Awaited<ReturnType<typeof createFixture>>;

/** A few may still be referenced by a channel's latest attempt. A leak would keep all 40. */
const DEAD_SOCKETS_MAX = 8;

/** Sets the connection up in one of its states, and returns when it is there. */
type Setup = (fixture: Fixture) => Promise<unknown>;

t.test("a connection through outages", { jobs: 12 }, async (t) => {
  recordDials(t);
  const node = await scriptedNode(["answer"]);
  t.teardown(() => node.stop());

  /** The address is frozen until a spare has been opened. Then only the spare, or only the owner, gets through. */
  async function outage({ connection, freeze, useUntil, isConnected }: Fixture, winner: "spare" | "owner") {
    const server = await freeze();
    const { channel } = connection;
    await useUntil(() => server.accepted.length >= 2);
    server.forward(winner === "spare" ? 1 : 0, node);
    await useUntil(isConnected);
    await until(() => server.open().length === 1);
    return { server, isReplaced: connection.channel !== channel };
  }

  for (const winner of ["spare", "owner"] as const) {
    t.test(`after outages that the ${winner} wins, the next one leaves no dead sockets in memory`, async (t) => {
      const fixture = await createFixture(t);
      for (let count = 0; count < 2; count += 1) {
        const { server, isReplaced } = await outage(fixture, winner);
        t.equal(isReplaced, winner === "spare");
        server.stop();
        await until(() => !fixture.isConnected());
      }
      t.ok((await fixture.countDeadSockets()) <= DEAD_SOCKETS_MAX);
    });
  }

  t.test("a program that goes idle during an outage closes its spare", async (t) => {
    const { freeze, useUntil } = await createFixture(t);
    const server = await freeze();
    await useUntil(() => server.accepted.length === 2);
    // The last call may still earn one more spare.
    await until(() => server.open().join() === "0", { limitMs: 60_000 });
    t.ok(server.accepted.length <= 3);
  });

  t.test("a program that goes idle while the address refuses connections keeps no dead sockets", async (t) => {
    const fixture = await createFixture(t);
    await fixture.useUntil(() => fixture.dials.length >= 30);
    t.ok((await fixture.countDeadSockets()) <= DEAD_SOCKETS_MAX);
  });

  t.test("a node that stays frozen doesn't collect the sockets of replaced channels", async (t) => {
    const { connection, freeze, useUntil } = await createFixture(t);
    const server = await freeze();
    for (let count = 1; count <= 5; count += 1) {
      connection.reconnect();
      await useUntil(() => server.accepted.length >= count);
    }
    await t.resolves(until(() => !server.open().some((index) => index < 4)));
  });

  const states: Readonly<Record<string, Setup>> = {
    "in the tick of its first call": async ({ connection }) =>
      connection.channel.getChannel().getConnectivityState(true),
    "while it and a spare are refused": ({ useUntil, dials }) => useUntil(() => dials.length >= 30),
    "while it and a spare wait for a frozen node": async ({ freeze, useUntil }) => {
      const server = await freeze();
      await useUntil(() => server.accepted.length === 2);
    },
    "after a spare has taken over": (fixture) => outage(fixture, "spare"),
    "while a spare that took over waits for a frozen node": async (fixture) => {
      const { server } = await outage(fixture, "spare");
      server.accepted[1]?.destroy();
      await fixture.useUntil(() => server.accepted.length === 3);
    },
  };
  for (const [name, setUp] of Object.entries(states)) {
    t.test(`close() ${name} closes every socket, and ends the dialling`, async (t) => {
      const [fixture, witness] = [await createFixture(t), await createFixture(t)];
      await setUp(fixture);
      fixture.connection.close();
      const before = fixture.dials.length;
      // Another connection to a dead address measures the time in which this one would have dialled ten times.
      await witness.useUntil(() => witness.dials.length >= 10);
      t.ok(fixture.dials.length - before <= 2, "each channel may finish one dial that was already due");
      await t.resolves(until(() => fixture.openCount() === 0));
    });
  }
});
