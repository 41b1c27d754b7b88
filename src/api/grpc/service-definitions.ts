import type { BinaryReader } from "@bufbuild/protobuf/wire";
import type { ServiceDefinition } from "@grpc/grpc-js";
import * as older from "../../generated/sequential_id/sequential_id.js";
import * as wire from "../../generated/sequentialid/sequential_id.js";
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

/** The generated definition of an RPC, but for requests that do not decode: those reach the handler as Malformed. */
function guarded(rpc: GeneratedRpc, nested?: NestedMessages): GeneratedRpc {
  // The generated function passes on what it is given, and messages are read from a reader as well.
  const decode = (reader: BinaryReader) => rpc.requestDeserialize(reader as unknown as Buffer);
  return {
    ...rpc,
    requestDeserialize: (bytes: Buffer): unknown | Malformed => decodeRequest({ decode }, bytes, nested),
  };
}

/** Requests that came in one message: what is broken in one must not end up in another. */
const STREAMED: NestedMessages = new Map([[1, new Map([[2, new Map()]])]]);

/** Every RPC that the .proto file has. */
export function guardedService(rpcs: Readonly<Record<string, GeneratedRpc>>): ServiceDefinition {
  return Object.fromEntries(Object.entries(rpcs).map(([name, rpc]) => [name, guarded(rpc)]));
}

/** service sequentialid.SequentialIDService. */
export const sequentialIdDefinition: ServiceDefinition = {
  ...guardedService(wire.SequentialIDServiceService),
  streamNext: guarded(wire.SequentialIDServiceService.streamNext, STREAMED),
};
/** service sequential_id.SequentialIDService. */
export const olderDefinition = guardedService(older.SequentialIDServiceService);

/** A plugin's gRPC service, as its .proto file describes it. */
export interface PluginProtocol {
  readonly definition: ServiceDefinition;
  /** In base64, for reflection. */
  readonly fileDescriptor: string;
}
