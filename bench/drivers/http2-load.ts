import { once } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from "node:http2";
import { getNext, spread, withNewDocument } from "./grpc-frame.js";
import {
  type GrpcCall,
  type LoadGenerator,
  type LoadOutcome,
  type LoadPlan,
  latencyHistogram,
  toPercentiles,
} from "./load.js";

/** @returns gRPC's status; undefined if the stream ended without one */
export function callOn(
  session: ClientHttp2Session,
  { path, frame }: GrpcCall,
  deadlineMs?: number,
): Promise<string | undefined> {
  const stream = session.request({
    [constants.HTTP2_HEADER_METHOD]: "POST",
    [constants.HTTP2_HEADER_PATH]: path,
    [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc",
    [constants.HTTP2_HEADER_TE]: "trailers",
    ...(deadlineMs !== undefined && { "grpc-timeout": `${deadlineMs}m` }),
  });
  stream.end(withNewDocument(frame));
  if (deadlineMs === undefined) return grpcStatus(stream);
  return new Promise((resolve) => {
    const deadline = setTimeout(() => {
      stream.close(constants.NGHTTP2_CANCEL);
      // The stream stays open until the reset is sent, which a server that doesn't read can delay.
      resolve(undefined);
    }, deadlineMs);
    void grpcStatus(stream).then((status) => {
      clearTimeout(deadline);
      resolve(status);
    });
  });
}

export async function sessionsTo(host: string, port: number, count: number): Promise<readonly ClientHttp2Session[]> {
  const sessions = Array.from({ length: count }, () => connect(`http://${host}:${port}`));
  await Promise.all(sessions.map((session) => once(session, "connect")));
  return sessions;
}

export const GRPC_OK = "0";

/** Waits until the call has ended. @returns undefined if it broke off without a status */
export function grpcStatus(stream: ClientHttp2Stream): Promise<string | undefined> {
  return new Promise((resolve) => {
    let status: string | undefined;
    const read = (headers: { readonly [name: string]: unknown }): void => {
      const value = headers["grpc-status"];
      if (typeof value === "string") status = value;
    };
    // An immediate error has its status in the headers, and any other response in the trailers.
    stream.on("response", read).on("trailers", read);
    stream.on("error", () => resolve(undefined)).on("close", () => resolve(status));
    stream.resume();
  });
}

/** One run's counts, shared by all its streams. */
class Http2Load {
  readonly #histogramUs = latencyHistogram();
  readonly #nextCall: () => GrpcCall;
  #failed = 0;
  #over = false;

  constructor(nextCall: () => GrpcCall) {
    this.#nextCall = nextCall;
  }

  /** One caller: sends a request after each response until the time is up. */
  async #drawOn(session: ClientHttp2Session): Promise<void> {
    while (!this.#over && !session.destroyed) {
      const started = performance.now();
      const status = await callOn(session, this.#nextCall());
      if (status === GRPC_OK)
        this.#histogramUs.recordValue(Math.max(1, Math.round((performance.now() - started) * 1000)));
      else this.#failed += 1;
    }
  }

  async run({ host, port, inFlight, seconds }: LoadPlan): Promise<LoadOutcome> {
    const { connections, streams } = spread(inFlight);
    const sessions = await sessionsTo(host, port, connections);
    const started = performance.now();
    const timer = setTimeout(() => {
      this.#over = true;
    }, seconds * 1000);
    await Promise.all(sessions.flatMap((session) => Array.from({ length: streams }, () => this.#drawOn(session))));
    clearTimeout(timer);
    const elapsed = (performance.now() - started) / 1000;
    for (const session of sessions) session.close();
    return {
      acknowledged: this.#histogramUs.totalCount,
      failed: this.#failed,
      unknownMax: this.#failed,
      seconds: elapsed,
      latencyMs: toPercentiles(this.#histogramUs),
    };
  }
}

/** @param nextCall returns each call to send */
export function runHttp2Load(plan: LoadPlan, nextCall: () => GrpcCall): Promise<LoadOutcome> {
  return new Http2Load(nextCall).run(plan);
}

/** Unary gRPC on bare HTTP/2: needs nothing installed and costs less than grpc-js' client. */
export const http2Load: LoadGenerator = {
  name: "node:http2",
  protocol: "grpc",
  run(plan) {
    const { call = getNext(plan.prefix, plan.guard) } = plan;
    return runHttp2Load(plan, () => call);
  },
};
