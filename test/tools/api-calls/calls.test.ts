import { spawnSync } from "node:child_process";
import t from "tap";
import { type Api, callWith, ROUTES } from "../../../src/tools/api-calls/calls.js";
import { collect, items, pages } from "../../../src/tools/api-calls/pages.js";
import { inlinedOpenApi } from "../../server/api/harness/openapi.js";
import { startTestServer } from "../../server/api/harness/rest.js";

/** A fake client that records its requests, and returns these responses in order. */
function scripted(...responses: readonly object[]) {
  const sent: unknown[] = [];
  const client: Api = {
    call: callWith(async (request) => {
      const response = responses[sent.push(JSON.parse(JSON.stringify(request))) - 1];
      return response instanceof Error ? Promise.reject(response) : response;
    }),
  };
  return { client, sent };
}

const correction = { prefix: "acme:INV", full_number: "INV1", document_date: "2026-11-30", reason: "a typo" };

t.test("a request with a wrong name, field or type doesn't compile", async (t) => {
  const { client, sent } = scripted({ warnings: [] });
  const misspelt = { ...correction, dryrun: true };
  const mistakes = async () => [
    // @ts-expect-error There is no such endpoint.
    client.call("correctDay", correction),
    // @ts-expect-error A misspelt field in a literal.
    client.call("correctDate", { ...correction, dryrun: true }),
    // @ts-expect-error A misspelt field in a variable.
    client.call("correctDate", misspelt),
    // @ts-expect-error A required field is missing.
    client.call("correctDate", { prefix: "INV" }),
    // @ts-expect-error A required field is undefined.
    client.call("correctDate", { ...correction, reason: undefined }),
    // @ts-expect-error A field has the wrong type.
    client.call("correctDate", { ...correction, dry_run: "true" }),
    // @ts-expect-error The endpoint takes no fields.
    client.call("getCluster", { prefix: "INV" }),
    // @ts-expect-error The response has no such field.
    (await client.call("correctDate", correction)).warning,
    // @ts-expect-error The endpoint has no pages.
    pages(client, "getStatus", { prefix: "INV" }),
    // @ts-expect-error A misspelt field of a list.
    items(client, "listGaps", { prefix: "INV", stat: "void" }),
  ];
  t.type(mistakes, "function", "the type check fails if one of these compiles");
  t.same((await client.call("correctDate", { ...correction, dry_run: undefined })).warnings, []);
  t.equal(sent.length, 1);
});

t.test("each field goes into the path, the query or the body", async (t) => {
  const { client, sent } = scripted();
  const { prefix: _, ...body } = correction;
  await client.call("correctDate", correction);
  await client.call("planSequences", { sequences: [{ prefix: "INV" }], preview: true });
  await client.call("listGaps", { prefix: "a/b?c", limit: 5, state: undefined });
  await client.call("removeMember", { id: "4", final: true });
  t.strictSame(sent, [
    { method: "POST", path: "/dates/acme%3AINV", query: {}, body },
    { method: "POST", path: "/sequences/plan", query: { preview: true }, body: { sequences: [{ prefix: "INV" }] } },
    { method: "GET", path: "/gaps/a%2Fb%3Fc", query: { limit: 5 } },
    { method: "DELETE", path: "/cluster/members/4", query: { final: true } },
  ]);
  await t.rejects(client.call("endKey", { name: ".." }), { code: "VALIDATION_ERROR", field: "name" });
});

t.test("every name has the route that /openapi.json gives it, and `items` finds each page's list", async (t) => {
  const { app } = await startTestServer(t, { demo: { kill: () => undefined } });
  const body = await inlinedOpenApi(app);
  const served = new Map<string, string>();
  const ambiguous: string[] = [];
  for (const [path, methods] of Object.entries(Object(body).paths)) {
    for (const [method, operation] of Object.entries(Object(methods))) {
      const { operationId, responses } = Object(operation);
      served.set(operationId, `${method.toUpperCase()} ${path.replace("/api/v1", "").replace(/\{(\w+)\}/g, ":$1")}`);
      const fields = responses[200]?.content?.["application/json"]?.schema.properties ?? {};
      const lists = Object.values(fields).filter((one) => Object(one).type === "array");
      if ("next" in fields && lists.length !== 1) ambiguous.push(operationId);
    }
  }
  t.same(
    Object.entries(ROUTES).filter(([name, route]) => served.get(name) !== route.split("?")[0]),
    [],
  );
  // `items` takes the only array in a page, so it can't be used for a response that has several.
  t.same(ambiguous, ["listCheckpoints"], "`items` excludes these");
});

t.test("a list is read past empty pages, and `collect` says whether it reached the end", async (t) => {
  const list = () =>
    scripted({ gaps: [], next: "a" }, { gaps: [1, 2], next: "b" }, { gaps: [], next: "c" }, { gaps: [3], next: null });
  const read = (client: Api, most: number) => collect(items(client, "listGaps", { prefix: "INV" }), most);
  const { client, sent } = list();
  t.same(await read(client, 3), { entries: [1, 2, 3], isComplete: true });
  t.same(
    sent.map((one) => Object(one).query.after),
    [undefined, "a", "b", "c"],
  );
  t.same(await read(list().client, 2), { entries: [1, 2], isComplete: false });
  const events = scripted({ events: [], next: "1-0" }, { events: [1], next: "2-0" }, { events: [], next: "2-0" });
  t.same(await collect(items(events.client, "listEvents", {}), 9), { entries: [1], isComplete: true });
});

t.test("the console's build accepts calls by name, and rejects server code", async (t) => {
  const bundle = (file: string) =>
    spawnSync(process.execPath, ["scripts/console.mjs", file], { encoding: "utf8", timeout: 60_000 });
  t.equal(bundle("src/tools/api-calls/calls.ts").status, 0);
  t.match(bundle("src/server/api/audit/explain.ts"), {
    status: 1,
    stderr: /src\/server\/api\/audit\/explain.ts is server code/,
  });
});
