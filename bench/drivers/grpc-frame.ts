import { randomUUID } from "node:crypto";
import { GetNextRequest } from "../../src/generated/sequentialid/sequential_id.js";
import { clientId, type GrpcCall, type Guard } from "./load.js";

const frameHeaderBytes = 5;

/** Frames a gRPC message for an HTTP/2 body: a compression flag of 0, the length, and the message. */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.alloc(frameHeaderBytes + message.length);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, frameHeaderBytes);
  return frame;
}

/** A placeholder for the document id in an encoded request. It is as long as the UUID that replaces it. */
export const DOCUMENT_PLACEHOLDER = "#".repeat(36);

/** Copies an encoded request and fills in a new document, which costs the generator less than encoding it again. */
export function withNewDocument(template: Buffer): Buffer {
  let at = template.indexOf(DOCUMENT_PLACEHOLDER);
  if (at < 0) return template;
  const request = Buffer.from(template);
  const document = randomUUID();
  for (; at >= 0; at = request.indexOf(DOCUMENT_PLACEHOLDER, at)) request.write(document, at, "latin1");
  return request;
}

export function drawRequest(prefix: string, guard: Guard = "document"): GetNextRequest {
  return GetNextRequest.fromPartial({
    prefix,
    clientId,
    documentRef: guard === "document" ? DOCUMENT_PLACEHOLDER : "",
  });
}

export function getNext(prefix: string, guard?: Guard): GrpcCall {
  const message = GetNextRequest.encode(drawRequest(prefix, guard)).finish();
  return { path: "/sequentialid.SequentialIDService/GetNext", frame: frameOf(message) };
}

/** Spreads the requests in flight over a few connections with many streams each, as gRPC clients do. */
export function spread(inFlight: number): { readonly connections: number; readonly streams: number } {
  const connections = Math.min(4, inFlight);
  return { connections, streams: Math.ceil(inFlight / connections) };
}
