import type { handleBidiStreamingCall, ServerDuplexStream } from "@grpc/grpc-js";
import type {
  StreamedAnswer,
  StreamNextRequest,
  StreamNextResponse,
} from "../../generated/sequentialid/sequential_id.js";
import { InvariantViolation } from "../../lib/assert.js";
import type { Authorisation } from "../auth/api-keys.js";
import type { Bearer } from "../auth/jwt.js";
import type { CallContext, DrawStreamRpc } from "../endpoint/rpc.js";
import {
  admitAs,
  authorisationOf,
  bearerOf,
  proposeOptionsWithin,
  requireOwn,
  textOf,
  timeLeftMs,
} from "../grpc/call-context.js";
import type { Malformed } from "../grpc/strict-decode.js";
import { answered, type CallRecord, fail, problemFor, type UnaryEdge, wellFormed } from "../grpc/unary.js";
import { invalidField, Problem, problemOf } from "../schema/problem.js";
import { StreamedDraws } from "./draw-stream-session.js";

const NAME = "StreamNext";
const ROLE = "drawer";
const DRAWS_PER_MESSAGE_MAX = 1000;
/** Backpressure: with this many draws in flight, the stream stops reading. */
const UNDER_WAY_MAX = 4096;
/** A client that reads nothing for this long is disconnected. */
const STALLED_MS = 60_000;
/**
 * An aged connection is destroyed after a minute of grace (api/grpc/server-options.ts). Streams must end cleanly before
 * then.
 */
const LIFE_MS = 45_000;

type Call = ServerDuplexStream<StreamNextRequest | Malformed, StreamNextResponse>;

/** Wraps StreamNext as a grpc-js handler. However the stream ends, every draw that was read gets its response first. */
export function drawStream(
  rpc: DrawStreamRpc,
  edge: UnaryEdge,
): handleBidiStreamingCall<StreamNextRequest | Malformed, StreamNextResponse> {
  const open = (call: Call, bearer?: Bearer): void => {
    try {
      const authorisation = authorisationOf(call, edge, rpc.access, bearer);
      // Normally each draw counts against the rate limit. A rejected stream has none, so it counts here.
      if (!authorisation.ok) admitAs(authorisation, call, edge);
      new DrawStream(call, rpc, { edge, bearer, authorisation }).read();
    } catch (error) {
      breakOff(call, edge, error);
    }
  };
  return (call) => {
    const bearer = bearerOf(call, edge);
    if (bearer === undefined) open(call);
    else void bearer.then((known) => open(call, known));
  };
}

function breakOff(call: Call, edge: UnaryEdge, error: unknown): void {
  const requestId = edge.requestIds.made();
  const startedMs = performance.now();
  const record: CallRecord = { rpc: NAME, requestId, edge, call, startedMs, span: undefined, role: ROLE };
  fail((status) => call.emit("error", status), error, record);
}

interface Known {
  readonly edge: UnaryEdge;
  readonly bearer: Bearer | undefined;
  readonly authorisation: Authorisation;
}

class DrawStream {
  readonly #call: Call;
  readonly #rpc: DrawStreamRpc;
  readonly #edge: UnaryEdge;
  readonly #bearer: Bearer | undefined;
  #authorisation: Authorisation;
  readonly #draws: StreamedDraws<CallRecord>;
  readonly #lifeEnds: NodeJS.Timeout;
  readonly #nodeEnds = () => this.#stop(new Problem("NOT_EXECUTED", "The node is shutting down: use another one."));
  readonly #callersLeave = () => this.#stop();
  #stalls: NodeJS.Timeout | undefined;
  /** Set once the stream stops reading; `problem` is the error for the caller. */
  #end: { readonly problem: Problem | undefined } | undefined;

  constructor(call: Call, rpc: DrawStreamRpc, { edge, bearer, authorisation }: Known) {
    this.#call = call;
    this.#rpc = rpc;
    this.#edge = edge;
    this.#bearer = bearer;
    this.#authorisation = authorisation;
    this.#lifeEnds = setTimeout(() => this.#stop(), LIFE_MS);
    this.#draws = new StreamedDraws({
      draw: (request, context) => {
        requireOwn(context.caller, request, { access: rpc.access });
        return rpc.runEach(request, context);
      },
      begun: (requestId) => this.#begun(requestId),
      contextOf: (draw, timeoutMs) => this.#contextOf(draw, timeoutMs),
      drawn: (draw) => answered(draw),
      failed: (draw, error) => this.#failed(draw, error),
      send: (answers) => this.#send(answers),
    });
  }

  read(): void {
    const { leaving, closing } = this.#rpc;
    if (leaving.aborted) this.#callersLeave();
    leaving.addEventListener("abort", this.#callersLeave);
    if (closing.aborted) this.#nodeEnds();
    closing.addEventListener("abort", this.#nodeEnds);
    this.#call.once("cancelled", () => this.#forget());
    this.#call.once("end", () => this.#stop());
    this.#call.on("drain", () => {
      clearTimeout(this.#stalls);
      this.#stalls = undefined;
      this.#goOn();
    });
    this.#call.on("data", (message: StreamNextRequest | Malformed) => this.#take(message));
  }

  #authorise(): Authorisation {
    return authorisationOf(this.#call, this.#edge, this.#rpc.access, this.#bearer);
  }

  #take(message: StreamNextRequest | Malformed): void {
    // Ignore messages that were buffered when the stream stopped reading.
    if (this.#end !== undefined) return;
    try {
      const { draws } = wellFormed(message);
      if (draws.length > DRAWS_PER_MESSAGE_MAX) throw invalidField("draws", `at most ${DRAWS_PER_MESSAGE_MAX}`);
      // The key may have been revoked since the last message.
      this.#authorisation = this.#authorise();
      for (const draw of draws) this.#draws.begin(draw);
      this.#goOn();
    } catch (error) {
      this.#stop(problemOf(error));
    }
  }

  #begun(requestId: string): CallRecord {
    const span = this.#edge.requestLog.begin(NAME, textOf(this.#call.metadata, "traceparent"));
    const startedMs = performance.now();
    return { rpc: NAME, requestId, edge: this.#edge, call: this.#call, startedMs, span, role: ROLE };
  }

  #contextOf({ requestId, span }: CallRecord, timeoutMs: number): CallContext {
    const known = admitAs(this.#authorisation, this.#call, this.#edge);
    const { principal, earlierPrincipals, isAdministrator = false, keyId, readablePrefixes } = known;
    const traceparent = span?.traceparent;
    const caller = { principal, earlierPrincipals, requestId, isAdministrator, keyId, readablePrefixes, traceparent };
    const leftMs = Math.min(timeLeftMs(this.#call), timeoutMs === 0 ? Number.POSITIVE_INFINITY : timeoutMs);
    return { caller, proposeOptions: proposeOptionsWithin(leftMs) };
  }

  #failed(record: CallRecord, error: unknown): Problem {
    const problem = problemFor(error, record);
    answered(record, problem);
    if (error instanceof InvariantViolation) this.#edge.crash(error);
    return problem;
  }

  #send(answers: StreamedAnswer[]): void {
    if (this.#call.cancelled) return;
    if (!this.#call.write({ answers })) {
      this.#stalls ??= setTimeout(() => this.#callerStalls(), STALLED_MS);
    }
    this.#goOn();
  }

  /** Resumes or pauses reading, or ends the stream once it has stopped and nothing is in flight. */
  #goOn(): void {
    if (this.#end === undefined) {
      if (this.#stalls !== undefined || this.#draws.underWay >= UNDER_WAY_MAX) this.#call.pause();
      else this.#call.resume();
      return;
    }
    if (this.#draws.underWay > 0) return;
    this.#forget();
    if (this.#end.problem === undefined) this.#call.end();
    else breakOff(this.#call, this.#edge, this.#end.problem);
  }

  #stop(problem?: Problem): void {
    if (this.#end !== undefined) return;
    this.#end = { problem };
    this.#call.pause();
    this.#goOn();
  }

  #callerStalls(): void {
    this.#forget();
    const sentence = `the caller took no answer for ${STALLED_MS / 1000} seconds`;
    breakOff(this.#call, this.#edge, new Problem("OUTCOME_UNKNOWN", sentence));
  }

  #forget(): void {
    clearTimeout(this.#lifeEnds);
    clearTimeout(this.#stalls);
    this.#rpc.leaving.removeEventListener("abort", this.#callersLeave);
    this.#rpc.closing.removeEventListener("abort", this.#nodeEnds);
  }
}
