import type { SequentialIDServiceService } from "../../generated/sequentialid/sequential_id.js";
import type { Role } from "../auth/roles.js";
import type { ProposeOptions } from "../backend.js";
import type { Caller } from "../schema/caller.js";

/** What a handler knows of its call beside the request. */
export interface CallContext {
  readonly caller: Caller;
  /** The client's deadline for a proposal; the node's own if it gave none. */
  readonly proposeOptions: ProposeOptions | undefined;
  /** For reads that take a while; absent: on a stream of draws, which has none. */
  readonly isAborted?: (() => boolean) | undefined;
}

/**
 * What one RPC does with a request that is a message of the right type and whose caller may make it.
 * It throws or rejects with what `problemOf` understands.
 */
export interface Rpc<Request, Response> {
  /** "open": needs no key and spends no budget. */
  readonly access: Role | "open";
  /** It is about no sequence, or judges by itself which ones its caller may name. */
  readonly allowsRestrictedKeys?: true;
  /** Which sequences a request names; absent: that of `prefix` or `reservation_id`. */
  sequencesIn?(request: Request): readonly unknown[];
  run(request: Request, context: CallContext): Promise<Response>;
}

/** One that answers as often as there is something to say, until its caller has gone. */
export interface StreamingRpc<Request, Response> {
  readonly access: Role;
  /** These two: as for others. */
  readonly allowsRestrictedKeys?: true;
  sequencesIn?(request: Request): readonly unknown[];
  /** Nothing is read ahead of the caller. */
  stream(request: Request, signal: AbortSignal): AsyncIterable<Response>;
}

interface GeneratedRpc {
  readonly responseStream: boolean;
  requestDeserialize(bytes: Buffer): unknown;
  responseDeserialize(bytes: Buffer): unknown;
}

/** All RPCs that a .proto file declares for a service: one without a handler does not compile. */
export type RpcsOf<Service extends Readonly<Record<keyof Service, GeneratedRpc>>> = {
  readonly [Name in keyof Service]: Service[Name]["responseStream"] extends true
    ? StreamingRpc<ReturnType<Service[Name]["requestDeserialize"]>, ReturnType<Service[Name]["responseDeserialize"]>>
    : Rpc<ReturnType<Service[Name]["requestDeserialize"]>, ReturnType<Service[Name]["responseDeserialize"]>>;
};

type Generated = typeof SequentialIDServiceService;
type NameOf<RequestStreams extends boolean, ResponseStreams extends boolean> = {
  [Name in keyof Generated]: Generated[Name]["requestStream"] extends RequestStreams
    ? Generated[Name]["responseStream"] extends ResponseStreams
      ? Name
      : never
    : never;
}[keyof Generated];
type Request<Name extends keyof Generated> = ReturnType<Generated[Name]["requestDeserialize"]>;
type Response<Name extends keyof Generated> = ReturnType<Generated[Name]["responseDeserialize"]>;

/** As the .proto file declares them. */
export type RpcName = NameOf<false, false>;
export type RpcResponse<Name extends RpcName> = Response<Name>;
export type RpcNamed<Name extends RpcName> = Rpc<Request<Name>, Response<Name>>;
export type StreamingRpcName = NameOf<false, true>;
export type StreamingRpcNamed<Name extends StreamingRpcName> = StreamingRpc<Request<Name>, Response<Name>>;

/** StreamNext: what it does with each draw. */
export interface DrawStreamRpc {
  readonly access: Role;
  readonly runEach: RpcNamed<"getNext">["run"];
  /** Aborted when callers are sent elsewhere. */
  readonly leaving: AbortSignal;
  /** Aborted when the node ends. */
  readonly closing: AbortSignal;
}
