import type { FastifyReply, FastifyRequest } from "fastify";
import { callerKey } from "../auth/caller-key.js";
import type { CallSource } from "../auth/keyless.js";
import { isForwarded, type TrustedProxies } from "../auth/trusted-proxies.js";
import type { ProposeOptions } from "../backend.js";
import type { FinishedRequest } from "../observability/request-metrics.js";
import { type Caller, toCaller } from "../schema/caller.js";
import { invalidField } from "../schema/problem.js";
import type { RestApp } from "./types.js";

export function requestCaller(request: FastifyRequest): Caller {
  return toCaller(request, request.id, request.span?.traceparent);
}

/** The client's address, for rate limits and logs. */
export function clientAddress(request: FastifyRequest, proxies: TrustedProxies | undefined): string {
  const peer = request.socket.remoteAddress ?? "";
  const forwardedFor = request.headers["x-forwarded-for"];
  return proxies === undefined
    ? peer
    : proxies.clientAddress(peer, forwardedFor === undefined ? undefined : String(forwardedFor));
}

/** @param proxies may be omitted on a plugin's port, which is never behind workers */
export function callSource({ headers }: Pick<FastifyRequest, "headers">, proxies?: TrustedProxies): CallSource {
  // `request.host` would follow X-Forwarded-Host, which a web page can set.
  return { host: headers.host ?? "", isForwarded: isForwarded((name) => headers[name], proxies) };
}

/**
 * Reports each finished request, for metrics and logs.
 * @param noRoute the route label of requests that matched none
 */
export function onFinished(
  app: RestApp,
  report: (call: FinishedRequest<number>, request: FastifyRequest) => void,
  noRoute = "",
): void {
  app.addHook("onResponse", (request, { statusCode: status, elapsedTime }, done) => {
    const { method, problem, routeOptions } = request;
    const route = routeOptions.url ?? noRoute;
    report({ edge: "rest", method, route, status, problem: problem?.code, seconds: elapsedTime / 1000 }, request);
    done();
  });
}

const WAIT_PREFERENCE = /(?:^|[,;]\s*)wait=(\d{1,6}(?:\.\d{1,3})?)(?:$|[\s,;])/;

/**
 * Reads the caller's deadline from `Prefer: wait=SECONDS` (RFC 7240 §4.3), so that a timeout response still reaches it.
 * Unknown preferences are ignored, as the RFC requires. Fractions are accepted beyond the RFC, since a client that
 * tries several nodes may have less than a second for each.
 */
export function readDeadline(request: FastifyRequest): ProposeOptions | undefined {
  const { prefer } = request.headers;
  if (prefer === undefined) return undefined;
  const seconds = WAIT_PREFERENCE.exec(String(prefer))?.[1];
  if (seconds === undefined || Number(seconds) === 0) return undefined;
  return { deadlineMs: Math.max(1, Math.ceil(Number(seconds) * 1000 - request.waitedMs)) };
}

/** Whether an Accept header names the type explicitly. */
export function accepts(accept: string | undefined, type: string): boolean {
  return (accept ?? "").split(",").some((range) => range.split(";", 1)[0]?.trim().toLowerCase() === type);
}

export const KEY_HEADER = "idempotency-key";

/**
 * Reads the Idempotency-Key header, which the route's schema has validated.
 * @throws Problem VALIDATION_ERROR if it was sent twice
 */
export function readIdempotencyKey(request: FastifyRequest): string | undefined {
  const key = request.headers[KEY_HEADER];
  if (typeof key !== "string") return undefined;
  // Node joins repeated headers with a comma, which would make a key that the caller never sent.
  if (key.includes(",") && timesSent(KEY_HEADER, request) > 1) throw invalidField(KEY_HEADER, "sent once");
  return key;
}

function timesSent(header: string, request: FastifyRequest): number {
  const { rawHeaders } = request.raw;
  return rawHeaders.filter((name, index) => index % 2 === 0 && name.toLowerCase() === header).length;
}

/** Query options that count a slow read against its caller's share, and stop it when the connection closes. */
export function readOptionsFor({ raw, request }: FastifyReply): ProposeOptions {
  return { isAborted: () => raw.destroyed, callerKey: callerKey(request) };
}

/** A signal that is aborted when the response is complete or the connection closes. */
export function untilClosed({ raw }: FastifyReply): AbortSignal {
  const reading = new AbortController();
  // The client may have left while its token was being checked.
  if (raw.destroyed) reading.abort();
  else raw.once("close", () => reading.abort());
  return reading.signal;
}
