import type { BinaryReader } from "@bufbuild/protobuf/wire";
import type { ServiceDefinition } from "@grpc/grpc-js";
import * as older from "../../../generated/sequential_id/sequential_id.js";
import * as wire from "../../../generated/sequentialid/sequential_id.js";
import type { DrawStreamRpc, Rpc, StreamingRpc } from "../endpoint/rpc.js";
import { decodeRequest, type Layout, type Malformed } from "./strict-decode.js";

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
function withStrictDecoding(rpc: GeneratedRpc, layout?: Layout): GeneratedRpc {
  // The generated function passes its argument on to a decoder that also accepts a reader.
  const decode = (reader: BinaryReader) => rpc.requestDeserialize(reader as unknown as Buffer);
  return {
    ...rpc,
    requestDeserialize: (bytes: Buffer): unknown | Malformed => decodeRequest({ decode }, bytes, layout),
  };
}

/**
 * A request with a list of messages in this field. Their lengths are checked too, so that the decoder can't read a
 * malformed item's bytes as part of the next item.
 */
export function listIn(field: number, list: string, item: Layout = {}): Layout {
  return { [field]: { list, message: item } };
}

/**
 * Applies strict decoding to every RPC of a service.
 * @param layouts required for each RPC whose request has a list
 */
export function guardedService<Name extends string>(
  rpcs: Readonly<Record<Name, GeneratedRpc>>,
  layouts: Partial<Record<NoInfer<Name>, Layout>> = {},
): ServiceDefinition {
  const names = Object.keys(rpcs) as Name[];
  return Object.fromEntries(names.map((name) => [name, withStrictDecoding(rpcs[name], layouts[name])]));
}

/** service sequentialid.SequentialIDService. */
export const sequentialIdDefinition = guardedService(wire.SequentialIDServiceService, {
  streamNext: listIn(1, "draws", { 2: { message: {} } }),
  numberDocuments: listIn(2, "documents"),
  confirmBatch: listIn(1, "numbers"),
  releaseBatch: listIn(1, "numbers"),
  voidBatch: listIn(1, "numbers"),
  importNumbers: { ...listIn(2, "numbers"), 5: { list: "behind" }, 9: { list: "last_numbers" } },
  updateConfig: { 1: { message: { 44: { message: listIn(1, "config.ranges.items") } } } },
});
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
