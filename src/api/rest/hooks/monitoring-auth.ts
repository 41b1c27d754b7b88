import type { onRequestHookHandler } from "fastify";
import { type ApiKeys, tokenIn } from "../../auth/api-keys.js";
import { Problem } from "../../schema/problem.js";

/**
 * Requires a monitoring key for metrics and health details. Other keys don't work here: these calls have no rate limit, so
 * they could be used to guess keys.
 *
 * @param monitors undefined: no key is needed
 */
export function requireMonitoringKey(monitors: ApiKeys | undefined): onRequestHookHandler {
  return (request, _reply, done) => {
    if (monitors === undefined) return done();
    const { authorization, "x-api-key": key } = request.headers;
    const presented = tokenIn(authorization) ?? (typeof key === "string" ? key : undefined);
    if (monitors.authorise(presented, "reader").ok) return done();
    const expected = "expected one of MONITORING_KEYS in Authorization, as Bearer KEY, or in X-API-Key";
    done(new Problem("UNAUTHENTICATED", `this call needs a key for monitoring: ${expected}`));
  };
}
