import cors from "@fastify/cors";
import type { FastifyReply, FastifyRequest } from "fastify";
import { isSameServer } from "../../../../lib/net/loopback.js";
import type { ClusterView } from "../../backend.js";
import { Problem } from "../../schema/problem.js";
import type { RestApp, RestOptions } from "../types.js";
import { isChanging } from "../validator.js";

/** Allows every origin to read and change. */
const ANY = "*";

/** Whether web pages of an origin may call this node. */
export type OriginCheck = (origin: string) => boolean;

/** Allows the configured origins, and those of the other members, whose consoles fail over to this node. */
export function allowedOriginCheck({
  allowedOrigins = [],
  backend,
  tls,
}: Pick<RestOptions, "allowedOrigins" | "backend" | "tls">): OriginCheck {
  const isConfigured = configuredOriginCheck(allowedOrigins);
  const scheme = urlScheme({ tls });
  return (origin) => isConfigured(origin) || isOriginOfMember(origin, backend.cluster(), scheme);
}

/** Allows only the configured origins. */
export function configuredOriginCheck(allowedOrigins: readonly string[]): OriginCheck {
  return (origin) => allowedOrigins.includes(ANY) || allowedOrigins.includes(origin);
}

/** The response headers that a page may read. */
const EXPOSED = ["ETag", "Idempotency-Replayed", "X-Request-ID", "Retry-After", "Allow"];
const EXPOSED_LIMITS = ["RateLimit-Limit", "RateLimit-Remaining", "RateLimit-Reset"];
const PREFLIGHT_SECONDS = 600;

/**
 * Adds CORS for the allowed origins. Call it before all other hooks, so that pages can read errors too, and before
 * methods are collected, because the plugin adds its own OPTIONS route.
 */
export async function enableCors(app: RestApp, isAllowed: OriginCheck): Promise<void> {
  await app.register(cors, {
    // Other origins get no CORS headers.
    origin: (origin, done) => done(null, origin !== undefined && isAllowed(origin)),
    methods: ["GET", "HEAD", "POST", "PUT", "DELETE"],
    exposedHeaders: [...EXPOSED, ...EXPOSED_LIMITS],
    maxAge: PREFLIGHT_SECONDS,
    strictPreflight: false,
  });
}

const PREFETCHED = "this request makes a change, so it can't be prefetched: send it without the Sec-Purpose header";

/** Browsers send at least one of these headers with a page's requests or a prefetch. Programs send none. */
export const BROWSER_HEADERS = ["origin", "referer", "sec-fetch-site", "sec-purpose"] as const;

/**
 * Rejects changes that a page of another origin sends. CORS isn't enough: browsers send no preflight for a link, a form
 * or an image, and a GET can draw. Also rejects a prefetch, which a browser sends while its user is still typing an
 * address. Call it before the routes are added.
 */
export function rejectForeignOrigins(app: RestApp, isAllowed: OriginCheck): void {
  const check = (request: FastifyRequest, _reply: FastifyReply, done: (error?: Error) => void): void => {
    const page = foreignPage(request);
    if (request.headers["sec-purpose"] !== undefined) done(new Problem("FORBIDDEN", PREFETCHED));
    else done(page === undefined || isAllowed(page) ? undefined : originProblem(page));
  };
  app.addHook("onRoute", (route) => {
    if (isChanging(route)) route.onRequest = [check, ...[route.onRequest ?? []].flat()];
  });
}

function originProblem(page: string): Problem {
  // Pages from files and in sandboxes have the origin "null".
  const from = page === "" || page === "null" ? "an unknown origin" : page;
  return new Problem(
    "FORBIDDEN",
    `cross-origin request from ${from} is not allowed: the origin must be listed in ALLOWED_ORIGINS`,
  );
}

/**
 * The origin of the foreign page that sent the request, or "" if the browser withholds it. undefined: the request comes
 * from this node's own page, the address bar or a program. Browsers send Sec-Fetch-Site only to HTTPS and loopback
 * (Fetch Metadata §2), so elsewhere the origins are compared.
 */
function foreignPage(request: FastifyRequest): string | undefined {
  const { origin, referer, "sec-fetch-site": relation } = request.headers;
  if (relation === "same-origin" || relation === "none") return undefined;
  const page = origin ?? refererOrigin(referer);
  if (relation !== undefined) return page ?? "";
  return page === undefined || isSameHost(page, request) ? undefined : page;
}

/** Whether the page's origin is the host that the request was sent to, so that this node served the page. */
function isSameHost(page: string, { host, headers }: FastifyRequest): boolean {
  const nodeHost = host.toLowerCase();
  if (originHost(page) === nodeHost) return true;
  // Proxies often drop the port from Host, so a matching host name is enough if the request has an API key. That is
  // safe, because a page on another port can't send that header without passing a CORS preflight.
  return headers["x-api-key"] !== undefined && URL.canParse(page) && new URL(page).hostname === nodeHost;
}

/** An image or a link sends no Origin, but usually a Referer. */
function refererOrigin(referer: string | undefined): string | undefined {
  return referer !== undefined && URL.canParse(referer) ? new URL(referer).origin : undefined;
}

function originHost(origin: string): string {
  return URL.canParse(origin) ? new URL(origin).host : "";
}

export type Scheme = "http" | "https";

/** All members use TLS if this one does. */
export function urlScheme({ tls }: Pick<RestOptions, "tls">): Scheme {
  return tls === undefined ? "http" : "https";
}

/** The origins of the members' REST ports, such as http://10.0.0.2:8080 */
export function memberOrigins({ nodes }: ClusterView, scheme: Scheme): readonly string[] {
  return nodes.map(({ restAddress }) => `${scheme}://${restAddress}`).filter((url) => URL.canParse(url));
}

/** Whether the origin is a member's. All loopback names count as the same host. */
function isOriginOfMember(origin: string, view: ClusterView, scheme: Scheme): boolean {
  if (!URL.canParse(origin)) return false;
  const url = new URL(origin);
  return (
    url.protocol === `${scheme}:` && memberOrigins(view, scheme).some((member) => isSameServer(new URL(member), url))
  );
}
