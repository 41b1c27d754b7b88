import { invalid } from "./arguments.js";
import { FolioError } from "./error.js";
import { requireDeadline } from "./failover.js";

/** An access token, or a function that returns a valid one. The function runs once for each call, so it should cache. */
export type Token = string | (() => string | Promise<string>);

/**
 * Makes a call with its Authorization header. All its attempts share one token, because idempotency keys belong to the
 * token's subject: a retry under another one would draw a second number.
 */
export async function withToken<Result>(
  token: Token | undefined,
  deadlineMs: number,
  send: (authorization: string | undefined, leftMs: number) => Promise<Result>,
): Promise<Result> {
  if (typeof token !== "function") return send(token === undefined ? token : toBearer(token), deadlineMs);
  requireDeadline(deadlineMs);
  const endsAt = performance.now() + deadlineMs;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const fresh = await new Promise((resolve, reject) => {
    timer = setTimeout(reject, Math.min(deadlineMs, 2 ** 31 - 1));
    Promise.resolve(token()).then(resolve, reject);
  })
    .catch((cause: unknown) => {
      // Don't copy the cause's message into this one: it may quote a secret.
      throw new FolioError("NOT_EXECUTED", "the token function failed or timed out", { field: "token", cause });
    })
    .finally(() => clearTimeout(timer));
  return send(toBearer(fresh), Math.max(1, endsAt - performance.now()));
}

/**
 * Builds the Authorization header. An empty token is an error: without the header, the call would run with the API
 * key's permissions.
 */
export function toBearer(token: unknown): string {
  if (typeof token === "string" && /^\s*[!-~]+\s*$/.test(token)) return `Bearer ${token.trim()}`;
  throw invalid("token", "must be printable ASCII characters without spaces");
}

/**
 * Identifies the caller: a JWT's subject, which stays the same when the token is renewed, or else the whole header.
 */
export function subjectOf(authorization = ""): string {
  try {
    const claims = authorization.split(".")[1] ?? "";
    return (claims && JSON.parse(atob(claims.replaceAll("-", "+").replaceAll("_", "/"))).sub) || authorization;
  } catch {
    return authorization;
  }
}
