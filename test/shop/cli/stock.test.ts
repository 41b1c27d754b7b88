import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { startTestServer } from "../../server/api/harness/rest.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { startStockServer } from "../api/inventory/stock-edge.js";

async function stockAt(t: Test): Promise<string> {
  const { app } = await startStockServer(t);
  return `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
}

t.test("the old system's product file round-trips through import and export", async (t) => {
  const directory = temporaryFolder(t);
  const path = join(directory, "inventory.json");
  const product = (productId: string, version: number) => ({
    productId,
    name: "Té",
    available: 0,
    version,
    price: 9.99,
  });
  const products = { "SKU-1": product("SKU-1", 7), "SKU-2": product("SKU-2", 1) };
  await writeFile(path, JSON.stringify({ products, metadata: { lastOffset: 4 } }));
  const server = await stockAt(t);
  const read = ["stock", "import", path, "--server", server, "--api-key"];
  t.match(await folio([...read, "admin-demo"]), { code: 0, stdout: "2 of 2 products created\n" });
  t.match(await folio([...read, "admin-demo"]), { code: 0, stdout: /^0 of 2 .*\n.*SKU-1, SKU-2/ });
  t.match(await folio([...read, "demo"]), { code: 5, stderr: /administrator/ });
  t.match(await folio(["stock", "export", path, "--server", server]), { code: 4, stderr: /--force/ });
  t.match(await folio(["stock", "export", path, "--force", "--server", server]), { code: 0, stdout: "" });
  t.match(JSON.parse(await readFile(path, "utf8")), { products, metadata: { lastOffset: 1, totalProducts: 2 } });
  await writeFile(path, JSON.stringify({ products: { X: { ...product("X", 1), available: -1 } } }));
  t.match(await folio([...read, "admin-demo"]), { code: 2, stderr: /product X: available/ });
});

t.test("running a stock command against a node's REST port fails with a hint about the correct port", async (t) => {
  const { app } = await startTestServer(t);
  const server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const refused = { code: 2, stderr: /REST port doesn't serve stock.*INVENTORY_PORT=8090 npm start/s };
  t.match(await folio(`stock export --server ${server}`), refused);
  t.match(await folio(`stock import --samples --server ${server} --api-key admin-demo`), refused);
});

t.test("stock import --samples loads 100 sample products", async (t) => {
  const server = await stockAt(t);
  t.match(await folio(`stock import --samples --api-key admin-demo --server ${server}`), { stdout: /^100 of 100/ });
  const { stdout } = await folio(`stock export --server ${server}`);
  const { products } = JSON.parse(stdout) as { readonly products: Readonly<Record<string, object>> };
  t.equal(Object.keys(products).length, 100);
  t.match(products["SKU-006"], { available: 0, version: 18, price: 499.99 });
  t.match(await folio(`stock import --server ${server}`), { code: 2 });
});

t.test("stock allot allocates stock to a store, and requires --force to reduce the allocation", async (t) => {
  const server = await stockAt(t);
  const at = `--server ${server} --api-key admin-demo`;
  t.match(await folio(`stock import --samples ${at}`), { code: 0 });
  t.match(await folio(`stock allot s1 SKU-001 5 ${at}`), { code: 0, stdout: "5 of SKU-001 are set aside for s1\n" });
  t.match((await folio(`stock allotments --store s1 -o table ${at}`)).stdout, /s1 +│ SKU-001 +│ 5 /);
  t.match(JSON.parse((await folio(`stock allotments --store s2 ${at}`)).stdout), { allotments: [] });
  t.match(
    await folio(`stock allot s1 SKU-001 4 ${at}`),
    { code: 4, stderr: /force/ },
    "a reduction needs --force, because the store may have sold the units",
  );
  t.match(await folio(`stock allot s1 SKU-001 4 --force ${at}`), { code: 0 });
  const bare = at.replace("http://", "");
  t.match(await folio(`stock allot s1 SKU-001 4 ${bare}`), { code: 0 }, "http:// may be left out");
  t.match(await folio(`stock allotments ${bare}`), { code: 0, stdout: /SKU-001/ });
  t.match(await folio("stock allotments --server ftp://host"), { code: 2, stderr: "use http://host:port" });
  t.match(await folio(`stock allot s1 NONE 4 ${at}`), { code: 3, stderr: /NONE/ });
  t.match(await folio(`stock allot s1 SKU-001 -- -4 ${at}`), { code: 2 });
  t.match(await folio(`stock allot s1 SKU-001 5 --server ${server}`), { code: 5 });
  t.match(
    await folio("stock allot s1 SKU-001 6 --api-key admin-demo", { FOLIO_SERVER: server }),
    { code: 0 },
    "the server can be given in FOLIO_SERVER",
  );
});
