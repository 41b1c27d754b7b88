import type { IncomingMessage, ServerResponse } from "node:http";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { CallerAccess } from "../../api/auth/api-keys.js";
import type { Backend } from "../../api/backend.js";
import { addDrawRoutes } from "../../api/numbers/draw.js";
import { controlAccess } from "../../api/rest/hooks/auth.js";
import { BROWSER_HEADERS } from "../../api/rest/hooks/cors.js";
import { addServerHooks, createRestServer, type ServerOptions } from "../../api/rest/server.js";
import type { RestApp } from "../../api/rest/types.js";
import { rejectUnknownQueries } from "../../api/rest/validator.js";
import { httpProxy } from "./http-proxy.js";

export interface WorkerRestOptions extends ServerOptions {
  readonly access: CallerAccess;
  readonly draws: Pick<Backend, "propose">;
  /** The Unix socket on which the node serves everything except draws. */
  readonly innerPath: string;
}

/** Exact paths only. Anything else goes to the node, which can suggest the right path. */
const DRAWS: Readonly<Record<string, RegExp>> = {
  GET: /^\/api\/v1\/next\/[^/?]+(\?|$)/,
  POST: /^\/api\/v1\/(next|batch|batch\/[^/?]+)(\?|$)/,
};

/** A worker's REST server. It serves draws with the same code as the node, and proxies all other requests. */
export async function buildWorkerRestServer(options: WorkerRestOptions): Promise<RestApp> {
  const app = createRestServer(options);
  addServerHooks(app, options);
  await app.register(draws, { prefix: "/api/v1", options });
  const proxy = httpProxy(options.innerPath, options.proxies);
  divert(app, (request, response) => {
    if (isDraw(request) || app.isLate(request)) return false;
    proxy(request, response);
    return true;
  });
  return app;
}

const draws: FastifyPluginAsyncTypebox<{ options: WorkerRestOptions }> = async (api, { options }) => {
  await controlAccess(api, { access: options.access, limiter: undefined });
  rejectUnknownQueries(api);
  addDrawRoutes(api, options.draws);
};

/** Calls from web pages go to the node, which knows the allowed origins. */
function isDraw({ method = "", url = "", headers }: IncomingMessage): boolean {
  return DRAWS[method]?.test(url) === true && !BROWSER_HEADERS.some((name) => name in headers);
}

/** @param takes returns true if it handles the request itself. Other requests go to fastify. */
function divert({ server }: RestApp, takes: (request: IncomingMessage, response: ServerResponse) => boolean): void {
  // The last listener is fastify's. Those before it track connections.
  const fastifyListener = server.listeners("request").at(-1) as (
    request: IncomingMessage,
    response: ServerResponse,
  ) => void;
  server.off("request", fastifyListener);
  server.on("request", (request, response) => {
    if (!takes(request, response)) fastifyListener(request, response);
  });
}
