import { credentials } from "@grpc/grpc-js";
import type { Test } from "tap";
import { GetNextRequest, SequentialIDServiceClient } from "../../../../src/generated/sequential_id/sequential_id.js";
import { localPorts, NODES_MOVE_BY } from "../../../../src/tools/cli/launcher/ports.js";
import { host } from "../../../cluster/harness/folio-cluster.js";
import { fetch } from "../../../cluster/harness/wait.js";
import { responseOf } from "../../../server/api/harness/grpc.js";

export const SERVICES = { USERS_PORT: "8091", ORDERS_PORT: "8092" };

/** Calls `folio cluster --stores` as the callers of the older services for users, orders, sites and counters do. */
export async function callWithoutKeys(t: Test, offset: number): Promise<void> {
  const { rest, grpc } = localPorts(1, offset + NODES_MOVE_BY);
  const post = async (url: string, body: object) => {
    const headers = { "content-type": "application/json" };
    return (await fetch(url, { method: "POST", headers, body: JSON.stringify(body) })).json();
  };
  const [users, orders] = Object.values(SERVICES).map((port) => `http://localhost:${Number(port) + offset}/api/v1`);
  const user = { email: "ada@example.com", name: "Ada", age: 36 };
  t.match(await post(`${users}/users`, user), { success: true, data: { id: 1 } });
  const order = { user_id: 1, product_id: "PROD-001", quantity: 1, total_price: 5 };
  t.match(await post(`${orders}/orders`, order), { success: true, data: { id: 1, user } });
  const site = { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle" };
  t.match(await post(`http://localhost:${rest}/api/v1/sequence/next`, site), { success: true, sequenceCount: 1 });
  const counter = new SequentialIDServiceClient(`${host}:${grpc}`, credentials.createInsecure());
  t.teardown(() => counter.close());
  const drawn = await responseOf((done) => counter.getNext(GetNextRequest.fromPartial({ prefix: "SG" }), done));
  t.match(drawn, { fullNumber: "SG000002" });
}
