import type { onRequestHookHandler } from "fastify";
import { type ApiKeys, tokenIn } from "../../access/api-keys.js";
import { Problem } from "../wire/problem.js";

/**
 * Lets those read metrics and details of a node's health who have a key for just that. No other key counts here: these calls
 * have no limit, and would let anybody guess.
 *
 * @param monitors undefined: everybody may
 */
export function letMonitors(monitors: ApiKeys | undefined): onRequestHookHandler {
  return (request, _reply, done) => {
    if (monitors === undefined) return done();
    const { authorization, "x-api-key": key } = request.headers;
    const presented = tokenIn(authorization) ?? (typeof key === "string" ? key : undefined);
    if (monitors.authorise(presented, "reader").ok) return done();
    const expected = "expected one of MONITORING_KEYS in Authorization, as Bearer KEY, or in X-API-Key";
    done(new Problem("UNAUTHENTICATED", `this call needs a key for monitoring: ${expected}`));
  };
}
