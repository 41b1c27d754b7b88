import { EventEmitter } from "node:events";
import * as http from "node:http";
import * as http2 from "node:http2";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { PassThrough, type Readable } from "node:stream";
import { SequentialIDServiceService } from "../../src/generated/sequentialid/sequential_id.js";
import { once, within } from "../cluster/harness/wait.js";

const HOST = "127.0.0.1";

/**
 * The fault that the proxy injects into a call.
 * - "lose": the node executes the call, but the connection is cut before the response.
 * - "refuse": the proxy rejects the call without forwarding it.
 * - "unknown": the proxy responds UNIMPLEMENTED, like a gateway that doesn't route the RPC.
 * - "cut": the connection is cut in the middle of the response.
 * - "hang": the proxy neither forwards the call nor responds.
 * - "false OK": the node executes the call, but the proxy replaces the response with the status OK.
 * - "late unknown": the same with an empty message and then UNIMPLEMENTED.
 * - "unread": the node gets a stream without its draws, and ends it.
 */
export type Fault = "lose" | "refuse" | "unknown" | "cut" | "hang" | "false OK" | "late unknown" | "unread";

const { path: STREAM, requestDeserialize: streamed } = SequentialIDServiceService.streamNext;

export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** A proxy between a client and a node. */
export interface FaultyProxy {
  readonly address: string;
  /** The number of calls received. */
  asked(): number;
  /** Resolves once this many calls have arrived. Each draw on a stream counts as one. */
  reached(count: number): Promise<void>;
  close(): Promise<void>;
}

/**
 * What a proxy does to a stream that it considers idle. "reset": it resets the stream at once. The others strike at the
 * next draw, which is dropped, or reaches the node and loses its response, silently or with a reset.
 */
export type IdleFault = "reset" | "drop request" | "drop response" | "reset at request" | "reset at response";

export interface GrpcProxy extends FaultyProxy {
  /** Applies a fault to the draw streams that are open now, and returns how many there are. */
  breakStreams(fault: IdleFault): number;
}

export interface ProxyOptions {
  /** The faults for the first call, the second, and so on. Later calls are forwarded normally. */
  readonly faults?: readonly (Fault | undefined)[];
  /** A fault for every call. Overrides `faults`. */
  readonly always?: Fault;
  /** A fault for every draw stream. Overrides `always` and `faults`. */
  readonly streams?: Fault;
  /** Holds all calls until this many draws have arrived. */
  readonly gathers?: number;
  readonly tls?: Certificate;
  /** Whether clients must present the same certificate. */
  readonly mutual?: boolean;
}

export async function faultyProxyTo(node: string, options: ProxyOptions = {}): Promise<GrpcProxy> {
  const { faults = [], always, streams, gathers = 0, tls, mutual } = options;
  const server =
    tls === undefined
      ? http2.createServer()
      : http2.createSecureServer({ ...tls, ca: tls.cert, requestCert: mutual === true, rejectUnauthorized: true });
  const onward = http2.connect(`http://${node}`);
  const sessions = new Set<http2.ServerHttp2Session>();
  const arrivals = new Arrivals();
  const openStreams = new Set<(fault: IdleFault) => void>();
  let asked = 0;
  server.on("session", (session: http2.ServerHttp2Session) => {
    sessions.add(session);
    session.on("close", () => sessions.delete(session));
  });
  server.on("stream", (stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders) => {
    const isStream = headers[":path"] === STREAM;
    const fault = (isStream ? streams : undefined) ?? always ?? faults[asked];
    asked += 1;
    const body = isStream ? drawsCounted(stream, arrivals) : stream;
    if (!isStream) arrivals.add(1);
    // Ignore errors from a client that hangs up, or whose connection was cut.
    stream.on("error", () => undefined);
    if (fault === "refuse") stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
    else if (fault === "unknown") stream.respond(UNIMPLEMENTED, { endStream: true });
    else if (fault !== "hang") {
      void arrivals.reached(gathers).then(() => {
        const call = onward.request(headers);
        if (fault === "unread") call.end();
        else body.pipe(call);
        if (fault === "false OK" || fault === "late unknown") return replaceResponse(stream, call, fault);
        passBack(stream, call, fault === "lose");
        if (fault === "cut") cutShort(stream, call);
        if (!isStream) return;
        const breakStream = (idleFault: IdleFault): void => {
          const reset = () => stream.destroy(new Error("idle timeout"));
          if (idleFault === "reset") return void reset();
          const source: Readable = idleFault.endsWith("request") ? body : call;
          source.unpipe().resume();
          if (idleFault.startsWith("reset")) source.once("data", reset);
        };
        openStreams.add(breakStream);
        stream.on("close", () => openStreams.delete(breakStream));
      });
    }
  });
  server.listen(0, HOST);
  await once(server, "listening");
  return {
    address: `${HOST}:${(server.address() as AddressInfo).port}`,
    asked: () => asked,
    reached: (count) => arrivals.reached(count),
    breakStreams: (fault) => {
      const broken = [...openStreams];
      for (const breakStream of broken) breakStream(fault);
      return broken.length;
    },
    close: async () => {
      onward.destroy();
      for (const session of sessions) session.destroy();
      await within("the proxy to close", new Promise((resolve) => server.close(resolve)));
    },
  };
}

/** Like faultyProxyTo, but for a REST port. It supports the faults "lose", "refuse" and "hang". */
export async function faultyRestProxyTo(
  node: string,
  { faults = [], always, tls }: ProxyOptions,
): Promise<FaultyProxy> {
  const server = tls === undefined ? http.createServer() : https.createServer(tls);
  const arrivals = new Arrivals();
  let asked = 0;
  server.on("request", (request: http.IncomingMessage, response: http.ServerResponse) => {
    const fault = always ?? faults[asked];
    asked += 1;
    arrivals.add(1);
    if (fault === "hang") return;
    if (fault === "refuse") return void response.writeHead(503).end('{"code":"NOT_EXECUTED"}');
    const { method, headers, url } = request;
    const onward = http.request(`http://${node}${url}`, { method, headers, agent: false }, (answer) => {
      if (fault === "lose") return void answer.resume().on("end", () => response.destroy());
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    request.pipe(onward).on("error", () => response.destroy());
  });
  await once(server.listen(0, HOST), "listening");
  return {
    address: `${HOST}:${(server.address() as AddressInfo).port}`,
    asked: () => asked,
    reached: (count) => arrivals.reached(count),
    close: async () => {
      server.closeAllConnections();
      await within("the proxy to close", new Promise((resolve) => server.close(resolve)));
    },
  };
}

const UNIMPLEMENTED = { "content-type": "application/grpc", "grpc-status": "12", "grpc-message": "no such call" };

/** Counts the calls and streamed draws that have reached the proxy. */
class Arrivals {
  /** Every held call listens. Node's warnings about that would bury a failure's cause. */
  readonly #added = new EventEmitter().setMaxListeners(0);
  #count = 0;

  add(count: number): void {
    this.#count += count;
    this.#added.emit("added");
  }

  async reached(count: number): Promise<void> {
    while (this.#count < count) await once(this.#added, "added");
  }
}

/**
 * Counts the draws on a stream, and returns a copy of its bytes. A gRPC message starts with a flag byte and a
 * four-byte length.
 */
function drawsCounted(stream: http2.ServerHttp2Stream, arrivals: Arrivals): Readable {
  let unread = Buffer.alloc(0);
  const body = new PassThrough();
  stream.on("end", () => body.end());
  stream.on("data", (part: Buffer) => {
    body.write(part);
    unread = Buffer.concat([unread, part]);
    while (unread.length >= 5 && unread.length >= 5 + unread.readUInt32BE(1)) {
      const end = 5 + unread.readUInt32BE(1);
      arrivals.add(streamed(unread.subarray(5, end)).draws.length);
      unread = unread.subarray(end);
    }
  });
  return body;
}

const CUT_AFTER_BYTES = 30_000;

function cutShort(stream: http2.ServerHttp2Stream, call: http2.ClientHttp2Stream): void {
  let bytes = 0;
  call.on("data", (part: Buffer) => {
    bytes += part.length;
    if (bytes > CUT_AFTER_BYTES) stream.session?.destroy();
  });
}

/** A client can give up just as the node responds. Responding on that stream would throw. */
const isCancelled = (stream: http2.ServerHttp2Stream) => stream.destroyed || stream.closed;

const EMPTY_MESSAGE = Buffer.alloc(5);

function replaceResponse(stream: http2.ServerHttp2Stream, call: http2.ClientHttp2Stream, fault: Fault): void {
  const isOk = fault === "false OK";
  call.on("error", () => undefined);
  call.once("data", () => {
    if (isCancelled(stream)) return;
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": isOk ? "0" : "12" }));
    stream.end(isOk ? undefined : EMPTY_MESSAGE);
  });
}

function passBack(stream: http2.ServerHttp2Stream, call: http2.ClientHttp2Stream, lose: boolean): void {
  call.on("error", () => stream.close(http2.constants.NGHTTP2_INTERNAL_ERROR));
  // Closing at once makes Node.js 20's http2 spin forever if the node has ended a stream that the client still writes to.
  stream.on("close", () => setImmediate(() => call.close()));
  if (lose) {
    // Cut the connection once the node responds. An error response has no data, so also listen for "end".
    for (const answered of ["data", "end"]) call.on(answered, () => stream.session?.destroy());
    return;
  }
  let trailers: http2.IncomingHttpHeaders = {};
  call.on("trailers", (received) => {
    trailers = received;
  });
  call.on("response", (answer, flags) => {
    if (isCancelled(stream)) return;
    // A gRPC error response consists of headers only.
    const endStream = (flags & http2.constants.NGHTTP2_FLAG_END_STREAM) !== 0;
    stream.respond(answer, { endStream, waitForTrailers: !endStream });
    stream.on("wantTrailers", () => stream.sendTrailers(trailers));
    if (!endStream) call.pipe(stream);
  });
}
