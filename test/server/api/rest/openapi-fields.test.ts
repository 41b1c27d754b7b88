import type { Test } from "tap";
import t from "tap";
import type { RestApp } from "../../../../src/server/api/rest/types.js";
import { shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { stockOf } from "../../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../../shop/api/orders/services.js";
import { stopClock } from "../../../support/clock.js";
import { domainBackend } from "../harness/domain-backend.js";
import { inlinedOpenApi } from "../harness/openapi.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

interface Field {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Field>>;
  readonly items?: Field;
}

interface Operation {
  readonly parameters?: readonly (Field & { readonly name: string })[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: Field }>> };
}

/** The description of every request field, by a name such as "post /api/v1/next prefix". */
async function descriptionsOf(app: RestApp): Promise<ReadonlyMap<string, string>> {
  const { paths } = await inlinedOpenApi<{ paths: Record<string, Record<string, Operation>> }>(app);
  const descriptions = new Map<string, string>();
  const addFields = (parent: string, { items, properties = items?.properties ?? {} }: Field): void => {
    for (const [name, field] of Object.entries(properties)) {
      descriptions.set(`${parent} ${name}`, field.description ?? "");
      addFields(`${parent} ${name}`, field);
    }
  };
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, { parameters = [], requestBody }] of Object.entries(methods)) {
      addFields(`${method} ${path}`, { properties: Object.fromEntries(parameters.map((one) => [one.name, one])) });
      for (const { schema } of Object.values(requestBody?.content ?? {})) addFields(`${method} ${path}`, schema);
    }
  }
  return descriptions;
}

t.test("the OpenAPI document says what every request field does", async (t) => {
  const { backend, replica } = await startServices(t);
  const plugins = [shopRoutes({ orders: backend, stock: stockOf(replica) })];
  const { app } = await startTestServer(t, { demo: { kill: () => undefined }, plugins });
  const descriptions = await descriptionsOf(app);
  t.ok(descriptions.size > 500);
  // A purpose starts with a capital letter, and a text that only completes "must be …" doesn't. The fields of stock
  // have both in that one text.
  const lacking = [...descriptions].filter(
    ([name, text]) => !(/\/(products|stock)\b/.test(name) ? /./ : /^[A-Z]/).test(text),
  );
  t.same(lacking, [], "give these fields a purpose, with `optional` or `withPurpose`");
  t.notMatch((await call(app, { url: "/openapi.json" })).text, '"purpose"', "OpenAPI has no such keyword");
  t.match(descriptions.get("get /api/v1/summary/{prefix} period"), "defaults to all periods");
  t.notMatch(descriptions.get("post /api/v1/dates/{prefix} document_date"), "default");
});

/** A server with the yearly sequence Y, which has two numbers in 2025 and two in 2026. It is 20 November 2026. */
async function withTwoYears(t: Test) {
  stopClock(t, Date.UTC(2026, 10, 20, 8, 30));
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const send = async (path: string, payload?: object) => {
    const request = payload === undefined ? {} : { method: "POST" as const, payload };
    const { status, body, text } = await call(app, { url: `/api/v1/${path}`, headers: ADMIN, ...request });
    if (status >= 300) throw new Error(`${path}: ${text}`);
    return body;
  };
  await send("sequences/Y", { format_template: "Y{YYYY}-{SEQ}", reset_rule: "yearly", any_date: true });
  await send("batch/Y", { count: 2, document_date: "2025-12-30" });
  await send("batch/Y", { count: 2 });
  return send;
}

t.test("without a period, lists cover all years, and changes use the current one", async (t) => {
  const send = await withTwoYears(t);
  t.has(await send("void", { prefix: "Y", counter: 1, reason: "typo" }), { period: "2026" });
  await send("void", { prefix: "Y", counter: 1, period: "2025", reason: "typo" });
  const years = [{ period: "2025" }, { period: "2026" }];
  t.has(await send("summary/Y"), { months: years });
  t.has(await send("gaps/Y"), { gaps: years });
  await send("reset/Y", { new_value: 50, reason: "take-over" });
  t.has(await send("next/Y"), { period: "2026", counter: 51 });
});

t.test("omitted fields have the defaults that the OpenAPI document states", async (t) => {
  const send = await withTwoYears(t);
  t.has(await send("reservations", { prefix: "Y", ttl_seconds: 60 }), { count: 1, binding: "early" });
  t.ok((await send("batch/Y", { count: 2 }))["full_numbers"], "expand");
  await send("sequences/Y", { description: "second version", gap_policy: "reuse" });
  await send("release", { prefix: "Y", counter: 1, reason: "unused" });
  t.match(await send("batch/Y", { count: 2 }), { ranges: [Object, Object] }, "contiguous");
  for (let drawn = 0; drawn < 100; drawn++) await send("next/Y");
  for (const [path, stated, other] of [
    ["preview/Y", "count=10", "count=9"],
    ["preview/Y", "document_date=2026-11-20", "document_date=2025-11-20"],
    ["sequences/Y", "version=2", "version=1"],
    ["audit/Y", "order=asc", "order=desc"],
    ["audit/Y", "limit=100", "limit=101"],
    ["unconfirmed/Y?drawn_before=2027-01-01T00:00:00Z", "limit=100", "limit=101"],
  ] as const) {
    const withField = (field: string) => send(`${path}${path.includes("?") ? "&" : "?"}${field}`);
    t.same(await send(path), await withField(stated), `${path}: ${stated}`);
    t.notSame(await send(path), await withField(other), `${path}: not ${other}`);
  }
});
