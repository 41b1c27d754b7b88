import { createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { probeNamedPeers } from "../../../src/raft/host/peers.js";
import { openLevelLogStore } from "../../../src/raft/storage/leveldb/log-store.js";
import { openLevelStateStore } from "../../../src/raft/storage/leveldb/state-store.js";
import { PeerCallFailure } from "../../../src/raft/transport/transport.js";
import type { NodeConfig } from "../../../src/server/config/config.js";
import { claimNodeIdentity } from "../../../src/server/node/join/membership.js";
import { type RunningNode, startNode } from "../../../src/server/node/node.js";
import { fetch } from "../../cluster/harness/wait.js";
import { draw as drawCommand } from "../../sequence/world.js";
import { nodeConfig } from "../../support/node-config.js";
import { nodeLogger } from "../../support/node-logger.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

const HOST = "127.0.0.1";
const LONG_MS = 60_000;
const STORE_ID = "0123456789abcdef0123456789abcdef";

async function configOf(dataDir: string): Promise<NodeConfig> {
  const portsOf = await freePorts(1, HOST);
  const ports = portsOf(1);
  const config = nodeConfig({
    ...portVariables(ports),
    PEERS: `1=${HOST}:${ports.peer}`,
    DATA_DIR: dataDir,
    AUTO_CREATE: "true",
    ELECTION_TIMEOUT_MS: "50",
    HEARTBEAT_MS: "10",
  });
  return { ...config, nodeId: 1 };
}

// `loneFounderMs` is how long a node that is alone waits to hear from an existing cluster before it serves.
function start(config: NodeConfig, loneFounderMs = 0): Promise<RunningNode> {
  return startNode({
    loneFounderMs,
    config,
    version: "test",
    logger: nodeLogger(),
    fatal: (failure) => {
      throw failure;
    },
  });
}

/** A port that another server holds until the test ends. */
async function takenPort(t: Test): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
  t.teardown(() => new Promise((resolve) => server.close(resolve)));
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("no port");
  return address.port;
}

async function draw(node: RunningNode): Promise<number> {
  const result = await node.backend.propose(drawCommand("SG"));
  if (result.kind !== "drawn") throw new Error(JSON.stringify(result));
  return result.ranges[0]?.first ?? 0;
}

for (const name of ["port", "grpcPort", "peerPort"] as const) {
  t.test(`a node whose ${name} is in use reports the port conflict and releases all its resources`, async (t) => {
    const config = await configOf(temporaryFolder(t));
    const taken = await takenPort(t);
    await t.rejects(start({ ...config, [name]: taken }), { message: new RegExp(String(taken)) });
    const node = await start(config);
    t.equal(await draw(node), 1, "the failed start released its stores and ports");
    await node.stop(1000);
  });
}

for (const name of ["port", "grpcPort", "peerPort"] as const) {
  t.test(`a node whose ${name} is in use doesn't ask to join a cluster`, async (t) => {
    const config = await configOf(temporaryFolder(t));
    const [port, joined] = [await takenPort(t), await takenPort(t)];
    const wanted = { ...config, peers: [], join: [`${HOST}:${joined}`], [name]: port };
    const sentenceOf = (starting: Promise<unknown>) =>
      Promise.race([
        starting.then(
          () => "it was let in",
          (error: Error) => error.message,
        ),
        pause(5000, "it asks to be let in", { ref: false }),
      ]);
    t.match(await sentenceOf(start(wanted)), String(port));
    t.match(await sentenceOf(claimNodeIdentity({ ...wanted, nodeId: "auto" }, nodeLogger())), String(port));
  });
}

t.test("a second node on the same data directory doesn't start, and the first keeps running", async (t) => {
  const directory = temporaryFolder(t);
  const node = await start(await configOf(directory));
  await t.rejects(start(await configOf(directory)), { code: "OPEN_FAILED" });
  t.equal(await draw(node), 1);
  await node.stop(1000);
});

t.test("if the state store can't be opened, the log store's lock is released", async (t) => {
  const directory = temporaryFolder(t);
  const logOptions = { directory: join(directory, "log"), nodeId: 1, randomId: () => "f".repeat(32) };
  await (await openLevelLogStore(logOptions)).close();
  const foreignState = await openLevelStateStore({
    directory: join(directory, "state"),
    generation: 0,
    nodeId: 1,
    storeId: STORE_ID,
    notice: (message) => t.fail(message),
  });
  await foreignState.close();
  const message =
    /belongs to log store .*, but the log store in this data directory is .*: restore the matching log, or .*folio repair --rejoin/;
  await t.rejects(start(await configOf(directory)), { code: "FOREIGN", message });
  await (await openLevelLogStore(logOptions)).close();
});

t.test("a node keeps all its data after a clean shutdown", async (t) => {
  const config = await configOf(temporaryFolder(t));
  const first = await start(config);
  for (let number = 1; number <= 5; number++) t.equal(await draw(first), number);
  await first.stop(1000);
  await t.rejects(draw(first), { code: "NOT_EXECUTED" });
  const second = await start(config);
  t.equal(await draw(second), 6);
  await second.stop(1000);
});

t.test("peers are probed repeatedly, so a peer that was recovered into a new cluster is detected", async (t) => {
  // The cluster id that the peer gives to each probe; undefined means that it is down.
  const answers = ["own", undefined, "theirs"];
  // For the first two checks, the peer still has an open stream to this node.
  let streams = 2;
  const described = { nodeId: 2, storeId: STORE_ID, empty: false, version: "test", level: 1 };
  const noted: string[] = [];
  await new Promise<void>((resolve) => {
    const asking = probeNamedPeers(["node-2:7070"], {
      calls: {
        describe: async (address) => {
          t.equal(streams, 0, "a peer with an open stream isn't probed");
          if (answers.length === 1) resolve();
          const clusterId = answers.shift();
          if (clusterId === undefined) throw new PeerCallFailure("unreachable", `${address} is down`);
          return { ...described, clusterId };
        },
      },
      replica: {
        noteCluster: (address, clusterId) => noted.push(`${address} ${clusterId}`),
        isHeard: () => {
          if (streams === 0) return false;
          streams -= 1;
          return true;
        },
      },
    });
    t.teardown(() => asking.stop());
  });
  await new Promise(setImmediate);
  t.same(noted, ["node-2:7070 own", "node-2:7070 theirs"]);
});

for (const variable of ["peers", "join"] as const) {
  t.test(
    `a data directory is rejected if it doesn't belong to the cluster specified by ${variable.toUpperCase()}`,
    async (t) => {
      // Two separate one-node clusters. The second node is then restarted with settings that point to the first.
      const [running, swapped] = [await configOf(temporaryFolder(t)), await configOf(temporaryFolder(t))];
      const [theirs, before] = [await start(running), await start(swapped)];
      await draw(before);
      await before.stop(1000);
      const address = `${HOST}:${running.peerPort}`;
      const peers = [...swapped.peers, { id: 2, address }];
      const named = variable === "peers" ? { peers } : { peers: [], join: [address] };
      const node = await start({ ...swapped, ...named }, LONG_MS);
      const refused = await draw(node).then(String, (error: { code: string; message: string }) => error);
      const { reason, clusterId, ready } = node.backend.cluster();
      t.match(refused, { code: "NOT_EXECUTED", message: reason });
      t.match(
        reason,
        `${address} belongs to cluster ${theirs.backend.cluster().clusterId}, but this node's data belongs to`,
      );
      t.match({ ready, reason }, { ready: false, reason: clusterId });
      await Promise.all([node.stop(1000), theirs.stop(1000)]);
      const alone = await start({ ...swapped, ...named }, 100);
      t.equal(await draw(alone), 2, "unreachable peers don't block startup");
      await alone.stop(1000);
    },
  );
}

t.test("a node opens the inventory port when configured to", async (t) => {
  const config = await configOf(temporaryFolder(t));
  const [taken, portsOf] = [await takenPort(t), await freePorts(1, HOST)];
  const stock = {
    port: taken,
    metricsPort: undefined,
    calls: 1,
    administratorCalls: 1,
    type: "ip",
    windowMinutes: 1,
  } as const;
  await t.rejects(start({ ...config, stock }), { message: new RegExp(String(taken)) });
  const { rest: port } = portsOf(1);
  const node = await start({ ...config, adminApiKeys: ["admin-key"], stock: { ...stock, port } });
  t.teardown(() => node.stop(1000));
  const call = async (path: string, key: string, body: object) => {
    const headers = { "x-api-key": key };
    const answer = await fetch(`http://${HOST}:${port}/v1/${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
    });
    return { status: answer.status, ...((await answer.json()) as object) };
  };
  const products = [{ productId: "A", name: "a", available: 3, price: 1 }];
  // Stock requests get a 503 until the new cluster has raised its feature level.
  while ((await call("admin/products/create", "admin-key", { products })).status === 503) await pause(20);
  const update = { productId: "A", delta: -1, version: 1, idempotencyKey: "1", numberSequence: "DN" };
  const first = await call("inventory/updates", "demo", update);
  t.match(first, { status: 200, newQuantity: 2, documentNumber: "DN000001" });
});
