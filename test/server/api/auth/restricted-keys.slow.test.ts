import type { InjectOptions } from "fastify";
import t, { type Test } from "tap";
import { localName, tenantOf } from "../../../../src/sequence/tenants.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { MemberView } from "../../../../src/server/api/backend.js";
import { shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { stockOf } from "../../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../../shop/api/orders/services.js";
import { type Answer, call } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

interface Parameter {
  readonly name: string;
  readonly in: "path" | "query" | "header";
}

interface Operation {
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly example?: unknown }>> };
}

/** Builds a request for every operation in the OpenAPI document, with `prefix` wherever a sequence can be named. */
function callsAbout(prefix: string, document: Answer["body"]): readonly InjectOptions[] {
  const paths = document["paths"] as Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, { parameters = [], requestBody }]) => {
      const hasPrefixQuery = parameters.some((one) => one.in === "query" && one.name === "prefix");
      const id = path.includes("/reservations/") ? `${prefix}~1-0` : "1";
      const url = path
        .replace("{prefix}", prefix)
        .replace("{tenant}", tenantOf(prefix) || "1")
        .replace(/\{\w+\}/, id);
      const [content] = Object.values(requestBody?.content ?? {});
      const withPrefix = (name: string, value: unknown) =>
        name === "prefix" ? prefix : name === "full_number" ? `${localName(prefix)}-4242` : value;
      return {
        method: method.toUpperCase() as "GET",
        url: hasPrefixQuery ? `${url}?prefix=${prefix}` : url,
        ...(requestBody === undefined
          ? {}
          : { payload: JSON.parse(JSON.stringify(content?.example ?? {}, withPrefix)) as object }),
      };
    }),
  );
}

/**
 * Starts a server with a key that is restricted to `prefixes`. Each sequence has drawn number 4242, which is easy to
 * spot if a response leaks it.
 */
async function restrictedServer(t: Test, prefixes = ["INV"], sequences = ["INV", "ZETA"]) {
  const { backend: orders, replica } = await startServices(t);
  const server = await startServerWithKeys(t, {
    plugins: [shopRoutes({ orders, stock: stockOf(replica) })],
    demo: { kill: () => undefined },
    keyTokens: { issue: async () => ({ token: "", seconds: 0 }) },
  });
  for (const prefix of sequences) {
    await server.callRest("POST", `/config/${prefix}`, { format_template: "{PREFIX}-{SEQ:4}" });
    await server.callRest("POST", `/reset/${prefix}`, { new_value: 4241, reason: "to be seen" });
    await server.callRest("POST", "/next", { prefix });
  }
  const key = await server.make("shop", "operator", { prefixes });
  const { body: document } = await call(server.app, { url: "/openapi.json" });
  const asShop = (one: InjectOptions) => server.app.inject({ ...one, headers: { "x-api-key": key } });
  return { ...server, document, asShop };
}

t.test("no REST route leaks another sequence to a restricted key", async (t) => {
  const { document, asShop } = await restrictedServer(t);
  const calls = callsAbout("ZETA", document);
  t.ok(calls.length > 60, "the test found the routes");
  for (const one of calls) {
    const { statusCode, body } = await asShop(one);
    if (statusCode !== 403) t.notMatch(body, /ZETA|424\d/, `${one.method} ${String(one.url)}: ${statusCode}`);
  }
});

t.test("no REST route rejects a restricted key because of a sequence that it has access to", async (t) => {
  // The legacy multi-site routes default to the sequence INVOICE, so the key needs that too.
  const { document, asShop } = await restrictedServer(t, ["INV", "INVOICE"]);
  // Users belong to no sequence.
  for (const one of callsAbout("INV", document).filter(({ url }) => !String(url).startsWith("/api/v1/users"))) {
    const { body } = await asShop(one);
    t.notMatch(body, /restricted to INV/, `${one.method} ${String(one.url)}`);
  }
});

t.test("an error about overlapping number formats doesn't name sequences that the API key can't read", async (t) => {
  const { asShop } = await restrictedServer(t);
  const definition = { format_template: "ZETA-{SEQ:4}" };
  const { statusCode, body } = await asShop({ method: "POST", url: "/api/v1/config/INV", payload: definition });
  t.equal(statusCode, 409);
  t.match(body, /INV and another sequence could both produce numbers/);
});

t.test("no REST route leaks another tenant's data to a tenant's key", async (t) => {
  const { document, asShop, callRest } = await restrictedServer(t, ["acme:*"], ["acme:INV", "rival:ZETA"]);
  await callRest("POST", "/next", { prefix: "rival:INV", document_ref: "rival-1" });
  await callRest("POST", "/tenants/rival2/suspend", { reason: "unpaid" });
  const responses = async (prefix: string) => {
    const texts: string[] = [];
    for (const one of callsAbout(prefix, document)) {
      const { statusCode, body } = await asShop(one);
      const text = body
        .replace(/"(request_id|timestamp|ticket)":"[^"]*"/g, "")
        .replaceAll(prefix, "PREFIX")
        .replaceAll(encodeURIComponent(prefix), "PREFIX");
      t.notMatch(text, /rival|ZETA/, `${one.method} ${String(one.url)}`);
      if (statusCode >= 400) texts.push(`${statusCode} ${text}`);
    }
    return texts;
  };
  t.same(await responses("rival:INV"), await responses("nobody:INV"), "errors don't reveal whether a tenant exists");
  for (const prefix of ["rival:ZETA", "rival:*", "*:INV", "*:*", "acme:*", "acme:INV"]) await responses(prefix);
  for (const url of [
    "numbers?full_number=ZETA-4242",
    "numbers?counter=4242",
    "audit?document_ref=rival-1",
    "validate?",
  ]) {
    t.match(await asShop({ url: `/api/v1/${url}` }), { statusCode: 403 }, url);
    t.notMatch((await asShop({ url: `/api/v1/${url}&prefix=acme:*` })).body, /rival/, url);
  }
  t.match(await asShop({ url: "/api/v1/orders" }), { statusCode: 403 }, "a tenant's key can't access the shop");
  t.match(
    (await callRest("GET", "/status/rival:INV")).body,
    { total_generated: 1 },
    "the other tenant's sequence is unchanged",
  );
  for (const url of ["acme", "acme/suspend", "rival2/resume"]) {
    const payload = url === "acme" ? {} : { reason: "my own wish" };
    t.match(await asShop({ method: "POST", url: `/api/v1/tenants/${url}`, payload }), { statusCode: 403 }, url);
  }
  t.match((await asShop({ url: "/api/v1/tenants" })).json(), { tenants: [{ tenant: "acme" }], next: null });
});

t.test(
  "a tenant's token can't bypass authorization by sending a prefix in a request body that the route ignores",
  async (t) => {
    const bearer = async () => ({ principal: "token:ann", role: "operator", tenants: ["acme"] }) as const;
    const access = new ApiKeys({ clients: [], admins: ["admin-key"] }, undefined, { areNeeded: true, bearer });
    const { app, callRest } = await startServerWithKeys(t, { access, demo: { kill: () => undefined } });
    const headers = { authorization: "Bearer ann" };
    const payload = { prefix: "acme:INV" };
    t.equal((await call(app, { method: "POST", url: "/api/v1/demo/basic", headers, payload })).status, 403);
    t.equal((await callRest("GET", "/status/INVOICE")).status, 404, "nothing was drawn");
  },
);

t.test("a tenant's key sees the cluster's health, but no addresses or security problems", async (t) => {
  const safety = () => [{ about: "peers" as const, problem: "off", remedy: "turn it on", isExposed: true }];
  const { backend, callRest, make } = await startServerWithKeys(t, { safety });
  const addresses = { address: "10.0.0.1:7070", restAddress: "10.0.0.1:8080", grpcAddress: "10.0.0.1:9090" };
  const member = { id: 1, kind: "voter", role: "leader", reachable: true, version: "", ...addresses } as MemberView;
  const view = { ...backend.cluster(), nodes: [member] };
  backend.cluster = () => view;
  const read = async (name: string, prefixes: string[]) =>
    callRest("GET", "/cluster", undefined, await make(name, "reader", { prefixes }));
  t.match((await read("erp", ["INV"])).body, { nodes: [{ address: addresses.address }], safety: [{ about: "peers" }] });
  const { status, body, text } = await read("portal", ["acme:*"]);
  t.match([status, body], [200, { healthy: true, nodes: [{ id: 1 }] }]);
  t.notMatch(text, /10\.0\.0\.1|safety/);
});
