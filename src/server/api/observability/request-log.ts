import { randomBytes } from "node:crypto";
import type { Logger } from "pino";
import type { Role } from "../auth/roles.js";
import type { Problem } from "../schema/problem.js";
import { DenialLog } from "./denial-log.js";
import type { FinishedRequest, RequestMetrics } from "./request-metrics.js";
import type { CallSpan, SpanAttributes, Tracing } from "./spans.js";

export interface RequestLogOptions {
  readonly logger: Logger;
  /** Log every request, whatever the log level. */
  readonly logRequests?: boolean;
  /** Absent: requests aren't counted. */
  readonly requestMetrics?: Pick<RequestMetrics, "answered"> | undefined;
  /** Absent: requests aren't traced. */
  readonly tracing?: Tracing | undefined;
}

/** The fields of a log line that identify the request. */
export interface LoggedCall {
  readonly request_id: string;
  readonly caller: string;
  /** undefined for RPCs. */
  readonly url?: string;
}

/** A finished request at any port; `edge` is the port's name. */
export type PortCall = Omit<FinishedRequest, "edge"> & { readonly edge: string };

/** Why a request failed, and who sent it. */
export interface RefusedCall {
  /** The role that the request needs. Readers' requests change nothing. */
  readonly role: Role;
  readonly problem: Problem;
  /** The caller, if the problem doesn't name it. */
  readonly principal?: string;
}

/** Errors caused by the caller's identity rather than the request. */
const AUTH_FAILURES: ReadonlySet<string> = new Set(["UNAUTHENTICATED", "FORBIDDEN"]);
const URL_LENGTH_MAX = 200;

/** The gRPC statuses that are the server's fault, by OpenTelemetry's conventions. */
// biome-ignore format: several to a line
const FAULTS: ReadonlySet<string | number> = new Set([
  "UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS",
]);

/** undefined if the call succeeded or the caller was at fault: the span is then not an error. */
function serverFault({ status, problem }: FinishedRequest): string | undefined {
  const isFault = typeof status === "number" ? status >= 500 : FAULTS.has(status);
  return isFault ? (problem ?? String(status)) : undefined;
}

function spanAttributes({ edge, method, route, status, problem }: FinishedRequest): SpanAttributes {
  const why = problem === undefined ? {} : { "folio.code": problem };
  if (edge === "grpc") return { "folio.status": status, ...why };
  const matched = route === "" ? {} : { "http.route": route };
  const http = { "http.request.method": method, "http.response.status_code": status, ...matched };
  return { "folio.status": status, ...http, ...why };
}

/** Counts and traces every finished REST and gRPC request, and logs it if enabled. */
export class RequestLog {
  readonly #tracing: Tracing | undefined;
  readonly #metrics: Pick<RequestMetrics, "answered"> | undefined;
  readonly #denials: DenialLog;
  readonly #write: ((fields: object) => void) | undefined;

  constructor({ logger, logRequests = false, requestMetrics, tracing }: RequestLogOptions) {
    this.#tracing = tracing;
    this.#metrics = requestMetrics;
    this.#denials = new DenialLog(logger);
    if (logRequests) {
      const always = logger.child({}, { level: "info" });
      this.#write = (fields) => always.info(fields, "answered");
    } else if (logger.isLevelEnabled("debug")) {
      this.#write = (fields) => logger.debug(fields, "answered");
    }
  }

  get isTracing(): boolean {
    return this.#tracing !== undefined;
  }

  /** @param traceparent as the caller sent it */
  begin(name: string, traceparent: string | undefined): CallSpan | undefined {
    return this.#tracing?.begin(name, traceparent);
  }

  /** Logs an unauthorised change, if warnings are enabled. */
  refused({ method }: Pick<FinishedRequest, "method">, describe: () => LoggedCall, refused: RefusedCall): void {
    const { role, problem } = refused;
    const { code, message: detail, principal = refused.principal } = problem;
    if (role === "reader" || !AUTH_FAILURES.has(code)) return;
    const { url, ...call } = describe();
    // Drop the query, which may contain secrets.
    const path = url === undefined ? {} : { url: url.split("?", 1)[0]?.slice(0, URL_LENGTH_MAX) };
    this.#denials.refused({ role, ...call, principal, method, ...path, code, detail });
  }

  /** @param describe is called only if the request is logged or traced */
  answered(call: FinishedRequest, describe: () => LoggedCall, span?: CallSpan): void {
    span?.end({ "folio.request_id": describe().request_id, ...spanAttributes(call) }, serverFault(call));
    this.#metrics?.answered(call);
    this.logOnly(call, describe);
  }

  /** Only logs a request. The plugins' ports have their own metrics, or none. */
  logOnly(call: PortCall, describe: () => LoggedCall): void {
    if (this.#write === undefined) return;
    const { edge, method, route, status, problem, seconds } = call;
    const where = route === "" ? {} : { route };
    const why = problem === undefined ? {} : { code: problem };
    this.#write({ ...describe(), edge, method, ...where, status, ...why, ms: Math.round(seconds * 1e6) / 1e3 });
  }
}

/** Returns a generator of ids for requests that bring none: a random prefix and a counter, which is cheap. */
export function requestIdGenerator(): () => string {
  const prefix = randomBytes(6).toString("hex");
  let count = 0;
  return () => `${prefix}-${(++count).toString(36)}`;
}
