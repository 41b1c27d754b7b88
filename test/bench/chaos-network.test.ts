import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import t, { type Test } from "tap";
import { Network } from "../../bench/chaos/network.js";
import { SLOW_LINK_MS } from "../../bench/chaos/schedule.js";

const HOST = "127.0.0.1";

/** Connects node 1 to node 2 through a proxy. Node 1 names itself in its first message. */
async function connectedPair(t: Test) {
  const server = createServer();
  await once(server.listen(0, HOST), "listening");
  const network = new Network();
  const identify = (data: Buffer) => (data.includes("from 1") ? 1 : undefined);
  const port = await network.proxy(2, (server.address() as AddressInfo).port, identify);
  const caller = connect(port, HOST);
  const [callee] = (await once(server, "connection")) as [Socket];
  for (const socket of [caller, callee]) socket.setEncoding("utf8").on("error", () => {});
  t.teardown(async () => {
    caller.destroy();
    callee.destroy();
    await network.close();
    server.close();
  });
  caller.write("from 1");
  await received(callee);
  return { network, port, caller, callee };
}

async function received(socket: Socket): Promise<string> {
  const [text] = (await once(socket, "data")) as [string];
  return text;
}

function closed(socket: Socket): Promise<unknown> {
  return new Promise((resolve) => socket.resume().once("close", resolve));
}

t.test("an open link forwards data and the end of the stream", async (t) => {
  const { network, caller, callee } = await connectedPair(t);
  t.same([...network.connectedNodes], [1, 2]);
  callee.write("back");
  t.equal(await received(caller), "back");
  caller.end();
  await once(callee, "end");
});

for (const sender of [1, 2]) {
  t.test(`data from node ${sender} is delayed by a one-way partition and arrives once the link heals`, async (t) => {
    const { network, caller, callee } = await connectedPair(t);
    const [muted, other] = sender === 1 ? [caller, callee] : [callee, caller];
    let arrived = "";
    other.on("data", (text: string) => {
      arrived += text;
    });
    network.set((from) => (from === sender ? "held" : "open"));
    for (const word of ["one", "two"]) {
      muted.write(word);
      other.write(word);
      t.equal(await received(muted), word);
    }
    muted.end();
    t.equal(arrived, "");
    network.set(() => "open");
    await once(other, "end");
    t.equal(arrived, "onetwo");
  });
}

t.test("cutting a link closes both existing and new connections", async (t) => {
  const { network, port, caller, callee } = await connectedPair(t);
  network.set((from, to) => (from === to ? "open" : "cut"));
  await Promise.all([closed(caller), closed(callee)]);
  const again = connect(port, HOST).on("error", () => {});
  again.write("from 1");
  await closed(again);
  t.equal(again.bytesRead, 0);
});

t.test("a slow link delays data", async (t) => {
  const { network, caller, callee } = await connectedPair(t);
  network.set(() => "slow");
  const sentAt = performance.now();
  caller.write("late");
  t.equal(await received(callee), "late");
  t.ok(performance.now() - sentAt >= SLOW_LINK_MS / 2);
});
