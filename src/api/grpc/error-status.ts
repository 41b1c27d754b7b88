import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { Metadata, type StatusObject, status } from "@grpc/grpc-js";
import type { StreamedFailure } from "../../generated/sequentialid/sequential_id.js";
import type { Problem } from "../schema/problem.js";

/** Trailers must stay well below what HTTP/2 peers accept (8 KiB is usual); details may quote the caller. */
const DETAIL_LENGTH_MAX = 1000;

/** Converts a problem to a gRPC status. Its trailer is a google.rpc.Status with an ErrorInfo and, if waiting helps, a RetryInfo. */
export function toGrpcStatus(problem: Problem, requestId: string): StatusObject {
  const { status: code, message, field, retryAfterSeconds } = toStreamedFailure(problem);
  const entries = Object.entries({ field, request_id: requestId }).filter(([, value]) => value !== "");
  const errorInfo = encode(
    problem.code,
    "folio",
    entries.map((entry) => encode(...entry)),
  );
  const details = [encode("type.googleapis.com/google.rpc.ErrorInfo", errorInfo)];
  // RetryInfo { Duration retry_delay = 1 }, Duration { int64 seconds = 1 }.
  if (retryAfterSeconds > 0)
    details.push(encode("type.googleapis.com/google.rpc.RetryInfo", encode(encode(retryAfterSeconds))));
  const metadata = new Metadata();
  metadata.set("grpc-status-details-bin", Buffer.from(encode(code, message, details)));
  return { code, details: message, metadata };
}

/** Encodes a protobuf message whose fields are numbered from 1, in order. An array is a repeated field. */
function encode(...fields: readonly (number | string | Uint8Array | readonly Uint8Array[])[]): Uint8Array {
  const writer = new BinaryWriter();
  for (const [index, field] of fields.entries()) {
    for (const value of [field].flat()) {
      if (typeof value === "number") writer.tag(index + 1, WireType.Varint).int64(value);
      else
        writer.tag(index + 1, WireType.LengthDelimited).bytes(typeof value === "string" ? Buffer.from(value) : value);
    }
  }
  return writer.finish();
}

/** Converts a problem to the failure of one draw on a stream. */
export function toStreamedFailure(problem: Problem): StreamedFailure {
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
