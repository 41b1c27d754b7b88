import type { handleServerStreamingCall, ServerWritableStream, StatusObject } from "@grpc/grpc-js";
import type { StreamingRpc } from "../endpoint/rpc.js";
import { Problem } from "../schema/problem.js";
import { admit, authorisationOf, bearerOf, requireAdmitted, requireOwn, textOf } from "./call-context.js";
import type { Malformed } from "./strict-decode.js";
import { answered, fail, nameCall, shownName, type UnaryEdge, wellFormed } from "./unary.js";

/** A client that reads nothing for this long is disconnected. */
const STALLED_MS = 60_000;

/**
 * A streaming RPC as grpc-js wants it. What comes next is read when the caller has room for it.
 * @param name as the generated code has it
 */
export function streaming<Request, Response>(
  name: string,
  rpc: StreamingRpc<Request, Response>,
  edge: UnaryEdge,
): handleServerStreamingCall<Request | Malformed, Response> {
  const answer = async (call: ServerWritableStream<Request | Malformed, Response>): Promise<void> => {
    const span = edge.requestLog.begin(shownName(name), textOf(call.metadata, "traceparent"));
    const record = { rpc: shownName(name), edge, call, startedMs: performance.now(), span };
    let requestId = "";
    const reading = new AbortController();
    call.once("cancelled", () => reading.abort());
    try {
      requestId = nameCall(call, edge.requestIds);
      const caller = admit(call, edge, rpc.access, await bearerOf(call, edge));
      const request = wellFormed(call.request);
      requireOwn(caller, request, rpc);
      for await (const response of rpc.stream(request, reading.signal)) {
        // It may outlive the key or the token that it began with.
        const authorisation = authorisationOf(call, edge, rpc.access, await bearerOf(call, edge));
        requireOwn(requireAdmitted(authorisation), request, rpc);
        await sent(call, response, reading.signal);
      }
      call.end();
      answered({ ...record, requestId });
    } catch (error) {
      if (reading.signal.aborted) return;
      requestId ||= edge.requestIds.made();
      const sendStatus = (status: StatusObject) => call.emit("error", status);
      fail(sendStatus, error, { ...record, requestId });
    }
  };
  return (call) => {
    void answer(call);
  };
}

/**
 * Settles when the response has left: until then it takes memory, and so would each one behind it.
 * @throws Problem when the caller takes too long, and the signal's reason when it has gone
 */
function sent<Response>(
  call: ServerWritableStream<unknown, Response>,
  response: Response,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    // grpc-js tells nothing of what is written to a caller that left before.
    signal.throwIfAborted();
    const settle = (end: () => void) => {
      clearTimeout(stalled);
      signal.removeEventListener("abort", gone);
      end();
    };
    const gone = () => settle(() => reject(signal.reason));
    const tooLong = () =>
      reject(new Problem("NOT_EXECUTED", `the caller took nothing for ${STALLED_MS / 1000} seconds`));
    const stalled = setTimeout(() => settle(tooLong), STALLED_MS);
    signal.addEventListener("abort", gone);
    call.write(response, () => settle(resolve));
  });
}
