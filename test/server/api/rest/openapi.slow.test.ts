import { createConfig, lintFromString } from "@redocly/openapi-core";
import type { HTTPMethods } from "fastify";
import t, { type Test } from "tap";
import { responseSerializer } from "../../../../src/server/api/rest/serializer.js";
import { inlinedOpenApi } from "../harness/openapi.js";
import { call, startTestServer } from "../harness/rest.js";

interface Body {
  readonly content?: Readonly<Record<string, { readonly example?: unknown; readonly schema?: object }>>;
}

interface Operation {
  readonly summary?: string;
  readonly tags?: readonly string[];
  readonly operationId?: string;
  readonly requestBody?: Body;
  readonly responses?: Readonly<Record<string, Body>>;
}

interface Document {
  readonly tags: readonly { readonly name: string }[];
  readonly components: { readonly responses: Readonly<Record<string, Body>> };
  readonly servers: readonly { readonly url: string }[];
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

async function documentAt(t: Test, host: string): Promise<Document> {
  const { app } = await startTestServer(t);
  const { body } = await call(app, { url: "/openapi.json", headers: { host } });
  return body as unknown as Document;
}

/** Lints the document with Redocly's recommended rules, and requires every tag to be defined. Warnings count too. */
async function faultsOf(document: Document): Promise<string[]> {
  const config = await createConfig({ extends: ["recommended"], rules: { "operation-tag-defined": "error" } });
  const problems = await lintFromString({ source: JSON.stringify(document), absoluteRef: "openapi.json", config });
  return problems.map(({ ruleId, location }) => `${ruleId} at ${location[0]?.pointer}`);
}

t.test("the OpenAPI document is valid for client generators", async (t) => {
  const document = await documentAt(t, "folio.internal:8080");
  t.same(await faultsOf(document), []);
  const [path = "", methods = {}] = Object.entries(document.paths).find(([path]) => path === "/api/v1/next") ?? [];
  const { operationId: _, ...nameless } = methods["post"] ?? {};
  const seeded = { ...document, paths: { ...document.paths, [path]: { ...methods, post: nameless } } };
  t.match(await faultsOf(seeded), [/^operation-operationId /], "the linter detects a missing operationId");
});

t.test("every response can be serialized with its lazily compiled schema", async (t) => {
  const { paths } = await inlinedOpenApi<Document>((await startTestServer(t)).app);
  let written = 0;
  for (const [path, methods] of Object.entries(paths)) {
    for (const { responses = {} } of Object.values(methods)) {
      const contents = Object.values(responses).flatMap(({ content = {} }) => Object.values(content));
      for (const { schema, example } of contents) {
        if (schema === undefined || example === undefined) continue;
        t.same(JSON.parse(responseSerializer({ schema })(example)), example, path);
        written++;
      }
    }
  }
  t.ok(written > 30, `${written} responses`);
});

t.test("every call under /api has a request and a response example", async (t) => {
  const { paths } = await documentAt(t, "folio.internal:8080");
  for (const [path, methods] of Object.entries(paths).filter(([path]) => path.startsWith("/api/"))) {
    for (const [method, { requestBody, responses }] of Object.entries(methods)) {
      for (const body of [requestBody, responses?.["200"]]) {
        const json = body?.content?.["application/json"];
        if (json !== undefined) t.ok(json.example, `${method} ${path}`);
      }
    }
  }
});

t.test("the OpenAPI document includes the URL of the node that served it, so a saved copy still works", async (t) => {
  t.match(await documentAt(t, "folio.internal:8080"), { servers: [{ url: "http://folio.internal:8080" }] });
  t.match(await documentAt(t, "no host"), { servers: [{ url: "/" }] });
});

t.test("the OpenAPI document's URL keeps a proxy's path prefix, which can't name another host", async (t) => {
  const { app } = await startTestServer(t);
  const serverOf = async (url: string, prefix: string) =>
    (await app.inject({ url, headers: { host: "gateway", "x-forwarded-prefix": prefix } })).json().servers[0].url;
  t.equal(await serverOf("/openapi.json", "/apps/folio/"), "http://gateway/apps/folio");
  t.equal(await serverOf("/swagger/json", "/folio"), "/folio");
  for (const prefix of ["", "/", "//other.test", ".other.test", "@other.test"]) {
    t.equal(await serverOf("/openapi.json", prefix), "http://gateway", prefix);
    t.equal(await serverOf("/swagger/json", prefix), "/", prefix);
  }
});

t.test("every operation in the OpenAPI document is an existing route, and describes its responses", async (t) => {
  const { app } = await startTestServer(t);
  const { status, body } = await call(app, { url: "/openapi.json" });
  t.equal(status, 200);
  t.equal(body["openapi"], "3.1.0");
  const paths = body["paths"] as Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods)
      .filter((method) => method !== "head")
      .map((method) => `${method.toUpperCase()} ${path}`),
  );
  t.ok(operations.length > 50, `${operations.length} operations`);
  const isRoute = (operation: string) => {
    const [method = "", path = ""] = operation.split(" ");
    return app.hasRoute({ method: method as HTTPMethods, url: path.replace(/\{(\w+)\}/g, ":$1") });
  };
  t.same(
    operations.filter((operation) => !isRoute(operation)),
    [],
  );
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      t.ok(operation.summary, `${method} ${path} has a summary`);
      t.ok(operation.responses?.["200"] ?? operation.responses?.["201"], `${method} ${path} describes its response`);
      if (path.startsWith("/api/")) {
        t.ok(operation.responses?.["400"] && operation.responses?.["503"], `${method} ${path} describes its errors`);
      }
    }
  }
});

t.test("the OpenAPI document avoids constructs that break code generators", async (t) => {
  const { text } = await call((await startTestServer(t)).app, { url: "/openapi.json" });
  t.notMatch(text, /"[45]XX"/, "the document has no status ranges");
  const patterns = [...text.matchAll(/"pattern":("(?:[^"\\]|\\.)*")/g)].map(([, pattern = ""]) => JSON.parse(pattern));
  t.not(patterns.length, 0);
  t.same(
    patterns.filter((pattern) => /\\[up]|\(\?</.test(pattern)),
    [],
    "no pattern uses JavaScript-only syntax",
  );
});

t.test("integers have 64 bits, and nullable values have plain types", async (t) => {
  const { text, body } = await call((await startTestServer(t)).app, { url: "/openapi.json" });
  const formats = new Set<unknown>();
  JSON.parse(text, (_name, value) => {
    if ([value?.type].flat().includes("integer")) formats.add(value.format);
    return value;
  });
  t.same([...formats], ["int64"]);
  t.notMatch(text, '{"type":"null"}');
  t.match(Object(body).components.schemas.GetStatus200.properties, {
    remaining: { type: ["integer", "null"], description: /./ },
    last_generated: { type: ["string", "null"], description: "RFC 3339, UTC" },
  });
});

t.test("requests and responses have the names that orval gives to unnamed schemas", async (t) => {
  const { paths, components } = await documentAt(t, "folio.internal:8080");
  t.notOk(JSON.stringify(paths).includes('"properties"'), "no object is unnamed");
  // biome-ignore format: several to a line
  t.hasProps(Object(components).schemas, [
    "DrawNumberBody", "DrawNumber200", "Reserve201", "_VoidBody", "ListGaps200GapsItem",
    "DefineSequenceBodyResetRule", "ListEvents200One", "FindNumbers200",
  ]);
});

t.test("the OpenAPI document includes the API's validation limits", async (t) => {
  const { app } = await startTestServer(t);
  const { text } = await call(app, { url: "/openapi.json" });
  t.match(text, /"maximum":1000000,/);
  t.match(text, /\^\[A-Za-z0-9_-\]\[A-Za-z0-9\._-\]\{0,49\}\$/);
  t.match(text, /Idempotency-Key|idempotency-key/);
});

t.test("a browser is redirected to the console, even behind a proxy's path prefix", async (t) => {
  const { app } = await startTestServer(t);
  for (const [url, location] of Object.entries({
    "/": "console/",
    "/console": "console/",
    "/dashboard": "console/?page=dashboard",
    "/ha-dashboard": "console/?page=dashboard",
  })) {
    t.has(await call(app, { url }), { status: 302, headers: { location } }, url);
  }
});

t.test("Swagger UI is served with browser security headers, but draw responses omit them", async (t) => {
  const { app } = await startTestServer(t);
  for (const url of ["/swagger", "/swagger/", "/swagger/static/swagger-ui-bundle.js"]) {
    const { status, headers } = await call(app, { url });
    t.equal(status, 200, url);
    t.match(headers["content-security-policy"], /default-src 'self'/);
    t.notMatch(headers["content-security-policy"], /upgrade-insecure-requests/);
    t.equal(headers["x-content-type-options"], "nosniff");
  }
  const { headers } = await call(app, { url: "/api/v1/next/SG" });
  t.notOk("content-security-policy" in headers);
});

t.test(
  "Swagger UI lists the legacy routes last under their own tag, while the OpenAPI document keeps their usual tags",
  async (t) => {
    const { app } = await startTestServer(t);
    const read = async (url: string) => (await call(app, { url })).body as unknown as Document;
    const tagged = ({ paths }: Document, tag: string) =>
      Object.keys(paths).filter((path) => Object.values(paths[path] ?? {}).some(({ tags }) => tags?.includes(tag)));
    const shown = await read("/swagger/json?page");
    t.equal(shown.tags.at(-1)?.name, "older services");
    t.same(
      tagged(shown, "older services")
        .filter((path) => !path.startsWith("/api/v1/sequence/"))
        .sort(),
      ["/api/v1/config/{prefix}", "/api/v1/next/{prefix}", "/health/live", "/health/ready"],
    );
    t.equal(tagged(shown, "numbers")[0], "/api/v1/next");
    t.notMatch(tagged(shown, "numbers").join(), "/sequence/");
    for (const url of ["/openapi.json", "/swagger/json"]) {
      t.same(tagged(await read(url), "older services"), [], url);
      t.match(tagged(await read(url), "numbers").join(), "/api/v1/sequence/next", url);
    }
  },
);

t.test("each error's example has the status of its response", async (t) => {
  const { paths, components } = await documentAt(t, "folio.internal:8080");
  const errors = Object.entries(paths["/api/v1/next"]?.["post"]?.responses ?? {}).filter(
    ([status]) => status !== "200",
  );
  t.ok(errors.length > 10);
  for (const [status, response] of errors) {
    const { content } = components.responses[String(Object(response).$ref).split("/").at(-1) ?? ""] ?? {};
    t.has(content?.["application/problem+json"]?.example, { status: Number(status) || 500 }, status);
  }
});

t.test("the routes under /sequence list both of their error formats", async (t) => {
  const { app } = await startTestServer(t);
  const { responses } = (await app.inject({ url: "/openapi.json" })).json().paths["/api/v1/sequence/next"].post;
  for (const status of [400, 500]) {
    t.hasProp(responses[status].content, "application/json");
    t.same(responses[status].content["application/problem+json"], { schema: { $ref: "#/components/schemas/Problem" } });
  }
});

t.test("the document for NSwag names the server that each caller asked", async (t) => {
  const { app } = await startTestServer(t);
  for (const host of ["localhost:8080", "127.0.0.1:8081"]) {
    const response = await app.inject({ url: "/openapi.json?generator=nswag", headers: { host } });
    t.same(response.json().servers, [{ url: `http://${host}` }]);
  }
});
