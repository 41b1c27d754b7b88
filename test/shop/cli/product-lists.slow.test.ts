import { deepEqual } from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import fc from "fast-check";
import t, { type Test } from "tap";
import type { ProductResponse } from "../../../src/shop/domain/inventory/product-fields.js";
import { type ListOptions, readProductList } from "../../../src/shop/lists/product-list.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { workbook } from "../../tools/lists/number-lists/workbook.js";
import { startStockServer } from "../api/inventory/stock-edge.js";
import { PRESTASHOP, SHOPIFY, WOOCOMMERCE } from "../product-exports.js";

const NO_PRICES = ["--price-column", ""];

async function start(t: Test) {
  const path = join(temporaryFolder(t), "products.csv");
  const { app } = await startStockServer(t);
  const env = {
    FOLIO_STOCK_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`,
    FOLIO_API_KEY: "admin-demo",
  };
  return {
    load: async (list: string, ...words: string[]) => {
      await writeFile(path, list);
      return folio(["stock", "import", path, ...words], env);
    },
    stock: async (): Promise<string[]> => {
      const { data } = (await app.inject({ url: "/api/v1/products", headers: { "x-api-key": "demo" } })).json();
      return data.map((one: ProductResponse) => `${one.product_id}: ${one.available} ${one.name} at ${one.price}`);
    },
  };
}

t.test("a WooCommerce export is imported with its stock and prices, and the rest is accounted for", async (t) => {
  const { load, stock } = await start(t);
  const { stdout, stderr } = await load(WOOCOMMERCE);
  t.equal(stdout, "3 of 3 products created\n");
  t.same(await stock(), ["apron-red: 0 Apron - Red at 18", "book: 30 Tea book at 10.7", "lamp: 12 Desk lamp at 59.5"]);
  t.match(stderr, 'id from "SKU", name from "Name", quantity from "Stock", price from "Regular price"');
  t.match(stderr, /Ignored columns: ID, .*In stock\?, .*Sale price/);
  t.match(stderr, "Skipped without an id: 1 row (line 6).");
  t.match(stderr, '"Stock" is not a valid quantity, and is left out, in 1 row (line 5).');
  t.match(stderr, "Skipped as the parent of other products: 1 row (line 4).");
  t.match(stderr, "1 new product has no quantity");
  const priced = "Type,SKU,Name,Stock,Regular price\nvariable,hat,Hat,,9\ngrouped,set,Set,,\n";
  t.match(await load(priced), { code: 0, stdout: "1 of 1 products created" });
  t.match(await load(`${priced}variable,cap,Cap,4,\n`), { code: 2, stderr: "product cap: price" });
});

t.test(
  "every variant of a Shopify export that has a SKU is imported, and a second import changes nothing",
  async (t) => {
    const { load, stock } = await start(t);
    t.match(await load(SHOPIFY), { code: 0, stderr: "Skipped without an id: 2 rows (lines 4, 5)." });
    t.same(await stock(), [
      "0041: 3 Linen shirt - S / Blue at 45",
      "0042: 5 Linen shirt - M / Blue at 47",
      "CAP-L: 0 Cap - L at 15",
      "SOAP: 40 Soap at 4.5",
    ]);
    const again = await load(SHOPIFY, "--update");
    t.equal(again.stdout, "0 of 4 products created, 0 changed\n");
    t.notMatch(again.stderr, "Existing products keep");
  },
);

t.test("a PrestaShop export is imported with its prices, whether or not it has prices per unit", async (t) => {
  for (const list of [PRESTASHOP, PRESTASHOP.replace(";;;Loose", ";kg;34.000000;Loose")]) {
    const { load, stock } = await start(t);
    t.match(await load(list), { code: 0, stderr: "These prices exclude tax" });
    t.same(await stock(), ["1: 25 Green tea at 8.5", "2: 4 Kettle at 1200"]);
  }
});

t.test("neither an empty column nor a yes-or-no column is chosen", async (t) => {
  const { load, stock } = await start(t);
  await load("SKU,Name,In stock?,Stock,Price,Preis\nA,Lamp,1,,,2\n");
  await load("SKU,Name,In stock,Stock\nB,Mug,7,\n", ...NO_PRICES);
  t.same(await stock(), ["A: 0 Lamp at 2", "B: 7 Mug at 0"]);
  t.match(await load("SKU,ID,Name\n,A,Other\n,C,Cup\n", "--update", ...NO_PRICES), {
    stdout: "1 of 2 products created, 0 changed",
  });
});

t.test("a shop's own columns change existing products only when named, and ids with an apostrophe match", async (t) => {
  const { load, stock } = await start(t);
  await load("product_id,name,available,price\n'0041,Linen shirt,9,50\n");
  t.match(await load(SHOPIFY, "--update"), { stdout: /^3 of 4 /, stderr: /keep their price.*--price-column/ });
  t.equal((await stock())[0], "'0041: 9 Linen shirt at 50");
  await load(SHOPIFY, "--update", "--price-column", "Variant Price", "--name-column", "Title");
  t.equal((await stock())[0], "'0041: 9 Linen shirt - S / Blue at 45");
  t.match(await load("sku,stock\n0041,2\n'0042,2\n", "--update"), { stdout: "0 of 2 products created, 2 changed" });
});

t.test("a column can be named, given by its position, or left out", async (t) => {
  const { load, stock } = await start(t);
  const list = "Our range\nEAN,Label,Stock,Qty,Price\n400,Lamp,1,2,3\n";
  const named = ["--id-column", "ean", "--name-column", "B"];
  t.match(await load(list), { code: 2, stderr: "--id-column" });
  t.match(await load(list, ...named), { code: 2, stderr: /both Stock and Qty .*--quantity-column/ });
  t.match(await load(list, ...named, "--quantity-column", "Count"), { code: 2, stderr: "the columns are EAN, Label" });
  t.match(await load(list, ...named, "--quantity-column", "Label"), { code: 2, stderr: "line 3: product 400" });
  t.match(await load(list, ...named, "--quantity-column", "4", "--price-column", ""), {
    stderr: "Ignored columns: Stock, Price.\nSkipped above the header: 1 row (line 1).",
  });
  t.same(await stock(), ["400: 2 Lamp at 0"]);
});

t.test("a dry run writes nothing, and predicts the import's result", async (t) => {
  const { load, stock } = await start(t);
  await load("sku,name\nSAME,a\nEDITED,a\nSTALE,a\n", ...NO_PRICES);
  const before = await stock();
  const list = "sku,name,version\nSAME,a,7\nEDITED,b,1\nSTALE,b,7\nNEW,b,\nNAMELESS,,\n";
  const rejected = { code: 4, stderr: /no price.*: NEW\n.*2 (were|would be) rejected: STALE .* NAMELESS/s };
  t.match(await load(list, "--update", "--dry-run", ...NO_PRICES), {
    ...rejected,
    stdout: "1 of 5 products would be created, 1 changed",
  });
  t.same(await stock(), before);
  t.match(await load(list, "--update", ...NO_PRICES), { ...rejected, stdout: "1 of 5 products created, 1 changed" });
  t.match(await load(`sku,name\nA,${"x".repeat(201)}`, "--dry-run"), { code: 2, stderr: /line 2: .*at most 200/ });
});

t.test("the notes name every column once, and every row is either read or counted", async (t) => {
  const others = ["Title", "Stock", "In stock?", "Unit price", "Regular price", "Handle", "Option1 Value", "Colour"];
  const filledCells = fc.array(fc.boolean(), { minLength: others.length + 1, maxLength: others.length + 1 });
  const property = fc.asyncProperty(fc.shuffledSubarray(others), fc.array(filledCells), async (chosen, filled) => {
    const names = ["SKU", ...chosen];
    const cells = [[true], ...filled].map((row, line) => names.map((_, index) => (row[index] ? String(line) : "")));
    const { rows, notes } = await readProductList(Buffer.from([names, ...cells].join("\n")));
    const text = notes.join("\n");
    deepEqual(
      names.filter((name) => text.split(name).length !== 2),
      [],
    );
    const skipped = Number(/without an id: (\d+)/.exec(text)?.[1] ?? 0);
    deepEqual(rows.length + skipped, cells.filter((row) => row.some(Boolean)).length);
  });
  await t.resolves(fc.assert(property, { seed: 1 }));
});

/** Reads a column of quantities, beside one price. A bad row is null. */
async function readQuantities(cells: readonly string[], price = "") {
  const lines = cells.map((cell, index) => `P${index};Tea;${cell};${price}`);
  const { rows, faults } = await readProductList(Buffer.from(["sku;name;stock;price", ...lines].join("\n")));
  const values = cells.map((_, index) => rows.find(({ line }) => line === index + 2)?.product.available ?? null);
  return { values, asks: faults.some(({ detail }) => detail.includes("--decimal-mark")) };
}

t.test("a quantity column settles its own decimal mark, and otherwise the prices do", async (t) => {
  for (const [cells, price, values, asks] of [
    [["24.000", "0.750"], "1.50", [24, null], false],
    [["24,000", "0,750", "5"], "1.50", [24, null, 5], false],
    [["100.0000", "0.0000", "1,200.000", "1 200.000"], "", [100, 0, 1200, 1200], false],
    [["24.000", "1.234.567"], "1.50", [24_000, 1_234_567], false],
    [["1,200", "5"], "", [1200, 5], false],
    [["1.000", "5", "1'200"], "1,50", [1000, 5, 1200], false],
    [["1,200", "5"], "1,50", [null, 5], true],
    [["24.000", "1.200"], "$1.50", [24, null], false],
    [["24.000"], "1,50 €", [24_000], false],
    [["24.000", "1.200"], "2", [null, null], true],
    [["24.000"], "2", [null], true],
    [["0.750", "0,750", "1.2.2026", "-1"], "", [null, null, null, null], false],
  ] as const) {
    t.strictSame(await readQuantities(cells, price), { values, asks }, `${cells.join(" | ")} at ${price}`);
  }
});

t.test("columns of quantities that get different decimal marks each get a warning", async (t) => {
  const read = async (first: string, decimalMark?: "point") => {
    const file = `sku;stock;reorder level;price\nA;${first};1.50\nB;1.234.567;;1.50`;
    const { rows, warnings } = await readProductList(Buffer.from(file), { decimalMark });
    return [rows[0]?.product.available, rows[0]?.product.reorder_level, ...warnings];
  };
  t.match(await read("5.000;1.000"), [
    5000,
    1,
    /5.000 in "stock" is read as 5000.*--decimal-mark/,
    /1.000 in "reorder level" is read as 1,.*--decimal-mark/,
  ]);
  t.same(await read("5.000;1.000", "point"), [5, 1]);
  t.same(await read("5.000;1,500,000"), [5000, 1_500_000], "only one column is ambiguous");
});

t.test("quantities are read as they were written, in any locale and with any number of decimals", async (t) => {
  const counts = fc.array(fc.oneof(fc.nat(999), fc.nat(99_999), fc.nat(9_999_999)), { minLength: 1 });
  const locales = fc.constantFrom("en", "de", "fr", "de-CH");
  const property = fc.asyncProperty(
    counts,
    locales,
    fc.nat(4),
    fc.boolean(),
    async (values, locale, decimals, useGrouping) => {
      const cells = values.map((value) =>
        value.toLocaleString(locale, { minimumFractionDigits: decimals, useGrouping }),
      );
      deepEqual(await readQuantities(cells, (1.5).toLocaleString(locale)), { values, asks: false });
    },
  );
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }));
});

t.test("--decimal-mark settles quantities and prices that nothing else does", async (t) => {
  const { load, stock } = await start(t);
  const list = "sku,name,stock,price\nA,Cola,24.000,1.500\n";
  t.match(await load(list), { code: 2, stderr: /available: .*--decimal-mark.*price: .*--decimal-mark/s });
  t.match(await load(list, "--decimal-mark", "dash"), { code: 2, stderr: /point, comma/ });
  await load(list, "--decimal-mark", "point");
  await load(list.replace("A,", "B,"), "--decimal-mark", "comma");
  t.same(await stock(), ["A: 24 Cola at 1.5", "B: 24000 Cola at 1500"]);
});

t.test("a number in a workbook or in JSON keeps its decimals, whatever the decimal mark", async (t) => {
  const products = [
    { sku: "A", stock: 1.125, price: 2 },
    { sku: "B", stock: 5, price: 1.125 },
  ];
  const json = JSON.stringify(products);
  for (const [format, file] of Object.entries({
    xlsx: workbook({ Products: [["sku", "stock", "price"], ...products.map(Object.values)] }),
    JSON: Buffer.from(json),
    MongoDB: Buffer.from(json.replaceAll("1.125", '{"$numberDecimal":"1.125"}')),
  })) {
    for (const decimalMark of [undefined, "point", "comma"] as const) {
      const { rows, faults, warnings } = await readProductList(file, { decimalMark });
      t.strictSame(
        [rows.map(({ product }) => product), faults.map(({ cause }) => cause), warnings],
        [[{ product_id: "B", available: 5, price: 1.125 }], ["Invalid quantity"], []],
        `${format} with ${decimalMark ?? "no option"}`,
      );
    }
  }
  const { rows } = await readProductList(Buffer.from(json.replace("1.125", '"1,125"')));
  t.equal(rows[0]?.product.available, 1125, "text may still have a thousands separator");
});

t.test("one run reports every bad row by cause, and a second imports the rest", async (t) => {
  const { load, stock } = await start(t);
  const list = `sku,name,stock,price\nA,Cola,1,2\nB,Tea,-1,variable\nC,Jam,1,'-\nD,,1,2\n${"A,Other,9,9\n".repeat(41)}`;
  const groups =
    /Invalid quantity \(1\):\n.*\nInvalid price \(2\):\n.*variable\n.*'-\nRepeated id \(41\):(\n {2}line \d+: A .*){41}/;
  const first = await load(list);
  t.match(first, { code: 2, stderr: groups });
  t.match(first.stderr, /Without a name.*line 5.*correct 43 bad rows, or pass --skip-bad-rows/s);
  t.same(await stock(), []);
  const second = await load(list, "--skip-bad-rows");
  t.match(second, { code: 0, stdout: "1 of 1 products created\n44 bad rows left out\n", stderr: groups });
  t.match(second.stderr, "New product without a name (1):\n  line 5: D");
  t.same(await stock(), ["A: 1 Cola at 2"]);
  t.match(await load("sku,stock\nE,-1\n", "--skip-bad-rows"), { code: 2 }, "it fails if no row is left");
  t.match(await load("sku,stock\nE,1\n", "--skip-bad-rows"), { code: 4 });
  t.match(await load('[{"sku":"F","name":["a"]},{"sku":"G","name":"Gum","price":1}]', "--skip-bad-rows"), {
    code: 0,
    stderr: /Unreadable cell \(1\)/,
  });
});

t.test("prices that are all 0 stop an import if another column could have them, unless theirs is named", async (t) => {
  const { load } = await start(t);
  const odoo = "id,name,price,list_price\n1,Desk,0.0,750\n";
  t.match(await load(odoo), { code: 2, stderr: /Warning: "price" .*"list_price".*--price-column/ });
  t.match(await load(odoo, "--price-column", "price"), { code: 0 });
  t.notMatch((await load(`${odoo}2,Pen,1,2\n`)).stderr, "--price-column");
  t.match(await load("sku,name,price\nGIFT,Gift,0\n"), { code: 0 });
});

/** The first option that the messages suggest for each field, and --update if they ask for it. */
function suggestedOptions(stderr: string): readonly string[] {
  const columns = [...stderr.matchAll(/, set (--[a-z]+-column) (?:"([^"]+)"|([\w-]+))/g)];
  const options = columns.flatMap(([, option = "", quoted, plain = ""]) => [option, quoted ?? plain]);
  return [...options, ...(stderr.includes("also need --update") ? ["--update"] : [])];
}

t.test("the options that the first run prints make the second run right", async (t) => {
  for (const [list, code] of [
    ["SKU,Item Name,Weight,Selling Price,Stock On Hand\nA,Lamp,1.5,USD 19.90,7\n", 2],
    ["Handle,SKU,Name,Track stock,Cost,Price [Shop],In stock [Shop]\nlamp,A,Lamp,Y,8.00,19.90,7.000\n", 2],
    ["sku,name,price,qty,list_price,qty_available\nA,Lamp,0.0,0,19.9,7\n", 2],
    ["sku,name,stock,\nA,Lamp,7,19.90\n", 2],
    ["SKU,Label,Net price,Stock level\nA,Lamp,19.90,7\n", 4],
    ["Handle,Title,Variant SKU,Net price,Stock level\nA,Lamp,,19.90,7\n", 2],
    ["Our range\nPart code,Title,Net price,Stock level\nA,Lamp,19.90,7\n", 2],
  ] as const) {
    const { load, stock } = await start(t);
    const first = await load(list);
    t.equal(first.code, code, list);
    const second = await load(list, ...suggestedOptions(first.stderr));
    t.same([second.code, await stock()], [0, ["A: 7 Lamp at 19.9"]], first.stderr);
    t.notMatch(second.stderr, "Warning");
  }
});

t.test("advice on a missing column names only those that could be it, and what would make a row bad", async (t) => {
  const advice = async (list: string, options: ListOptions = {}) =>
    (await readProductList(Buffer.from(list), options)).warnings;
  const list = "sku,name,Colour,Cost,Tax,In stock?,Price [Shop]\nA,Lamp,red,8.50,0,1,19.90\nB,Tea,,2.25,0,1,variable";
  t.same(await advice(list), [
    'Warning: no column was recognised as the price. It could be in "Price [Shop]" (19.90, but line 3 needs an amount such as 39.90) or "Cost" (8.50). To use one, set --price-column "Price [Shop]" or --price-column Cost. Once the products exist, you also need --update.',
  ]);
  const labels = { optionOf: () => "“Price column”", updateOption: "“Update”" };
  t.match(await advice(list, labels), [/"Cost" \(8.50\). To use one, set “Price column”. Once .* “Update”.$/]);
  t.same(await advice(list, { named: { price: "" } }), []);
  t.same(await advice("sku,stock,Weight,Colour\nA,1,2,red", { update: true }), [], "an update may bring one field");
  t.match(await advice("sku,Stock level\nA,1", { update: true }), [/--quantity-column "Stock level".$/, /price/]);
  await t.rejects(
    advice("sku,name,Stock,Qty,Net price\nA,Lamp,1,2,3.50"),
    /both Stock and Qty .*--quantity-column.*--price-column "Net price"/,
  );
  await t.rejects(advice("Handle,Title,Variant SKU\na,Lamp,\na,,"), /--id-column.*"Handle" \(a, but line 3 repeats/);
  await t.rejects(advice("sku,name\n"), /no row has an id$/);
});

t.test("a list without names, or with repeated ids, is imported by following the advice", async (t) => {
  const { load, stock } = await start(t);
  const nameless = "SKU,Qty\nA,3\n";
  t.match(await load(nameless), { code: 4, stderr: /set both --id-column and --name-column/ });
  t.match(await load(nameless, "--id-column", "SKU", "--name-column", "SKU", ...NO_PRICES), { code: 0 });
  const repeating = "SKU,Name,Variant\nT,Green,T-1\nT,Black,T-2\nT,White,T-3\n";
  t.match(await load(repeating), { code: 2, stderr: /2 of 3 rows repeat an id.*--id-column.*--skip-bad-rows/ });
  t.match(await load(repeating, "--id-column", "Variant", ...NO_PRICES), { code: 0 });
  t.same(await stock(), ["A: 3 A at 0", "T-1: 0 Green at 0", "T-2: 0 Black at 0", "T-3: 0 White at 0"]);
});
