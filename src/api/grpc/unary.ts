import {
  type handleUnaryCall,
  Metadata,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type StatusObject,
} from "@grpc/grpc-js";
import type { Logger } from "pino";
import { InvariantViolation } from "../../lib/assert.js";
import type { Bearer } from "../auth/jwt.js";
import type { Role } from "../auth/roles.js";
import type { Rpc } from "../endpoint/rpc.js";
import type { RequestLog } from "../observability/request-log.js";
import type { CallSpan } from "../observability/spans.js";
import type { Caller } from "../schema/caller.js";
import { Problem, problemOf } from "../schema/problem.js";
import { addressOf, admit, bearerOf, type Gate, proposeOptionsOf, requireOwn, textOf } from "./call-context.js";
import { statusOfProblem } from "./error-status.js";
import type { RequestIds } from "./request-id.js";
import { Malformed } from "./strict-decode.js";

export interface UnaryEdge extends Gate {
  readonly logger: Logger;
  readonly requestLog: RequestLog;
  readonly requestIds: RequestIds;
  /** Ends the process after an invariant was violated during a call. */
  readonly crash: (violation: InvariantViolation) => void;
}

const NO_CALLER: Omit<Caller, "requestId"> = { principal: "" };

type AnyCall =
  | ServerUnaryCall<unknown, unknown>
  | ServerWritableStream<unknown, unknown>
  | ServerDuplexStream<unknown, unknown>;

/**
 * Wraps an RPC as a grpc-js handler, which calls back exactly once.
 * @param name the RPC's name in the generated code
 */
export function unary<Request, Response>(
  name: string,
  rpc: Rpc<Request, Response>,
  edge: UnaryEdge,
): handleUnaryCall<Request | Malformed, Response> {
  const rpcName = shownName(name);
  const handle = (
    ...[call, answer, bearer]: [...Parameters<handleUnaryCall<Request | Malformed, Response>>, Bearer?]
  ) => {
    const startedMs = performance.now();
    const span = edge.requestLog.begin(rpcName, textOf(call.metadata, "traceparent"));
    const role = rpc.access === "open" ? "reader" : rpc.access;
    const record: CallRecord = { rpc: rpcName, requestId: "", edge, call, startedMs, span, role };
    let requestId = "";
    try {
      requestId = nameCall(call, edge.requestIds);
      const known = rpc.access === "open" ? NO_CALLER : admit(call, edge, rpc.access, bearer);
      const { principal, earlierPrincipals, isAdministrator = false, keyId, isRestricted, readablePrefixes } = known;
      const traceparent = record.span?.traceparent;
      const held = { isRestricted, readablePrefixes };
      const caller = { principal, earlierPrincipals, requestId, isAdministrator, keyId, ...held, traceparent };
      const context = { caller, proposeOptions: proposeOptionsOf(call), isAborted: () => call.cancelled };
      const request = wellFormed(call.request);
      requireOwn(known, request, rpc);
      rpc.run(request, context).then(
        (response) => {
          answer(null, response);
          answered({ ...record, requestId });
        },
        (error: unknown) => fail(answer, error, { ...record, requestId }),
      );
    } catch (error) {
      // The client's request id was invalid.
      requestId ||= edge.requestIds.made();
      fail(answer, error, { ...record, requestId });
    }
  };
  return (call, answer) => {
    const bearer = bearerOf(call, edge);
    if (bearer === undefined) handle(call, answer);
    else void bearer.then((known) => handle(call, answer, known));
  };
}

/** The RPC's name in the .proto file. */
export function shownName(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}

/**
 * Returns the call's request id. Only an id from the client is echoed, because sending initial metadata is expensive.
 */
export function nameCall(call: AnyCall, requestIds: RequestIds): string {
  const given = requestIds.given(call.metadata);
  if (given === undefined) return requestIds.made();
  const initial = new Metadata();
  initial.set("x-request-id", given);
  call.sendMetadata(initial);
  return given;
}

export function wellFormed<Request>(request: Request | Malformed): Request {
  if (!(request instanceof Malformed)) return request;
  throw new Problem("VALIDATION_ERROR", `the bytes are no message of the expected type: ${request.reason}`);
}

export interface CallRecord {
  readonly rpc: string;
  readonly requestId: string;
  readonly edge: UnaryEdge;
  readonly call: AnyCall;
  readonly startedMs: number;
  readonly span: CallSpan | undefined;
  /** The role that the call needs. Default: reader. */
  readonly role?: Role;
}

/** Records a finished call in the metrics and the log. */
export function answered(
  { rpc, requestId, edge, call, startedMs, span, role = "reader" }: CallRecord,
  problem?: Problem,
): void {
  const seconds = (performance.now() - startedMs) / 1000;
  const status = problem === undefined ? "OK" : problem.grpcStatus;
  const described = () => ({ request_id: requestId, caller: addressOf(call, edge.proxies) });
  const { requestLog } = edge;
  requestLog.answered(
    { edge: "grpc", method: rpc, route: "", status, problem: problem?.code, seconds },
    described,
    span,
  );
  if (problem !== undefined) requestLog.refused({ method: rpc }, described, { role, problem });
}

/** Sends an error to the caller, and records it. */
export function fail(answer: (status: StatusObject) => void, error: unknown, failed: CallRecord): void {
  const problem = problemFor(error, failed);
  answer(statusOfProblem(problem, failed.requestId));
  answered(failed, problem);
  if (error instanceof InvariantViolation) failed.edge.crash(error);
}

/** Turns an error into the caller's problem, and logs it if needed. */
export function problemFor(error: unknown, { edge, rpc, requestId, call }: CallRecord): Problem {
  const problem = problemOf(error);
  const context = { rpc, request_id: requestId, caller: addressOf(call, edge.proxies), code: problem.code };
  // A cancelled call isn't this node's fault.
  if (problem.code === "INTERNAL_ERROR" && !call.cancelled) {
    edge.logger.error({ ...context, err: error }, "request failed");
  } else {
    edge.logger.debug({ ...context, detail: problem.message }, "request refused");
  }
  return problem;
}
