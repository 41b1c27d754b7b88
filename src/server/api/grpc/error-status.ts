import { Metadata, type StatusObject, status } from "@grpc/grpc-js";
import { ErrorInfo, RetryInfo, Status } from "../../../generated/folio_client/status_details.js";
import type { StreamedFailure } from "../../../generated/sequentialid/sequential_id.js";
import { formatPositions, rejectedPositions } from "../../../lib/rejected-positions.js";
import type { Problem } from "../schema/problem.js";

/**
 * Error messages are cut to this length, because they may quote the caller's input. They are sent in trailers, which
 * HTTP/2 peers usually limit to 8 KiB.
 */
const DETAIL_LENGTH_MAX = 1000;
/** What a message and a list's rejected positions may take of those 8 KiB. The rest is for the other trailers. */
const TRAILER_BYTES_MAX = 7000;

/** Converts a problem to a gRPC status. Its trailer is a google.rpc.Status with an ErrorInfo and, if waiting helps, a RetryInfo. */
export function toGrpcStatus(problem: Problem, requestId: string): StatusObject {
  const { status: code, message: whole, field, cause, retryAfterSeconds } = toStreamedFailure(problem);
  const rejected = formatPositions(rejectedPositions(problem.errors));
  const message = fitBeside(whole, rejected);
  const entries = Object.entries({ field, cause, rejected, request_id: requestId }).filter(([, value]) => value !== "");
  const info = { reason: problem.code, domain: "folio", metadata: Object.fromEntries(entries) };
  const details = [{ typeUrl: "type.googleapis.com/google.rpc.ErrorInfo", value: ErrorInfo.encode(info).finish() }];
  if (retryAfterSeconds > 0) {
    const value = RetryInfo.encode({ retryDelay: { seconds: retryAfterSeconds, nanos: 0 } }).finish();
    details.push({ typeUrl: "type.googleapis.com/google.rpc.RetryInfo", value });
  }
  const metadata = new Metadata();
  metadata.set("grpc-status-details-bin", Buffer.from(Status.encode({ code, message, details }).finish()));
  return { code, details: message, metadata };
}

/**
 * Shortens a message until it fits beside the positions, which take up to 2600 bytes and must arrive complete. The
 * message is sent twice: percent-encoded, and with the positions in base64.
 */
function fitBeside(message: string, positions: string): string {
  const bytes = encodeURI(message).length + ((Buffer.byteLength(message) + positions.length) * 4) / 3;
  if (bytes <= TRAILER_BYTES_MAX || message === "") return message;
  return fitBeside(wellFormed(message.slice(0, Math.floor(message.length * 0.9))), positions);
}

/** Converts a problem to the failure of one draw on a stream. */
export function toStreamedFailure(problem: Problem): StreamedFailure {
  return {
    status: status[problem.grpcStatus],
    code: problem.code,
    message: wellFormed(problem.message.slice(0, DETAIL_LENGTH_MAX)),
    field: wellFormed(problem.errors[0]?.field ?? ""),
    retryAfterSeconds: problem.retryAfterSeconds ?? 0,
    cause: problem.kind ?? "",
  };
}

/** Replaces lone surrogates, because grpc-js encodes the message with encodeURI, which throws on them. */
function wellFormed(text: string): string {
  return text.replace(/\p{Surrogate}/gu, "\ufffd");
}
