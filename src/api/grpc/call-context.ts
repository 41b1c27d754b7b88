import type { Metadata, ServerUnaryCall } from "@grpc/grpc-js";
import { type Authorisation, type CallerAccess, tokenIn } from "../auth/api-keys.js";
import type { Bearer } from "../auth/jwt.js";
import type { RateLimiter } from "../auth/rate-limit.js";
import { budgetKey } from "../auth/rate-limit-key.js";
import type { Role } from "../auth/roles.js";
import type { TrustedProxies } from "../auth/trusted-proxies.js";
import type { ProposeOptions } from "../backend.js";
import { heldProblem, reservedPrefix } from "../endpoint/restricted-keys.js";
import type { Rpc } from "../endpoint/rpc.js";
import type { Caller } from "../schema/caller.js";
import { invalidField, ownBudgetSpent, Problem, refusedCall } from "../schema/problem.js";

/** Authentication and rate limits for gRPC. */
export interface Gate {
  readonly access: CallerAccess;
  /** undefined: calls are not limited. */
  readonly limiter: RateLimiter | undefined;
  /** Undefined: the connection's address is the caller's. */
  readonly proxies?: TrustedProxies | undefined;
}

type Call = Pick<ServerUnaryCall<unknown, unknown>, "metadata" | "getPeer" | "getDeadline">;

/**
 * Authorizes a call and counts it against the rate limits.
 * @returns the caller
 * @throws Problem RATE_LIMIT_EXCEEDED, UNAUTHENTICATED or FORBIDDEN
 */
export function admit(call: Call, gate: Gate, needed: Role, bearer?: Bearer): Omit<Caller, "requestId"> {
  return admitAs(authorisationOf(call, gate, needed, bearer), call, gate);
}

export function authorisationOf(call: Call, gate: Gate, needed: Role, bearer?: Bearer): Authorisation {
  return gate.access.authorise(textOf(call.metadata, "x-api-key"), needed, bearer);
}

/** Counts one call against the rate limits, and rejects it if it isn't authorized. @throws as `admit` */
export function admitAs(authorisation: Authorisation, call: Call, gate: Gate): Omit<Caller, "requestId"> {
  if (gate.limiter !== undefined) {
    const spent = gate.limiter.spend(budgetKey(authorisation, addressOf(call, gate.proxies)));
    if (!spent.allowed) {
      const sentence = `more than ${spent.limit} calls in the current window; wait for the next one`;
      throw new Problem("RATE_LIMIT_EXCEEDED", sentence, { retryAfterMs: spent.resetMs });
    }
  }
  const admitted = requireAdmitted(authorisation);
  if (call.metadata.get("idempotency-key").length > 0) {
    throw invalidField("idempotency-key", "absent from metadata: draws have the field idempotency_key");
  }
  const waitsMs = gate.access.waits(admitted);
  if (waitsMs !== undefined) throw ownBudgetSpent(admitted, waitsMs);
  return admitted;
}

/** @throws Problem UNAUTHENTICATED or FORBIDDEN */
export function requireAdmitted(authorisation: Authorisation): Authorisation & { readonly ok: true } {
  if (authorisation.ok) return authorisation;
  throw refusedCall(authorisation);
}

/** An RPC's access rules. */
type Audience<Request> = Pick<Rpc<Request, unknown>, "access" | "allowsRestrictedKeys" | "sequencesIn">;

/**
 * Restricted keys can't call an RPC whose messages don't name a sequence.
 * @throws Problem FORBIDDEN or UNAUTHENTICATED if the request is outside the caller's permissions
 */
export function requireOwn<Request>(caller: Omit<Caller, "requestId">, request: Request, rpc: Audience<Request>): void {
  if (rpc.allowsRestrictedKeys === true) return;
  const { prefix, reservationId, kind } = Object(request) as Partial<Readonly<Record<string, unknown>>>;
  const named = () => rpc.sequencesIn?.(request) ?? [prefix, reservedPrefix(reservationId)];
  const problem = heldProblem(caller, { named, kind, isChange: rpc.access !== "reader" });
  if (problem !== undefined) throw problem;
}

/** Verifies the bearer token; undefined if there is none, or this node accepts no tokens. */
export function bearerOf(call: Call, { access: { tokens } }: Gate): Promise<Bearer> | undefined {
  const token = tokens === undefined ? undefined : tokenIn(textOf(call.metadata, "authorization"));
  return token === undefined ? undefined : tokens?.bearer(token);
}

/**
 * Part of the client's deadline is reserved for the response that reports the outcome: the node checks deadlines ten
 * times a second, and the response needs time to travel.
 */
const VERDICT_LATENESS_MS = 100;
const WAY_BACK_SHARE = 0.125;
const KEPT_MIN_MS = 500;
const KEPT_MAX_MS = 1000;

/** @throws Problem NOT_EXECUTED when the client's deadline has passed already */
export function proposeOptionsOf(call: Call): ProposeOptions | undefined {
  return proposeOptionsWithin(timeLeftMs(call));
}

/** The time until the client's deadline; Infinity if it set none. */
export function timeLeftMs(call: Pick<Call, "getDeadline">): number {
  const deadline = call.getDeadline();
  return deadline === Number.POSITIVE_INFINITY ? deadline : Number(deadline) - Date.now();
}

/** @throws Problem NOT_EXECUTED when no time is left */
export function proposeOptionsWithin(remainingMs: number): ProposeOptions | undefined {
  if (remainingMs === Number.POSITIVE_INFINITY) return undefined;
  if (remainingMs <= 0) throw new Problem("NOT_EXECUTED", "the client's deadline had passed when the call arrived");
  const wantedMs = Math.max(KEPT_MIN_MS, VERDICT_LATENESS_MS + remainingMs * WAY_BACK_SHARE);
  const keptMs = Math.min(wantedMs, remainingMs / 2, KEPT_MAX_MS);
  return { deadlineMs: Math.max(1, Math.floor(remainingMs - keptMs)) };
}

export function textOf(metadata: Metadata, name: string): string | undefined {
  const value = metadata.get(name)[0];
  return typeof value === "string" ? value : undefined;
}

/** The client's address, for rate limits and logs. */
export function addressOf(call: Pick<Call, "metadata" | "getPeer">, proxies: TrustedProxies | undefined): string {
  const peer = call.getPeer();
  // grpc-js gives "address:port", with IPv6 addresses bare.
  const colon = peer.lastIndexOf(":");
  const address = colon < 0 ? peer : peer.slice(0, colon);
  const forwardedFor = call.metadata.get("x-forwarded-for");
  return proxies === undefined ? address : proxies.callerOf(address, forwardedFor.join(",") || undefined);
}
