import type { IncomingMessage, ServerResponse } from "node:http";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { CallerAccess } from "../../api/auth/api-keys.js";
import type { Backend } from "../../api/backend.js";
import { addDrawRoutes } from "../../api/numbers/draw.js";
import { controlAccess } from "../../api/rest/hooks/auth.js";
import { SENT_FOR_PAGES } from "../../api/rest/hooks/cors.js";
import { answerInOrder, openServer, type ServerOptions } from "../../api/rest/server.js";
import type { RestApp } from "../../api/rest/types.js";
import { refuseUnknownQueries } from "../../api/rest/validator.js";
import { httpRelay } from "./http-proxy.js";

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
  const app = openServer(options);
  answerInOrder(app, options);
  await app.register(draws, { prefix: "/api/v1", options });
  const relay = httpRelay(options.innerPath, options.proxies);
  divert(app, (request, response) => {
    if (isDraw(request) || app.isLate(request)) return false;
    relay(request, response);
    return true;
  });
  return app;
}

const draws: FastifyPluginAsyncTypebox<{ options: WorkerRestOptions }> = async (api, { options }) => {
  await controlAccess(api, { access: options.access, limiter: undefined });
  refuseUnknownQueries(api);
  addDrawRoutes(api, options.draws);
};

/** Calls from web pages go to the node, which knows the allowed origins. */
function isDraw({ method = "", url = "", headers }: IncomingMessage): boolean {
  return DRAWS[method]?.test(url) === true && !SENT_FOR_PAGES.some((name) => name in headers);
}

/** @param takes returns true if it handles the request itself. Other requests go to fastify. */
function divert({ server }: RestApp, takes: (request: IncomingMessage, response: ServerResponse) => boolean): void {
  // The last listener is fastify's. Those before it track connections.
  const answer = server.listeners("request").at(-1) as (request: IncomingMessage, response: ServerResponse) => void;
  server.off("request", answer);
  server.on("request", (request, response) => {
    if (!takes(request, response)) answer(request, response);
  });
}
