import { equal } from "node:assert/strict";
import { credentials, Metadata } from "@grpc/grpc-js";
import type { Test } from "tap";
import { ChangeStockRequest, StockServiceClient } from "../../src/generated/stock/stock.js";
import { ADMIN_KEY, DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { fetch } from "../cluster/harness/wait.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { CART } from "./api/whole-shop.js";

export const SHOP_SETTINGS = { ORDERS_ENABLED: "true", ELECTION_TIMEOUT_MS: "50", HEARTBEAT_MS: "10" };

/** An administrator's calls and commands for the node at `url`. */
export function shopAt(url: string) {
  /** @param request such as "GET /orders" */
  const call = async (request: string, body?: object, key = ADMIN_KEY) => {
    const [method = "", path] = request.split(" ");
    const headers = { ...(key && { "x-api-key": key }), ...(body && { "content-type": "application/json" }) };
    const response = await fetch(`${url}/api/v1${path}`, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    return { ...Object(await response.json()), status: response.status };
  };
  return {
    call,
    place: (key: string, more: object = {}) => call("POST /orders", { ...CART, idempotency_key: key, ...more }),
    /** Credits one lamp. */
    credit: (id: number, key: string) =>
      call(`POST /orders/${id}/credit-notes`, { lines: [{ line: 1, quantity: 1 }], idempotency_key: key }),
    settle: (action: "release" | "void", fullNumber: string) =>
      call(`POST /${action}`, { prefix: "INV", full_number: fullNumber, reason: "not needed" }),
    run: (line: string, ...paths: readonly string[]) =>
      folio([...line.split(" "), ...paths, "--server", url, "--api-key", ADMIN_KEY]),
  };
}

/** Starts a real node with the shop, one customer, 100 lamps, and the sequence INV, which counts N-1, N-2 and so on. */
export async function startShopNode(t: Test, definition: object = {}) {
  const cluster = await inProcessCluster(t, { nodes: 1, env: { ...DEFAULT_CREATION, ...SHOP_SETTINGS } });
  const shop = shopAt(cluster.rest(1));
  const { call } = shop;
  equal((await call("POST /sequences/INV", { format_template: "N-{SEQ:1}", ...definition })).prefix, "INV");
  equal((await call("POST /users", { email: "ada@example.com", name: "Ada", age: 36 })).status, 201);
  equal((await call("POST /products", { product_id: "LAMP", name: "Lamp", available: 100, price: 1 })).status, 201);
  return { ...shop, cluster };
}

/** Changes stock over gRPC, and numbers the change from INV. */
export function numberStockChange(address: string, key = ADMIN_KEY): Promise<unknown> {
  const client = new StockServiceClient(address, credentials.createInsecure());
  const metadata = new Metadata();
  if (key !== "") metadata.set("x-api-key", key);
  const change = { productId: "LAMP", delta: -1n, version: 1n, idempotencyKey: `delivery by ${key}` };
  const request = ChangeStockRequest.fromPartial({ change, numberSequence: "INV" });
  return new Promise((resolve, reject) => {
    client.changeStock(request, metadata, (error, response) => (error ? reject(error) : resolve(response)));
  }).finally(() => client.close());
}
