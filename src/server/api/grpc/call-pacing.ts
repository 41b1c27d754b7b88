import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { setImmediate } from "node:timers";
import { shortenTimeout } from "./timeout-header.js";

/** Callers that keep to the recommended 256 calls in flight never wait. A lower limit costs CPU time on a healthy node. */
export const CALLS_PER_TURN = 256;

interface WaitingCall {
  readonly headers: IncomingHttpHeaders;
  readonly arrivedAt: number;
}

/**
 * Lets the event loop turn after every CALLS_PER_TURN calls. Node.js reads all connections in one turn, so a leader
 * would otherwise start thousands of calls between two heartbeats, and its followers would replace it.
 * Calls start in the order of their arrival, and none is rejected here.
 * @param server must already have grpc-js's listener
 */
export function paceCalls(server: Http2Server): void {
  const listeners = server.listeners("stream");
  /** Oldest first. It only has open streams, so the limits on connections and their streams also bound it. */
  const waiting = new Map<ServerHttp2Stream, WaitingCall>();
  let allowance = CALLS_PER_TURN;

  function start(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    if (allowance === CALLS_PER_TURN) setImmediate(startWaiting);
    allowance -= 1;
    for (const listener of listeners) listener.call(server, stream, headers);
  }

  function startWaiting(): void {
    allowance = CALLS_PER_TURN;
    for (const [stream, { headers, arrivedAt }] of waiting) {
      if (allowance === 0) return;
      waiting.delete(stream);
      if (stream.closed || stream.destroyed) continue;
      shortenTimeout(headers, performance.now() - arrivedAt);
      start(stream, headers);
    }
  }

  server.removeAllListeners("stream").on("stream", (stream, headers) => {
    if (allowance > 0) return start(stream, headers);
    waiting.set(stream, { headers, arrivedAt: performance.now() });
    const forget = () => {
      // A cancelled stream is only freed once its data has been read.
      if (waiting.delete(stream)) stream.resume();
    };
    stream.on("aborted", forget).on("error", forget).on("close", forget);
  });
}
