import { randomUUID } from "node:crypto";
import autocannon from "autocannon";
import {
  clientId,
  drawUrl,
  type LoadGenerator,
  type LoadOutcome,
  type LoadPlan,
  latencyHistogram,
  toPercentiles,
} from "./load.js";

function withKey(request: autocannon.Request): autocannon.Request {
  return { ...request, headers: { ...request.headers, "idempotency-key": randomUUID() } };
}

/** REST load from autocannon. It needs nothing installed, but uses about as much CPU as the server. */
export const autocannonLoad: LoadGenerator = {
  name: "autocannon",
  protocol: "rest",
  async run(plan: LoadPlan): Promise<LoadOutcome> {
    const { prefix, inFlight, seconds, headers = {}, guard = "document" } = plan;
    const draw = { prefix, client_id: clientId };
    const withDocument = (request: autocannon.Request) => ({
      ...request,
      body: JSON.stringify({ ...draw, document_ref: randomUUID() }),
    });
    const histogram = latencyHistogram();
    const result = await new Promise<autocannon.Result>((resolve, reject) => {
      const running = autocannon(
        {
          url: drawUrl(plan),
          method: "POST",
          headers: { ...headers, "content-type": "application/json" },
          body: JSON.stringify(draw),
          connections: inFlight,
          duration: seconds,
          timeout: 10,
          ...(guard === "none" ? {} : { requests: [{ setupRequest: guard === "key" ? withKey : withDocument }] }),
        },
        (error: unknown, ended) => (error ? reject(error) : resolve(ended)),
      );
      running.on("response", (_client, _status, _bytes, responseMs) => {
        histogram.recordValue(Math.max(1, Math.round(responseMs * 1000)));
      });
    });
    const failed = result.non2xx + result.errors;
    return {
      acknowledged: result["2xx"],
      failed,
      unknownMax: failed + inFlight,
      seconds: result.duration,
      latencyMs: toPercentiles(histogram),
    };
  },
};
