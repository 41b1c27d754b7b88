import { credentials } from "@grpc/grpc-js";
import fc from "fast-check";
import t, { type Test } from "tap";
import { type ChangeStockResponse, StockServiceClient } from "../../../src/generated/stock/stock.js";
import { stockService } from "../../../src/shop/api/grpc/stock-rpcs.js";
import { until } from "../../cluster/harness/wait.js";
import { startStockServer, stockOf } from "../../shop/api/inventory/stock-edge.js";
import { centralNodeWith, openStore } from "../../shop/backend/lone-store.js";
import { startTestServer } from "../api/harness/grpc.js";

/**
 * A stock change, and how it is sent: to the inventory port alone ("stock") or in a batch ("list"), over gRPC, or to a
 * store's port. `numberSequence` is the sequence that numbers its document, or "" for none.
 */
interface Sale {
  readonly surface: "stock" | "list" | "grpc" | "store";
  readonly delta: number;
  readonly numberSequence: string;
}

/** Makes a sale, and returns the new version; undefined if the key was refused. */
type Sell = (asked: Sale, key: string, version: number) => Promise<number | undefined>;

/** Starts the inventory, store and gRPC ports of one cluster. Returns a function that sells for store s1 at any. */
async function surfacesOf(test: Test): Promise<{ readonly sell: Sell; readonly version: () => number }> {
  const replica = await centralNodeWith(0);
  const { call } = await startStockServer(test, { replica });
  const store = await openStore(test, replica, test.testdir());
  test.teardown(() => store.stop());
  // The store has registered with the cluster once the cluster knows its journal's id.
  await until(() => Promise.resolve(replica.inventory.tables.store("s1").journal !== ""));
  const { address } = await startTestServer(test, { plugins: [stockService(stockOf(replica))] });
  const client = new StockServiceClient(address, credentials.createInsecure());
  test.teardown(() => client.close());
  const versionOf = ({ newVersion, errorType }: Readonly<Record<string, unknown>>): number | undefined => {
    if (errorType !== undefined && errorType !== "invalid_idempotency_key") test.fail(String(errorType));
    return errorType === undefined ? Number(newVersion) : undefined;
  };
  const sell: Sell = async ({ surface, delta, numberSequence }, idempotencyKey, version) => {
    const change = { productId: "A", delta, version, idempotencyKey };
    const body = { storeId: "s1", ...change, ...(numberSequence === "" ? {} : { numberSequence }) };
    if (surface === "stock") return versionOf((await call("POST", "/v1/inventory/updates", body)).body);
    if (surface === "store") return versionOf((await store.call("POST", "/v1/store/inventory/updates", body)).body);
    if (surface === "list") {
      const { results } = (await call("POST", "/v1/inventory/updates", { storeId: "s1", updates: [change] })).body;
      return versionOf((results as Record<string, unknown>[])[0] ?? {});
    }
    const wanted = {
      change: { ...change, delta: BigInt(delta), version: BigInt(version) },
      storeId: "s1",
      numberSequence,
    };
    return new Promise((resolve, reject) => {
      client.changeStock(wanted, (error: Error | null, answer?: ChangeStockResponse) => {
        if (answer !== undefined) resolve(Number(answer.version));
        else if (error?.message.includes("use a new key") === true) resolve(undefined);
        else reject(error ?? new Error("no answer"));
      });
    });
  };
  return { sell, version: () => replica.inventory.tables.product("A")?.version ?? 0 };
}

t.test(
  "two writes with the same idempotency key are deduplicated or rejected, even if they arrive on different ports",
  async (t) => {
    const { sell, version } = await surfacesOf(t);
    const asked = fc
      .record({
        surface: fc.constantFrom<Sale["surface"]>("stock", "list", "grpc", "store"),
        delta: fc.constantFrom(0, 1),
        numberSequence: fc.constantFrom("", "DN"),
      })
      .map((one) => (one.surface === "list" ? { ...one, numberSequence: "" } : one));
    let pairs = 0;
    await fc.assert(
      fc.asyncProperty(asked, asked, fc.boolean(), async (one, two, seesNewVersion) => {
        const key = `till/${++pairs}`;
        const seen = version();
        const first = await sell(one, key, seen);
        const second = await sell(two, key, seesNewVersion ? seen + 1 : seen);
        const isSame = one.delta === two.delta && one.numberSequence === two.numberSequence;
        return first === seen + 1 && version() === first && second === (isSame ? first : undefined);
      }),
      { numRuns: 100, seed: 27, endOnFailure: true },
    );
    t.equal(pairs, 100);
  },
);
