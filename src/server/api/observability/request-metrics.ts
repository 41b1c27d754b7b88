import type { Registry } from "prom-client";
import { BufferedCounter, BufferedDurations, type Observe, type Series } from "./buffered-metrics.js";

/** A finished REST or gRPC request. */
export interface FinishedRequest<Status = string | number> {
  /** The port at which the request arrived. */
  readonly edge: "rest" | "grpc";
  /** GET, or an RPC's name. */
  readonly method: string;
  /** The route's pattern, such as /api/v1/status/:prefix; "" for RPCs. */
  readonly route: string;
  /** 200, or OK. */
  readonly status: Status;
  /** The problem's code; undefined if the request succeeded. */
  readonly problem: string | undefined;
  readonly seconds: number;
}

interface RouteMetrics {
  readonly observe: Observe;
  readonly byStatus: Map<string | number, Series>;
}

/** Counts and times REST and gRPC requests. Labels are resolved once for each route and status. */
export class RequestMetrics {
  readonly #http: BufferedCounter;
  readonly #httpDuration: BufferedDurations;
  readonly #grpc: BufferedCounter;
  readonly #grpcDuration: BufferedDurations;
  readonly #refused: BufferedCounter;
  /** By route, then by method. */
  readonly #routes = new Map<string, Map<string, RouteMetrics>>();

  constructor(registry: Registry) {
    const counter = (name: string, labelNames: string[], help: string) =>
      new BufferedCounter(registry, { name, labelNames, help });
    const help = "Time from the first byte of a request to the last byte of its response.";
    const histogram = (name: string, labelNames: string[]) =>
      new BufferedDurations(registry, { name, labelNames, help });
    this.#http = counter("http_requests_total", ["method", "route", "status"], "REST requests served.");
    this.#httpDuration = histogram("http_request_duration_seconds", ["method", "route"]);
    this.#grpc = counter("grpc_requests_total", ["method", "code"], "gRPC calls served.");
    this.#grpcDuration = histogram("grpc_request_duration_seconds", ["method"]);
    this.#refused = counter(
      "requests_refused_total",
      ["edge", "reason"],
      "REST and gRPC calls that were rejected or failed, by the error code returned.",
    );
    // Start at 0, or an alert or a panel on the increase would miss the first errors.
    for (const edge of ["rest", "grpc"]) {
      for (const reason of ["INTERNAL_ERROR", "RATE_LIMIT_EXCEEDED"]) this.#refused.series(edge, reason);
    }
  }

  answered({ edge, method, route, status, problem, seconds }: FinishedRequest): void {
    const methods = this.#routes.get(route) ?? remember(this.#routes, route, new Map());
    const { observe, byStatus } = methods.get(method) ?? remember(methods, method, this.#newRoute(edge, method, route));
    const series =
      byStatus.get(status) ?? remember(byStatus, status, this.#newSeries(edge, method, route, String(status)));
    observe(seconds);
    series.count += 1;
    if (problem !== undefined) this.#refused.series(edge, problem).count += 1;
  }

  #newRoute(edge: FinishedRequest["edge"], method: string, route: string): RouteMetrics {
    const observe = edge === "grpc" ? this.#grpcDuration.series(method) : this.#httpDuration.series(method, route);
    return { observe, byStatus: new Map() };
  }

  #newSeries(edge: FinishedRequest["edge"], method: string, route: string, status: string): Series {
    return edge === "grpc" ? this.#grpc.series(method, status) : this.#http.series(method, route, status);
  }
}

function remember<Key, Value>(map: Map<Key, Value>, key: Key, value: NoInfer<Value>): Value {
  map.set(key, value);
  return value;
}
