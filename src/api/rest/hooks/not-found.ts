import type { FastifyRequest } from "fastify";
import findMyWay from "find-my-way";
import { Problem } from "../../schema/problem.js";
import type { RestApp } from "../types.js";
import { type Calls, suggestRoute } from "./route-suggestion.js";

/** The Swagger UI plugin registers its files by its own rules. */
const PAGES = "/swagger";
/** Long enough that an overlong prefix reaches validation and gets a clear error. */
export const PARAMETER_LENGTH_MAX = 2000;
const SHOWN_PATH_LENGTH_MAX = 200;

/** Collects the methods of each URL pattern, for all routes that are added afterwards except Swagger UI's. */
export function collectMethods(app: RestApp): Calls {
  const methodsByUrl = new Map<string, Set<string>>();
  app.addHook("onRoute", ({ url, method }) => {
    if (url.startsWith(PAGES)) return;
    const methods = methodsByUrl.get(url) ?? new Set();
    methodsByUrl.set(url, methods);
    for (const name of [method].flat()) methods.add(name);
  });
  return methodsByUrl;
}

/**
 * Rejects requests without a route before their body is read: 405 with Allow if only the method is wrong, otherwise
 * 404. Both suggest the most likely route. Call it after all routes are added.
 */
export function rejectUnknownRoutes(app: RestApp, calls: Calls): void {
  const allowedAt = allowedMethods(calls);
  app.addHook("onRequest", (request, reply, done) => {
    // The CORS plugin's OPTIONS route matches every URL. Allowed origins already have their response by now.
    if (!request.is404 && request.method !== "OPTIONS") return done();
    const path = displayPath(request);
    const call = suggestRoute(request.method, path, calls);
    const allowed = allowedAt(request.url);
    if (allowed === undefined) {
      const hint = `call ${call ?? "GET /openapi.json for a list of all calls"}`;
      return done(new Problem("NOT_FOUND", `there is nothing at ${request.method} ${path}; ${hint}`));
    }
    const allow = [...allowed].sort().join(", ");
    reply.header("allow", allow);
    const hint = call === undefined ? "" : `; call ${call}`;
    done(new Problem("METHOD_NOT_ALLOWED", `${request.method} is not allowed here, only ${allow}${hint}`));
  });
}

type Allowed = ReadonlySet<string>;

/**
 * Finds the methods of a URL with the same router as fastify's, built on first use. Registering a route for every wrong
 * method took a tenth of the start-up time.
 */
function allowedMethods(calls: Calls): (url: string) => Allowed | undefined {
  let router: ReturnType<typeof findMyWay> | undefined;
  return (url) => {
    if (router === undefined) {
      router = findMyWay({ maxParamLength: PARAMETER_LENGTH_MAX });
      for (const [pattern, methods] of calls) router.on("GET", pattern, () => undefined, methods);
    }
    return (router.find("GET", url)?.store as Allowed | undefined) ?? undefined;
  };
}

function displayPath({ url }: FastifyRequest): string {
  return url.split("?", 1)[0]?.slice(0, SHOWN_PATH_LENGTH_MAX) ?? "";
}
