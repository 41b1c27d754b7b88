import type { InjectOptions } from "fastify";
import t, { type Test } from "tap";
import { OperatingFailure } from "../../../src/lib/errors.js";
import { NO_PROVENANCE } from "../../../src/sequence/machine/codec/commands.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import { ApiKeys } from "../../../src/server/api/auth/api-keys.js";
import type { Backend } from "../../../src/server/api/backend.js";
import { EventFeed } from "../../../src/server/api/events/feed.js";
import type { RestApp } from "../../../src/server/api/rest/types.js";
import { services } from "../../../src/server/node/grpc-server.js";
import { stockService } from "../../../src/shop/api/grpc/stock-rpcs.js";
import { StockAccess } from "../../../src/shop/api/inventory/access.js";
import { shopRoutes } from "../../../src/shop/api/rest-scope.js";
import { proposeParts, sequencePart } from "../../../src/shop/backend/parts.js";
import { GrpcCaller, protocolOf } from "../../released/behaviour/grpc-caller.js";
import { admitDraw, startStockServer, stockOf } from "../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../shop/api/orders/services.js";
import { stopClock } from "../../support/clock.js";
import { startTestServer as startGrpcServer } from "./harness/grpc.js";
import { ADMIN, call, ScriptedBackend, startTestServer } from "./harness/rest.js";
import { ownSigner } from "./harness/signer.js";
import { WITHOUT_COMMAND, WRITING_CALLS } from "./writing-calls.js";

const KEYS = { clients: ["client-key"], admins: [ADMIN["x-api-key"]] };

/** The real state machines. Once a command is applied, all reads and commands fail until `recover` is called. */
async function failingNode(t: Test) {
  const { replica, numbers, backend: orders } = await startServices(t);
  const settings = { autoCreate: true, idempotencyRetentionMs: 60_000, idempotencyKeysMax: 5000 };
  await proposeParts(
    { replica, admitDraw },
    [sequencePart({ kind: "seedSettings", provenance: NO_PROVENANCE, ...settings })],
    1000,
  );
  let recoveredAt = replica.appliedIndex;
  const hasCommitted = () => replica.appliedIndex > recoveredAt;
  const untilCommit =
    <Arguments extends unknown[], Result>(run: (...given: Arguments) => Result) =>
    (...given: Arguments) => {
      if (hasCommitted()) throw new OperatingFailure("NOT_EXECUTED", "The cluster has no leader.");
      return run(...given);
    };
  replica.read = untilCommit(replica.read.bind(replica));
  replica.propose = untilCommit(replica.propose.bind(replica));
  numbers.run = untilCommit(numbers.run.bind(numbers));
  const reading = { servedBy: 1, leaderId: 1, appliedIndex: 0, lag: 0, clusterHealthy: true };
  const backend: Backend = {
    propose: (command) => proposeParts({ replica, admitDraw }, [sequencePart(command)], 1000) as Promise<CommandResult>,
    query: async (query, fields) => ({ ...reading, answer: await numbers.run(query, fields, replica.time) }),
    cluster: () => ({ ...new ScriptedBackend().cluster(), level: replica.level }),
  };
  const recover = () => {
    recoveredAt = replica.appliedIndex;
  };
  return { replica, orders, stock: stockOf(replica), backend, hasCommitted, recover };
}

type FailingNode = Awaited<ReturnType<typeof failingNode>>;

interface Port {
  /** Its routes or RPCs that may write. */
  readonly writing: readonly string[];
  /** @returns the route or RPC that took the call, and "OK" or the error */
  send(words: readonly string[]): Promise<{ readonly name: string; readonly outcome: string }>;
}

const routeName = (method: string, path: string) =>
  `${method.toUpperCase()} ${path.replace("/api/v1", "").replaceAll(/\{(\w+)\}/g, ":$1")}`;

async function restPort(app: RestApp, base: string): Promise<Port> {
  let handled = { name: "", outcome: "" };
  let reservation = "";
  // The older systems' formats don't show the error code, so take it from the request.
  app.addHook("onSend", async ({ method, routeOptions, problem }, { statusCode }) => {
    const outcome = statusCode < 300 ? "OK" : `${problem?.code}: ${problem?.message}`;
    handled = { name: routeName(method, routeOptions.url ?? ""), outcome };
  });
  const { body } = await call(app, { url: "/openapi.json" });
  const paths = body["paths"] as Record<string, Record<string, { readonly security?: object }>>;
  return {
    writing: Object.entries(paths).flatMap(([path, operations]) =>
      Object.entries(operations)
        .filter(([method, { security = [] }]) => method !== "get" || JSON.stringify(security).includes("drawer"))
        .map(([method]) => routeName(method, path)),
    ),
    send: async ([method, path = "", json, key]) => {
      const url = base + path.replace("$reservation_id", reservation);
      const headers = { ...ADMIN, ...(key && { "idempotency-key": key }) };
      const response = await call(app, { method, url, headers, payload: json && JSON.parse(json) } as InjectOptions);
      reservation = String(response.body["reservation_id"] ?? reservation);
      return handled;
    },
  };
}

async function grpcPort(t: Test, { backend, stock }: FailingNode): Promise<Port> {
  const parts = { backend, plugins: [stockService(stock)], signer: ownSigner(), version: "test" };
  const caller = new GrpcCaller((await startGrpcServer(t, parts)).address, protocolOf());
  t.teardown(() => caller.close());
  const { signal } = new AbortController();
  return {
    writing: services({ ...parts, feed: new EventFeed(backend), leaving: signal }, signal).flatMap(([service, rpcs]) =>
      Object.entries(rpcs)
        .filter(([, { access }]) => access !== "open" && access !== "reader")
        .map(([name]) => `gRPC ${service[name]?.path.slice(1)}`),
    ),
    send: async ([, rpc = "", body = ""]) => {
      const response = await caller.send({ title: rpc, rpc, body, metadata: ADMIN }, (text) => text);
      // StreamNext reports a failed draw inside its response.
      const [code] = /NOT_EXECUTED|OUTCOME_UNKNOWN/.exec(JSON.stringify(response)) ?? [];
      return { name: `gRPC ${rpc}`, outcome: code ?? String(response.status) };
    },
  };
}

t.test("no call reports NOT_EXECUTED after its commit, and none fails because of a notice", async (t) => {
  const node = await failingNode(t);
  const { backend, replica } = node;
  stopClock(t, replica.time);
  const main = await startTestServer(t, { backend, plugins: [shopRoutes(node)], access: new ApiKeys(KEYS) });
  const rest = await restPort(main.app, "/api/v1");
  // This port takes updates only from clients.
  const access = new StockAccess({ ...KEYS, clients: KEYS.admins });
  const inventory = await restPort((await startStockServer(t, { replica, access })).app, "");
  const grpc = await grpcPort(t, node);

  const tried = new Set(WITHOUT_COMMAND);
  const surprises: string[] = [];
  for (const line of WRITING_CALLS) {
    const words = line.replace(/^\? /, "").split(" ");
    const port = words[0] === "gRPC" ? grpc : words[1]?.startsWith("/v1/") ? inventory : rest;
    node.recover();
    const { name, outcome } = await port.send(words);
    if (node.hasCommitted()) tried.add(name);
    if (!outcome.startsWith(line.startsWith("?") ? "OUTCOME_UNKNOWN" : "OK")) surprises.push(`${line}: ${outcome}`);
  }
  t.same(surprises, []);
  const writing = new Set([rest, inventory, grpc].flatMap((port) => port.writing));
  t.same([...tried].sort(), [...writing].sort(), "writing-calls.ts has a call that commits for each route and RPC");

  const { outcome } = await rest.send(["POST", "/audit/A", '{"reason":"test"}']);
  t.match(outcome, /^NOT_EXECUTED/, "a call that fails before its commit is still safe to retry");
});
