import { DECLARED_CLIENT_ROUTES } from "../../generated/routes.js";
import { invalid } from "../arguments.js";
import type { QueryValue } from "./core.js";

/**
 * The method and path of each endpoint that the fetch client calls, by its name in /openapi.json. `npm run build`
 * generates the declared ones with scripts/routes.mjs.
 */
export const CLIENT_ROUTES = { ...DECLARED_CLIENT_ROUTES, drawNumber: "POST /next", drawNumbers: "POST /batch" };

export type Route = keyof typeof CLIENT_ROUTES;

/** Puts each field into the path, the query or the body. The path is relative to /api/v1. */
export function toHttp(declared: string, request: object) {
  const [method, route = "", ...inQuery] = declared.split(/[ ?&]/) as ["GET" | "POST" | "DELETE", ...string[]];
  const path = route.replace(/:(\w+)/g, (_, field: string) => segment(Reflect.get(request, field) ?? "", field));
  const others = Object.entries(request).filter(([field]) => !route.split("/").includes(`:${field}`));
  const isInBody = ([field]: [string, unknown]) => method === "POST" && !inQuery.includes(field);
  const query: Record<string, QueryValue> = Object.fromEntries(others.filter((field) => !isInBody(field)));
  return {
    method,
    path,
    query,
    ...(method === "POST" && { body: Object.fromEntries(others.filter(isInBody)) }),
  };
}

/** Encodes user input as exactly one segment of a path. */
function segment(text: string, field: string): string {
  // URLs drop such segments, so the request would go to another route.
  if (text === "" || text === "." || text === "..") throw invalid(field, `must not be "${text}"`);
  return encodeURIComponent(text);
}
