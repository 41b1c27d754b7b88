import { Metadata, type StatusObject, status } from "@grpc/grpc-js";
import type { StreamedFailure } from "../../generated/sequentialid/sequential_id.js";
import type { Problem } from "../schema/problem.js";
import { encodeRpcStatus } from "./rpc-status.js";

/** Trailers must stay well below what HTTP/2 peers accept (8 KiB is usual); details may quote the caller. */
const DETAIL_LENGTH_MAX = 1000;

/** Converts a problem to a gRPC status, with ErrorInfo in `grpc-status-details-bin`. */
export function statusOfProblem(problem: Problem, requestId: string): StatusObject {
  const { status: code, message: details, field } = failureOf(problem);
  const metadata = new Metadata();
  metadata.set(
    "grpc-status-details-bin",
    encodeRpcStatus({
      code,
      message: details,
      reason: problem.code,
      metadata: {
        ...(field === "" ? {} : { field }),
        ...(requestId === "" ? {} : { request_id: requestId }),
      },
      retryAfterSeconds: problem.retryAfterSeconds,
    }),
  );
  return { code, details, metadata };
}

/** Converts a problem to the failure of one draw on a stream. */
export function failureOf(problem: Problem): StreamedFailure {
  return {
    status: status[problem.grpcStatus],
    code: problem.code,
    message: wellFormed(problem.message.slice(0, DETAIL_LENGTH_MAX)),
    field: wellFormed(problem.errors[0]?.field ?? ""),
    retryAfterSeconds: problem.retryAfterSeconds ?? 0,
  };
}

/** grpc-js encodes the message with encodeURI, which throws on lone surrogates. */
function wellFormed(text: string): string {
  return text.replace(/\p{Surrogate}/gu, "\ufffd");
}
