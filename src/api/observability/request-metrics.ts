import { Counter, Histogram, type Registry } from "prom-client";
import { DURATION_BUCKETS_SECONDS } from "./draw-metrics.js";

/** A finished REST or gRPC request. */
export interface AnsweredCall {
  readonly edge: "rest" | "grpc";
  /** GET, or an RPC's name. */
  readonly method: string;
  /** The route's pattern, such as /api/v1/status/:prefix; "" for RPCs. */
  readonly route: string;
  /** 200, or OK. */
  readonly status: string | number;
  /** The problem's code; undefined if the request succeeded. */
  readonly problem: string | undefined;
  readonly seconds: number;
}

interface Children {
  readonly duration: Histogram.Internal<string>;
  readonly byStatus: Map<string | number, Counter.Internal>;
}

/** Counts and times REST and gRPC requests. */
export class RequestMetrics {
  readonly #http: Counter<"method" | "route" | "status">;
  readonly #httpDuration: Histogram<"method" | "route">;
  readonly #grpc: Counter<"method" | "code">;
  readonly #grpcDuration: Histogram<"method">;
  readonly #refused: Counter<"edge" | "reason">;
  readonly #known = new Map<string, Children>();

  constructor(registry: Registry) {
    const registers = [registry];
    const timed = { help: "From the first byte of a call to the last of its answer.", registers };
    const buckets = [...DURATION_BUCKETS_SECONDS];
    this.#http = new Counter({
      name: "http_requests_total",
      help: "REST calls answered.",
      labelNames: ["method", "route", "status"],
      registers,
    });
    this.#httpDuration = new Histogram({
      name: "http_request_duration_seconds",
      labelNames: ["method", "route"],
      buckets,
      ...timed,
    });
    this.#grpc = new Counter({
      name: "grpc_requests_total",
      help: "gRPC calls answered.",
      labelNames: ["method", "code"],
      registers,
    });
    this.#grpcDuration = new Histogram({
      name: "grpc_request_duration_seconds",
      labelNames: ["method"],
      buckets,
      ...timed,
    });
    this.#refused = new Counter({
      name: "requests_refused_total",
      help: "REST and gRPC calls that were rejected or failed, by the code that the caller got.",
      labelNames: ["edge", "reason"],
      registers,
    });
    // Start at 0, or an alert on the increase would miss the first error.
    for (const edge of ["rest", "grpc"]) this.#refused.labels(edge, "INTERNAL_ERROR").inc(0);
  }

  answered(call: AnsweredCall): void {
    const { duration, byStatus } = this.#childrenOf(call);
    duration.observe(call.seconds);
    let counter = byStatus.get(call.status);
    if (counter === undefined) {
      counter = this.#counter(call);
      byStatus.set(call.status, counter);
    }
    counter.inc();
    if (call.problem !== undefined) this.#refused.inc({ edge: call.edge, reason: call.problem });
  }

  #childrenOf({ edge, method, route }: AnsweredCall): Children {
    const name = `${edge} ${method} ${route}`;
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const duration = edge === "grpc" ? this.#grpcDuration.labels(method) : this.#httpDuration.labels(method, route);
    const children = { duration, byStatus: new Map<string | number, Counter.Internal>() };
    this.#known.set(name, children);
    return children;
  }

  #counter({ edge, method, route, status }: AnsweredCall): Counter.Internal {
    return edge === "grpc"
      ? this.#grpc.labels(method, String(status))
      : this.#http.labels(method, route, String(status));
  }
}
