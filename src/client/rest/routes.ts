import { DECLARED_LONG_READS, DECLARED_ROUTES } from "../../generated/routes.js";
import { invalid } from "../arguments.js";
import type { QueryValue } from "./core.js";

/**
 * The method and path of each endpoint, by its name in /openapi.json. If the compiler reports a missing one,
 * `npm run build` regenerates DECLARED_ROUTES.
 */
export const ROUTES = {
  ...DECLARED_ROUTES,
  drawNumber: "POST /next",
  drawNumbers: "POST /batch",
  listEvents: "GET /events",
  exportRecords: "GET /export/:prefix",
  downloadBackup: "GET /cluster/backup",
};

export type Route = keyof typeof ROUTES;

/** The endpoints that send heartbeats while they work, and aren't ended by a default deadline. */
const LONG_READS: readonly Route[] = [...DECLARED_LONG_READS, "listEvents"];

/** Puts each field into the path, the query or the body. The path is relative to /api/v1. */
export function toHttp(name: Route, request: object) {
  const [method, route = "", ...inQuery] = ROUTES[name].split(/[ ?&]/) as ["GET" | "POST" | "DELETE", ...string[]];
  const path = route.replace(/:(\w+)/g, (_, field: string) => segment(Reflect.get(request, field) ?? "", field));
  const others = Object.entries(request).filter(([field]) => !route.split("/").includes(`:${field}`));
  const isInBody = ([field]: [string, unknown]) => method === "POST" && !inQuery.includes(field);
  const query: Record<string, QueryValue> = Object.fromEntries(others.filter((field) => !isInBody(field)));
  return {
    method,
    path,
    query,
    ...(LONG_READS.includes(name) && { isLongRead: true }),
    ...(method === "POST" && { body: Object.fromEntries(others.filter(isInBody)) }),
  };
}

/** Encodes user input as exactly one segment of a path. */
function segment(text: string, field: string): string {
  // URLs drop such segments, so the request would go to another route.
  if (text === "" || text === "." || text === "..") throw invalid(field, `must not be "${text}"`);
  return encodeURIComponent(text);
}
