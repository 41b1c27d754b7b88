import cors from "@fastify/cors";
import type { FastifyReply, FastifyRequest } from "fastify";
import { Problem } from "../../schema/problem.js";
import type { RestApp, RestOptions } from "../types.js";
import { isChanging } from "../validator.js";
import { isOriginOfMember, schemeOf } from "./member-origins.js";

/** Any page may read and change. */
const ANY = "*";

/** Which origins' pages may call, besides this node's own. */
export type AllowedPages = (origin: string) => boolean;

/** Those of the configuration, and the console of every other member: it goes on to this node when its own is gone. */
export function allowedPages({
  allowedOrigins = [],
  backend,
  tls,
}: Pick<RestOptions, "allowedOrigins" | "backend" | "tls">): AllowedPages {
  const isNamed = namedPages(allowedOrigins);
  const scheme = schemeOf({ tls });
  return (origin) => isNamed(origin) || isOriginOfMember(origin, backend.cluster(), scheme);
}

/** @param allowedOrigins of the configuration */
export function namedPages(allowedOrigins: readonly string[]): AllowedPages {
  return (origin) => allowedOrigins.includes(ANY) || allowedOrigins.includes(origin);
}

/** What a page may see of an answer besides its body. */
const EXPOSED = ["ETag", "Idempotency-Replayed", "X-Request-ID", "Retry-After", "Allow"];
const EXPOSED_LIMITS = ["RateLimit-Limit", "RateLimit-Remaining", "RateLimit-Reset"];
const PREFLIGHT_SECONDS = 600;

/**
 * Lets pages of these origins call, by the CORS protocol. Before all other hooks, so that they may read refusals, too, and
 * before methods are collected: the plugin has a route of its own for OPTIONS.
 */
export async function answerAllowedPages(app: RestApp, isAllowed: AllowedPages): Promise<void> {
  await app.register(cors, {
    // Other origins are answered as if there were no CORS.
    origin: (origin, done) => done(null, origin !== undefined && isAllowed(origin)),
    methods: ["GET", "HEAD", "POST", "PUT", "DELETE"],
    exposedHeaders: [...EXPOSED, ...EXPOSED_LIMITS],
    maxAge: PREFLIGHT_SECONDS,
    strictPreflight: false,
  });
}

/** Browsers send at least one of these with what a page asks for; what comes without them is no page's. */
export const SENT_FOR_PAGES = ["origin", "referer", "sec-fetch-site"] as const;

/**
 * Refuses what changes something and was sent by a page of another origin, which needs no more than an image for a GET that
 * draws. Browsers ask for leave (CORS) only before calls that such a page could not have made by a link or a form.
 * Call it before the routes are added.
 */
export function refuseForeignPages(app: RestApp, isAllowed: AllowedPages): void {
  const refuse = (request: FastifyRequest, _reply: FastifyReply, done: (error?: Error) => void): void => {
    const page = foreignPage(request);
    done(page === undefined || isAllowed(page) ? undefined : refusal(page));
  };
  app.addHook("onRoute", (route) => {
    if (isChanging(route)) route.onRequest = [refuse, ...[route.onRequest ?? []].flat()];
  });
}

function refusal(page: string): Problem {
  // Pages from files and in sandboxes call themselves "null".
  const from = page === "" || page === "null" ? "a page of another origin" : `a page of ${page}`;
  return new Problem("FORBIDDEN", `${from} may not do that here: ALLOWED_ORIGINS names the origins that may`);
}

/**
 * The origin of the page that sent the request, "" where the browser keeps it to itself; undefined: a page of this very
 * node's, the address bar, or no browser at all. Browsers tell the relation in Sec-Fetch-Site, but to HTTPS and loopback
 * only (Fetch Metadata §2); elsewhere the origins are compared.
 */
function foreignPage(request: FastifyRequest): string | undefined {
  const { origin, referer, "sec-fetch-site": relation } = request.headers;
  if (relation === "same-origin" || relation === "none") return undefined;
  const page = origin ?? originOf(referer);
  if (relation !== undefined) return page ?? "";
  return page === undefined || isOwn(page, request) ? undefined : page;
}

function isOwn(page: string, { host, headers }: FastifyRequest): boolean {
  const own = host.toLowerCase();
  if (hostOf(page) === own) return true;
  // Proxies often drop the port. A page on another port couldn't send a key without a preflight.
  return headers["x-api-key"] !== undefined && URL.canParse(page) && new URL(page).hostname === own;
}

/** An image or a link has no Origin, but most often a Referer. */
function originOf(referer: string | undefined): string | undefined {
  return referer !== undefined && URL.canParse(referer) ? new URL(referer).origin : undefined;
}

function hostOf(origin: string): string {
  return URL.canParse(origin) ? new URL(origin).host : "";
}
