import {
  type handleUnaryCall,
  Metadata,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type StatusObject,
  type sendUnaryData,
} from "@grpc/grpc-js";
import type { Logger } from "pino";
import { InvariantViolation } from "../../../lib/assert.js";
import type { Authorisation } from "../auth/api-keys.js";
import type { Bearer } from "../auth/jwt.js";
import type { Role } from "../auth/roles.js";
import type { Rpc } from "../endpoint/rpc.js";
import { RequestLog, type RequestLogOptions, requestIdGenerator } from "../observability/request-log.js";
import type { CallSpan } from "../observability/spans.js";
import { type Caller, toCaller } from "../schema/caller.js";
import { REQUEST_ID, REQUEST_ID_EXPECTED } from "../schema/fields.js";
import { invalidField, Problem, toProblem } from "../schema/problem.js";
import {
  type AccessControl,
  admitAs,
  authoriseCall,
  clientAddress,
  confirmCall,
  metadataText,
  readDeadline,
  requireInScope,
  verifyBearer,
} from "./call-context.js";
import { toGrpcStatus } from "./error-status.js";
import { Malformed } from "./strict-decode.js";

export interface ServerContext extends AccessControl {
  readonly logger: Logger;
  readonly requestLog: RequestLog;
  readonly newRequestId: () => string;
  /** The connection limit of the port, if it has one. */
  readonly connectionsMax?: number;
  /** Ends the process after an invariant was violated during a call. */
  readonly crash: (violation: InvariantViolation) => void;
}

export type GrpcHandlerOptions = Omit<ServerContext, "newRequestId" | "requestLog"> & RequestLogOptions;

export function createServerContext(options: GrpcHandlerOptions): ServerContext {
  return { ...options, newRequestId: requestIdGenerator(), requestLog: new RequestLog(options) };
}

const NO_CALLER: Omit<Caller, "requestId"> = { principal: "" };

type AnyCall =
  ServerUnaryCall<unknown, unknown> | ServerWritableStream<unknown, unknown> | ServerDuplexStream<unknown, unknown>;

/**
 * Wraps an RPC as a grpc-js handler, which calls back exactly once.
 * @param name the RPC's name in the generated code
 */
export function unary<Request, Response>(
  name: string,
  rpc: Rpc<Request, Response>,
  server: ServerContext,
): handleUnaryCall<Request | Malformed, Response> {
  const rpcName = displayName(name);
  const role = rpc.access === "open" ? "reader" : rpc.access;
  const handle = (
    call: ServerUnaryCall<Request | Malformed, Response>,
    respond: sendUnaryData<Response>,
    bearer?: Bearer,
  ) => {
    const record = startCall(rpcName, role, call, server);
    const authorise = () => (rpc.access === "open" ? undefined : authoriseCall(call, server, role, bearer));
    const run = (authorisation: Authorisation | undefined) => {
      const admitted = authorisation === undefined ? NO_CALLER : admitAs(authorisation, call, server);
      const caller = requestCaller(admitted, record);
      const confirmAccess = rpc.access === "open" ? undefined : () => confirmCall(call, server, role, caller, bearer);
      const context = { caller, proposeOptions: readDeadline(call), isAborted: () => call.cancelled, confirmAccess };
      const request = wellFormed(call.request);
      requireInScope(caller, request, rpc);
      const running = rpc.run(request, context);
      (rpc.access === "reader" ? running.finally(confirmAccess) : running).then(
        (response) => {
          respond(null, response);
          recordCall(record);
        },
        (error: unknown) => fail(respond, error, record),
      );
    };
    try {
      assignRequestId(record);
      const authorisation = authorise();
      if (authorisation === undefined || !server.access.needsCurrentKeys(authorisation, role)) run(authorisation);
      else {
        server.access
          .catchUp(readDeadline(call)?.deadlineMs)
          .then(() => run(authorise()))
          .catch((error: unknown) => fail(respond, error, record));
      }
    } catch (error) {
      fail(respond, error, record);
    }
  };
  return (call, respond) => {
    const bearer = verifyBearer(call, server);
    if (bearer === undefined) handle(call, respond);
    else void bearer.then((verified) => handle(call, respond, verified));
  };
}

/** The RPC's name in the .proto file. */
export function displayName(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}

/** Starts timing and tracing a call. */
export function startCall(rpc: string, role: Role, call: AnyCall, server: ServerContext, requestId = ""): CallRecord {
  const span = server.requestLog.isTracing
    ? server.requestLog.begin(rpc, metadataText(call.metadata, "traceparent"))
    : undefined;
  return { rpc, role, requestId, server, call, startedMs: performance.now(), span };
}

/**
 * Takes the client's x-request-id, or generates one. A generated id isn't sent back in the initial metadata, because
 * sending that slows every call.
 * @throws Problem VALIDATION_ERROR, after generating an id for the error
 */
export function assignRequestId(record: CallRecord): void {
  const [sent] = record.call.metadata.get("x-request-id");
  if (typeof sent !== "string" || !REQUEST_ID.test(sent)) {
    record.requestId = record.server.newRequestId();
    if (sent === undefined) return;
    throw invalidField("x-request-id", REQUEST_ID_EXPECTED);
  }
  record.requestId = sent;
  const initial = new Metadata();
  initial.set("x-request-id", sent);
  record.call.sendMetadata(initial);
}

export function requestCaller(admitted: Omit<Caller, "requestId">, { requestId, span }: CallRecord): Caller {
  return toCaller(admitted, requestId, span?.traceparent);
}

/** Returns a decoded request. @throws Problem VALIDATION_ERROR if the decoder returned Malformed instead */
export function wellFormed<Request>(request: Request | Malformed): Request {
  if (!(request instanceof Malformed)) return request;
  throw new Problem("VALIDATION_ERROR", `the request message could not be decoded: ${request.reason}`);
}

/** What is remembered about a call in progress, to log, count and trace it when it ends. */
export interface CallRecord {
  readonly rpc: string;
  requestId: string;
  readonly server: ServerContext;
  readonly call: AnyCall;
  readonly startedMs: number;
  readonly span: CallSpan | undefined;
  /** The role that the call needs. */
  readonly role: Role;
}

/** Records a finished call in the metrics and the log. */
export function recordCall(
  { rpc, requestId, server, call, startedMs, span, role }: CallRecord,
  problem?: Problem,
): void {
  const seconds = (performance.now() - startedMs) / 1000;
  const status = problem === undefined ? "OK" : problem.grpcStatus;
  const describe = () => ({ request_id: requestId, caller: clientAddress(call, server.proxies) });
  const { requestLog } = server;
  requestLog.answered(
    { edge: "grpc", method: rpc, route: "", status, problem: problem?.code, seconds },
    describe,
    span,
  );
  if (problem !== undefined) requestLog.refused({ method: rpc }, describe, { role, problem });
}

/** Sends an error to the caller, and records it. */
export function fail(respond: (status: StatusObject) => void, error: unknown, record: CallRecord): void {
  const problem = problemFor(error, record);
  respond(toGrpcStatus(problem, record.requestId));
  recordCall(record, problem);
  if (error instanceof InvariantViolation) record.server.crash(error);
}

/** Turns an error into the caller's problem, and logs it if needed. */
export function problemFor(error: unknown, { server, rpc, requestId, call }: CallRecord): Problem {
  const problem = toProblem(error);
  const context = { rpc, request_id: requestId, caller: clientAddress(call, server.proxies), code: problem.code };
  // A cancelled call isn't this node's fault.
  if (problem.code === "INTERNAL_ERROR" && !call.cancelled) {
    server.logger.error({ ...context, err: error }, "request failed");
  } else {
    server.logger.debug({ ...context, detail: problem.message }, "request rejected");
  }
  return problem;
}
