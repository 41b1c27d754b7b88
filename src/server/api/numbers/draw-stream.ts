import { type handleBidiStreamingCall, Metadata, type ServerDuplexStream } from "@grpc/grpc-js";
import type {
  StreamedAnswer,
  StreamedDraw,
  StreamNextRequest,
  StreamNextResponse,
} from "../../../generated/sequentialid/sequential_id.js";
import { InvariantViolation } from "../../../lib/assert.js";
import { Batcher } from "../../../lib/batcher.js";
import type { Authorisation } from "../auth/api-keys.js";
import type { Bearer } from "../auth/jwt.js";
import { requestReader } from "../endpoint/messages.js";
import type { DrawStreamRpc } from "../endpoint/rpc.js";
import {
  admitAs,
  authoriseCall,
  proposeOptionsWithin,
  requireInScope,
  timeLeftMs,
  verifyBearer,
} from "../grpc/call-context.js";
import { toStreamedFailure } from "../grpc/error-status.js";
import { STALLED_MS } from "../grpc/streaming.js";
import type { Malformed } from "../grpc/strict-decode.js";
import {
  type CallRecord,
  fail,
  problemFor,
  recordCall,
  requestCaller,
  type ServerContext,
  startCall,
  wellFormed,
} from "../grpc/unary.js";
import { counterField, requestIdField } from "../schema/fields.js";
import { invalidField, Problem, toProblem } from "../schema/problem.js";

const NAME = "StreamNext";
const ROLE = "drawer";
/** Keeps a response below gRPC clients' default limit of 4 MiB, even if every draw fails with a long message. */
const DRAWS_PER_MESSAGE_MAX = 1000;
/** Backpressure: with this many draws in flight, the stream stops reading. */
const IN_FLIGHT_MAX = 4096;
/**
 * A stream ends after this long, and the client opens a new one. A connection that reaches its maximum age is destroyed
 * a minute later (api/grpc/server.ts), and its streams must have ended cleanly by then.
 */
const LIFETIME_MS = 45_000;
/**
 * Beyond this many streams, idle ones are ended. Each takes one of a connection's 1024 concurrent calls, which clients
 * behind a proxy share, and keeps its connection from being evicted at the connection limit.
 */
const STREAMS_MAX = 500;

/** Validates the fields that wrap each draw on the stream. `counterField` serves as any non-negative integer here. */
const readEnvelope = requestReader({ request_id: requestIdField, timeout_ms: counterField });

type Call = ServerDuplexStream<StreamNextRequest | Malformed, StreamNextResponse>;

/** Wraps StreamNext as a grpc-js handler. However the stream ends, every draw that was read gets its response first. */
export function drawStream(
  rpc: DrawStreamRpc,
  server: ServerContext,
): handleBidiStreamingCall<StreamNextRequest | Malformed, StreamNextResponse> {
  const streams = new Set<DrawStream>();
  const streamsMax = Math.min(STREAMS_MAX, (server.connectionsMax ?? Number.POSITIVE_INFINITY) / 2);
  const stopIfShuttingDown = () => {
    for (const stream of streams) stream.stopIfShuttingDown();
  };
  rpc.leaving.addEventListener("abort", stopIfShuttingDown);
  rpc.closing.addEventListener("abort", stopIfShuttingDown);
  const open = (call: Call, bearer?: Bearer): void => {
    try {
      const authorisation = authoriseCall(call, server, rpc.access, bearer);
      // Normally each draw counts against the rate limit. An unauthorized stream never gets to draw, so `admitAs`
      // counts the attempt here, and then throws.
      if (!authorisation.ok) admitAs(authorisation, call, server);
      for (const oldest of streams) {
        if (streams.size < streamsMax) break;
        oldest.stopIfIdle();
      }
      new DrawStream({ call, rpc, server, bearer, streams }).read();
    } catch (error) {
      abort(call, server, error);
    }
  };
  return (call) => {
    const bearer = verifyBearer(call, server);
    if (bearer === undefined) open(call);
    else void bearer.then((verified) => open(call, verified));
  };
}

/** Ends a stream with OK, and with the trailer that tells clients that a proxy didn't make up that status. */
function endAnswered(call: Call): void {
  const trailers = new Metadata();
  trailers.set("x-all-answered", "true");
  call.end(trailers);
}

function abort(call: Call, server: ServerContext, error: unknown): void {
  fail((status) => call.emit("error", status), error, startCall(NAME, ROLE, call, server, server.newRequestId()));
}

interface StreamOptions {
  readonly call: Call;
  readonly rpc: DrawStreamRpc;
  readonly server: ServerContext;
  readonly bearer: Bearer | undefined;
  /** The open streams of this server, oldest first. */
  readonly streams: Set<DrawStream>;
}

/** Runs each draw of a stream as its own GetNext, which doesn't wait for the others in its message. */
class DrawStream {
  readonly #options: StreamOptions;
  /** Responses from the same log entry are sent together. */
  readonly #responses = new Batcher<StreamedAnswer>((responses) => this.#send(responses));
  readonly #lifetime = setTimeout(() => this.#stop(), LIFETIME_MS);
  /** Draws that have started and whose response hasn't been sent. */
  #inFlight = 0;
  /** Runs while the client isn't reading. */
  #stallTimer: NodeJS.Timeout | undefined;
  /** Set once the stream stops reading; `problem` is the error for the caller. */
  #end: { readonly problem: Problem | undefined } | undefined;

  constructor(options: StreamOptions) {
    this.#options = options;
  }

  read(): void {
    const { call, streams } = this.#options;
    streams.add(this);
    this.stopIfShuttingDown();
    call.once("cancelled", () => this.#cleanUp());
    call.once("end", () => this.#stop());
    call.on("drain", () => {
      clearTimeout(this.#stallTimer);
      this.#stallTimer = undefined;
      this.#updateFlow();
    });
    call.on("data", (message: StreamNextRequest | Malformed) => this.#receive(message));
  }

  /** Ends the stream with OK if the node is sending its clients elsewhere, or with an error if it is stopping. */
  stopIfShuttingDown(): void {
    const { leaving, closing } = this.#options.rpc;
    if (leaving.aborted) this.#stop();
    else if (closing.aborted)
      this.#stop(new Problem("NOT_EXECUTED", "The node is shutting down. Retry on another node."));
  }

  /** Ends an idle stream with OK, which tells the client that any draw without a response wasn't executed. */
  stopIfIdle(): void {
    if (this.#inFlight === 0) this.#stop();
  }

  #receive(message: StreamNextRequest | Malformed): void {
    // Ignore messages that were buffered when the stream stopped reading.
    if (this.#end !== undefined) return;
    const { call, rpc, server, bearer } = this.#options;
    try {
      const { draws } = wellFormed(message);
      if (draws.length > DRAWS_PER_MESSAGE_MAX) throw invalidField("draws", `at most ${DRAWS_PER_MESSAGE_MAX}`);
      // The key may have been revoked since the last message.
      const authorisation = authoriseCall(call, server, rpc.access, bearer);
      for (const draw of draws) this.#draw(draw, authorisation);
      this.#updateFlow();
    } catch (error) {
      this.#stop(toProblem(error));
    }
  }

  #draw(draw: StreamedDraw, authorisation: Authorisation): void {
    const { call, rpc, server, bearer } = this.#options;
    const record = startCall(NAME, ROLE, call, server, draw.requestId);
    this.#inFlight += 1;
    try {
      const timeoutMs = Math.min(timeLeftMs(call), readEnvelope(draw).timeout_ms || Number.POSITIVE_INFINITY);
      if (!server.access.needsCurrentKeys(authorisation, rpc.access)) this.#run(draw, authorisation, record, timeoutMs);
      else {
        const restMs = () => timeoutMs - (performance.now() - record.startedMs);
        server.access
          .catchUp(proposeOptionsWithin(timeoutMs)?.deadlineMs)
          .then(() => this.#run(draw, authoriseCall(call, server, rpc.access, bearer), record, restMs()))
          .catch((error: unknown) => this.#fail(record, error));
      }
    } catch (error) {
      this.#fail(record, error);
    }
  }

  /** @throws Problem if the draw is rejected at once */
  #run(
    { requestId, request }: StreamedDraw,
    authorisation: Authorisation,
    record: CallRecord,
    timeoutMs: number,
  ): void {
    const { call, rpc, server } = this.#options;
    if (request === undefined) throw invalidField("request", "a GetNextRequest");
    const caller = requestCaller(admitAs(authorisation, call, server), record);
    const proposeOptions = proposeOptionsWithin(timeoutMs);
    requireInScope(caller, request, rpc);
    rpc.runEach(request, { caller, proposeOptions, isAborted: () => call.cancelled }).then(
      (number) => {
        this.#responses.push({ requestId, number, failure: undefined });
        recordCall(record);
      },
      (error: unknown) => this.#fail(record, error),
    );
  }

  #fail(record: CallRecord, error: unknown): void {
    const problem = problemFor(error, record);
    recordCall(record, problem);
    if (error instanceof InvariantViolation) record.server.crash(error);
    this.#responses.push({ requestId: record.requestId, number: undefined, failure: toStreamedFailure(problem) });
  }

  #send(responses: readonly StreamedAnswer[]): void {
    const { call } = this.#options;
    if (call.cancelled) return;
    for (let sent = 0; sent < responses.length; sent += DRAWS_PER_MESSAGE_MAX) {
      if (call.write({ answers: responses.slice(sent, sent + DRAWS_PER_MESSAGE_MAX) })) continue;
      this.#stallTimer ??= setTimeout(() => this.#onStall(), STALLED_MS);
    }
    this.#inFlight -= responses.length;
    this.#updateFlow();
  }

  /** Resumes or pauses reading, or ends the stream once it has stopped and nothing is in flight. */
  #updateFlow(): void {
    const { call, server } = this.#options;
    if (this.#end === undefined) {
      if (this.#stallTimer !== undefined || this.#inFlight >= IN_FLIGHT_MAX) call.pause();
      else call.resume();
      return;
    }
    if (this.#inFlight > 0) return;
    this.#cleanUp();
    if (this.#end.problem === undefined) endAnswered(call);
    else abort(call, server, this.#end.problem);
  }

  #stop(problem?: Problem): void {
    if (this.#end !== undefined) return;
    this.#end = { problem };
    this.#options.call.pause();
    this.#updateFlow();
  }

  #onStall(): void {
    this.#cleanUp();
    const { call, server } = this.#options;
    abort(call, server, new Problem("OUTCOME_UNKNOWN", `the client read no response for ${STALLED_MS / 1000} seconds`));
  }

  #cleanUp(): void {
    clearTimeout(this.#lifetime);
    clearTimeout(this.#stallTimer);
    this.#options.streams.delete(this);
  }
}
