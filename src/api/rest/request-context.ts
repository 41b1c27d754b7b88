import type { FastifyRequest } from "fastify";
import type { TrustedProxies } from "../auth/trusted-proxies.js";
import type { ProposeOptions } from "../backend.js";
import type { Caller } from "../schema/caller.js";
import { invalidField } from "../schema/problem.js";

export function callerOf(request: FastifyRequest): Caller {
  const { principal, earlierPrincipals, id: requestId, isAdministrator, keyId, readablePrefixes, span } = request;
  return {
    principal,
    earlierPrincipals,
    requestId,
    isAdministrator,
    keyId,
    readablePrefixes,
    traceparent: span?.traceparent,
  };
}

/** Where the call comes from, for limits and logs. */
export function addressOf(request: FastifyRequest, proxies: TrustedProxies | undefined): string {
  const peer = request.socket.remoteAddress ?? "";
  const forwardedFor = request.headers["x-forwarded-for"];
  return proxies === undefined
    ? peer
    : proxies.callerOf(peer, forwardedFor === undefined ? undefined : String(forwardedFor));
}

const WAIT_PREFERENCE = /(?:^|[,;]\s*)wait=(\d{1,6}(?:\.\d{1,3})?)(?:$|[\s,;])/;

/**
 * How long the caller waits, by `Prefer: wait=SECONDS` (RFC 7240 §4.3): the answer that a call ends with at its
 * deadline should still find it there. Preferences that are not understood are ignored, as the RFC says. It knows whole
 * seconds only; fractions are taken as well, since a client with several nodes to ask may have less for each.
 */
export function proposeOptionsOf(request: FastifyRequest): ProposeOptions | undefined {
  const { prefer } = request.headers;
  if (prefer === undefined) return undefined;
  const seconds = WAIT_PREFERENCE.exec(String(prefer))?.[1];
  return seconds === undefined || Number(seconds) === 0 ? undefined : { deadlineMs: Math.ceil(Number(seconds) * 1000) };
}

export const KEY_HEADER = "idempotency-key";

/**
 * The key of a call; the routes' schemas say what it may be.
 * @throws Problem VALIDATION_ERROR if it was sent twice
 */
export function idempotencyKeyOf(request: FastifyRequest): string | undefined {
  const key = request.headers[KEY_HEADER];
  if (typeof key !== "string") return undefined;
  // Node joins repeated headers with a comma, which would make a key that the caller never sent.
  if (key.includes(",") && timesSent(KEY_HEADER, request) > 1) throw invalidField(KEY_HEADER, "sent once");
  return key;
}

function timesSent(header: string, request: FastifyRequest): number {
  const { rawHeaders } = request.raw;
  return rawHeaders.filter((name, place) => place % 2 === 0 && name.toLowerCase() === header).length;
}
