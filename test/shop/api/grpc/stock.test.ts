import { once } from "node:events";
import { credentials, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import {
  type ItemsResponse,
  StockServiceClient,
  type WatchStockResponse,
} from "../../../../src/generated/stock/stock.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { KeyRing } from "../../../../src/sequence/state/api-keys.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { stockService } from "../../../../src/shop/api/grpc/stock-rpcs.js";
import { detailsOf, errorOf, responseOf, startTestServer } from "../../../server/api/harness/grpc.js";
import { LoneReplica, stockOf } from "../inventory/stock-edge.js";

const ADMIN = new Metadata();
ADMIN.set("x-api-key", "admin-key");

async function stockClient(t: Test): Promise<StockServiceClient> {
  const { address } = await startTestServer(t);
  const client = new StockServiceClient(address, credentials.createInsecure());
  t.teardown(() => client.close());
  const products = ["A", "B"].map((productId) => ({ productId, name: productId, available: 5n, price: 1.5 }));
  await responseOf((done) => client.createProducts({ products }, ADMIN, done));
  return client;
}

function change(productId: string, delta: bigint, version: bigint, idempotencyKey: string) {
  return { change: { productId, delta, version, idempotencyKey }, storeId: "s1", numberSequence: "" };
}

t.test("stock changes work the same over gRPC as over HTTP, and can draw a document number", async (t) => {
  const client = await stockClient(t);
  const wanted = { ...change("A", -2n, 1n, "k1"), numberSequence: "DN" };
  const changed = await responseOf((done) => client.changeStock(wanted, done));
  t.match(changed, { available: 3n, version: 2n, documentNumber: "DN000001" });
  t.same(await responseOf((done) => client.changeStock(wanted, done)), changed, "a retry gets the same response");
  const batch = { changes: [change("A", -9n, 2n, "k2").change, change("B", 1n, 1n, "k3").change], storeId: "" };
  t.match(await responseOf((done) => client.changeStockBatch(batch, done)), {
    items: [
      { productId: "A", refusal: "insufficient_inventory" },
      { productId: "B", refusal: "", available: 6n, version: 2n },
    ],
  });
  const set = { products: [{ productId: "B", name: undefined, available: undefined, price: 2 }] };
  await responseOf((done) => client.setProducts(set, ADMIN, done));
  t.match(await responseOf((done) => client.getProduct({ productId: "B" }, done)), { available: 6n, price: 2 });
  await responseOf((done) => client.deleteProducts({ productIds: ["B"] }, ADMIN, done));
  t.match(await responseOf((done) => client.listProducts({ offset: 0n, limit: 0n }, done)), {
    products: [{ productId: "A", name: "A", available: 3n, version: 2n }],
    total: 1n,
  });
});

t.test(
  "an API key restricted to certain sequences can only make stock changes that also draw a document number",
  async (t) => {
    const limits = { prefixes: ["DN"], sites: [], callsPerMinute: 0 };
    const holder = { name: "shop", role: "operator", formerNames: [], limits };
    // The port accepts any key as this holder's. The state machine knows no such key, so it rejects what gets that far.
    const find = (digest: string) => ({ id: digest.slice(0, 16), holder, key: { digest } });
    const access = new ApiKeys(
      { clients: [], admins: [] },
      { roles: new Set(["operator"]), isClosed: true, find, findById: find },
    );
    const { address } = await startTestServer(t, { access });
    const client = new StockServiceClient(address, credentials.createInsecure());
    t.teardown(() => client.close());
    const key = new Metadata();
    key.set("x-api-key", "shop-key");
    const one = change("A", -1n, 1n, "k1");
    for (const refused of [
      await errorOf((done) => client.changeStock(one, key, done)),
      await errorOf((done) => client.changeStockBatch({ changes: [one.change], storeId: "" }, key, done)),
      await errorOf((done) => client.deleteProducts({ productIds: ["A"] }, key, done)),
    ]) {
      t.match(refused, { code: status.PERMISSION_DENIED, details: /restricted to specific sequences or sites/ });
    }
    const numbered = { ...one, numberSequence: "DN" };
    const judged = await errorOf((done) => client.changeStock(numbered, key, done));
    t.match(
      judged,
      { details: /has expired or was revoked/ },
      "a change with a number passes the restriction, and fails later as an unknown key",
    );
  },
);

t.test(
  "once the cluster has an API key, stock changes require one, even on a node that doesn't know about the key yet",
  async (t) => {
    const replica = new LoneReplica(NEWEST_LEVEL);
    const { address } = await startTestServer(t, { plugins: [stockService(stockOf(replica))] });
    const client = new StockServiceClient(address, credentials.createInsecure());
    t.teardown(() => client.close());
    await responseOf((done) =>
      client.createProducts({ products: [{ productId: "A", name: "A", available: 5n, price: 1 }] }, ADMIN, done),
    );
    const one = change("A", -1n, 1n, "k1");
    t.match(await responseOf((done) => client.changeStock(one, done)), { available: 4n });
    // `true` makes API keys mandatory, as creating the first key does. Only the state machine is changed, so the port
    // still lets requests without a key through.
    replica.sequence.tables.putKeyRing(new KeyRing([], true));
    const next = change("A", -1n, 2n, "k2");
    const batch = { changes: [next.change], storeId: "" };
    for (const refused of [
      await errorOf((done) => client.changeStock(next, done)),
      await errorOf((done) => client.changeStockBatch(batch, done)),
    ]) {
      t.match(refused, { code: status.UNAUTHENTICATED, details: "this request requires an API key in X-API-Key" });
    }
    t.match(
      await responseOf((done) => client.changeStock(next, ADMIN, done)),
      { available: 3n },
      "the rejections aren't stored under the idempotency key",
    );
  },
);

t.test("stock can be allocated to stores over gRPC", async (t) => {
  const client = await stockClient(t);
  const share = { storeId: "s1", productId: "A", quantity: 4n, force: false };
  const allotments = [share, { ...share, productId: "B", quantity: 6n }];
  t.match(await responseOf((done) => client.setAllotments({ allotments }, ADMIN, done)), {
    items: [{ refusal: "", available: 1n }, { refusal: "insufficient_inventory" }],
  });
  t.match(await responseOf((done) => client.getProduct({ productId: "A" }, done)), { available: 1n, setAside: 4n });
  t.same(await responseOf((done) => client.listAllotments({ storeId: "" }, ADMIN, done)), { allotments: [share] });
  const nameless = { allotments: [{ ...share, storeId: "" }] };
  t.match(await errorOf((done) => client.setAllotments(nameless, ADMIN, done)), { code: status.INVALID_ARGUMENT });
});

t.test("rejections map to gRPC status codes, and validation errors name the invalid field", async (t) => {
  const client = await stockClient(t);
  const refused = async (wanted: ReturnType<typeof change>) => errorOf((done) => client.changeStock(wanted, done));
  t.match(await refused(change("A", -1n, 7n, "k1")), { code: status.ABORTED, details: /expected 1, got 7/ });
  t.match(await refused(change("A", -6n, 1n, "k2")), { code: status.FAILED_PRECONDITION, details: /5 available/ });
  t.match(await refused(change("C", -1n, 1n, "k3")), { code: status.NOT_FOUND });
  const bad = await refused(change("A", -(2n ** 60n), 1n, "k4"));
  t.match([bad.code, detailsOf(bad).metadata.get("field")], [status.INVALID_ARGUMENT, "change.delta"]);
  const nothing = { change: undefined, storeId: "", numberSequence: "" };
  t.match(await errorOf((done) => client.changeStock(nothing, done)), { code: status.INVALID_ARGUMENT });
  t.match(await errorOf((done) => client.deleteProducts({ productIds: ["A"] }, done)), {
    code: status.UNAUTHENTICATED,
  });
});

t.test("a watch stream delivers every stock change, starting from any offset", async (t) => {
  const client = await stockClient(t);
  const stream = client.watchStock({ offset: 1n });
  stream.on("error", () => undefined);
  const [first] = (await once(stream, "data")) as [WatchStockResponse];
  t.match(first, { events: [{ offset: 1n, kind: "product_created", product: { productId: "B" } }], nextOffset: 2n });
  const next = once(stream, "data");
  await responseOf((done) => client.changeStock(change("A", 1n, 1n, "k1"), done));
  t.match((await next)[0], { events: [{ offset: 2n, kind: "product_updated" }], nextOffset: 3n });
  stream.cancel();
  const beyond = client.watchStock({ offset: 4n });
  const [refused] = (await once(beyond, "error")) as [ServiceError];
  t.match(refused, { code: status.FAILED_PRECONDITION, details: /next event \(3\)/ });
});

t.test("idempotency keys and version checks work over gRPC", async (t) => {
  const client = await stockClient(t);
  await responseOf((done) => client.changeStock(change("A", -1n, 1n, "k1"), done));
  const other = await errorOf((done) => client.changeStock(change("B", -1n, 1n, "k1"), done));
  t.match(other, { code: status.FAILED_PRECONDITION, details: /a different productId: use a new key/ });
  const counted = { productId: "A", name: undefined, available: 5n, price: undefined };
  const set = async (version: bigint) => {
    const products = [{ ...counted, version }];
    return (await responseOf<ItemsResponse>((done) => client.setProducts({ products }, ADMIN, done))).items;
  };
  t.match(await set(1n), [{ refusal: "version_conflict", available: 4n, version: 2n }]);
  t.match(await set(2n), [{ refusal: "", available: 5n }]);
});
