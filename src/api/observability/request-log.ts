import type { Logger } from "pino";
import type { Role } from "../auth/roles.js";
import type { Problem } from "../schema/problem.js";
import { RefusalLog } from "./denial-log.js";
import type { AnsweredCall, RequestMetrics } from "./request-metrics.js";
import type { CallSpan, SpanAttributes, Tracing } from "./spans.js";

export interface RequestLogOptions {
  readonly logger: Logger;
  /** A line for every call, whatever the log's level. */
  readonly logRequests?: boolean;
  /** Absent: calls are not counted. */
  readonly requestMetrics?: Pick<RequestMetrics, "answered"> | undefined;
  /** Absent: calls leave no trace. */
  readonly tracing?: Tracing | undefined;
}

/** What of a call goes into its line. */
export interface LoggedCall {
  readonly request_id: string;
  readonly caller: string;
  /** The URL as it was called; undefined for RPCs. */
  readonly url?: string;
}

/** A call that was answered at any port; `edge` is the port's name. */
export type PortCall = Omit<AnsweredCall, "edge"> & { readonly edge: string };

/** Why a call was refused, and to whom. */
export interface RefusedCall {
  /** What its caller needs to be; readers change nothing. */
  readonly role: Role;
  readonly problem: Problem;
  /** Who called, where that is known and the problem does not say. */
  readonly principal?: string;
}

/** Refusals caused by the caller's identity rather than the request. */
const OF_CALLERS: ReadonlySet<string> = new Set(["UNAUTHENTICATED", "FORBIDDEN"]);
const URL_LENGTH_MAX = 200;

/** What gRPC answers when the server is to blame, as OpenTelemetry's conventions have it. */
const FAULTS: ReadonlySet<string | number> = new Set([
  ...["UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS"],
]);

/** undefined if the call succeeded or the caller was at fault: the span is then not an error. */
function faultOf({ status, problem }: AnsweredCall): string | undefined {
  const isFault = typeof status === "number" ? status >= 500 : FAULTS.has(status);
  return isFault ? (problem ?? String(status)) : undefined;
}

function attributesOf({ edge, method, route, status, problem }: AnsweredCall): SpanAttributes {
  const why = problem === undefined ? {} : { "folio.code": problem };
  if (edge === "grpc") return { "folio.status": status, ...why };
  const matched = route === "" ? {} : { "http.route": route };
  const http = { "http.request.method": method, "http.response.status_code": status, ...matched };
  return { "folio.status": status, ...http, ...why };
}

/** Every call that was answered, on both edges: counted, and written down where that is asked for. */
export class RequestLog {
  readonly #tracing: Tracing | undefined;
  readonly #metrics: Pick<RequestMetrics, "answered"> | undefined;
  readonly #refusals: RefusalLog;
  readonly #write: ((fields: object) => void) | undefined;

  constructor({ logger, logRequests = false, requestMetrics, tracing }: RequestLogOptions) {
    this.#tracing = tracing;
    this.#metrics = requestMetrics;
    this.#refusals = new RefusalLog(logger);
    if (logRequests) {
      const always = logger.child({}, { level: "info" });
      this.#write = (fields) => always.info(fields, "answered");
    } else if (logger.isLevelEnabled("debug")) {
      this.#write = (fields) => logger.debug(fields, "answered");
    }
  }

  /** @param traceparent as the caller sent it */
  begin(name: string, traceparent: string | undefined): CallSpan | undefined {
    return this.#tracing?.begin(name, traceparent);
  }

  /** Logs an unauthorised change, if warnings are enabled. */
  refused({ method }: Pick<AnsweredCall, "method">, describe: () => LoggedCall, refused: RefusedCall): void {
    const { role, problem } = refused;
    const { code, message: detail, principal = refused.principal } = problem;
    if (role === "reader" || !OF_CALLERS.has(code)) return;
    const { url, ...call } = describe();
    // Drop the query, which may contain secrets.
    const path = url === undefined ? {} : { url: url.split("?", 1)[0]?.slice(0, URL_LENGTH_MAX) };
    this.#refusals.refused({ role, ...call, principal, method, ...path, code, detail });
  }

  /** @param describe is called only if a line is written */
  answered(call: AnsweredCall, describe: () => LoggedCall, span?: CallSpan): void {
    span?.end({ "folio.request_id": describe().request_id, ...attributesOf(call) }, faultOf(call));
    this.#metrics?.answered(call);
    this.answeredAtPort(call, describe);
  }

  /** Only writes: the ports for callers of older systems have metrics of their own, or none. */
  answeredAtPort(call: PortCall, describe: () => LoggedCall): void {
    if (this.#write === undefined) return;
    const { edge, method, route, status, problem, seconds } = call;
    const where = route === "" ? {} : { route };
    const why = problem === undefined ? {} : { code: problem };
    this.#write({ ...describe(), edge, method, ...where, status, ...why, ms: Math.round(seconds * 1e6) / 1e3 });
  }
}
