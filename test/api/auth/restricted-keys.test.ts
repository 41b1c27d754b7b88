import type { InjectOptions } from "fastify";
import t, { type Test } from "tap";
import { shopRoutes } from "../../../src/shop/api/rest-scope.js";
import { stockOf } from "../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../shop/api/orders/services.js";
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

/** Every call that the node documents, made about the sequence. */
function callsAbout(prefix: string, document: Answer["body"]): readonly InjectOptions[] {
  const paths = document["paths"] as Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, { parameters = [], requestBody }]) => {
      const isAsked = parameters.some((one) => one.in === "query" && one.name === "prefix");
      const id = path.includes("/reservations/") ? `${prefix}~1-0` : "1";
      const url = path.replace("{prefix}", prefix).replace(/\{\w+\}/, id);
      const [content] = Object.values(requestBody?.content ?? {});
      const own = (name: string, value: unknown) =>
        name === "prefix" ? prefix : name === "full_number" ? `${prefix}-4242` : value;
      return {
        method: method.toUpperCase() as "GET",
        url: isAsked ? `${url}?prefix=${prefix}` : url,
        ...(requestBody === undefined
          ? {}
          : { payload: JSON.parse(JSON.stringify(content?.example ?? {}, own)) as object }),
      };
    }),
  );
}

/** ZETA has numbers that show wherever they are told, and so does the one that the key is restricted to. */
async function restrictedServer(t: Test, prefixes = ["INV"]) {
  const { backend: orders, replica } = await startServices(t);
  const server = await startServerWithKeys(t, {
    plugins: [shopRoutes({ orders, stock: stockOf(replica) })],
    demo: { kill: () => undefined },
    keyTokens: { issue: async () => ({ token: "", seconds: 0 }) },
  });
  for (const prefix of ["INV", "ZETA"]) {
    await server.asked("POST", `/config/${prefix}`, { format_template: `${prefix}-{SEQ:4}` });
    await server.asked("POST", `/reset/${prefix}`, { new_value: 4241, reason: "to be seen" });
    await server.asked("POST", "/next", { prefix });
  }
  const key = await server.make("shop", "operator", { prefixes });
  const { body: document } = await call(server.app, { url: "/openapi.json" });
  const asShop = (one: InjectOptions) => server.app.inject({ ...one, headers: { "x-api-key": key } });
  return { ...server, document, asShop };
}

t.test("a key that is restricted to sequences learns nothing of another one from any call", async (t) => {
  const { document, asShop } = await restrictedServer(t);
  const calls = callsAbout("ZETA", document);
  t.ok(calls.length > 60, "they were found");
  for (const one of calls) {
    const { statusCode, body } = await asShop(one);
    if (statusCode !== 403) t.notMatch(body, /ZETA|424\d/, `${one.method} ${String(one.url)}: ${statusCode}`);
  }
});

t.test("nor is it refused what it may do by any of them", async (t) => {
  // Calls of the older service for sites mean INVOICE where they name none.
  const { document, asShop } = await restrictedServer(t, ["INV", "INVOICE"]);
  for (const one of callsAbout("INV", document)) {
    const { body } = await asShop(one);
    t.notMatch(body, /restricted to INV/, `${one.method} ${String(one.url)}`);
  }
});

t.test("nor whose numbers its own would be like", async (t) => {
  const { asShop } = await restrictedServer(t);
  const definition = { format_template: "ZETA-{SEQ:4}" };
  const { statusCode, body } = await asShop({ method: "POST", url: "/api/v1/config/INV", payload: definition });
  t.equal(statusCode, 409);
  t.match(body, /INV and another sequence could both write numbers/);
});
