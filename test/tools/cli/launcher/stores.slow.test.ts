import { join } from "node:path";
import t from "tap";
import type { Cluster } from "../../../../src/tools/api-calls/responses.js";
import {
  inventoryPorts,
  localPorts,
  NODES_MOVE_BY,
  ServicePorts,
  storePorts,
} from "../../../../src/tools/cli/launcher/ports.js";
import { folioCluster, freeOffset, host, next } from "../../../cluster/harness/folio-cluster.js";
import { getJson } from "../../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../../cluster/harness/wait.js";
import { folio } from "../../cli/harness/command-line.js";
import { callWithoutKeys, SERVICES } from "./older-calls.js";

t.test(
  "`folio cluster --stores` serves the older services' own calls on their ports, and reports any port that is already in use",
  async (t) => {
    const offset = await freeOffset(0, (offset) =>
      [
        inventoryPorts(offset),
        storePorts(1, offset),
        ...[1, 2, 3].map((id) => localPorts(id, offset + NODES_MOVE_BY)),
        ...[1, 2, 3].map((id) => Object.fromEntries(new ServicePorts(SERVICES, offset).of(id))),
      ].flatMap(Object.values),
    );
    Object.assign(process.env, SERVICES);
    const folder = t.testdir();
    const start = (name: string) =>
      folioCluster(t, "--stores", "1", "--port-offset", String(offset), "--data-dir", join(folder, name));
    const run = start("cluster");
    await run.shows("Try:");
    const { stock, metrics } = inventoryPorts(offset);
    const { store, page } = storePorts(1, offset);
    const node = `http://${host}:${localPorts(1, offset + NODES_MOVE_BY).rest}`;
    t.equal(await next(node, "SG"), "SG000001", "the nodes move to other ports");
    const samples = await folio(`stock import --samples --server http://${host}:${stock} --api-key admin-demo`);
    t.match(samples.stdout, "100 of 100");

    // Sends requests as the legacy system's store page does.
    const call = async (port: number, path: string, body?: object) => {
      const request = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
      const answer = await fetch(`http://${host}:${port}${path}`, { ...request, headers: { "x-api-key": "demo" } });
      return { status: answer.status, ...((await answer.json()) as object) };
    };
    // Wait until the store has copied the products from the central inventory.
    const products = () => call(page, "/api/inventory?offset=0&limit=5");
    await until(async () => JSON.stringify(await products()).includes('"total_count":100'));
    t.match(await products(), {
      products: [{ productId: "SKU-001", available: 440, version: 28, price: 899.99 }, {}, {}, {}, {}],
      pagination: { total_count: 100, offset: 0, limit: 5 },
    });
    const sale = { storeId: "s1", productId: "SKU-001", delta: -2, version: 27, idempotencyKey: "first" };
    const conflict = { status: 409, errorType: "version_conflict", newVersion: 28, newQuantity: 440 };
    t.match(await call(page, "/api/inventory/updates", sale), conflict);
    const again = { ...sale, version: 28, idempotencyKey: "second" };
    t.match(await call(page, "/api/inventory/updates", again), { status: 200, applied: true, newQuantity: 438 });
    t.match(await call(store, "/v1/store/inventory/SKU-001"), { available: 438, version: 29 });
    t.match(await call(stock, "/v1/inventory/SKU-001"), { available: 438, version: 29 });
    t.match(await (await fetch(`http://${host}:${metrics}/metrics`)).text(), "inventory_api_requests_total{");

    await callWithoutKeys(t, offset);

    const names = async () => (await getJson<Cluster>(`${node}/api/v1/cluster`)).nodes.map(({ name }) => name);
    await until(async () => (await names()).some(Boolean));
    t.strictSame(await names(), [undefined, undefined, undefined, "Store s1"], "other nodes know the store's name");

    const rival = start("rival");
    t.equal(await rival.exited, 1);
    t.match(rival.output(), `port ${stock} (stock) is already in use`);
    t.match(rival.output(), `cluster --stores 1 --port-offset ${offset + 200} `, "a second cluster gets stores too");
    run.child.kill("SIGTERM");
    t.equal(await run.exited, 0, run.output());
  },
);
