import swagger from "@fastify/swagger";
import type { TypeBoxTypeProvider } from "@fastify/type-provider-typebox";
import { type FastifyServerOptions, fastify } from "fastify";
import type { ConnectionLimit } from "../../lib/net/connection-limit.js";
import type { CallerSecurity } from "../../lib/tls/tls-server.js";
import type { TrustedProxies } from "./auth/trusted-proxies.js";
import type { RequestLog } from "./observability/request-log.js";
import { withFieldPurposes } from "./openapi/describe.js";
import { documentation } from "./openapi/routes.js";
import { enableTls, listenEverywhere } from "./rest/listen.js";
import { clientAddress, onFinished } from "./rest/request-context.js";
import { endConnectionsOnClose } from "./rest/shutdown.js";
import type { RestApp } from "./rest/types.js";

// The Fastify setup that the plugins' HTTP ports share.

const BODY_LIMIT_BYTES = 1024 * 1024;
const ARRIVAL_TIMEOUT_MS = 30_000;

interface PortSettings extends Pick<FastifyServerOptions, "genReqId" | "routerOptions"> {
  /** The idle timeout of a connection, which also applies while it waits for a response. */
  readonly idleTimeoutMs: number;
  /** The body of a 404. */
  readonly notFound: string;
}

/** Creates an app without routes that isn't listening yet. */
export function createPluginApp({ idleTimeoutMs, notFound, ...settings }: PortSettings): RestApp {
  const app: RestApp = fastify({
    logger: false,
    bodyLimit: BODY_LIMIT_BYTES,
    requestTimeout: ARRIVAL_TIMEOUT_MS,
    connectionTimeout: idleTimeoutMs,
    forceCloseConnections: "idle",
    return503OnClosing: false,
    ...settings,
  }).withTypeProvider<TypeBoxTypeProvider>();
  app.setNotFoundHandler((_request, reply) => reply.code(404).type("text/plain; charset=utf-8").send(notFound));
  return app;
}

/** The settings that every port has. */
export interface ListenerOptions {
  readonly connections?: ConnectionLimit | undefined;
  /** Undefined: callers connect without TLS. */
  readonly tls?: CallerSecurity | undefined;
  /** Proxies whose X-Forwarded-For is trusted; undefined: none. */
  readonly proxies?: TrustedProxies | undefined;
  /** The request log and this port's name in it; undefined: requests aren't logged. */
  readonly requests?: { readonly log: RequestLog; readonly edge: string } | undefined;
}

/**
 * Sets up how connections are accepted and drained. Register anything that must stop before the drain first.
 * @param drainMs how long clients may take to read a response once the app closes
 */
export function setUpListener(app: RestApp, listener: ListenerOptions, drainMs: number): void {
  enableTls(app, listener.tls);
  logRequests(app, listener);
  listenEverywhere(app, listener.connections, undefined);
  endConnectionsOnClose(app, drainMs);
}

function logRequests(app: RestApp, { requests, proxies }: ListenerOptions): void {
  if (requests === undefined) return;
  const { log, edge } = requests;
  onFinished(app, (call, request) => {
    const described = () => ({ request_id: request.id, caller: clientAddress(request, proxies), url: request.url });
    log.logOnly({ ...call, edge }, described);
  });
}

interface Description {
  readonly title: string;
  readonly version: string;
  readonly description?: string;
  /** The body of any error that a route doesn't list itself. */
  readonly fault: object;
}

/** Adds /openapi.json and /swagger, which describe all routes that are added afterwards, and redirects / there. */
export async function describe(app: RestApp, { fault, ...about }: Description): Promise<void> {
  const key = { type: "apiKey", in: "header", name: "X-API-Key" } as const;
  const keys = { components: { securitySchemes: { key } }, security: [{ key: [] }] };
  await app.register(swagger, {
    openapi: {
      openapi: "3.1.0",
      info: { ...about, license: { name: "MIT", identifier: "MIT" } },
      ...keys,
    },
    transform: ({ schema, url }) => {
      const listed = schema?.response ?? { 200: { description: "Success", type: "null" } };
      return {
        url,
        schema: { ...schema, response: { default: { ...fault, description: "Any other error" }, ...listed } },
      };
    },
    transformObject: (document) =>
      "openapiObject" in document ? withFieldPurposes(document.openapiObject) : document.swaggerObject,
  });
  await app.register(documentation);
  // Relative, so that the redirect also works under a proxy's path prefix.
  app.get("/", { schema: { hide: true } }, (_request, reply) => reply.redirect("swagger/"));
}
