import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { ADMIN_KEY } from "../../cluster/harness/real-cluster.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../cli/harness/command-line.js";
import { soloNode } from "../cli/harness/single-node.js";
import { camera, noBrowser, openBrowser } from "./browser.js";
import { requireAccessible } from "./keyboard.js";

const HOST = "127.0.0.1";

t.test("the console asks before a count that the stores' shares come on top of", { skip: noBrowser }, async (t) => {
  const inventoryPort = (await freePorts(1, HOST))(1).rest;
  const settings = { ORDERS_ENABLED: "true", INVENTORY_PORT: String(inventoryPort) };
  const { node, restPort } = await soloNode(temporaryFolder(t), 1, ADMIN_KEY, settings);
  t.teardown(() => node.stop(0));
  const stock = (line: string) =>
    folio(`stock ${line}`, { FOLIO_SERVER: `${HOST}:${inventoryPort}`, FOLIO_API_KEY: ADMIN_KEY });
  t.match(await stock("import --samples"), { code: 0 });
  const page = await (await openBrowser(t)).newPage();
  page.on("pageerror", (error) => t.fail(error.message));
  const counts: number[] = [];
  page.on("request", (request) => request.method() === "POST" && counts.push(request.postDataJSON().counted));
  const dialog = page.getByRole("dialog");
  const save = () => dialog.getByRole("button", { name: "Save" }).click();

  // The list of a search isn't polled, so it doesn't have the share.
  await page.goto(`http://${HOST}:${restPort}/console/#/stock?search=SKU-001&key=${ADMIN_KEY}`);
  const open = page.getByRole("button", { name: /^Count / });
  await open.waitFor();
  t.match(await stock("allot s1 SKU-001 4"), { code: 0 });
  await open.click();
  await dialog.getByLabel("Counted quantity").fill("10");
  await dialog.getByText("The stores' shares (4) come on top of the count (10), so the total is 14.").waitFor();
  await requireAccessible(t, page, "the count's dialog");
  await camera(page)("count-with-shares");
  await save();

  await dialog.getByLabel("Counted quantity").fill("6");
  await dialog.getByLabel("My count leaves out the stores' shares").check();
  await save();
  await page.getByText(/6 are available\. .*so the total is 10\./).waitFor();
  t.same(counts, [6], "nothing was sent before the question was answered");

  await page.getByText("folio stock allot STORE PRODUCT QUANTITY").waitFor();
  await camera(page)("stock-with-shares");
  await page.getByRole("button", { name: "Import a list" }).click();
  const buffer = Buffer.from("SKU,Stock\nSKU-001,20\nSKU-002,20\n");
  await page.getByLabel("Drop a list").setInputFiles({ name: "stock.csv", mimeType: "text/csv", buffer });
  await dialog.getByLabel("Also update existing products").check();
  await dialog.getByText(/^Warning: for SKU-001, the stores' shares \(4\) come on top .* the total is 24$/).waitFor();
  await camera(page)("import-with-shares");
  t.equal(
    await dialog.getByLabel("My quantities leave out the stores' shares").and(page.locator(":invalid")).count(),
    1,
  );
});
