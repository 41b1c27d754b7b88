import { join } from "node:path";
import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import { byName, changeOf, PRODUCT_FIELDS } from "../../src/shop/domain/inventory/product-fields.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { LoneReplica, startStockServer, stockOf } from "./api/inventory/stock-edge.js";

/** A product with every field set. It is built from PRODUCT_FIELDS, so the tests cover new fields automatically. */

const PRODUCT = {
  ...byName(({ kind, name }) => ({ text: `its ${name}`, count: name.length, amount: name.length + 0.25 })[kind]),
  product_id: "A",
};
const headers = { "x-api-key": "admin-demo" };

async function start(t: Test) {
  const { app } = await startStockServer(t);
  const env = {
    FOLIO_STOCK_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`,
    FOLIO_API_KEY: "admin-demo",
  };
  return {
    create: (payload: object) => app.inject({ method: "POST", url: "/api/v1/products", headers, payload }),
    get: async (url: string) => (await app.inject({ url, headers })).json(),
    stock: (...words: string[]) => folio(["stock", ...words], env),
  };
}

t.test(
  "every product field is preserved when created through REST, exported, and imported into another cluster",
  async (t) => {
    const folder = temporaryFolder(t);
    const source = await start(t);
    await source.create(PRODUCT);
    for (const kind of ["csv", "xlsx", "json"]) {
      const target = await start(t);
      await source.stock("export", join(folder, `stock.${kind}`));
      await target.stock("import", join(folder, `stock.${kind}`));
      t.hasStrict((await target.get("/api/v1/products/A")).data, PRODUCT, kind);
    }
  },
);

t.test(
  "OpenAPI describes every product field, and an out-of-range value is rejected with the field name",
  async (t) => {
    const { create, get } = await start(t);
    const { requestBody } = (await get("/openapi.json")).paths["/api/v1/products"].post;
    t.match(
      requestBody.content["application/json"].schema.properties,
      byName(({ purpose }) => ({ description: purpose })),
    );
    for (const { name, kind, lengthMax = 200 } of PRODUCT_FIELDS) {
      const answer = await create({ ...PRODUCT, [name]: kind === "text" ? "x".repeat(lengthMax + 1) : -1 });
      t.match(answer.json().error, { code: "VALIDATION_ERROR", message: `${name}: expected` });
    }
  },
);

t.test("an optional product field is recorded in the history", async (t) => {
  const lamp = { productId: "A", name: "Lamp", available: 100, price: 1, version: 0 };
  for (const { key } of PRODUCT_FIELDS.filter(({ isDetail }) => isDetail)) {
    const details = { [key]: changeOf(PRODUCT)[key] };
    const command = {
      author: undefined,
      body: { $case: "create" as const, value: { products: [{ ...lamp, ...details }] } },
    };
    const stock = stockOf(new LoneReplica(NEWEST_LEVEL));
    await stock.change(command);
    const { changes } = await stock.history({ productId: "A", before: 10, from: 0, to: Infinity, limit: 1 });
    t.hasStrict(changes[0]?.product.details, details, key);
  }
});
