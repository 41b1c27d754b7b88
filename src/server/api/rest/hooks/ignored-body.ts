import type { IncomingMessage } from "node:http";
import type { preHandlerHookHandler } from "fastify";
import { BufferedCounter } from "../../observability/buffered-metrics.js";
import type { RestApp, RestOptions } from "../types.js";

const METRIC = {
  name: "ignored_request_bodies_total",
  help: "GET requests that had a body, which is never read.",
  labelNames: ["route"],
};

/** Detects a GET request with a body. PowerShell sends one if `-Body` comes without `-Method`. */
export function isGetWithBody({ method, headers }: Pick<IncomingMessage, "method" | "headers">): boolean {
  return method === "GET" && (Number(headers["content-length"]) > 0 || headers["transfer-encoding"] !== undefined);
}

/**
 * Counts the authorized GET requests that have a body, and logs the first of each route. They aren't rejected, because
 * that would break existing callers. Applies to the routes that are added afterwards.
 */
export function warnOfIgnoredBodies(api: RestApp, { metrics, logger }: Pick<RestOptions, "metrics" | "logger">): void {
  const counter = new BufferedCounter(metrics, METRIC);
  api.addHook("onRoute", (route) => {
    if (![route.method].flat().includes("GET")) return;
    const { url } = route;
    let isLogged = false;
    const warn: preHandlerHookHandler = (request, _reply, done) => {
      if (!isGetWithBody(request.raw)) return done();
      counter.series(url).count += 1;
      if (!isLogged) {
        logger.warn(
          { route: url, principal: request.principal, address: request.ip },
          "the body of a GET request was ignored, including any document_ref: draw with POST /api/v1/next, and put a read's fields in its URL",
        );
      }
      isLogged = true;
      done();
    };
    route.preHandler = [route.preHandler ?? [], warn].flat();
  });
}
