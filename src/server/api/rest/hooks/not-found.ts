import type { FastifyRequest } from "fastify";
import findMyWay from "find-my-way";
import { Problem } from "../../schema/problem.js";
import type { RestApp } from "../types.js";

/**
 * The Swagger UI plugin handles the routes below this path itself, so they are left out of the 405 check and the hints.
 */
const PAGES = "/swagger";
const DRAW = "/api/v1/next";
/** Long enough that an overlong prefix reaches validation and gets a clear error. */
export const PARAMETER_LENGTH_MAX = 2000;
const SHOWN_PATH_LENGTH_MAX = 200;

/** Collects the methods of each URL pattern, for all routes that are added afterwards except Swagger UI's. */
export function collectMethods(app: RestApp): RouteMethods {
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
export function rejectUnknownRoutes(app: RestApp, routes: RouteMethods): void {
  const allowedAt = allowedMethods(routes);
  app.addHook("onRequest", (request, reply, done) => {
    // The CORS plugin's OPTIONS route matches every URL. Allowed origins already have their response by now.
    if (!request.is404 && request.method !== "OPTIONS") return done();
    const path = displayPath(request);
    const call = suggestRoute(request.method, path, routes);
    const allowed = allowedAt(request.url);
    if (allowed === undefined) {
      const hint = `call ${call ?? "GET /openapi.json for a list of endpoints"}`;
      const message = `there is no route for ${request.method} ${path}; ${hint}`;
      return done(new Problem("NOT_FOUND", message, { kind: "noRoute" }));
    }
    const allow = [...allowed].sort().join(", ");
    reply.header("allow", allow);
    const hint = call === undefined ? "" : `; call ${call}`;
    done(new Problem("METHOD_NOT_ALLOWED", `${request.method} is not allowed here, only ${allow}${hint}`));
  });
}

type Allowed = ReadonlySet<string>;

/**
 * Returns a function that finds the methods that a URL allows. It uses a second instance of fastify's router, built on
 * first use. Registering a 405 route for every wrong method instead would add a tenth to the start-up time.
 */
function allowedMethods(routes: RouteMethods): (url: string) => Allowed | undefined {
  let router: ReturnType<typeof findMyWay> | undefined;
  return (url) => {
    if (router === undefined) {
      router = findMyWay({ maxParamLength: PARAMETER_LENGTH_MAX });
      for (const [pattern, methods] of routes) router.on("GET", pattern, () => undefined, methods);
    }
    return (router.find("GET", url)?.store as Allowed | undefined) ?? undefined;
  };
}

function displayPath({ url }: FastifyRequest): string {
  return url.split("?", 1)[0]?.slice(0, SHOWN_PATH_LENGTH_MAX) ?? "";
}

/** Methods by URL pattern, such as /api/v1/next/:prefix. */
export type RouteMethods = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * Suggests the route that a request with a wrong path or method most likely meant, in words. It ignores slashes, letter
 * case and /api/v1, and allows for a field in the path instead of the body or vice versa.
 * @returns undefined if no route is close
 */
function suggestRoute(method: string, path: string, routes: RouteMethods): string | undefined {
  const segments = pathSegments(path);
  if (segments.length === 0) return undefined;
  const allows = (pattern: string) => routes.get(pattern)?.has(method) === true;
  const near = [...routes.keys()].filter((pattern) => fits(pathSegments(pattern), segments));
  const same = near.find(allows);
  if (same !== undefined) return `${method} ${filled(same, segments)}`;
  const inBody = near
    .map(splitParameter)
    .find((shorter) => method === "POST" && shorter !== undefined && allows(shorter.url));
  if (inBody !== undefined) return `${method} ${inBody.url} with the ${inBody.name} in its body`;
  // A GET to /next is probably a POST whose caller forgot to set the method. Don't suggest GET /next/:prefix, which
  // would ignore the body and the document_ref in it.
  if (method === "GET" && near.includes(DRAW)) return `POST ${DRAW}`;
  const inPath = [...routes.keys()].find((pattern) => {
    const shorter = splitParameter(pattern);
    return shorter !== undefined && allows(pattern) && fits(pathSegments(shorter.url), segments);
  });
  return inPath === undefined ? undefined : `${method} ${inPath}`;
}

/** Splits /next/:prefix into /next and prefix; undefined if the pattern doesn't end in a parameter. */
function splitParameter(pattern: string): { readonly url: string; readonly name: string } | undefined {
  const { url, name } = /^(?<url>.+)\/:(?<name>\w+)$/.exec(pattern)?.groups ?? {};
  return url === undefined || name === undefined ? undefined : { url, name };
}

const VERSION = /^(api|v[0-9]+)$/i;

/** The segments of a path, without a leading /api/v1. */
function pathSegments(path: string): readonly string[] {
  const parts = path.split("/").filter((part) => part !== "");
  const first = parts.findIndex((part) => !VERSION.test(part));
  return first < 0 ? [] : parts.slice(first);
}

function fits(wanted: readonly string[], segments: readonly string[]): boolean {
  const isSame = (part: string, index: number) => part.startsWith(":") || part === segments[index]?.toLowerCase();
  return wanted.length === segments.length && wanted.every(isSame);
}

/** Fills a pattern's parameters with the request's segments. */
function filled(pattern: string, segments: readonly string[]): string {
  const parts = pattern.split("/");
  const before = parts.length - segments.length;
  return parts.map((part, index) => (part.startsWith(":") ? segments[index - before] : part)).join("/");
}
