import { Counter, Gauge, Histogram, Registry } from "prom-client";
import type { RestApp } from "../../../api/rest/types.js";
import type { UserDirectory } from "../users/directory.js";

/**
 * Counts requests under the metric names of the older services. `path` is the route pattern, such as
 * `/api/v1/users/:id`.
 */
export function countCalls(app: RestApp, prefix: string, directory: UserDirectory | undefined): Registry {
  const registry = new Registry();
  const registers = [registry];
  if (directory !== undefined) {
    new Gauge({
      name: `${prefix}_circuit_breaker_state`,
      help: "0: the service is asked, 1: tried again, 2: not asked.",
      labelNames: ["service"],
      registers,
      collect() {
        this.set({ service: "user-service" }, directory.circuit);
      },
    });
  }
  const requests = new Counter({
    name: `${prefix}_requests_total`,
    help: "Calls answered.",
    labelNames: ["method", "path", "status"],
    registers,
  });
  const duration = new Histogram({
    name: `${prefix}_request_duration_seconds`,
    help: "From the first byte of a call to the last of its answer.",
    labelNames: ["method", "path"],
    registers,
  });
  const errors = new Counter({
    name: `${prefix}_errors_total`,
    help: "Calls that were refused or failed.",
    labelNames: ["type"],
    registers,
  });
  // Prometheus only sees the first error as an increase if the counter started at 0.
  for (const type of ["client_error", "server_error"]) errors.inc({ type }, 0);
  app.addHook("onResponse", (request, reply, done) => {
    const { method, routeOptions } = request;
    const path = routeOptions.url ?? "";
    const { statusCode: status } = reply;
    requests.inc({ method, path, status });
    duration.observe({ method, path }, reply.elapsedTime / 1000);
    if (status >= 400) errors.inc({ type: status < 500 ? "client_error" : "server_error" });
    done();
  });
  return registry;
}
