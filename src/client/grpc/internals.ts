import type { ClientUnaryCall } from "@grpc/grpc-js";

// What the client needs from grpc-js that it has no API for. Both functions return false if this version of grpc-js is
// built differently.

/** A unary call or a stream. */
export type GrpcCall = Pick<ClientUnaryCall, "call">;

function subchannelCallOf({ call }: GrpcCall) {
  return Object(call).call?.child?.underlyingCalls?.at(-1)?.call?.child;
}

/** Lets the process exit while a call is open, by removing it from those that make its transport ref the socket. */
export function unrefCall(call: GrpcCall): boolean {
  const subchannelCall = subchannelCallOf(call);
  if (typeof subchannelCall?.transport?.removeActiveCall !== "function") return false;
  subchannelCall.transport.removeActiveCall(subchannelCall);
  return true;
}

/** Whether a call ended by itself, and not because its whole connection failed. */
export function endedAlone(call: GrpcCall): boolean {
  return subchannelCallOf(call)?.internalError === null;
}
