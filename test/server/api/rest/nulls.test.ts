import t from "tap";
import { importing, NOWHERE } from "../../../sequence/world.js";
import { inlinedOpenApi } from "../harness/openapi.js";
import { ADMIN, call, postText, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

interface BodySchema {
  readonly properties?: Readonly<Record<string, unknown>>;
  readonly required?: readonly string[];
}

interface Operation {
  readonly requestBody?: {
    readonly content: {
      readonly "application/json": {
        readonly schema: BodySchema;
        readonly example?: Readonly<Record<string, unknown>>;
      };
    };
  };
}

/** The smallest valid bodies of the calls that need more than their schema's required fields. */
const MINIMAL: Readonly<Record<string, object>> = {
  "/api/v1/reset": { prefix: "SG", new_value: 5, reason: "audit" },
  "/api/v1/reset/{prefix}": { new_value: 5, reason: "audit" },
  "/api/v1/confirm": { prefix: "SG", counter: 1 },
  "/api/v1/confirm/batch": { numbers: [{ prefix: "SG", full_number: "SG000001" }] },
  "/api/v1/release/batch": { numbers: [{ prefix: "SG", full_number: "SG000001" }], reason: "cancelled" },
  "/api/v1/void/batch": { numbers: [{ prefix: "SG", full_number: "SG000001" }], reason: "spoilt" },
  "/api/v1/release": { prefix: "SG", counter: 1, reason: "cancelled" },
  "/api/v1/void": { prefix: "SG", counter: 1, reason: "spoilt" },
  "/api/v1/import/{prefix}": { numbers: [{ full_number: "SG000001" }], reason: "old system" },
  "/api/v1/import/{prefix}/give-up": { last_full_number: "SG000009", reason: "a typo" },
  "/api/v1/dates/{prefix}": { full_number: "SG000001", document_date: "2026-11-30", reason: "misdated" },
  "/api/v1/gaps/{prefix}": { first_counter: 3, reason: "spoilt" },
  "/api/v1/cluster/settings": { auto_create: false, reason: "typos" },
};

/** The backend records every command and then rejects it, so the test needs no valid result for each route. */
const REFUSED = { kind: "refused", code: "CONFLICT", field: "", detail: "enough was seen" } as const;

t.test("null is treated as omitted for every optional body field", async (t) => {
  const { app, backend, administration } = await startTestServer(t);
  backend.result = async () => REFUSED;
  // Each call must find what it needs, so that it gets as far as its command.
  const { world } = backend;
  world.configured("SG", {});
  world.configured("SHARED", { perTenant: true });
  world.apply(importing("SG", 1, { ends: [{ counter: 9, scope: NOWHERE, documentDate: "" }] }));
  world.reset("SG", 20);
  const body = await inlinedOpenApi(app);
  const paths = body["paths"] as Readonly<Record<string, { readonly post?: Operation }>>;
  const routes = Object.entries(paths).filter(([path, { post }]) => {
    // Skip the legacy multi-site routes, which report every rejection as a 400 (test/server/legacy/site-routes.slow.test.ts).
    if (path.startsWith("/api/v1/sequence/")) return false;
    const { properties = {}, required = [] } = post?.requestBody?.content["application/json"].schema ?? {};
    return Object.keys(properties).length > required.length;
  });
  t.ok(routes.length > 20, `${routes.length} calls have such a body`);
  for (const [path, { post }] of routes) {
    const url = path
      .replace("{prefix}", "SG")
      .replace("{id}", "SG~1-0")
      .replace(/\{name\}|\{tenant\}/, "erp");
    const { schema = {}, example = {} } = post?.requestBody?.content["application/json"] ?? {};
    const { properties = {}, required = [] } = schema;
    const minimal = MINIMAL[path] ?? Object.fromEntries(required.map((name) => [name, example[name]]));
    const nulls = Object.fromEntries(Object.keys(properties).map((name) => [name, null]));
    const headers = { ...ADMIN, "x-request-id": "same" };
    const without = await call(app, { method: "POST", url, headers, payload: minimal });
    const withNulls = await call(app, { method: "POST", url, headers, payload: { ...nulls, ...minimal } });
    t.equal(withNulls.status, without.status, path);
    t.not(withNulls.status, 400, path);
  }
  const seen = [...backend.commands, ...administration.changes];
  t.equal(seen.length, 2 * routes.length);
  for (const list of [backend.commands, administration.changes]) {
    // New API keys are random, so ignore their digests.
    const received = list.map((one) => ("digest" in one ? { ...one, digest: "" } : one));
    for (let place = 0; place < received.length; place += 2) t.same(received[place + 1], received[place]);
  }
});

t.test(
  "null is rejected for required fields, and a misspelled field is rejected even if its value is null",
  async (t) => {
    const { app, backend } = await startTestServer(t);
    const missing = await call(app, postText("/api/v1/next", '{"prefix":null,"document_ref":null}'));
    t.match(missing.body, { detail: /^prefix is missing; it must be / });
    const misspelt = await call(app, postText("/api/v1/next", '{"prefix":"SG","document_rf":null}'));
    t.match(misspelt.body, { detail: /^document_rf is not a field of this request/ });
    t.same(backend.commands, []);
  },
);

t.test("the error for a wrong type names the expected type", async (t) => {
  const { app } = await startTestServer(t);
  const wrong: readonly (readonly [string, string, string])[] = [
    ["next", '{"prefix":"SG","document_ref":4711}', "document_ref must be a string: at most 200 printable characters"],
    [
      "next",
      '{"prefix":5}',
      "prefix must be a string: 1 to 50 of the characters A-Z a-z 0-9 . _ -, not starting with a dot, optionally preceded by a tenant and a colon",
    ],
    ["next", '{"prefix":"SG","site":true}', "site must be a string: at most 200 printable characters"],
    ["next", '{"prefix":"SG","site":["a"]}', "site must be a string: at most 200 printable characters"],
    [
      "config/SG",
      '{"reset_rule":1}',
      "reset_rule must be a string: one of never, daily, weekly, monthly, quarterly, yearly",
    ],
    ["batch/SG", '{"count":"5"}', "count must be an integer from 1 to 1000000, without quotes"],
    ["batch/SG", '{"count":1,"expand":"false"}', "expand must be true or false, without quotes"],
    ["batch/SG", '{"count":"many"}', "count must be an integer from 1 to 1000000"],
  ];
  for (const [path, text, detail] of wrong) {
    const { status, body } = await call(app, postText(`/api/v1/${path}`, text));
    t.equal(status, 400, text);
    t.equal(body["detail"], detail);
  }
  const query = await call(app, { url: "/api/v1/preview/SG?count=1.5" });
  t.equal(query.body["detail"], "count must be an integer from 1 to 1000");
});

t.test("an error names a misspelled required field, and a character that the caller can't see", async (t) => {
  const { app } = await startTestServer(t);
  const wrong: readonly (readonly [string, object, RegExp])[] = [
    ["next", { Prefix: "SG" }, /^prefix is missing; the request spells it Prefix$/],
    ["void", { prefix: "SG", counter: 1, reasn: "x" }, /^reason is missing; the request spells it reasn$/],
    ["sequences/plan", { sequences: [{ PREFIX: "SG" }] }, /prefix is missing; the request spells it PREFIX$/],
    ["next", { prefix: "SG", document_ref: "order 7\r\n" }, /^document_ref .*, but it ends with a line break$/],
    ["next", { prefix: "SG", site: "a\tb" }, /^site .*, but it contains a tab$/],
    ["next", { prefix: "\ufeffSG" }, /, but it starts with the character U\+FEFF$/],
    ["next", { prefix: "SG", document_date: "2026-11-20 " }, /, but it ends with a space$/],
    ["next", { prefix: "SG", document_ref: "a b".repeat(100) }, /at most 200 printable characters$/],
  ];
  for (const [path, body, detail] of wrong) {
    t.match(await call(app, postText(`/api/v1/${path}`, JSON.stringify(body))), { status: 400, body: { detail } });
  }
});

t.test("an empty message id counts as absent", async (t) => {
  const { callRest } = await startServerWithKeys(t);
  for (const path of ["/confirm", "/release", "/void", "/audit/INV"]) {
    const { full_number } = (await callRest("POST", "/next", { prefix: "INV" })).body;
    const reason = path === "/confirm" ? undefined : "spoilt";
    t.match(
      await callRest("POST", path, { prefix: "INV", full_number, reason, message_id: "" }),
      { status: 200 },
      path,
    );
  }
  t.same((await callRest("GET", "/audit/INV?after=")).body, (await callRest("GET", "/audit/INV")).body);
});
