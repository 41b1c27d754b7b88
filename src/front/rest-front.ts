import type { IncomingMessage, ServerResponse } from "node:http";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { CallerAccess } from "../access/api-keys.js";
import { DRAW } from "../api/commands/draw.js";
import type { Backend } from "../api/port.js";
import { controlAccess } from "../api/rest/access-control.js";
import type { RestApp } from "../api/rest/edge.js";
import { SENT_FOR_PAGES } from "../api/rest/page-origins.js";
import { refuseUnknownQueries } from "../api/rest/request-validator.js";
import { answerInOrder, openServer, type ServerOptions } from "../api/rest/server.js";
import { DrawAnswers } from "../api/wire/answers.js";
import { httpRelay } from "./http-relay.js";

export interface RestFrontOptions extends ServerOptions {
  readonly access: CallerAccess;
  readonly draws: Pick<Backend, "propose">;
  /** Of the socket at which the node answers all that is no draw. */
  readonly innerPath: string;
}

/** Exact paths only. Anything else goes to the node, which can suggest the right path. */
const DRAWS: Readonly<Record<string, RegExp>> = {
  GET: /^\/api\/v1\/next\/[^/?]+(\?|$)/,
  POST: /^\/api\/v1\/(next|batch|batch\/[^/?]+)(\?|$)/,
};

/** REST as a front process serves it: draws are read and answered here, by the very code of the node; the rest goes there. */
export async function buildRestFront(options: RestFrontOptions): Promise<RestApp> {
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

const draws: FastifyPluginAsyncTypebox<{ options: RestFrontOptions }> = async (api, { options }) => {
  await controlAccess(api, { access: options.access, limiter: undefined });
  refuseUnknownQueries(api);
  DRAW.routes(api, { backend: options.draws, answers: new DrawAnswers() });
};

/** Calls from web pages go to the node, which knows the allowed origins. */
function isDraw({ method = "", url = "", headers }: IncomingMessage): boolean {
  return DRAWS[method]?.test(url) === true && !SENT_FOR_PAGES.some((name) => name in headers);
}

/** @param takes answers some requests itself; the others go to the app */
function divert({ server }: RestApp, takes: (request: IncomingMessage, response: ServerResponse) => boolean): void {
  // The last one is the framework's; those before it watch over the connections.
  const answer = server.listeners("request").at(-1) as (request: IncomingMessage, response: ServerResponse) => void;
  server.off("request", answer);
  server.on("request", (request, response) => {
    if (!takes(request, response)) answer(request, response);
  });
}
