import helmet from "@fastify/helmet";
import swagger from "@fastify/swagger";
import swaggerUi from "@fastify/swagger-ui";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { FastifyRequest } from "fastify";
import { mayActAs, type Role } from "../auth/roles.js";
import type { RestApp, RestOptions } from "../rest/types.js";
import { withFieldPurposes } from "./describe.js";
import { portable } from "./portable.js";

const INTRODUCTION =
  "Sequential document numbers from a replicated log. Draw with POST; send a document_ref or an Idempotency-Key to make a draw " +
  "safe to retry. Errors are application/problem+json with a stable `code`.";

const TAGS = [
  { name: "numbers", description: "Draw numbers" },
  { name: "sequences", description: "Look at sequences without drawing" },
  { name: "audit", description: "Who drew and changed what" },
  { name: "cluster", description: "The nodes" },
  { name: "administration", description: "Calls that need an administrator's key" },
  { name: "health", description: "For monitoring. /health and /metrics need a key if MONITORING_KEYS is set" },
];

/** Everything comes from this node. No upgrade-insecure-requests: nodes speak plain HTTP. */
const PAGE_POLICY = {
  "default-src": "'self'",
  "base-uri": "'self'",
  "frame-ancestors": "'self'",
  "img-src": "'self' data:",
  "object-src": "'none'",
  "script-src": "'self'",
  "style-src": "'self' 'unsafe-inline'",
};

/** Both keys use the same header. Two schemes let Swagger UI show which routes need which key. */
const SENT = { type: "apiKey", in: "header", name: "X-API-Key" } as const;
const ADMINISTRATOR_KEY = {
  administratorKey: { ...SENT, description: "One of ADMIN_API_KEYS, or of an operator or administrator" },
};
const KEY = { key: { ...SENT, description: "One of API_KEYS, or an administrator's" } };

/** Collects the schemas of all routes that are added afterwards. */
export async function collectSchemas(app: RestApp, { version, access, plugins = [] }: RestOptions): Promise<void> {
  const isOpen = access.authorise(undefined, "drawer").ok;
  // OpenAPI 3.1 has a place for the roles that a call needs.
  const locks = (needed: Role | undefined) => {
    if (needed !== undefined && !mayActAs("drawer", needed)) return [{ administratorKey: [needed] }];
    if (needed === undefined) return [];
    // A node without keys declares the key too, as optional: a client generated from it must also work in production.
    return isOpen ? [{ key: [needed] }, {}] : [{ key: [needed] }];
  };
  await app.register(swagger, {
    openapi: {
      openapi: "3.1.0",
      info: { title: "Folio", description: INTRODUCTION, version, license: { name: "MIT", identifier: "MIT" } },
      components: { securitySchemes: { ...KEY, ...ADMINISTRATOR_KEY } },
      servers: [{ url: "/", description: "The node that shows this page" }],
      tags: [...TAGS, ...plugins.flatMap(({ tags }) => tags)],
    },
    transform: ({ schema, url, route: { config } }) => {
      const needed = config?.drawersPrefix === undefined ? config?.access : "drawer";
      return { schema: { ...schema, security: locks(needed) }, url };
    },
    transformObject: (document) =>
      "openapiObject" in document ? portable(withFieldPurposes(document.openapiObject)) : document.swaggerObject,
  });
}

/**
 * Serves /openapi.json and /swagger, and redirects / there. Only these pages are for browsers, so only they get
 * helmet's headers.
 */
export const documentation: FastifyPluginAsyncTypebox = async (app) => {
  await app.register(helmet, { contentSecurityPolicy: false, strictTransportSecurity: false });
  // Relative, so that the redirect also works under a proxy's path prefix.
  app.get("/", { schema: { hide: true } }, (_request, reply) => reply.redirect("swagger/"));
  app.get("/openapi.json", { schema: { hide: true } }, async (request) => ({
    ...app.swagger(),
    servers: serversOf(request),
  }));
  await app.register(swaggerUi, { routePrefix: "/swagger", staticCSP: PAGE_POLICY, uiConfig: { validatorUrl: null } });
};

/** An absolute URL, because the document is also saved and used elsewhere. */
function serversOf({ protocol, host }: FastifyRequest): { readonly url: string }[] {
  const url = `${protocol}://${host}`;
  return [{ url: URL.canParse(url) ? new URL(url).origin : "/" }];
}
