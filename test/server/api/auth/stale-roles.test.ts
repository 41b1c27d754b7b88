import { createHash } from "node:crypto";
import type { InjectOptions } from "fastify";
import { pino } from "pino";
import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { ApiKeys, type ClusterKeys, type KeyLag } from "../../../../src/server/api/auth/api-keys.js";
import type { ProposeOptions } from "../../../../src/server/api/backend.js";
import { ClusterCallers } from "../../../../src/server/api/rest/hooks/cluster-auth.js";
import { Admission } from "../../../../src/server/node/workers/admission.js";
import { shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { GrpcCaller, protocolOf } from "../../../released/behaviour/grpc-caller.js";
import { draw } from "../../../sequence/world.js";
import { startStockServer, stockOf } from "../../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../../shop/api/orders/services.js";
import { startTestServer as startGrpcServer } from "../harness/grpc.js";
import { call, drawn, ScriptedBackend, startTestServer } from "../harness/rest.js";
import { WITHOUT_COMMAND, WRITING_CALLS } from "../writing-calls.js";

const KEY = "folio_demoted";
const HEADERS = { "x-api-key": KEY };

/** A node on which KEY is an administrator's until it has caught up, and then a reader's. */
function staleNode(lag: KeyLag) {
  const limits = { prefixes: [], sites: [], callsPerMinute: 0 };
  const holder = { name: "ops", role: "administrator", formerNames: [], limits };
  const held = { id: "demoted", holder, key: { digest: createHash("sha256").update(KEY).digest("hex") } };
  const current = { lag };
  const keys = {
    get lag() {
      return current.lag;
    },
    isClosed: true,
    roles: new Set(["administrator"]),
    find: (digest) => (digest === held.key.digest ? held : undefined),
    findById: () => held,
    catchUp: async (_deadlineMs) => {
      holder.role = "reader";
      current.lag = "none";
    },
  } satisfies ClusterKeys;
  const fallBehind = () => {
    holder.role = "administrator";
    current.lag = lag;
  };
  return { keys, fallBehind, access: new ApiKeys({ clients: [], admins: ["admin-key"] }, keys) };
}

t.test("on a node that has just started, no route or RPC makes a change for a key that lost its role", async (t) => {
  const { access, fallBehind } = staleNode("entries");
  const { backend: orders, replica } = await startServices(t);
  const plugins = [shopRoutes({ orders, stock: stockOf(replica) })];
  const main = await startTestServer(t, { access, plugins });
  const inventory = await startStockServer(t, { callers: new ClusterCallers(access) });
  const grpc = new GrpcCaller((await startGrpcServer(t, { access })).address, protocolOf());
  t.teardown(() => grpc.close());
  const admitted: string[] = [];
  // A ticket only stands for the key, which is checked when the ticket is used.
  // A node's own rate limit can be reset without a majority, so that call doesn't wait for the cluster's keys.
  const local = ["POST /events/ticket", "POST /v1/admin/rate-limit/reset"];
  const withEffect = WITHOUT_COMMAND.filter((route) => !local.includes(route));
  const withoutCommand = withEffect.map((route) => `${route.replace(":id", "1")} {}`);
  for (const line of [...WRITING_CALLS, ...withoutCommand]) {
    const [method = "", path = "", json] = line.replace(/^\? /, "").split(" ");
    fallBehind();
    if (method === "gRPC") {
      const response = await grpc.send({ title: path, rpc: path, body: json ?? "", metadata: HEADERS }, (text) => text);
      if (!JSON.stringify(response).includes("has the reader role")) admitted.push(line);
      continue;
    }
    const [app, url] = path.startsWith("/v1/") ? [inventory.app, path] : [main.app, `/api/v1${path}`];
    const request = { method, url, headers: HEADERS, payload: json && JSON.parse(json) } as InjectOptions;
    const { status } = await call(app, request);
    if (status !== 403) admitted.push(`${line}: ${status}`);
  }
  t.same(admitted, []);
});

t.test("a draw that a worker forwards is checked in the same way", async (t) => {
  const { access } = staleNode("entries");
  const logger = pino({ enabled: false });
  const admission = new Admission({ access, backend: new ScriptedBackend(), logger, crash: t.error });
  const forwarded = { id: 1, command: draw("INV"), deadlineMs: 1000, graceMs: 0 };
  const response = await admission.draw({ ...forwarded, credentials: { kind: "key", text: KEY } });
  t.has(response, { problem: { code: "FORBIDDEN" } });
});

t.test("on a running node, only changes for operators and administrators wait for the current keys", async (t) => {
  const { access, keys } = staleNode("none");
  keys.catchUp = () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "There is no majority."));
  const { app } = await startTestServer(t, { access });
  const statusOf = async (method: "GET" | "POST", path: string, key = KEY) =>
    (await call(app, { method, url: `/api/v1${path}`, headers: { "x-api-key": key } })).status;
  t.equal(await statusOf("POST", "/cluster/leader"), 503);
  t.equal(await statusOf("POST", "/sequences/INV"), 503);
  t.equal(await statusOf("POST", "/cluster/leader", "admin-key"), 200);
  t.equal(await statusOf("GET", "/next/INV"), 200);
  t.equal(await statusOf("GET", "/cluster/backup"), 200);
});

t.test("the wait for the current keys counts against the caller's deadline", async (t) => {
  const { access, keys } = staleNode("entries");
  const { app, backend } = await startTestServer(t, { access });
  const now = performance.now();
  const clock = { waitedMs: 0 };
  t.capture(performance, "now", () => now + clock.waitedMs);
  const deadlines: (number | undefined)[] = [];
  keys.catchUp = async (deadlineMs) => {
    deadlines.push(deadlineMs);
    clock.waitedMs += 2000;
  };
  t.capture(backend, "propose", async (_command: unknown, options?: ProposeOptions) => {
    deadlines.push(Math.round((options?.deadlineMs ?? 0) / 100) * 100);
    return drawn;
  });
  await call(app, { url: "/api/v1/next/INV", headers: { ...HEADERS, prefer: "wait=5" } });
  t.same(deadlines, [5000, 3000]);
});
