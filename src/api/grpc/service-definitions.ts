import type { BinaryReader } from "@bufbuild/protobuf/wire";
import type { ServiceDefinition } from "@grpc/grpc-js";
import * as older from "../../generated/sequential_id/sequential_id.js";
import * as wire from "../../generated/sequentialid/sequential_id.js";
import type { DrawStreamRpc, Rpc, StreamingRpc } from "../endpoint/rpc.js";
import { decodeRequest, type Malformed, type NestedMessages } from "./strict-decode.js";

interface GeneratedRpc {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  requestSerialize(request: unknown): Buffer;
  requestDeserialize(bytes: Buffer): unknown;
  responseSerialize(response: unknown): Buffer;
  responseDeserialize(bytes: Buffer): unknown;
}

/** Makes an RPC's decoder strict. A request that doesn't decode reaches the handler as Malformed. */
function withStrictDecoding(rpc: GeneratedRpc, nested?: NestedMessages): GeneratedRpc {
  // The generated function passes its argument on to a decoder that also accepts a reader.
  const decode = (reader: BinaryReader) => rpc.requestDeserialize(reader as unknown as Buffer);
  return {
    ...rpc,
    requestDeserialize: (bytes: Buffer): unknown | Malformed => decodeRequest({ decode }, bytes, nested),
  };
}

/**
 * The nested messages of a StreamNext request, by field number: each draw (1) and its request (2). Their lengths are
 * checked too, so that the decoder can't read a malformed draw's bytes as part of the next draw.
 */
const STREAMED: NestedMessages = new Map([[1, new Map([[2, new Map()]])]]);

/** The same for a list's items, which are in this field. */
const itemsIn = (field: number): NestedMessages => new Map([[field, new Map()]]);

/** Applies strict decoding to every RPC of a service. */
export function guardedService(rpcs: Readonly<Record<string, GeneratedRpc>>): ServiceDefinition {
  return Object.fromEntries(Object.entries(rpcs).map(([name, rpc]) => [name, withStrictDecoding(rpc)]));
}

/** service sequentialid.SequentialIDService. */
export const sequentialIdDefinition: ServiceDefinition = {
  ...guardedService(wire.SequentialIDServiceService),
  streamNext: withStrictDecoding(wire.SequentialIDServiceService.streamNext, STREAMED),
  numberDocuments: withStrictDecoding(wire.SequentialIDServiceService.numberDocuments, itemsIn(2)),
  confirmBatch: withStrictDecoding(wire.SequentialIDServiceService.confirmBatch, itemsIn(1)),
  releaseBatch: withStrictDecoding(wire.SequentialIDServiceService.releaseBatch, itemsIn(1)),
  voidBatch: withStrictDecoding(wire.SequentialIDServiceService.voidBatch, itemsIn(1)),
};
/** service sequential_id.SequentialIDService. */
export const olderDefinition = guardedService(older.SequentialIDServiceService);

/** A plugin's gRPC service, as its .proto file describes it. */
export interface PluginProtocol {
  readonly definition: ServiceDefinition;
  /** The file descriptor in base64, for reflection. */
  readonly fileDescriptor: string;
}

export interface PluginService extends PluginProtocol {
  /** @param closing aborted when the node stops */
  readonly rpcs: (closing: AbortSignal) => Readonly<Record<string, AnyRpc>>;
}

export type AnyRpc = Rpc<unknown, unknown> | StreamingRpc<unknown, unknown> | DrawStreamRpc;
