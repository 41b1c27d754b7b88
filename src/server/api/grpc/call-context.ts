import type { Metadata, ServerUnaryCall } from "@grpc/grpc-js";
import { propertiesOf } from "../../../lib/properties.js";
import { type Authorisation, bearerToken, type CallerAccess } from "../auth/api-keys.js";
import type { Bearer } from "../auth/jwt.js";
import type { CallSource } from "../auth/keyless.js";
import type { RateLimiter } from "../auth/rate-limit.js";
import { budgetKey } from "../auth/rate-limit-key.js";
import type { Role } from "../auth/roles.js";
import { isForwarded, type TrustedProxies } from "../auth/trusted-proxies.js";
import type { ProposeOptions } from "../backend.js";
import { checkRestrictions, reservedPrefix, tenantProblem } from "../endpoint/restricted-keys.js";
import type { Rpc } from "../endpoint/rpc.js";
import { requireStillAdmitted } from "../endpoint/still-admitted.js";
import type { Caller } from "../schema/caller.js";
import { authProblem, invalidField, keyLimitProblem, Problem } from "../schema/problem.js";

/** What a gRPC server needs to authenticate callers and to limit their rates. */
export interface AccessControl {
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
export function admit(call: Call, control: AccessControl, needed: Role, bearer?: Bearer): Omit<Caller, "requestId"> {
  return admitAs(authoriseCall(call, control, needed, bearer), call, control);
}

export function authoriseCall(call: Call, control: AccessControl, needed: Role, bearer?: Bearer): Authorisation {
  const key = metadataText(call.metadata, "x-api-key");
  return control.access.authorise(key, needed, bearer, "entries", rpcSource(call, control.proxies));
}

function rpcSource({ metadata }: Call, proxies: TrustedProxies | undefined): CallSource {
  const header = (name: string) => {
    const values = metadata.get(name);
    return values.length === 0 ? undefined : values.join();
  };
  return { isForwarded: isForwarded(header, proxies) };
}

/** Authorizes a read again, once it has its data. @throws Problem */
export function confirmCall(
  call: Call,
  { access, proxies }: AccessControl,
  needed: Role,
  admitted: Omit<Caller, "requestId">,
  bearer?: Bearer,
): void {
  const key = metadataText(call.metadata, "x-api-key");
  requireStillAdmitted(admitted, access.authorise(key, needed, bearer, "everything", rpcSource(call, proxies)));
}

/** Counts one call against the rate limits, and rejects it if it isn't authorized. @throws as `admit` */
export function admitAs(authorisation: Authorisation, call: Call, control: AccessControl): Omit<Caller, "requestId"> {
  if (control.limiter !== undefined) {
    const spent = control.limiter.spend(budgetKey(authorisation, clientAddress(call, control.proxies)));
    if (!spent.allowed) {
      const message = `rate limit of ${spent.limit} requests exceeded; retry when the current window ends`;
      throw new Problem("RATE_LIMIT_EXCEEDED", message, { retryAfterMs: spent.resetMs });
    }
  }
  const admitted = requireAdmitted(authorisation);
  if (call.metadata.get("idempotency-key").length > 0) {
    throw invalidField(
      "idempotency-key",
      "sent in the idempotency_key field of a draw or reservation, not as metadata",
    );
  }
  // Besides the node's limit above, an API key may have its own.
  const waitsMs = control.access.rateLimitDelay(admitted);
  if (waitsMs !== undefined) throw keyLimitProblem(admitted, waitsMs);
  return admitted;
}

/** @throws Problem UNAUTHENTICATED or FORBIDDEN */
export function requireAdmitted(authorisation: Authorisation): Authorisation & { readonly ok: true } {
  if (authorisation.ok) return authorisation;
  throw authProblem(authorisation);
}

type AccessRules<Request> = Pick<
  Rpc<Request, unknown>,
  "access" | "allowsRestrictedKeys" | "allowsTenants" | "sequencesIn"
>;

/**
 * Checks that the caller's key covers the sequences that a request names. A key that is restricted to some sequences is
 * also rejected if the request names none, since it then concerns them all. An RPC with `allowsRestrictedKeys` skips
 * that check, but is closed to tenants' keys unless it also has `allowsTenants`.
 * @throws Problem FORBIDDEN or UNAUTHENTICATED if the request is outside the caller's permissions
 */
export function requireInScope<Request>(
  caller: Omit<Caller, "requestId">,
  request: Request,
  rpc: AccessRules<Request>,
): void {
  if (rpc.allowsRestrictedKeys === true) {
    const tenantError = rpc.allowsTenants === true ? undefined : tenantProblem(caller);
    if (tenantError !== undefined) throw tenantError;
    return;
  }
  const { prefix, reservationId, kind } = propertiesOf(request);
  const namedPrefixes = () => rpc.sequencesIn?.(request) ?? [prefix, reservedPrefix(reservationId)];
  const problem = checkRestrictions(caller, { named: namedPrefixes, kind, isChange: rpc.access !== "reader" });
  if (problem !== undefined) throw problem;
}

/** Verifies the bearer token; undefined if there is none, or this node accepts no tokens. */
export function verifyBearer(call: Call, { access: { tokens } }: AccessControl): Promise<Bearer> | undefined {
  const token =
    tokens && bearerToken(metadataText(call.metadata, "authorization"), metadataText(call.metadata, "x-api-key"));
  return token === undefined ? undefined : tokens?.bearer(token);
}

/**
 * A proposal times out somewhat before the client's deadline, so that the client still learns the outcome: the node
 * checks deadlines only ten times a second, and the response needs time to travel. For example, a deadline of 5 s
 * leaves 4 275 ms for the proposal.
 */
const DEADLINE_CHECK_MS = 100;
const RETURN_TRIP_SHARE = 0.125;
/**
 * NOT_EXECUTED must arrive in time even from a busy machine, or the client couldn't tell that nothing happened. A
 * command that was already sent can only fail as unknown, so this minimum doesn't apply to it. With a deadline of 1 s,
 * a command must be sent within 500 ms, and has until 775 ms to complete.
 */
const RESERVE_MIN_MS = 500;
const RESERVE_MAX_MS = 1000;

/** @throws Problem NOT_EXECUTED when the client's deadline has passed already */
export function readDeadline(call: Call): ProposeOptions | undefined {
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
  if (remainingMs <= 0)
    throw new Problem("NOT_EXECUTED", "the client's deadline had already passed when the request arrived");
  const returnMs = DEADLINE_CHECK_MS + remainingMs * RETURN_TRIP_SHARE;
  const reserveMs = Math.min(Math.max(RESERVE_MIN_MS, returnMs), remainingMs / 2, RESERVE_MAX_MS);
  return { deadlineMs: Math.max(1, Math.floor(remainingMs - reserveMs)), graceMs: Math.max(0, reserveMs - returnMs) };
}

export function metadataText(metadata: Metadata, name: string): string | undefined {
  const value = metadata.get(name)[0];
  return typeof value === "string" ? value : undefined;
}

/** The client's address, for rate limits and logs. */
export function clientAddress(call: Pick<Call, "metadata" | "getPeer">, proxies: TrustedProxies | undefined): string {
  const peer = call.getPeer();
  // grpc-js gives "address:port", with IPv6 addresses bare.
  const colon = peer.lastIndexOf(":");
  const address = colon < 0 ? peer : peer.slice(0, colon);
  const forwardedFor = call.metadata.get("x-forwarded-for");
  return proxies === undefined ? address : proxies.clientAddress(address, forwardedFor.join(",") || undefined);
}
