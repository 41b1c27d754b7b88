import { createHash } from "node:crypto";
import { pino } from "pino";
import t, { type Test } from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { KeyRing, NO_LIMITS } from "../../../../src/sequence/state/api-keys.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { isRole } from "../../../../src/server/api/auth/roles.js";
import { DenialLog } from "../../../../src/server/api/observability/denial-log.js";
import { ClusterCallers } from "../../../../src/server/api/rest/hooks/cluster-auth.js";
import { ReplicatedKeys } from "../../../../src/server/node/cluster-keys.js";
import { CallLimit } from "../../../../src/shop/api/inventory/rate-limit.js";
import { until } from "../../../cluster/harness/wait.js";
import { startStockServer } from "./stock-edge.js";

/**
 * Starts the inventory port with three API keys: `erp` (unrestricted), `held` (restricted to INV) and `slow` (one call
 * a minute). A bearer token is valid if it is the name of a role, and grants that role.
 */
async function start(test: Test) {
  let ring = new KeyRing([], false);
  const held = new ReplicatedKeys(
    () => ring,
    () => 1,
  );
  const tokens = {
    areNeeded: true,
    bearer: async (token: string) =>
      isRole(token) ? { principal: "token:ada", role: token } : { fault: "it is none of ours" },
  };
  const access = new ApiKeys({ clients: [], admins: [] }, held, tokens);
  const lines: Record<string, unknown>[] = [];
  const logger = pino({ level: "warn" }, { write: (line) => lines.push(JSON.parse(line)) });
  const edge = await startStockServer(test, { callers: new ClusterCallers(access), refusals: new DenialLog(logger) });
  const holder = (name: string, limits: object) => ({
    name,
    role: "drawer",
    limits: { ...NO_LIMITS, ...limits },
    formerNames: [],
    changedAt: 1,
    changedBy: "boss",
    keys: [{ digest: createHash("sha256").update(name).digest("hex"), madeAt: 1 }],
  });
  ring = new KeyRing(
    [holder("erp", {}), holder("held", { prefixes: ["INV"] }), holder("slow", { callsPerMinute: 1 })],
    true,
  );
  edge.replica.sequence.tables.putKeyRing(ring);
  const callRest = async (method: "GET" | "POST", url: string, headers: Record<string, string>, payload?: object) => {
    const answer = await edge.app.inject({ method, url, headers, ...(payload === undefined ? {} : { payload }) });
    return { status: answer.statusCode, headers: answer.headers, body: answer.json() as Record<string, unknown> };
  };
  const revokeErp = () => {
    ring = new KeyRing(
      ring.holders.filter(({ name }) => name !== "erp"),
      true,
    );
  };
  return { callRest, lines, replica: edge.replica, revokeErp };
}

const UPDATES = "/v1/inventory/updates";
const lamp = { products: [{ productId: "A", name: "Lamp", available: 5, price: 1 }] };
const one = (version: number) => ({ productId: "A", delta: -1, version, idempotencyKey: `k${version}` });

t.test("the stock port accepts the cluster's tokens and API keys, and enforces their roles and limits", async (t) => {
  const { callRest, lines } = await start(t);
  const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
  const create = "/v1/admin/products/create";
  t.match(await callRest("POST", create, bearer("drawer"), lamp), {
    status: 403,
    body: { message: /requires the operator role/ },
  });
  t.match(await callRest("POST", create, bearer("operator"), lamp), {
    status: 200,
    body: { summary: { totalRequests: 1 } },
  });
  t.match(await callRest("POST", UPDATES, bearer("reader"), one(1)), { status: 403 });
  t.match(await callRest("POST", UPDATES, bearer("forged"), one(1)), {
    status: 401,
    body: { message: /none of ours/ },
  });
  t.match(await callRest("POST", UPDATES, bearer("drawer"), one(1)), { status: 200, body: { newQuantity: 4 } });
  t.match(await callRest("POST", UPDATES, { "x-api-key": "erp" }, one(2)), { status: 200, body: { newQuantity: 3 } });
  t.match(await callRest("POST", UPDATES, { "x-api-key": "held" }, one(3)), {
    status: 403,
    body: { message: /restricted to/ },
  });
  t.match(await callRest("GET", "/v1/inventory", { "x-api-key": "held" }), { status: 200 });
  t.match(await callRest("GET", "/v1/inventory", { "x-api-key": "slow" }), { status: 200 });
  const spent = await callRest("GET", "/v1/inventory", { "x-api-key": "slow" });
  t.match(spent, { status: 429, headers: { "retry-after": /^[1-9][0-9]?$/ } });
  t.match(
    await callRest("POST", UPDATES, { "x-api-key": "demo" }, one(3)),
    { status: 200 },
    "keys from the settings still work",
  );
  t.match(await callRest("POST", UPDATES, { "x-api-key": "nobody's" }, one(4)), { status: 401 });
  t.match(
    await callRest("GET", "/v1/inventory", { "x-api-key": "demo", ...bearer("of-a-gateway") }),
    { status: 200 },
    "a valid key is accepted alongside a token meant for another service",
  );
  const line = { msg: "change refused", role: "drawer", method: "POST", url: UPDATES, caller: "127.0.0.1" };
  t.match(lines, [
    { ...line, role: "operator", url: create, code: "forbidden", principal: "token:ada" },
    { ...line, code: "forbidden", detail: /drawer role/, principal: "token:ada" },
    { ...line, code: "unauthorized", principal: undefined },
    { ...line, detail: /restricted to/, principal: "held" },
    { ...line, code: "unauthorized", principal: undefined },
  ]);
});

t.test("a stock change is logged as denied if its API key is revoked while the request is in flight", async (t) => {
  const { callRest, lines, replica } = await start(t);
  // Revoke the keys in the state machine only. The port still accepts `erp`, as if it had checked the key just before.
  replica.sequence.tables.putKeyRing(new KeyRing([], true));
  const refused = await callRest("POST", UPDATES, { "x-api-key": "erp" }, one(1));
  t.match(refused, { status: 409, body: { errorType: "unauthenticated" } });
  t.match(lines, [{ msg: "change refused", principal: "erp", role: "drawer", url: UPDATES, code: "unauthorized" }]);
});

t.test("a long poll checks its key again after the wait, but counts as one request", async (t) => {
  for (const url of ["/v1/inventory/events?offset=1&wait=50", "/api/v1/stock/changes?after=0&wait_seconds=50"]) {
    const { callRest, replica, revokeErp } = await start(t);
    const operator = { authorization: "Bearer operator" };
    await callRest("POST", "/v1/admin/products/create", operator, lamp);
    let reads = 0;
    replica.read = (_deadlineMs, waiter) => {
      reads++;
      waiter.ready();
    };
    const polls = ["erp", "slow"].map((key) => callRest("GET", url, { "x-api-key": key }));
    await until(() => reads >= polls.length);
    revokeErp();
    await callRest("POST", UPDATES, operator, one(1));
    t.match(await Promise.all(polls), [{ status: 401 }, { status: 200 }], url);
  }
});

t.test(
  "without a majority, an operator's key still resets this node's rate limit, but changes no product",
  async (t) => {
    const holder = { name: "ops", role: "operator", formerNames: [], limits: NO_LIMITS };
    const found = { id: "1", holder, key: { digest: "" } };
    const cutOff = {
      roles: new Set(["operator"]),
      isClosed: true,
      find: () => found,
      findById: () => found,
      catchUp: () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "no majority")),
    };
    const callers = new ClusterCallers(new ApiKeys({ clients: [], admins: [] }, cutOff));
    const limit = new CallLimit({ calls: 10, administratorCalls: 10, type: "ip", windowMinutes: 1, now: () => 0 });
    const { app } = await startStockServer(t, { callers, limit });
    const post = async (url: string) =>
      (await app.inject({ method: "POST", url, headers: { "x-api-key": "ops" }, payload: lamp })).statusCode;
    t.same([await post("/v1/admin/rate-limit/reset"), await post("/v1/admin/products/create")], [200, 503]);
  },
);
