import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { credentials, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { FolioClient } from "../../../src/client/folio-client.js";
import { StockServiceClient } from "../../../src/generated/stock/stock.js";
import { MemoryReplica } from "../../../src/raft/offline/memory-replica.js";
import { requirePorts } from "../../../src/server/node/join/port-check.js";
import { startNode } from "../../../src/server/node/node.js";
import type { Plugin } from "../../../src/server/node/plugins/plugin.js";
import { PLUGINS } from "../../../src/server/node/plugins/registry.js";
import { mountMachines } from "../../../src/server/recovery/state-machines.js";
import { nodeConfig } from "../../support/node-config.js";
import { nodeLogger } from "../../support/node-logger.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

const HOST = "127.0.0.1";

/** Starts a node with these plugins, draws over gRPC and REST, and probes for the shop's routes, RPCs and metrics. */
async function visit(t: Test, plugins: readonly Plugin[]) {
  const dataDir = temporaryFolder(t);
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const ports = portVariables({ rest, grpc, peer });
  const config = {
    ...nodeConfig({ ...ports, DATA_DIR: dataDir, AUTO_CREATE: "true", ORDERS_ENABLED: "true" }),
    nodeId: 1,
  };
  const logger = nodeLogger();
  const node = await startNode({ config, plugins, logger, version: "test", loneFounderMs: 0, fatal: t.error });
  const client = new FolioClient({ addresses: [`${HOST}:${grpc}`] });
  const stock = new StockServiceClient(`${HOST}:${grpc}`, credentials.createInsecure());
  t.teardown(async () => {
    client.close();
    stock.close();
    await node.stop(0);
  });
  const get = (path: string) => fetch(`http://${HOST}:${rest}${path}`);
  const shows = async (path: string, text: string) => (await (await get(path)).text()).includes(text);
  const first = await client.next("INV");
  const second = (await (await get("/api/v1/next/INV")).json()) as { readonly counter: number };
  return {
    counters: [first.counter, second.counter],
    route: (await get("/api/v1/products")).status,
    rpc: await new Promise((resolve) => stock.getProduct({ productId: "A" }, (error) => resolve(error?.code))),
    metrics: await shows("/metrics", "inventory_updates_total"),
    pages: await shows("/api/v1/cluster", '"serves_orders":true'),
  };
}

t.test("a node without plugins issues numbers and has no shop features", async (t) => {
  t.strictSame(await visit(t, []), {
    counters: [1, 2],
    route: 404,
    rpc: status.UNIMPLEMENTED,
    metrics: false,
    pages: false,
  });
});

t.test("the shop plugin adds its routes, RPCs, metrics and pages", async (t) => {
  t.strictSame(await visit(t, PLUGINS), {
    counters: [1, 2],
    route: 200,
    rpc: status.NOT_FOUND,
    metrics: true,
    pages: true,
  });
});

t.test("offline tools that replay the log load every plugin's state machines", async (t) => {
  const { state, machines } = new MemoryReplica(mountMachines, { now: Date.now, defer: queueMicrotask });
  const { sequence, ...offline } = machines;
  const mounted = PLUGINS.flatMap((plugin) => plugin.mount(state, sequence.senderRefusal).machines);
  t.strictSame(
    Object.values(offline).map(({ id }) => id),
    mounted.map(({ id }) => id),
  );
});

t.test("a node doesn't ask to join a cluster while one of its plugins' ports is in use", async (t) => {
  const server = createServer().listen(0, HOST);
  t.teardown(() => void server.close());
  await once(server, "listening");
  const taken = String((server.address() as AddressInfo).port);
  for (const variable of ["INVENTORY_PORT", "USERS_PORT", "ORDERS_PORT", "AUDIT_LOGS_PORT"]) {
    const config = { ...nodeConfig({ [variable]: taken }), port: 0, grpcPort: 0, peerPort: 0 };
    await t.rejects(requirePorts(config), { code: "EADDRINUSE" }, variable);
  }
});
