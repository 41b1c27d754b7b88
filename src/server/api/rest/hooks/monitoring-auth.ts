import type { onRequestHookHandler } from "fastify";
import { type ApiKeys, bearerToken } from "../../auth/api-keys.js";
import type { TrustedProxies } from "../../auth/trusted-proxies.js";
import { withoutPrivateSeries } from "../../observability/private-series.js";
import { Problem } from "../../schema/problem.js";
import { callSource } from "../request-context.js";

/**
 * Requires a monitoring key for metrics and health details. Ordinary API keys aren't accepted: these routes have no
 * rate limit, so an attacker could otherwise try out guessed keys here at full speed.
 *
 * @param monitors undefined: no key is needed
 * @param proxies as for `callSource`
 */
export function requireMonitoringKey(monitors: ApiKeys | undefined, proxies?: TrustedProxies): onRequestHookHandler {
  return (request, _reply, done) => {
    if (monitors === undefined) return done();
    const { authorization, "x-api-key": key } = request.headers;
    const presented = bearerToken(authorization) ?? (typeof key === "string" ? key : undefined);
    if (monitors.authorise(presented, "reader", undefined, "entries", callSource(request, proxies)).ok) return done();
    const expected = "send one of MONITORING_KEYS as a bearer token or in X-API-Key";
    done(new Problem("UNAUTHENTICATED", `this request requires a monitoring key: ${expected}`));
  };
}

const LEFT_OUT = "# Series that name people or sites are left out. To get them, set MONITORING_KEYS and send one.\n";

/**
 * Returns the metrics that a request may read once it has passed `requireMonitoringKey`.
 * @param isOpenToCaller whether the API would let this caller read without a key
 */
export function visibleMetrics(exposition: string, monitors: ApiKeys | undefined, isOpenToCaller: boolean): string {
  return monitors !== undefined || isOpenToCaller ? exposition : LEFT_OUT + withoutPrivateSeries(exposition);
}
