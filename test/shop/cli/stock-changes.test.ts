import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { commandEnvironment, runHere } from "../../tools/cli/harness/in-process.js";
import { startStockServer } from "../api/inventory/stock-edge.js";

async function start(t: Test) {
  const folder = temporaryFolder(t);
  const { app, replica } = await startStockServer(t);
  replica.inventory.tables.putStore("s1", { journal: "j", setAside: 0 });
  const server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const stock = (...words: string[]) => folio(["stock", ...words], { FOLIO_STOCK_SERVER: server });
  const write = async (name: string, content: string | Uint8Array) => {
    await writeFile(join(folder, name), content);
    return join(folder, name);
  };
  const load = (path: string, ...words: string[]) => stock("import", path, "--api-key", "admin-demo", ...words);
  return { folder, server, stock, write, load };
}

t.test("the CLI adds, removes, counts and transfers stock, and the history records each change", async (t) => {
  const { stock, load, write } = await start(t);
  const list = "Lager der Firma\n\nArtikelnr;Bezeichnung;Menge;Preis\nA-1;Lampe;10;1.039,90 €\n";
  t.match(await load(await write("list.csv", list)), { code: 0, stdout: "1 of 1 products created\n" });
  const table = ["-o", "table"];
  t.match(await stock("add", "A-1", "5", "--reference", "delivery 7", ...table), {
    stdout: "15 of A-1 are available\n",
  });
  t.match(await stock("take", "A-1", "2", "--reason", "broken"), { stdout: /"available": 13/ });
  t.match(await stock("count", "A-1", "12", ...table), { stdout: "12 of A-1 are available (-1)\n" });
  t.match(await stock("move", "A-1", "4", "--to", "s1", ...table), { stdout: "8 of A-1 are available\n" });
  t.match(await stock("take", "A-1", "9"), { code: 4, stderr: /8 available, 9 requested/ });
  t.match(await stock("add", "NONE", "1"), { code: 3, stderr: /NONE/ });
  const { stdout } = await stock("history", "A-1", "-o", "csv");
  const lines = stdout
    .trim()
    .split("\r\n")
    .map((line) => line.split(",").slice(3, 7).join(" "));
  // Newest first: the kind, the change in available units, the change in units set aside for stores, and the units
  // available afterwards.
  t.strictSame(lines.slice(1), [
    "transferred -4 4 8",
    "counted -1 0 12",
    "changed -2 0 13",
    "changed 5 0 15",
    "created 10 0 10",
  ]);
  t.match(await stock("move", "A-1", "3", "--from", "s1"), { code: 4, stderr: /may have sold some of them/ });
  t.match(await stock("move", "A-1", "3", "--from", "s1", "--force"), { code: 0 });
  t.match(await stock("history", ...table), { stdout: /3 from s1.*4 to s1/s });
});

t.test("a count of a product with shares asks at a terminal, and a script needs --yes", async (t) => {
  const { server, stock, load, write } = await start(t);
  await load(await write("list.csv", "product_id,name,available,price\nA/1,Lamp,10,1\n"));
  const atTerminal = (answer: string, ...words: string[]) =>
    runHere(["stock", "count", ...words], commandEnvironment({ FOLIO_STOCK_SERVER: server }), answer);
  t.match(await atTerminal("", "A/1", "10"), { code: 0, stderr: /^$/ }, "without shares, there is no question");
  t.match(await atTerminal("", "NONE", "10"), { code: 3 });
  await stock("move", "A/1", "4", "--to", "s1");
  t.match(await atTerminal("n\n", "A/1", "10"), { code: 2, stderr: /the total is 14.*\[y\/N\].*nothing was changed/s });
  t.match(await atTerminal("y\n", "A/1", "6"), { code: 0, stdout: "6 of A/1 are available (0)" });
  t.match(await atTerminal("", "A/1", "5", "--yes"), { code: 0, stderr: /^Warning: .*the total is 9/ });
  t.match(await stock("count", "A/1", "10"), { code: 2, stderr: /the total is 14.*nothing was changed.*--yes/s });
  const script = await stock("count", "A/1", "10", "--yes");
  t.match(script, { code: 0, stderr: /^Warning: .*the total is 14/ });
  t.has(JSON.parse(script.stdout), { available: 10, set_aside: 4, total: 14 });
  t.match(
    (await stock("count", "A/1", "6", "--yes", "-o", "csv")).stdout,
    /,pieces,held,set_aside,total\r\n.*,4,10\r\n$/,
  );
});

t.test("a list that changes the quantity of a product with shares needs --yes", async (t) => {
  const { stock, load, write } = await start(t);
  await load(await write("list.csv", "sku,name,stock,price\nA,Lamp,10,1\n"));
  await stock("move", "A", "4", "--to", "s1");
  t.match(await load(await write("same.csv", "sku,stock,price\nA,6,2\n"), "--update"), {
    code: 0,
    stdout: "1 changed",
  });
  const counts = await write("counts.csv", "sku,stock\nA,10\n");
  t.match(await load(counts, "--update"), { code: 2, stderr: /the total is 14.*nothing was changed.*--yes/s });
  t.match(await load(counts, "--update", "--dry-run"), { code: 0, stderr: "the total is 14" });
  t.match(await load(counts, "--update", "--yes"), { code: 0, stdout: "1 changed" });
});

t.test("new products need prices, unless the user says that the list has none", async (t) => {
  const { load, write } = await start(t);
  const asked = { code: 2, stdout: /^$/, stderr: /Nothing was imported: .*--price-column ''/ };
  for (const list of [
    "sku,name,stock,Selling Price\nA,Lamp,3,19.90\n",
    "sku,name,price,list_price\nA,Lamp,0.0,19.90\n",
    "sku,name\nA,Lamp\n",
  ]) {
    t.match(await load(await write("list.csv", list)), asked, list);
  }
  const list = await write("list.csv", "sku,name,stock\nA,Lamp,3\n");
  t.match(await load(list, "--price-column", ""), { code: 0, stdout: "1 of 1 products created" });
  t.match(await load(list, "--update"), { code: 0 }, "existing products keep their price");
  const gaps = await write("gaps.csv", "sku,name,stock,price\nA,Lamp,3,\nB,Mug,3,\nC,Gift,3,0\nD,Tea,3,2\n");
  t.match(await load(gaps), { code: 2, stderr: /without a price \(1\):\n {2}line 3: product B/ });
  t.match(await load(gaps, "--skip-bad-rows"), { code: 0, stdout: "2 of 3 products created\n1 bad row left out" });
  const soldOut = await write("sold-out.csv", "sku,name,stock,price\nE,Pen,0,\nF,Ink,,\nG,Pad,1,2\n");
  t.match(await load(soldOut), { code: 2, stderr: /without a price \(2\):\n.*product E.*\n.*product F/ });
  const prices = await write("prices.csv", "sku,price\nD,3\nUNKNOWN,\n");
  t.match(await load(prices, "--update"), { code: 4, stdout: "1 changed" }, "a row without a name creates nothing");
});

t.test("a row of totals is a bad row, unless there is such a product", async (t) => {
  const { folder, stock, load, write } = await start(t);
  const list = await write("list.csv", "sku,name,stock,price\nTOTAL-5W30,Oil,15,64.40\nTotal,2 products,15,64.40\n");
  t.match(await load(list), { code: 2, stderr: /line 3: Total looks like a row of totals/ });
  const counted = "sku,name,price\nSUM-2,a,1\nTOTAL (2),b,1\nSumme: 2 Artikel,c,1\nSUM:2,d,1\n";
  t.match(await load(await write("counted.csv", counted)), { stderr: /totals \(2\):\n {2}line 3: .*\n {2}line 4: / });
  t.match(await load(list, "--skip-bad-rows"), { code: 0, stdout: "1 of 1 products created\n1 bad row left out" });
  await load(await write("list.json", '[{"sku":"Total","name":"Total oil","price":9}]'));
  t.match(await load(list, "--update"), { code: 0, stdout: "0 of 2 products created, 1 changed" });
  await stock("export", join(folder, "stock.csv"));
  t.match(await (await start(t)).load(join(folder, "stock.csv")), { code: 0, stdout: "2 of 2 products created" });
});

t.test("an exported product list can be edited and re-imported as CSV, XLSX or JSON", async (t) => {
  const { folder, stock, load, write } = await start(t);
  const odd = '{"product_id":"=0012","name":"Té; \\"grün\\" & <b>","available":3,"price":0.5,"location":"-7"}\n';
  t.match(await load(await write("odd.ndjson", odd)), { code: 0 });
  await stock("move", "=0012", "1", "--to", "s1");
  for (const kind of ["csv", "xlsx", "json"]) {
    const path = join(folder, `stock.${kind}`);
    t.match(await stock("export", path), { code: 0 });
    t.match(await load(path), { code: 0, stdout: /^0 of 1 .*\n.*=0012/ });
    const unchanged = { code: 0, stdout: /^0 of 1 products created, 0 changed\n$/ };
    t.match(await load(path, "--update"), unchanged);
    await stock("take", "=0012", "1");
    t.match(
      await load(path, "--update"),
      { code: 4, stderr: /version conflict/ },
      "a row is rejected if its product has changed since the export",
    );
    await stock("add", "=0012", "1");
    t.match(await load(path, "--update"), unchanged, "a row that changes nothing is accepted whatever its version");
    const other = await start(t);
    t.match(await other.load(path), { code: 0, stdout: /^1 of 1 .*\n.*store allotments were not imported/ });
    const { stdout } = await other.stock("export");
    t.match(Object.values(JSON.parse(stdout).products), [
      { productId: "=0012", name: 'Té; "grün" & <b>', available: 3, price: 0.5, location: "-7" },
    ]);
  }
  t.match((await readFile(join(folder, "stock.csv"), "utf8")).split("\r\n")[1], /^'=0012,/);
});

t.test("an ambiguous product list is rejected with the line number", async (t) => {
  const { load, write } = await start(t);
  for (const [list, message] of [
    ["sku,price\nA,1.234\n", /line 2: product A: price: expected two decimal places.*found 1.234/],
    ["sku,stock\nA,1.200\n", /line 2: product A: available: .*--decimal-mark, found 1.200/],
    ["sku,stock,price\nA,1.200,1.50\nB,5,2\n", /line 2: product A: available: .*--decimal-mark, found 1.200/],
    ["sku,stock\nA,many\n", /line 2: product A: available: expected a non-negative integer, found many/],
    ["sku,stock,quantity\nA,1,2\n", /both stock and quantity could be the available column/],
    ["sku,name\nA,one\nB,two\nA,three\n", /line 4: A also appears on line 2/],
    ["sku,name\n1.23E+12,one\n", /spreadsheet's scientific notation/],
    ["one,two\nA,B\n", /no column is named product_id/],
  ] as const) {
    t.match(await load(await write("list.csv", list)), { code: 2, stderr: message }, list);
  }
});

t.test("the inventory port, which doesn't report the cluster's zone, still resolves a relative day", async (t) => {
  const { stock, load, write } = await start(t);
  await load(await write("list.csv", "product_id,name,available,price\nA-1,Lamp,10,1\n"));
  const upToTomorrow = await stock("history", "--from", "2000-01-01T00:00:00Z", "--to", "tomorrow");
  t.match(upToTomorrow, { code: 0, stdout: /"A-1"/, stderr: /Days are in this machine's time zone/ });
});
