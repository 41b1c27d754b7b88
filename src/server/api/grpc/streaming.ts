import type { handleServerStreamingCall, ServerWritableStream, StatusObject } from "@grpc/grpc-js";
import { callerKey } from "../auth/caller-key.js";
import type { StreamingRpc } from "../endpoint/rpc.js";
import { Problem } from "../schema/problem.js";
import { admit, authoriseCall, confirmCall, requireAdmitted, requireInScope, verifyBearer } from "./call-context.js";
import type { Malformed } from "./strict-decode.js";
import { assignRequestId, displayName, fail, recordCall, type ServerContext, startCall, wellFormed } from "./unary.js";

/** A client that reads nothing for this long is disconnected. */
export const STALLED_MS = 60_000;

/**
 * Wraps a server-streaming RPC as a grpc-js handler. The next response is produced only when the previous one has been
 * sent.
 * @param name the RPC's name in the generated code
 */
export function streaming<Request, Response>(
  name: string,
  rpc: StreamingRpc<Request, Response>,
  server: ServerContext,
): handleServerStreamingCall<Request | Malformed, Response> {
  const serve = async (call: ServerWritableStream<Request | Malformed, Response>): Promise<void> => {
    const record = startCall(displayName(name), rpc.access, call, server);
    const cancellation = new AbortController();
    call.once("cancelled", () => cancellation.abort());
    try {
      assignRequestId(record);
      const bearer = await verifyBearer(call, server);
      const caller = admit(call, server, rpc.access, bearer);
      const request = wellFormed(call.request);
      requireInScope(caller, request, rpc);
      try {
        for await (const response of rpc.stream(request, cancellation.signal, callerKey(caller))) {
          // A stream may outlive the key or token that it started with.
          const authorisation = authoriseCall(call, server, rpc.access, await verifyBearer(call, server));
          requireInScope(requireAdmitted(authorisation), request, rpc);
          await send(call, response, cancellation.signal);
        }
      } catch (error) {
        // An error, such as an unknown sequence, tells what the state holds too.
        confirmCall(call, server, rpc.access, caller, bearer);
        throw error;
      }
      call.end();
      recordCall(record);
    } catch (error) {
      if (cancellation.signal.aborted) return;
      const sendStatus = (status: StatusObject) => call.emit("error", status);
      fail(sendStatus, error, record);
    }
  };
  return (call) => {
    void serve(call);
  };
}

/**
 * Writes a response and waits until it has been sent, so that responses don't pile up in memory.
 * @throws Problem if the caller stalls, or the signal's reason if it disconnects
 */
function send<Response>(
  call: ServerWritableStream<unknown, Response>,
  response: Response,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    // grpc-js never calls back for a write to a caller that has already left.
    signal.throwIfAborted();
    const settle = (end: () => void) => {
      clearTimeout(stalled);
      signal.removeEventListener("abort", onCancel);
      end();
    };
    const onCancel = () => settle(() => reject(signal.reason));
    const tooLong = () =>
      reject(new Problem("NOT_EXECUTED", `the client read nothing for ${STALLED_MS / 1000} seconds`));
    const stalled = setTimeout(() => settle(tooLong), STALLED_MS);
    signal.addEventListener("abort", onCancel);
    call.write(response, () => settle(resolve));
  });
}
