import { rm } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { DRAWS_PAUSED } from "../../src/lib/restore-rule.js";
import { GrpcCaller, protocolOf } from "../released/behaviour/grpc-caller.js";
import { withFurtherCases } from "../support/further-cases.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { noBrowser, openBrowser } from "../tools/console/browser.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { ADMIN_KEY, HOST, realClusterIn } from "./harness/real-cluster.js";
import { fetch, until } from "./harness/wait.js";

const SETTINGS = { AUTO_REJOIN: "true", DEMO_ENABLED: "true", ORDERS_ENABLED: "true" };
/** Compiling it blocks this thread, which the nodes share, for long enough to take a store offline. */
const PROTOCOL = protocolOf();
const CART = { user_id: 1, currency: "EUR", lines: [{ product_id: "nut", quantity: 1 }] };

async function rest(url: string, method = "GET", body?: object, key = ADMIN_KEY) {
  const headers = { "x-api-key": key, ...(body && { "content-type": "application/json" }) };
  const response = await fetch(url, { method, headers, body: body ? JSON.stringify(body) : null });
  const text = await response.text();
  return { status: response.status, text, json: () => JSON.parse(text) };
}

/** A cluster with numbers, reservations and orders, whose first node is rebuilt and whose others lost their disks. */
async function afterDisaster(t: Test, way: "restore" | "recover") {
  // Worker processes need real ones. They take the draws of the recovered cluster.
  const nodes = way === "restore" ? { run: InProcessNode.start } : {};
  const env = { ...SETTINGS, ...(way === "recover" && { FRONT_PROCESSES: "1" }) };
  const { cluster, dataDir, ports } = await realClusterIn(t, { ...nodes, env, nodesMax: 4 });
  const post = async (path: string, body: object) => {
    const response = await rest(`${cluster.rest(1)}/api/v1${path}`, "POST", body);
    if (response.status >= 300) throw new Error(`${path}: ${response.text}`);
    return response.json();
  };
  await post("/batch", { prefix: "A", count: 3 });
  const early = await post("/reservations", { prefix: "A", ttl_seconds: 900 });
  const late = await post("/reservations", { prefix: "A", ttl_seconds: 900, binding: "late" });
  const settled = await post("/reservations", { prefix: "A", ttl_seconds: 900, binding: "late" });
  await post(`/reservations/${settled.reservation_id}/confirm`, {});
  await post("/sequences/S", { format_template: "S-{SITE}-{SEQ}", scope: "site" });
  await post("/products", { product_id: "nut", name: "Nut", available: 50, price: 1 });
  await post("/users", { email: "eva@example.com", name: "Eva", age: 30 });
  await post("/orders", CART);
  await post("/orders", { ...CART, hold_seconds: 900 });
  const backup = join(dataDir, "folio.backup");
  await folio(["backup", backup, "--server", cluster.rest(1), "--api-key", ADMIN_KEY]);
  await cluster.stop();

  const folder = (id: number) => join(dataDir, `node-${id}`);
  for (const id of way === "restore" ? [1, 2, 3] : [2, 3]) await rm(folder(id), { recursive: true });
  const place = ["--data-dir", folder(1), "--node-id", "1", "--address", `${HOST}:${ports(1).peer}`];
  const command = way === "restore" ? ["restore", backup] : ["recover", "--new-cluster", "--yes"];
  t.match(await folio([...command, ...place, "--safety-distance", "100"]), { code: 0, stdout: /finish-restore/ });
  const [earlyId, lateId, settledId] = [early, late, settled].map(({ reservation_id }) => String(reservation_id));
  return { cluster, dataDir, ports, earlyId, lateId, settledId };
}

type Disaster = Awaited<ReturnType<typeof afterDisaster>>;

/** Starts a store that also has the ports of the older inventory and order systems. */
async function startStore(t: Test, { dataDir, ports }: Disaster) {
  const { rest: store, grpc: inventory, peer: orders } = (await freePorts(1, HOST))(1);
  const env = {
    ADMIN_API_KEYS: ADMIN_KEY,
    ...portVariables(ports(4)),
    ...{ NODE_ID: "4", DATA_DIR: join(dataDir, "store"), JOIN: `${HOST}:${ports(1).peer}`, VOTER: "false" },
    ...{ STORE_ID: "s1", STORE_PORT: `${store}`, INVENTORY_PORT: `${inventory}`, ORDERS_PORT: `${orders}` },
  };
  const node = await InProcessNode.start({ id: 4, logPath: join(dataDir, "store.log"), env });
  t.teardown(async () => {
    node.signal("SIGTERM");
    await node.exited;
  });
  const url = (port: number) => `http://${HOST}:${port}`;
  // A store can be offline although its node is ready, and then gives that as its reason instead of the pause.
  for (const probe of [`${url(ports(4).rest)}/ready`, `${url(store)}/health`]) {
    await until(async () => (await rest(probe).catch(() => undefined))?.status === 200, { what: probe });
  }
  return { store: url(store), inventory: url(inventory), orders: url(orders) };
}

/** Every way to get a new number, by name. Each returns its response as text. */
function waysToDraw(t: Test, { cluster, lateId }: Disaster, shop: Awaited<ReturnType<typeof startStore>>) {
  const caller = new GrpcCaller(cluster.grpc(2), PROTOCOL);
  t.teardown(() => caller.close());
  const rpc = (name: string, request: object) => async () => {
    const call = { title: name, rpc: name, body: JSON.stringify(request), metadata: { "x-api-key": ADMIN_KEY } };
    return JSON.stringify(await caller.send(call, (text) => text));
  };
  const at = (url: string, method: string, body?: object, key?: string) => async () =>
    rest(url, method, body, key).then(({ status, text }) => `${status} ${text}`);
  const post = (path: string, body: object) => at(`${cluster.rest(3)}/api/v1${path}`, "POST", body);
  const [current, older] = ["sequentialid.SequentialIDService", "sequential_id.SequentialIDService"];
  const sale = { productId: "nut", delta: -1, version: 1, numberSequence: "A" };
  const change = { product_id: "nut", delta: -1, version: 1, idempotency_key: "rpc" };
  const site = { prefix: "S", siteId: "a", partitionId: "p" };
  return {
    next: post("/next", { prefix: "A" }),
    nextByGet: at(`${cluster.rest(1)}/api/v1/next/A`, "GET"),
    newSequence: post("/next", { prefix: "NEW" }),
    batch: post("/batch", { prefix: "A", count: 2 }),
    documents: post("/documents", { prefix: "A", documents: [{ document_ref: "rest" }] }),
    reservation: post("/reservations", { prefix: "A", ttl_seconds: 60 }),
    lateConfirmation: post(`/reservations/${lateId}/confirm`, {}),
    site: post("/sequence/next", { ...site, invoiceType: "on-cycle" }),
    suppressedBill: post("/sequence/next", { ...site, invoiceType: "suppressed" }),
    order: post("/orders", CART),
    heldOrder: at(`${cluster.rest(3)}/api/v1/orders/2`, "PUT", { status: "confirmed" }),
    creditNote: post("/orders/1/credit-notes", {}),
    GetNext: rpc(`${current}/GetNext`, { prefix: "A" }),
    GetNextBatch: rpc(`${current}/GetNextBatch`, { prefix: "A", count: 2 }),
    StreamNext: rpc(`${current}/StreamNext`, { draws: [{ request_id: "a", request: { prefix: "A" } }] }),
    NumberDocuments: rpc(`${current}/NumberDocuments`, { prefix: "A", documents: [{ document_ref: "grpc" }] }),
    Reserve: rpc(`${current}/Reserve`, { prefix: "A", ttl_seconds: 60 }),
    Confirm: rpc(`${current}/Confirm`, { reservation_id: lateId }),
    olderGetNext: rpc(`${older}/GetNext`, { prefix: "A" }),
    olderGetNextBatch: rpc(`${older}/GetNextBatch`, { prefix: "A", count: 2 }),
    ChangeStock: rpc("stock.StockService/ChangeStock", { change, store_id: "north", number_sequence: "A" }),
    inventoryPort: at(
      `${shop.inventory}/v1/inventory/updates`,
      "POST",
      { ...sale, storeId: "n", idempotencyKey: "i" },
      "demo",
    ),
    storePort: at(`${shop.store}/v1/store/inventory/updates`, "POST", { ...sale, idempotencyKey: "s" }, "demo"),
    ordersPort: at(`${shop.orders}/api/v1/orders`, "POST", {
      user_id: 1,
      product_id: "nut",
      quantity: 1,
      total_price: 1,
    }),
  };
}

/** The ways whose response says that draws are paused, and the responses of the others. */
async function tryEach(ways: Readonly<Record<string, () => Promise<string>>>) {
  const paused: string[] = [];
  const others: string[] = [];
  for (const [name, draw] of Object.entries(ways)) {
    const text = await draw();
    if (text.includes(DRAWS_PAUSED)) paused.push(name);
    else others.push(`${name}: ${text}`);
  }
  return { paused, others };
}

/** Every status names the pause instead of a next number, and every demo says that it failed. */
async function checkStatuses(t: Test, { cluster }: Disaster): Promise<void> {
  const call = async (path: string, method = "GET") => (await rest(`${cluster.rest(2)}/api/v1${path}`, method)).json();
  const refusal = { refusal: DRAWS_PAUSED, refusal_code: "NOT_EXECUTED" };
  t.has(await call("/status/A"), { ...refusal, next_full_number: null, next_counter: null, paused: true });
  t.has(await call("/preview/A"), { ...refusal, count: 0, full_numbers: [] });
  t.has((await call("/sequences?prefix=A&with_status=true")).sequences, [
    { status: { ...refusal, next_full_number: null } },
  ]);
  const caller = new GrpcCaller(cluster.grpc(2), PROTOCOL);
  t.teardown(() => caller.close());
  const rpc = "sequentialid.SequentialIDService/GetStatus";
  const request = { title: rpc, rpc, body: '{"prefix":"A"}', metadata: { "x-api-key": ADMIN_KEY } };
  const status = JSON.stringify(await caller.send(request, (text) => text));
  t.match(status, DRAWS_PAUSED);
  t.match(status, /paused\W+true/);
  t.match(status, '"next_counter":null');
  for (const demo of ["basic", "concurrent", "gaps", "load-test", "failover"])
    t.has(await call(`/demo/${demo}`, "POST"), { success: false, summary: DRAWS_PAUSED, sequences: [] }, demo);
}

/** Draws at every node without a break, from before its port opens, until `isOver`. @returns the statuses */
async function drawWhile({ cluster }: Disaster, isOver: Promise<unknown>): Promise<readonly number[]> {
  const statuses = new Set<number>();
  let isRunning = true;
  const callers = cluster.ids.map(async (id) => {
    const draw = async () => {
      const response = await rest(`${cluster.rest(id)}/api/v1/next/A`).catch(() => undefined);
      if (response !== undefined) statuses.add(response.status);
      return !isRunning;
    };
    await until(draw);
  });
  await isOver.finally(() => {
    isRunning = false;
  });
  await Promise.all(callers);
  return [...statuses];
}

for (const way of withFurtherCases<"restore" | "recover">(["restore"], ["recover"])) {
  t.test(`after folio ${way}, no call gets a new number until the pause has ended`, async (t) => {
    const disaster = await afterDisaster(t, way);
    const { cluster, earlyId, settledId } = disaster;
    const started = Promise.all(cluster.ids.map((id) => cluster.restart(id)));
    t.same(await drawWhile(disaster, started), [503], "no draw passes while the nodes start and join");
    const ways = waysToDraw(t, disaster, await startStore(t, disaster));
    const api = `${cluster.rest(2)}/api/v1`;
    const issued = async () => (await rest(`${api}/status/A`)).json().total_generated;
    const before = await issued();
    t.same((await tryEach(ways)).others, [], "every way to draw names the pause");
    const older = await Promise.all([ways.site(), ways.inventoryPort(), ways.storePort(), ways.ordersPort()]);
    t.match(older, [/^500 /, /^409 /, /^500 /, /^503 /], "the older contracts keep their statuses");
    t.equal(await issued(), before);

    for (const [path, body] of [
      ["/confirm", { prefix: "A", counter: 1 }],
      [`/reservations/${earlyId}/confirm`, {}],
      [`/reservations/${settledId}/confirm`, {}],
      ["/void", { prefix: "A", counter: 2, reason: "a typo" }],
      ["/import/A", { numbers: [{ full_number: "A000006" }], reason: "lost" }],
      ["/stock/changes", { product_id: "nut", pieces: 5, reason: "delivered" }],
    ] as const) {
      t.match(await rest(`${api}${path}`, "POST", body), { status: /^20[01]$/ }, `${path} still works`);
    }
    t.match((await rest(`${api}/cluster`)).json(), { ready: true, draws_paused: true });
    t.match((await rest(`${cluster.rest(2)}/metrics`)).text, /^draws_possible 0$.*^draws_paused 1$/ms);
    await checkStatuses(t, disaster);
    const server = ["--server", cluster.rest(1), "--api-key", ADMIN_KEY];
    t.match(await folio(["doctor", ...server]), {
      code: 1,
      stdout: /draws are paused since the restore.*finish-restore.*end-skipping/s,
    });

    t.match(await folio(["end-skipping", "--yes", "--reason", "the lists agree", ...server]), { code: 0 });
    t.same((await tryEach(ways)).paused, [], "no way to draw is paused once the pause has ended");
    t.ok((await issued()) > before);
    t.match((await rest(`${api}/status/A`)).json(), { refusal: null, next_full_number: /^A0/ });
    t.match((await rest(`${cluster.rest(2)}/metrics`)).text, /^draws_possible 1$.*^draws_paused 0$/ms);
  });
}

t.test("the console says which sequences are paused, until none is", { skip: noBrowser }, async (t) => {
  const { cluster } = await afterDisaster(t, "restore");
  await Promise.all(cluster.ids.map((id) => cluster.restart(id)));
  const page = await (await openBrowser(t)).newPage();
  await page.goto(`${cluster.rest(1)}/console/#/sequences?key=${ADMIN_KEY}`);
  await page.locator(".health", { hasText: /^Draws are paused/ }).waitFor();
  const notice = page.locator(".outage");
  t.match(await notice.textContent(), /^Draws are paused\. .* runs folio finish-restore\..* folio end-skipping/);
  t.match(await notice.textContent(), /The pause covers A, /);
  const pausedRow = (prefix: string) =>
    page.locator("tr", {
      has: page.getByRole("link", { name: prefix, exact: true }),
      hasText: "none: draws are paused",
    });
  await pausedRow("A").waitFor();
  await rest(`${cluster.rest(1)}/api/v1/cluster/resume-sequence`, "POST", {
    prefix: "A",
    complete: true,
    reason: "agrees",
  });
  await page.reload();
  await pausedRow("S").waitFor();
  t.equal(await pausedRow("A").count(), 0, "a sequence that has resumed shows its next number");
  t.notMatch(await notice.textContent(), /covers A, /);
  await rest(`${cluster.rest(1)}/api/v1/cluster/end-skipping`, "POST", { reason: "the lists agree" });
  await notice.waitFor({ state: "detached" });
  await page.locator(".health", { hasText: /^Healthy/ }).waitFor();
});
