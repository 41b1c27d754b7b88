import helmet from "@fastify/helmet";
import swagger from "@fastify/swagger";
import swaggerUi from "@fastify/swagger-ui";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { FastifyRequest } from "fastify";
import { propertiesOf } from "../../../lib/properties.js";
import { mayActAs, type Role } from "../auth/roles.js";
import { problemDocument } from "../rest/error-handler.js";
import type { RestApp, RestOptions } from "../rest/types.js";
import { invalidField, keyLimitProblem, noSequence, Problem, toProblem } from "../schema/problem.js";
import { problemResponses } from "../schema/responses.js";
import { withFieldPurposes } from "./describe.js";
import { pageOptions, pathPrefix } from "./page.js";
import { forNswag, withNamedSchemas, withPlainType } from "./typed-clients.js";

const INTRODUCTION =
  "Sequential document numbers from a replicated log. Draw with POST; send a document_ref or an Idempotency-Key to make a draw " +
  "safe to retry. Errors are application/problem+json with a stable `code`.";

const TAGS = [
  { name: "numbers", description: "Draw numbers" },
  { name: "sequences", description: "Inspect sequences without drawing numbers" },
  { name: "audit", description: "The audit trail of draws and changes" },
  { name: "cluster", description: "Cluster status" },
  { name: "administration", description: "Operations that require an operator or administrator key" },
  { name: "health", description: "For monitoring. /health and /metrics need a key if MONITORING_KEYS is set" },
];

/** Client and administrator keys use the same header. Two schemes let Swagger UI show which routes need which key. */
const KEY_HEADER = { type: "apiKey", in: "header", name: "X-API-Key" } as const;
const ADMINISTRATOR_KEY = {
  administratorKey: {
    ...KEY_HEADER,
    description: "A key from ADMIN_API_KEYS, or a key with the operator or administrator role",
  },
};
const KEY = { key: { ...KEY_HEADER, description: "A key from API_KEYS, or an administrator key" } };
const TOKEN = {
  token: {
    type: "http",
    scheme: "bearer",
    bearerFormat: "JWT",
    description: "Instead of a key: an access token from your identity provider, or from POST /api/v1/token",
  },
} as const;

/** Collects the schemas of all routes that are added afterwards. */
export async function collectSchemas(app: RestApp, { version, access, plugins = [] }: RestOptions): Promise<void> {
  // Whether callers can draw without a key.
  const isOpen = access.authorise(undefined, "drawer", undefined, "everything").ok;
  // OpenAPI 3.1 lets a security requirement list the required roles.
  const securityFor = (needed: Role | undefined, takesToken: boolean) => {
    if (needed === undefined) return [];
    const token = takesToken ? [{ token: [needed] }] : [];
    if (!mayActAs("drawer", needed)) return [{ administratorKey: [needed] }, ...token];
    // A node without keys declares them too, as optional: a client generated from it must also work in production.
    return [{ key: [needed] }, ...token, ...(isOpen ? [{}] : [])];
  };
  await app.register(swagger, {
    openapi: {
      openapi: "3.1.0",
      info: { title: "Folio", description: INTRODUCTION, version, license: { name: "MIT", identifier: "MIT" } },
      components: { securitySchemes: { ...KEY, ...ADMINISTRATOR_KEY, ...TOKEN } },
      tags: [...TAGS, ...plugins.flatMap(({ tags }) => tags)],
    },
    transform: ({ schema, url, route: { config } }) => {
      // A route with `drawersPrefix` needs only the drawer role for that one sequence, and its usual role for all
      // others. OpenAPI can't express that, so the document shows the lower role.
      const needed = config?.drawersPrefix === undefined ? config?.access : "drawer";
      return { schema: { ...schema, security: securityFor(needed, config?.takesClientCredentials !== true) }, url };
    },
    transformObject: (document) =>
      "openapiObject" in document ? portable(withFieldPurposes(document.openapiObject)) : document.swaggerObject,
  });
}

/** Serves /openapi.json and /swagger. Only these pages are for browsers, so only they get helmet's headers. */
export const documentation: FastifyPluginAsyncTypebox<{ olderPaths?: RegExp }> = async (app, { olderPaths }) => {
  await app.register(helmet, { contentSecurityPolicy: false, strictTransportSecurity: false });
  let nswagDocument: object | undefined;
  app.get("/openapi.json", { schema: { hide: true } }, async (request) => {
    const servers = serversOf(request);
    if (propertiesOf(request.query)["generator"] !== "nswag") return { ...app.swagger(), servers };
    nswagDocument ??= forNswag(app.swagger());
    return { ...nswagDocument, servers };
  });
  await app.register(swaggerUi, pageOptions(olderPaths));
};

/** An absolute URL, because the document is also saved and used elsewhere. */
function serversOf(request: FastifyRequest): { readonly url: string }[] {
  const url = `${request.protocol}://${request.host}`;
  const origin = URL.canParse(url) ? new URL(url).origin : "";
  return [{ url: origin + pathPrefix(request) || "/" }];
}

type Json = Readonly<Record<string, unknown>>;

/**
 * Finds patterns with \uXXXX escapes, which some languages' regular expressions lack. Such patterns are left out of the
 * document, and the field's description states the same rule.
 */
const JAVASCRIPT_ONLY = /\\u/;

const UNCHANGED_UNLESS_PARTIAL = "Nothing changed, unless the operation says that it can succeed in part.";

/** The error responses that the document lists for an operation, by HTTP status. */
const PROBLEMS: Readonly<Record<string, readonly [name: string, description: string, example: Problem]>> = {
  400: [
    "BadRequest",
    `A field is invalid; see \`errors\` for details. ${UNCHANGED_UNLESS_PARTIAL}`,
    invalidField("drawn_before", "later than drawn_since"),
  ],
  401: ["Unauthenticated", "The key is missing or unknown.", new Problem("UNAUTHENTICATED", "the API key is unknown")],
  403: [
    "Forbidden",
    "The key doesn't have permission for this request.",
    new Problem("FORBIDDEN", "this request requires the operator role"),
  ],
  404: ["NotFound", "The resource doesn't exist.", noSequence("INV", { kind: "absent" })],
  409: [
    "Conflict",
    `The request conflicts with the current state. ${UNCHANGED_UNLESS_PARTIAL}`,
    new Problem("CONFLICT", "the sequence INV is deactivated"),
  ],
  412: [
    "PreconditionFailed",
    "The expected version doesn't match the current version. Nothing changed.",
    new Problem("PRECONDITION_FAILED", "the current version is 3, not 2"),
  ],
  422: [
    "IdempotencyMismatch",
    "The document reference or idempotency key was already used with a different request. Nothing changed.",
    new Problem("IDEMPOTENCY_MISMATCH", "this idempotency key was already used with a different request"),
  ],
  429: [
    "RateLimitExceeded",
    "Nothing changed. Retry after Retry-After seconds.",
    keyLimitProblem({ principal: "erp", callsPerMinute: 600 }, 1000),
  ],
  503: [
    "NotExecuted",
    "Nothing changed. Retry on any node.",
    new Problem("NOT_EXECUTED", "the request timed out before any leader accepted it"),
  ],
  504: [
    "OutcomeUnknown",
    "The request may or may not have been executed. Retry a draw with the same document_ref or Idempotency-Key.",
    new Problem("OUTCOME_UNKNOWN", "the request timed out after it was sent to the leader"),
  ],
  default: ["OtherError", "Any other error.", toProblem(undefined)],
};
/** The statuses that the document doesn't list for GET operations. */
const WRITE_ONLY_STATUSES: ReadonlySet<string> = new Set(["409", "412", "422"]);
const PROBLEM_TYPE = "application/problem+json";

/**
 * Rewrites what is valid OpenAPI but breaks common code generators: status ranges, patterns that only JavaScript
 * understands, and types without a size or a name. Requests are still checked against the original schemas.
 */
function portable<Document extends { readonly components?: object }>(document: Document): Document {
  const problem = problemResponses["4xx"].content[PROBLEM_TYPE].schema;
  const schema = { $ref: "#/components/schemas/Problem" };
  const responses = Object.values(PROBLEMS).map(([name, description, sample]) => {
    const example: unknown = JSON.parse(problemDocument(sample, "2681296c8f62-10"));
    return [name, { description, content: { [PROBLEM_TYPE]: { schema, example } } }];
  });
  const components = {
    ...document.components,
    schemas: { Problem: problem },
    responses: Object.fromEntries(responses),
  };
  const rewritten: Document = JSON.parse(JSON.stringify({ ...document, components }), (name, value) => {
    if (name === "pattern" && typeof value === "string" && JAVASCRIPT_ONLY.test(value)) return undefined;
    if (name === PROBLEM_TYPE) return { ...value, schema };
    if (typeof value !== "object" || value === null) return value;
    const isOperation = value.responses?.["4XX"] !== undefined;
    return isOperation ? { ...value, responses: withExplicitStatuses(name, value.responses) } : withPlainType(value);
  });
  const tags = TAGS.map(({ name }) => name);
  return withNamedSchemas(rewritten, tags);
}

/**
 * Replaces the status ranges 4XX and 5XX with single statuses. For ranges, generators such as orval write code that
 * doesn't compile.
 */
function withExplicitStatuses(method: string, { "4XX": refused, "5XX": _, ...declared }: Json): Json {
  const problems = Object.entries(PROBLEMS)
    .filter(([status]) => method !== "get" || !WRITE_ONLY_STATUSES.has(status))
    .map(([status, [name]]) => [status, { $ref: `#/components/responses/${name}` }]);
  // The token endpoint rejects requests in OAuth's format.
  const oauthErrors = PROBLEM_TYPE in Object(refused).content ? {} : { 400: refused, 401: refused };
  return { ...Object.fromEntries(problems), ...oauthErrors, ...declared };
}
