import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Metadata } from "@grpc/grpc-js";
import t from "tap";
import { SequentialIDServiceService } from "../../../../src/generated/sequentialid/sequential_id.js";
import { ApiKeys, type ClusterKeys, type KeyLag } from "../../../../src/server/api/auth/api-keys.js";
import type { Role } from "../../../../src/server/api/auth/roles.js";
import { ClusterCallers } from "../../../../src/server/api/rest/hooks/cluster-auth.js";
import type { RestApp } from "../../../../src/server/api/rest/types.js";
import { StockAccess } from "../../../../src/shop/api/inventory/access.js";
import { shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { root } from "../../../docs/page.js";
import { startStockServer, stockOf } from "../../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../../shop/api/orders/services.js";
import { errorOf, startTestServer as startGrpcServer } from "../harness/grpc.js";
import { call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

const KNOWN = "folio_known";
const NEWER = "folio_newer";

/** A node's copy of the cluster's keys, which has only KNOWN. */
function keysAt(lag: KeyLag, isClosed: boolean): ClusterKeys {
  const digest = createHash("sha256").update(KNOWN).digest("hex");
  const limits = { prefixes: [], sites: [], callsPerMinute: 0 };
  const held = { id: "known", holder: { name: "erp", role: "drawer", formerNames: [], limits }, key: { digest } };
  return {
    lag,
    isClosed,
    roles: new Set(isClosed ? ["drawer"] : []),
    find: (sought) => (isClosed && sought === digest ? held : undefined),
    findById: (id) => (isClosed && id === held.id ? held : undefined),
  };
}

function verdicts(lag: KeyLag, isClosed: boolean, tolerated?: KeyLag) {
  const access = new ApiKeys({ clients: [], admins: ["admin-key"] }, keysAt(lag, isClosed));
  const verdict = (key?: string, bearer?: { keyId: string } | { principal: string; role: Role }) => {
    const found = access.authorise(key, "reader", bearer, tolerated);
    return found.ok ? "admitted" : found.refusal.code;
  };
  return {
    noKey: verdict(),
    wrongKey: verdict("wrong"),
    knownKey: verdict(KNOWN),
    newerKey: verdict(NEWER),
    newerKeysToken: verdict(undefined, { keyId: "newer" }),
    settingsKey: verdict("admin-key"),
    providersToken: verdict(undefined, { principal: "token:ada", role: "reader" }),
  };
}

const INDEPENDENT = { settingsKey: "admitted", providersToken: "admitted" };
const [LATER, REJECTED] = ["NOT_EXECUTED", "UNAUTHENTICATED"];

t.test("a node that is copying the data neither admits nor rejects by the cluster's keys", async (t) => {
  const undecided = { wrongKey: LATER, knownKey: LATER, newerKey: LATER, newerKeysToken: LATER, ...INDEPENDENT };
  t.same(verdicts("everything", false), { noKey: LATER, ...undecided });
  t.same(verdicts("snapshot", false), { noKey: LATER, ...undecided });
  t.same(verdicts("snapshot", true), { noKey: REJECTED, ...undecided }, "keys never become optional again");
});

t.test("a node that has just started only defers the keys that may have been created while it was down", async (t) => {
  const deferred = { newerKey: LATER, newerKeysToken: LATER, ...INDEPENDENT };
  t.same(verdicts("entries", true), { noKey: REJECTED, wrongKey: REJECTED, knownKey: "admitted", ...deferred });
  t.same(verdicts("entries", false), { noKey: "admitted", wrongKey: "admitted", knownKey: LATER, ...deferred });
  t.match(verdicts("none", true), { newerKey: REJECTED, newerKeysToken: REJECTED });
});

t.test("an empty node answers GET /cluster and health checks, and sends other callers elsewhere", async (t) => {
  const access = new ApiKeys({ clients: [], admins: ["admin-key"] }, keysAt("everything", false));
  const { app } = await startTestServer(t, { access });
  for (const headers of [{}, { "x-api-key": NEWER }]) {
    t.match(await call(app, { url: "/api/v1/cluster", headers }), { status: 200 });
    t.match(await call(app, { url: "/health/live", headers }), { status: 200 });
    for (const url of ["/api/v1/audit/INV", "/api/v1/events", "/api/v1/next/INV"]) {
      t.match(await call(app, { url, headers }), { status: 503, headers: { "retry-after": "1" } }, url);
    }
  }
});

t.test("the stock port of an empty node accepts neither the preset key nor a cluster key", async (t) => {
  const settings = { clients: [], admins: ["admin-key"] };
  const callers = new ClusterCallers(new ApiKeys(settings, keysAt("everything", false)));
  const stock = await startStockServer(t, { access: new StockAccess(settings), callers });
  const statusFor = async (key: string) => (await stock.call("GET", "/v1/inventory", undefined, key)).status;
  t.same(await Promise.all(["demo", NEWER, "", "admin-key"].map(statusFor)), [503, 503, 401, 200]);
});

/** Keys that become mandatory right after a call has been admitted without one, as when a node catches up. */
function keysThatClose() {
  let checks = 0;
  const keys: ClusterKeys = {
    ...keysAt("none", false),
    get isClosed() {
      return checks++ > 0;
    },
  };
  const reopen = () => {
    checks = 0;
  };
  return { keys, access: new ApiKeys({ clients: [], admins: [] }, keys), reopen };
}

/** The calls that readers may make, from the manual's table, which another test keeps complete. */
function readersCalls(pattern: RegExp): string[] {
  const row = /^\| reader \|.*$/m.exec(readFileSync(join(root, "docs/reference/access.md"), "utf8"))?.[0] ?? "";
  return [...row.matchAll(pattern)].map(([, name = ""]) => name);
}

const REQUIRED_QUERIES: Readonly<Record<string, string>> = {
  "/periods/:prefix/report": "?period=2026",
  "/unconfirmed/:prefix": "?drawn_before=2026-11-20T08:00:00Z",
};

async function statusesOtherThan401(app: RestApp, urls: readonly string[], reopen: () => void, key?: string) {
  const others: string[] = [];
  for (const url of urls) {
    reopen();
    const response = await app.inject({ url, headers: key === undefined ? {} : { "x-api-key": key } });
    if (response.statusCode !== 401) others.push(`${url}: ${response.statusCode} ${response.body.slice(0, 200)}`);
  }
  return others;
}

t.test("no REST read is answered if keys became mandatory while it waited", async (t) => {
  const { access, reopen } = keysThatClose();
  const { backend: orders, replica } = await startServices(t);
  const { app } = await startTestServer(t, { access, plugins: [shopRoutes({ orders, stock: stockOf(replica) })] });
  const urls = readersCalls(/`GET (\S+)`/g).map(
    (path) => `/api/v1${path.replace(":prefix", "INV").replaceAll(/:\w+/g, "1")}${REQUIRED_QUERIES[path] ?? ""}`,
  );
  t.ok(urls.length > 30);
  t.same(await statusesOtherThan401(app, urls, reopen), []);
});

t.test("a change of the shop that only reads is not answered either if keys became mandatory meanwhile", async (t) => {
  const { access, reopen } = keysThatClose();
  const { backend: orders, replica, users, orders: callOrders } = await startServices(t);
  await users("POST", "/api/v1/users", { name: "Ada", email: "ada@example.com", age: 36 });
  const order = { user_id: 1, product_id: "SKU-001", quantity: 1, total_price: 5 };
  t.match(await callOrders("POST", "/api/v1/orders", order), { status: 201 });
  const { app } = await startTestServer(t, { access, plugins: [shopRoutes({ orders, stock: stockOf(replica) })] });
  for (const url of ["/api/v1/orders/1", "/api/v1/orders/2"]) {
    reopen();
    t.match(await call(app, { method: "PUT", url, payload: {} }), { status: 401 }, url);
  }
});

t.test("no read on the stock port is answered for the preset key if keys became mandatory meanwhile", async (t) => {
  const { keys, reopen } = keysThatClose();
  const access = new StockAccess({ clients: [], admins: [] }, () => keys.isClosed);
  const { app } = await startStockServer(t, { access });
  const urls = ["/v1/inventory", "/v1/inventory/A", "/v1/inventory/events?offset=0", "/api/v1/products"];
  t.same(await statusesOtherThan401(app, urls, reopen, "demo"), []);
});

t.test("no unary gRPC read is answered if keys became mandatory while it waited", async (t) => {
  const { access, reopen } = keysThatClose();
  const { raw } = await startGrpcServer(t, { access });
  const names = readersCalls(/`sequentialid\.(\w+)`/g);
  const reads = Object.values(SequentialIDServiceService).filter(
    ({ path, responseStream }) => !responseStream && names.includes(path.split("/")[2] ?? ""),
  );
  t.ok(reads.length > 8);
  const same = (bytes: Buffer) => bytes;
  for (const { path } of reads) {
    reopen();
    const error = await errorOf((done) => raw.makeUnaryRequest(path, same, same, Buffer.of(), new Metadata(), done));
    t.match(error.message, /UNAUTHENTICATED/, path);
  }
});

t.test("a read or a dry run that waits gets no data if its key is revoked or restricted meanwhile", async (t) => {
  const { backend, callRest, make } = await startServerWithKeys(t);
  await callRest("POST", "/next", { prefix: "INV" });
  /** Makes a change while the next query waits for the node to catch up. */
  const duringNextQuery = (change: () => Promise<unknown>) => {
    const { query } = backend;
    backend.query = async (...parameters) => {
      backend.query = query;
      await change();
      return backend.query(...parameters);
    };
  };

  const auditor = await make("auditor", "reader");
  duringNextQuery(() => callRest("POST", "/keys/auditor", { prefixes: ["CN"] }));
  t.match(await callRest("GET", "/sequences", undefined, auditor), { status: 503, body: { code: "NOT_EXECUTED" } });
  t.match(await callRest("GET", "/sequences", undefined, auditor), { status: 200, body: { sequences: [] } });

  const operator = await make("operator", "operator");
  duringNextQuery(() => callRest("DELETE", "/keys/operator"));
  const dryRun = { numbers: [{ full_number: "INV000007" }], reason: "the old system", dry_run: true };
  t.match(await callRest("POST", "/import/INV", dryRun, operator), { status: 401 });

  const till = await make("till", "drawer");
  duringNextQuery(() => callRest("DELETE", "/keys/till"));
  const release = { prefix: "INV", sequenceNumber: 1, siteId: "other", partitionId: "p", reason: "a mistake" };
  t.match(await callRest("POST", "/sequence/release", release, till), { body: { error: /API key .* is not valid/ } });

  const admin = await make("admin", "administrator");
  t.match(await callRest("DELETE", "/keys/admin", undefined, admin), { status: 200 }, "a change keeps its response");
});
