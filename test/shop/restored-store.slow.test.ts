import { equal } from "node:assert/strict";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { NodeProcess, nodeCommand } from "../../src/tools/cli/launcher/node-process.js";
import { ADMIN_KEY, HOST } from "../cluster/harness/real-cluster.js";
import { exitOf, fetch, until } from "../cluster/harness/wait.js";
import { Terminal } from "../deploy/terminal.js";
import { root } from "../docs/page.js";
import { NO_CHOSEN_ZONE } from "../support/node-config.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { camera, noBrowser, openBrowser } from "../tools/console/browser.js";
import { shopAt } from "./shop-node.js";

/** A centre and the store s1, each in its own process. */
async function centreAndStore(t: Test) {
  const folder = temporaryFolder(t);
  const ports = await freePorts(3, HOST);
  const { rest: inventoryPort, grpc: storePort } = ports(3);
  const [peer, url] = [`${HOST}:${ports(1).peer}`, `http://${HOST}:${ports(1).rest}`];
  const keys = { ADMIN_API_KEYS: ADMIN_KEY, API_KEYS: "till-key" };

  /** @returns a function that kills the node */
  const start = async (id: number, name: string, settings: object) => {
    const env = {
      ...portVariables(ports(id)),
      ...keys,
      FRONT_PROCESSES: "0",
      DATA_DIR: join(folder, name),
      ...NO_CHOSEN_ZONE,
      ...settings,
    };
    const node = await NodeProcess.start({
      id,
      command: nodeCommand(),
      env,
      logPath: join(folder, `${name}.log`),
    });
    const kill = async () => {
      node.signal("SIGKILL");
      await exitOf(node);
    };
    t.teardown(kill);
    await until(
      async () => (await fetch(`http://${HOST}:${ports(id).rest}/ready`).catch(() => undefined))?.ok === true,
    );
    return kill;
  };
  const atStore = async (path: string, body?: object) => {
    const request = {
      headers: { "x-api-key": keys.API_KEYS },
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    };
    return Object(await (await fetch(`http://${HOST}:${storePort}/v1/store/${path}`, request)).json());
  };
  const { call, run } = shopAt(url);
  const stock = async (line: string) => {
    const { code, stdout, stderr } = await shopAt(`http://${HOST}:${inventoryPort}`).run(`stock ${line}`);
    equal(code, 0, stderr);
    return stdout;
  };
  return {
    folder,
    peer,
    url,
    call,
    run,
    stock,
    atStore,
    startCentre: (name: string) =>
      start(1, name, { PEERS: `1=${peer}`, ORDERS_ENABLED: "true", INVENTORY_PORT: `${inventoryPort}` }),
    startStore: (name: string) =>
      start(2, name, { NODE_ID: "auto", JOIN: peer, VOTER: "false", STORE_ID: "s1", STORE_PORT: `${storePort}` }),
    /** Creates a product with 10 pieces, of which the store gets 5. */
    addProduct: async (id: string) => {
      equal((await call("POST /products", { product_id: id, name: id, available: 10, price: 1 })).status, 201);
      await stock(`allot s1 ${id} 5`);
    },
    untilShare: (id: string, pieces: number) =>
      until(async () => (await atStore(`inventory/${id}`).catch(() => ({}))).setAside === pieces, {
        what: () => `the store to have ${pieces} of ${id}`,
      }),
    sell: async (productId: string, pieces: number) => {
      const { version } = await atStore(`inventory/${productId}`);
      const sale = { productId, delta: -pieces, version, idempotencyKey: `${productId} ${version}` };
      equal((await atStore("inventory/updates", sale)).applied, true);
    },
  };
}

t.test("a store's offline sales survive a restore of the centre, and are booked once", async (t) => {
  const shop = await centreAndStore(t);
  const { folder, call, run, stock, startCentre, startStore, addProduct, untilShare, sell } = shop;
  const path = (name: string) => join(folder, name);
  const killCentre = await startCentre("centre");
  let killStore = await startStore("store");
  await addProduct("LAMP");
  await untilShare("LAMP", 5);
  equal((await run("keys create office")).code, 0);
  equal((await run("backup", path("folio.backup"))).code, 0);
  for (const id of ["VASE", "FORGOTTEN"]) await addProduct(id);
  await untilShare("FORGOTTEN", 5);
  await killCentre();
  await sell("LAMP", 2);
  await sell("FORGOTTEN", 4);
  await sell("VASE", 3);
  await sell("LAMP", 1);
  await killStore();
  await cp(path("store/store-sales"), path("unsettled"), { recursive: true });

  const options = [
    "--data-dir",
    path("restored"),
    "--node-id",
    "1",
    "--address",
    shop.peer,
    "--safety-distance",
    "100",
  ];
  t.match(await folio(["restore", path("folio.backup"), ...options]), { code: 0, stdout: "keep store-sales" });
  await startCentre("restored");
  await addProduct("VASE");
  const terminal = new Terminal(t, folder, `. "${join(root, "cluster/disasters.sh")}"`);
  t.match(await terminal.attempt('sh -ec "$SET_ASIDE" sh store'), { code: 0 }, "the scripts clear the store's folder");
  const sales = [
    { product_id: "LAMP", sold: 2, missing: 0 },
    { product_id: "FORGOTTEN", sold: 4, missing: 4 },
    { product_id: "VASE", sold: 3, missing: 0 },
    { product_id: "LAMP", sold: 1, missing: 0 },
  ];
  const rejoin = async () => {
    killStore = await startStore("store");
    await untilShare("LAMP", 2);
    await until(async () => (await shop.atStore("sync/status")).unsettledSales === 0);
    const { data } = await call("GET /stock/changes?after=0&page_size=100");
    t.match(
      data.filter(({ kind }: { kind: string }) => kind === "settled"),
      sales,
    );
    t.notMatch((await run("doctor")).stdout, "store s1");
    await killStore();
  };
  await rejoin();
  t.match(await stock("history FORGOTTEN -o table"), /4 sold at .*, 4 missing/);

  // The operator loses the folder, and then follows the doctor's advice with a copy from before the sales were booked.
  await rm(path("store/store-sales"), { recursive: true });
  killStore = await startStore("store");
  t.match((await run("doctor")).stdout, "store s1 can't sell its shares (4 in all)");
  await killStore();
  await rm(path("store/store-sales"), { recursive: true });
  await cp(path("unsettled"), path("store/store-sales"), { recursive: true });
  await rejoin();
  t.match(JSON.parse((await run("stock count LAMP 5 --yes")).stdout), { pieces: 0 }, "the count finds no difference");

  await t.test("the console shows them", { skip: noBrowser }, async (t) => {
    const page = await (await openBrowser(t)).newPage();
    await page.goto(`${shop.url}/console/#/stock?key=${ADMIN_KEY}`);
    await page.getByText(/FORGOTTEN −4 sold from a share on .*\(4 missing/).waitFor();
    await page.getByText(/LAMP −2 sold from a share on .*\(5 in central stock\), store s1/).waitFor();
    await page
      .getByRole("row")
      .filter({ hasText: "LAMP" })
      .getByText(/\d+ for store s1/)
      .waitFor();
    const photograph = camera(page);
    for (const width of [390, 1366]) {
      await page.setViewportSize({ width, height: 900 });
      t.equal(await page.evaluate("document.documentElement.scrollWidth"), width);
      await photograph(`offline-sales-${width}`);
    }
  });
});
