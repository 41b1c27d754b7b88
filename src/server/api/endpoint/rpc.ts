import type { SequentialIDServiceService } from "../../../generated/sequentialid/sequential_id.js";
import type { Role } from "../auth/roles.js";
import type { ProposeOptions } from "../backend.js";
import type { Caller } from "../schema/caller.js";

/** What an RPC knows about its call besides the request. */
export interface CallContext {
  readonly caller: Caller;
  /** The client's deadline for a proposal; undefined: the node's default. */
  readonly proposeOptions: ProposeOptions | undefined;
  /** Whether the caller has disconnected, so that slow reads stop and queued draws are dropped. */
  readonly isAborted?: (() => boolean) | undefined;
  /** Checks the caller's credentials again (endpoint/still-admitted.ts). @throws Problem */
  readonly confirmAccess?: (() => void) | undefined;
}

/**
 * A unary RPC. `run` gets a well-formed message from an authorized caller. What it throws is converted for the caller
 * by `toProblem` (schema/problem.ts).
 */
export interface Rpc<Request, Response> {
  /** "open": needs no key and isn't rate-limited. */
  readonly access: Role | "open";
  /** The RPC concerns no sequence, or checks the caller's restrictions itself. */
  readonly allowsRestrictedKeys?: true;
  /** With `allowsRestrictedKeys`: tenants may call the RPC too, because it shows each only its own data. */
  readonly allowsTenants?: true;
  /** The sequences that a request names. Default: its `prefix` or `reservation_id`. */
  sequencesIn?(request: Request): readonly unknown[];
  run(request: Request, context: CallContext): Promise<Response>;
}

/** A server-streaming RPC. It runs until it has sent everything or its caller disconnects. */
export interface StreamingRpc<Request, Response> {
  readonly access: Role;
  readonly allowsRestrictedKeys?: true;
  sequencesIn?(request: Request): readonly unknown[];
  /**
   * Iterated only as fast as the caller reads.
   * @param callerKey identifies the caller, for the per-caller limit on open streams
   */
  stream(request: Request, signal: AbortSignal, callerKey?: string): AsyncIterable<Response>;
}

interface GeneratedRpc {
  readonly responseStream: boolean;
  requestDeserialize(bytes: Buffer): unknown;
  responseDeserialize(bytes: Buffer): unknown;
}

/** The handlers of all RPCs of a service. A missing one is a compile error. */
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

/** The unary RPCs of SequentialIDService. */
export type RpcName = NameOf<false, false>;
export type RpcResponse<Name extends RpcName> = Response<Name>;
export type RpcNamed<Name extends RpcName> = Rpc<Request<Name>, Response<Name>>;
export type StreamingRpcName = NameOf<false, true>;
export type StreamingRpcNamed<Name extends StreamingRpcName> = StreamingRpc<Request<Name>, Response<Name>>;

/** StreamNext, which passes each draw to `runEach`. */
export interface DrawStreamRpc {
  readonly access: Role;
  readonly runEach: RpcNamed<"getNext">["run"];
  /** Aborted when clients should move to another node. */
  readonly leaving: AbortSignal;
  /** Aborted when the node stops. */
  readonly closing: AbortSignal;
}
