import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fastify } from "fastify";
import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { ApiKeys } from "../../../src/server/api/auth/api-keys.js";
import { ROLES } from "../../../src/server/api/auth/roles.js";
import { EventFeed } from "../../../src/server/api/events/feed.js";
import { controlAccess } from "../../../src/server/api/rest/hooks/auth.js";
import type { RestOptions } from "../../../src/server/api/rest/types.js";
import { services, toHandlers } from "../../../src/server/node/grpc-server.js";
import { stockService } from "../../../src/shop/api/grpc/stock-rpcs.js";
import { shopRoutes } from "../../../src/shop/api/rest-scope.js";
import { root } from "../../docs/page.js";
import { LoneReplica, stockOf } from "../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../shop/api/orders/services.js";
import { call, startTestServer } from "./harness/rest.js";
import { ScriptedBackend } from "./harness/scripted-backend.js";
import { ownSigner } from "./harness/signer.js";

/** The role that a call needs (or "anybody"), and the call's route or RPC name. */
type AccessRule = readonly [who: string, call: string];

interface Operation {
  readonly security?: readonly Readonly<Record<string, readonly string[]>>[];
}

async function restRules(t: Test): Promise<readonly AccessRule[]> {
  const { backend: orders, replica } = await startServices(t);
  const usual = await restCalls(t, {
    plugins: [shopRoutes({ orders, stock: stockOf(replica) })],
    keyTokens: { issue: async () => ({ token: "", seconds: 0 }) },
  });
  const demo = await restCalls(t, { demo: { kill: () => undefined } });
  return [...usual, ...demo.filter(([, one]) => one.includes(" /demo/"))];
}

async function restCalls(
  t: Test,
  options: Pick<RestOptions, "demo" | "plugins" | "keyTokens">,
): Promise<readonly AccessRule[]> {
  const access = new ApiKeys({ clients: ["client-key"], admins: ["admin-key"] });
  const { app } = await startTestServer(t, { access, ...options });
  const { body } = await call(app, { url: "/openapi.json" });
  const paths = Object.entries(body["paths"] as Readonly<Record<string, Readonly<Record<string, Operation>>>>);
  return paths.flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, { security = [] }]): AccessRule => {
      const [who = "anybody"] = security.flatMap((schemes) => Object.values(schemes).flat());
      const shown = path.replace("/api/v1", "").replaceAll(/\{(\w+)\}/g, ":$1");
      return [who, `${method.toUpperCase()} ${shown}`];
    }),
  );
}

function grpcRules(): readonly AccessRule[] {
  const backend = new ScriptedBackend();
  const parts = {
    backend,
    feed: new EventFeed(backend),
    plugins: [stockService(stockOf(new LoneReplica(NEWEST_LEVEL)))],
    signer: ownSigner(),
  };
  const { signal } = new AbortController();
  const all = services({ ...parts, version: "1", leaving: signal }, signal);
  return all.flatMap(([definition, rpcs]) =>
    Object.entries(rpcs).map(([name, { access }]): AccessRule => {
      const [, service = "", rpc = ""] = definition[name]?.path.split("/") ?? [];
      return [access === "open" ? "anybody" : access, `${service.split(".")[0]}.${rpc}`];
    }),
  );
}

t.test("docs/reference/access.md lists who may call each route and RPC", async (t) => {
  const path = join(root, "docs/reference/access.md");
  const page = readFileSync(path, "utf8");
  const [rest, grpc] = [await restRules(t), grpcRules()];
  t.ok(rest.length > 50 && grpc.length > 30, "the test found the routes and RPCs");
  const rows = ["anybody", ...ROLES].map((role) => {
    const calls = (rules: readonly AccessRule[]) =>
      rules
        .flatMap(([who, one]) => (who === role ? `\`${one}\`` : []))
        .sort()
        .join(", ");
    return `| ${role} | ${calls(rest)} | ${calls(grpc)} |\n`;
  });
  const table = /(?:\| (?:anybody|reader|drawer|operator|administrator) \| `.*\n)+/;
  // With FOLIO_WRITE_DOCS=1, update the table in the page instead of comparing it.
  if (process.env["FOLIO_WRITE_DOCS"] === "1") writeFileSync(path, page.replace(table, rows.join("")));
  else
    t.equal(
      table.exec(page)?.[0],
      rows.join(""),
      "the table is up to date; regenerate it with FOLIO_WRITE_DOCS=1 node dist/test/server/api/access-table.test.js",
    );
});

t.test("a route without an access rule fails startup", async (t) => {
  const app = fastify();
  t.teardown(() => app.close());
  const access = new ApiKeys({ clients: [], admins: [] });
  await app.register(async (api) => {
    await controlAccess(api, { access, limiter: undefined });
    t.throws(() => api.get("/forgotten", async () => "open to everybody"), /GET \/forgotten has no access rule/);
  });
});

t.test("an RPC without an access rule fails startup", (t) => {
  const forgotten = { run: async () => ({}) };
  t.throws(() => toHandlers([["forgotten", forgotten as never]], undefined as never), /forgotten has no access rule/);
  t.end();
});
