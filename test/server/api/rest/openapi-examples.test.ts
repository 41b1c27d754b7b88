import t from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import type { RestApp } from "../../../../src/server/api/rest/types.js";
import { seed } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { inlinedOpenApi } from "../harness/openapi.js";
import { ADMIN, call, postText, startTestServer } from "../harness/rest.js";

interface Operation {
  readonly operationId: string;
  readonly security: readonly object[];
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly example?: string }[];
  readonly requestBody?: {
    readonly content: Readonly<Record<string, { readonly example: object }>>;
  };
}

interface Call extends Operation {
  readonly method: "GET" | "POST" | "DELETE";
  readonly path: string;
}

const DEMO = { kill: () => undefined };

async function callsOf(app: RestApp): Promise<readonly Call[]> {
  const body = await inlinedOpenApi(app);
  return Object.entries(body["paths"] as Readonly<Record<string, Readonly<Record<string, Operation>>>>).flatMap(
    ([path, methods]) =>
      Object.entries(methods).map(([method, one]) => ({
        ...one,
        path,
        method: method.toUpperCase() as Call["method"],
      })),
  );
}

t.test("the OpenAPI security requirements show which key each route needs", async (t) => {
  const access = new ApiKeys({ clients: ["client-key"], admins: ["admin-key"] });
  const { app } = await startTestServer(t, { access, demo: DEMO });
  for (const { method, path, security } of await callsOf(app)) {
    const url = path.replace("{prefix}", "SG").replace(/\{\w+\}/, "1");
    const [scheme] = security;
    const { status } = await call(app, { method, url });
    t.equal(status === 401, scheme !== undefined, `${method} ${path} needs a key`);
    if (scheme === undefined || "key" in scheme) continue;
    t.match(scheme, { administratorKey: [/^(operator|administrator)$/] });
    t.equal(
      (await call(app, { method, url, headers: { "x-api-key": "client-key" } })).status,
      403,
      `${method} ${path}`,
    );
  }
  const open = await callsOf((await startTestServer(t)).app);
  t.same(
    open.find(({ operationId }) => operationId === "drawNumber")?.security,
    [{ key: ["drawer"] }, { token: ["drawer"] }, {}],
    "the key is optional on a server without keys",
  );
});

/** These examples get a 404, because they can't name an existing reservation, unfinished import or gap. */
const UNKNOWN = ["confirmReservation", "releaseReservation", "giveUpImport", "explainGap"];

/** Creates the sequences, numbers and key that the examples refer to. */
async function drawSome(app: RestApp): Promise<void> {
  await call(
    app,
    postText(
      "/api/v1/config/INV",
      '{"format_template":"{PREFIX}{YYYY}-{SEQ:4}","reset_rule":"yearly","per_tenant":true,"tenant_required":false}',
    ),
  );
  await call(app, postText("/api/v1/batch/INV", '{"count":3}'));
  await call(app, postText("/api/v1/next", '{"prefix":"SG"}'));
  await call(app, postText("/api/v1/config/INVV", "{}"));
  await call(app, postText("/api/v1/keys", '{"name":"erp","role":"drawer"}'));
  const site = { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle", count: 2 };
  await call(app, postText("/api/v1/sequence/next", JSON.stringify(site)));
}

t.test('the example requests behind Swagger UI\'s "Try it out" button succeed', async (t) => {
  let world = await domainBackend(t);
  const backend: Backend = {
    propose: (command) => world.propose(command),
    query: (query, fields, consistency) => world.query(query, fields, consistency),
    cluster: () => world.cluster(),
  };
  const { app } = await startTestServer(t, { backend });
  const calls = await callsOf(app);
  t.ok(calls.length > 50);
  for (const { method, path, operationId, parameters = [], requestBody } of calls) {
    // Start each example from the same fresh state.
    world = await domainBackend(t);
    await world.propose(seed());
    await drawSome(app);
    const query = new URLSearchParams();
    let url = path;
    for (const { in: place, name, example } of parameters) {
      if (place === "path") url = url.replace(`{${name}}`, String(example));
      else if (place === "query" && example !== undefined) query.set(name, example);
    }
    const payload = requestBody?.content["application/json"]?.example;
    const { status, text } = await call(app, {
      method,
      url: `${url}?${query}`,
      headers: ADMIN,
      ...(payload === undefined ? {} : { payload }),
    });
    const isAsExpected = UNKNOWN.includes(operationId) ? status === 404 : status >= 200 && status < 300;
    t.ok(isAsExpected, `${method} ${path}: ${status} ${isAsExpected ? "" : text}`);
  }
});
