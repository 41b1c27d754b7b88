import t from "tap";
import { KeyRing, NO_LIMITS } from "../../../../src/sequence/state/api-keys.js";
import { ApiKeys, type KeyLag } from "../../../../src/server/api/auth/api-keys.js";
import { ClusterCallers } from "../../../../src/server/api/rest/hooks/cluster-auth.js";
import { shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { startTestServer } from "../../../server/api/harness/rest.js";
import { stockOf } from "../inventory/stock-edge.js";
import { openShop } from "../whole-shop.js";
import { callsOf, startServices } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const USERS = "/api/v1/users";

t.test("with API_KEYS, the ports for users and orders need a key, and record its name", async (t) => {
  const callers = new ClusterCallers(new ApiKeys({ clients: [{ name: "erp", key: "own" }], admins: [] }));
  const { users, orders, audits } = await startServices(t, { callers });
  const rejected = { status: 401, body: { error: { code: "UNAUTHORIZED" } } };
  t.match(await users("GET", USERS), rejected);
  t.match(await orders("POST", "/api/v1/orders", {}, { "x-api-key": "made-up" }), rejected);
  const key = { "x-api-key": "own" };
  t.match(await users("POST", USERS, USER, key), { status: 201 });
  t.match((await audits("GET", "/api/v1/audit-logs", undefined, key)).body.data, [{ actor: "erp" }]);
});

t.test("a change without a key fails if keys became mandatory before the node knew it", async (t) => {
  const { users, replica } = await startServices(t);
  replica.sequence.tables.putKeyRing(new KeyRing([], true));
  t.match(await users("POST", USERS, USER), { status: 401 });
});

/** The keys of a node that has just started. Every key is the drawer `erp`'s, until `becomes` changes its role. */
function staleKeys() {
  const keyFor = (role: string) => ({
    id: "1",
    holder: { name: "erp", role, formerNames: [], limits: NO_LIMITS },
    key: { digest: "" },
  });
  let held: ReturnType<typeof keyFor> | undefined = keyFor("drawer");
  const becomes = (role: string | undefined) => {
    held = role === undefined ? undefined : keyFor(role);
  };
  const cluster = {
    lag: "entries" as KeyLag,
    roles: new Set(["drawer"]),
    isClosed: true,
    find: () => held,
    findById: () => held,
    catchUp: async () => {
      cluster.lag = "none";
      becomes("reader");
    },
  };
  return { becomes, cluster, callers: new ClusterCallers(new ApiKeys({ clients: [], admins: [] }, cluster)) };
}

t.test("a node that has just started checks a change by the cluster's current keys", async (t) => {
  const { users } = await startServices(t, { callers: staleKeys().callers });
  t.match(await users("POST", USERS, USER, { "x-api-key": "erp" }), { status: 403 });
});

t.test("a read returns nothing if its key was revoked while it waited for the data", async (t) => {
  const { becomes, cluster, callers } = staleKeys();
  const { users, backend } = await startServices(t, { callers });
  const list = backend.users.bind(backend);
  backend.users = (...parts) => {
    cluster.lag = "none";
    becomes(undefined);
    return list(...parts);
  };
  t.match(await users("GET", USERS, undefined, { "x-api-key": "erp" }), { status: 401 });
});

t.test("a key that is restricted to sequences reads no users, and orders only if it covers the invoices", async (t) => {
  const { replica, place } = await openShop(t);
  await place();
  for (const [prefixes, ofUsers, ofOrders] of [
    [["PO"], 403, 403],
    [["PO", "INV"], 403, 200],
    [[], 200, 200],
  ] as const) {
    const holder = { name: "erp", role: "reader", formerNames: [], limits: { ...NO_LIMITS, prefixes } };
    const find = () => ({ id: "1", holder, key: { digest: "" } });
    const keys = { roles: new Set(["reader"]), isClosed: true, find, findById: find };
    const access = new ApiKeys({ clients: [], admins: [] }, keys);
    const { users, orders, audits, backend } = await startServices(t, { replica, callers: new ClusterCallers(access) });
    const plugins = [shopRoutes({ orders: backend, stock: stockOf(replica) })];
    const main = callsOf((await startTestServer(t, { access, plugins })).app);
    for (const [own, paths, status] of [
      [users, ["users", "users/1"], ofUsers],
      [orders, ["orders", "orders/1", "orders/1/invoice"], ofOrders],
      [audits, ["audit-logs", "audit-logs/1"], ofOrders],
      [main, ["products", "stock/changes"], 200],
    ] as const) {
      for (const path of paths) {
        const read = (port: typeof main) => port("GET", `/api/v1/${path}`, undefined, { "x-api-key": "erp" });
        t.same([(await read(own)).status, (await read(main)).status], [status, status], `${path} for [${prefixes}]`);
      }
    }
  }
});

t.test("only pages of ALLOWED_ORIGINS can read responses or change anything", async (t) => {
  const { users } = await startServices(t, { allowedOrigins: ["https://erp.example"] });
  const [foreign, allowed] = [{ origin: "https://other.example" }, { origin: "https://erp.example" }];
  const header = "access-control-allow-origin";
  t.match(await users("POST", USERS, USER, foreign), { status: 403, text: /ALLOWED_ORIGINS/ });
  for (const method of ["GET", "OPTIONS"] as const) {
    t.equal((await users(method, USERS, undefined, foreign)).headers[header], undefined, method);
  }
  const preflight = {
    ...allowed,
    "access-control-request-method": "POST",
    "access-control-request-headers": "x-api-key",
  };
  t.match(await users("OPTIONS", USERS, undefined, preflight), {
    status: 204,
    headers: { [header]: allowed.origin, "access-control-allow-headers": "x-api-key" },
  });
  t.match(await users("POST", USERS, USER, allowed), { status: 201, headers: { [header]: allowed.origin } });
});
