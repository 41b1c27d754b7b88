import { deepEqual } from "node:assert/strict";
import { Compile } from "typebox/schema";
import { propertiesOf } from "../../../../src/lib/properties.js";
import type { RestApp } from "../../../../src/server/api/rest/types.js";

// Holds the responses of a test's server against that server's OpenAPI document.

interface Sent {
  readonly method: string;
  /** As in the document, such as /api/v1/status/{prefix}. */
  readonly path: string;
  readonly status: number;
  readonly type: string;
  readonly body: unknown;
}

/** Keeps tests with thousands of calls fast. It applies to each operation and status. */
const SAMPLES_MAX = 100;

/**
 * Types that a caller only gets by naming them in Accept. The document doesn't list them, because a second type would
 * change the result's type in generated clients.
 */
const ON_REQUEST: ReadonlySet<string> = new Set([
  "text/html",
  "application/vnd.folio.frames",
  "application/vnd.folio.download",
]);

/** The documents of each kind of port. Building one takes longer than most tests, so servers share them. */
const documents = new Map<string, object[]>();
const validators = new WeakMap<object, ReturnType<typeof Compile>>();

/**
 * Records the server's responses. Call it before the first request.
 * @param port servers with the same name must describe each operation that they have in the same way
 * @param documented the server that has the document. If it is another one, only the calls that they share are checked
 * @returns a check for the end of the test, which throws if a response didn't match the document
 */
export function recordResponses(app: RestApp, port: string, documented = app): () => void {
  const samples = new Map<string, Sent[]>();
  app.addHook("onSend", ({ method, headers, routeOptions: { url, schema } }, reply, body, done) => {
    const { statusCode: status } = reply;
    const [type = ""] = String(reply.getHeader("content-type") ?? "").split(";");
    const isListed =
      url !== undefined && schema?.hide !== true && method !== "HEAD" && documented.hasRoute({ method, url });
    if (isListed && !(ON_REQUEST.has(type) && headers.accept?.includes(type))) {
      const key = `${method} ${url} ${status}`;
      const kept = samples.get(key) ?? [];
      if (kept.length < SAMPLES_MAX) kept.push({ method, path: url.replace(/:(\w+)/g, "{$1}"), status, type, body });
      samples.set(key, kept);
    }
    done();
  });
  return () => {
    const faults = [...samples.values()].flat().flatMap((sent) => {
      const fault = faultOf(documentFor(documented, port, sent), sent);
      return fault === undefined ? [] : [`${sent.method} ${sent.path} ${sent.status}: ${fault}`];
    });
    const distinct = [...new Set(faults)];
    deepEqual(distinct, [], `responses differ from the OpenAPI document of ${port}:\n${distinct.join("\n")}`);
  };
}

function documentFor(app: RestApp, port: string, sent: Sent): object {
  const known = documents.get(port) ?? [];
  const shared = known.find((document) => responsesOf(document, sent) !== undefined);
  if (shared !== undefined) return shared;
  const own = app.swagger();
  documents.set(port, [...known, own]);
  return own;
}

function at(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((parent, name) => propertiesOf(parent)[name], value);
}

function responsesOf(document: object, { path, method }: Sent): unknown {
  return at(document, "paths", path, method.toLowerCase(), "responses");
}

function dereference(document: object, value: unknown): unknown {
  const reference = at(value, "$ref");
  return typeof reference === "string" ? at(document, ...reference.split("/").slice(1)) : value;
}

function faultOf(document: object, sent: Sent): string | undefined {
  const { status, type, body } = sent;
  const responses = responsesOf(document, sent);
  const response = at(responses, String(status)) ?? (status >= 400 ? at(responses, "default") : undefined);
  if (response === undefined) return "the status isn't listed";
  const content = at(dereference(document, response), "content");
  if (content === undefined || (body ?? "") === "") return undefined;
  const schema = at(content, type, "schema");
  if (typeof schema !== "object" || schema === null) return `the type ${type} isn't listed`;
  // A stream can only be read once, by the test.
  if (!/[/+]json$/.test(type) || !(typeof body === "string" || Buffer.isBuffer(body))) return undefined;
  const validator = validators.get(schema) ?? Compile(strictSchema(document, schema));
  validators.set(schema, validator);
  const value: unknown = JSON.parse(String(body));
  if (validator.Check(value)) return undefined;
  const [error] = validator.Errors(value)[1];
  return `${error?.instancePath} ${error?.keyword === "boolean" ? "isn't described" : error?.message}`;
}

/** Resolves references, and rejects other fields in an object that lists some. */
function strictSchema(document: object, schema: object): object {
  const text = JSON.stringify(schema, (_name, value) => {
    const resolved = dereference(document, value);
    const listsFields = Object.keys(propertiesOf(at(resolved, "properties"))).length > 0;
    return listsFields ? { additionalProperties: false, ...propertiesOf(resolved) } : resolved;
  });
  return JSON.parse(text);
}
