import { type Client, type ClientDuplexStream, type Metadata, type StatusObject, status } from "@grpc/grpc-js";
import {
  type GetNextRequest,
  type GetNextResponse,
  SequentialIDServiceService,
  type StreamedAnswer,
  type StreamedDraw,
  type StreamedFailure,
  type StreamNextRequest,
  type StreamNextResponse,
} from "../../generated/sequentialid/sequential_id.js";
import { FolioError, isFolioErrorCode, isLateTurn } from "../error.js";
import { DrawGate } from "./draw-gate.js";
import { TIMEOUT_MS_MAX } from "./draw-window.js";
import { folioErrorOf } from "./errors.js";
import { unrefCall } from "./internals.js";

// Chooses between a unary call and a shared stream for each draw. clients/README.md#streams explains the rules.
/** With more draws than this in flight at a node, the client is busy and they share a stream. */
const UNARY_IN_FLIGHT_MAX = 8;
/** Draws also use a stream after this many have succeeded one after the other, without a long pause. */
const DRAWS_BEFORE_STREAM = 2;
const LONG_PAUSE_MS = 10_000;
/** A stream that has been quiet for this long may have been dropped by a proxy. */
const IDLE_MS = 100;
/** If a draw on an idle stream gets no response within this time, it is resent on a new connection. */
const RESEND_MS = 250;
/** This many draws, each with at most TEXTS_LENGTH_MAX characters, fit in a message that a node accepts. */
const DRAWS_PER_MESSAGE_MAX = 64;
const TEXTS_LENGTH_MAX = 4096;
/** The client ends a stream after this time, well before the node would (45 s). */
const LIFETIME_MS = 30_000;
/** If streams don't seem to work, as behind some proxies, draws use unary calls for this long. */
const BACKOFF_MS = 60_000;
/**
 * A stream's status doesn't say whether the draws on it were executed, so without Folio's error details each of them
 * fails with OUTCOME_UNKNOWN.
 */
const NO_REJECTIONS = new Map<status, never>();
/**
 * The trailer with which a node ends a stream with OK, once it has responded to every draw that it has read. The status
 * alone doesn't prove that, because a proxy may have made it up.
 */
const ALL_ANSWERED = "x-all-answered";

/** Captured at load time, so that a test's fake timers don't stop draws. */
const { setImmediate, setTimeout, clearTimeout } = globalThis;

type Call = ClientDuplexStream<StreamNextRequest, StreamNextResponse>;

export interface DrawAttempt {
  readonly request: GetNextRequest;
  readonly requestId: string;
  readonly timeoutMs: number;
  /** Whether a key or a document makes it safe to send the request twice. */
  readonly isIdempotent: boolean;
  /** The header with the call's token. */
  readonly authorization?: string | undefined;
  /** The draws in flight when this one left the DrawWindow's queue. Many show that the client is busy. */
  readonly queuedBehind?: number;
  /** The call's deadline, in terms of performance.now(). */
  readonly endsAt?: number;
}

type UnaryDraw = (timeoutMs: number) => Promise<GetNextResponse>;

/**
 * The result of a draw on a stream. If it has neither a number nor an error, the node certainly didn't read the draw,
 * and the router sends it as a unary call.
 */
interface DrawResult {
  readonly number?: GetNextResponse;
  readonly error?: FolioError;
  /** The stream broke, and the node may have read the draw. */
  readonly isLost?: boolean;
}

export interface DrawRouterOptions {
  readonly address: string;
  /** Creates the headers of a stream. */
  readonly metadata: (authorization?: string) => Metadata;
  /**
   * Custom credentials may give each call its own headers, such as a fresh token, but a stream sends its headers only
   * once. With them, the client therefore uses streams only while it is busy.
   */
  readonly hasCustomCredentials?: boolean;
}

interface Connection {
  readonly channel: Client;
  /** Replaces the channel. */
  reconnect(): void;
}

/** Sends single draws to one node, on a stream or as unary calls. */
export class DrawRouter {
  readonly #connection: Connection;
  readonly #options: DrawRouterOptions;
  readonly #gate = new DrawGate();
  /** The unary draws in flight that a stream must not overtake. */
  readonly #unaryAhead = new Set<DrawAttempt>();
  #inFlight = 0;
  #recentDraws = 0;
  #countedAt = Number.NEGATIVE_INFINITY;
  #lastSuccessAt = Number.NEGATIVE_INFINITY;
  #stream: DrawStream | undefined;
  #streamAuthorization: string | undefined;
  /** Until when streams are avoided: by `all` draws, or only by `sparse` ones, made while the client isn't busy. */
  readonly #backoff = { all: Number.NEGATIVE_INFINITY, sparse: Number.NEGATIVE_INFINITY };

  constructor(connection: Connection, options: DrawRouterOptions) {
    this.#connection = connection;
    this.#options = options;
  }

  draw(attempt: DrawAttempt, unary: UnaryDraw): Promise<GetNextResponse> {
    const began = performance.now();
    const isBusy = Math.max(++this.#inFlight, attempt.queuedBehind ?? 0) > UNARY_IN_FLIGHT_MAX;
    const mustWait = this.#gate.isHolding || (this.#hasDrawsAhead() && this.#prefersStream(began, isBusy, attempt));
    if (!mustWait) return this.#send(attempt, unary, isBusy, began);
    const pass = (hasDrained: boolean) => {
      // The timeout is there to detect a silent node, so it starts again if the earlier draws have ended.
      const endsAt = (hasDrained ? attempt.endsAt : undefined) ?? began + attempt.timeoutMs;
      const timeoutMs = Math.max(1, Math.min(attempt.timeoutMs, endsAt - performance.now()));
      // The wait may have left the stream idle, and a slow response would then make the client resend every draw.
      if (this.#stream?.isIdle === true && !this.#stream.isInUse) this.#stream.end();
      return this.#send({ ...attempt, timeoutMs }, unary, isBusy, began);
    };
    const drawn = this.#gate.wait(attempt.timeoutMs, () => this.#stopWaiting(), pass);
    this.#openIfDrained();
    return drawn;
  }

  /** Whether a draw on a stream could overtake earlier ones. */
  #hasDrawsAhead(): boolean {
    return this.#unaryAhead.size > 0 || (this.#stream?.isInUse === true && !this.#stream.isOpen);
  }

  #openIfDrained(): void {
    if (this.#gate.isHolding && !this.#hasDrawsAhead()) this.#gate.open(true);
  }

  #stopWaiting(): void {
    this.#unaryAhead.clear();
    if (this.#stream?.isOpen === false) this.#stream = undefined;
    this.#gate.open(false);
  }

  async #send(attempt: DrawAttempt, unary: UnaryDraw, isBusy: boolean, arrivedAt: number): Promise<GetNextResponse> {
    const began = performance.now();
    try {
      const prefersStream = this.#prefersStream(began, isBusy, attempt);
      if (!prefersStream) this.#unaryAhead.add(attempt);
      const stream = prefersStream ? this.#chooseStream(arrivedAt, attempt) : undefined;
      let result: DrawResult = {};
      if (stream?.accepts(attempt.requestId) === true) {
        const isSparse = !isBusy && this.#isSteady(began);
        const streamed = stream.draw(attempt, !isSparse);
        // Don't resend a draw if the client is busy and its stream is in constant use. A proxy can't have dropped that
        // stream as idle, and the copies would add to the load.
        const mayResend = attempt.isIdempotent && (isSparse || stream.isIdle);
        result = await (mayResend ? this.#resendIfLost(stream, streamed, attempt, unary) : streamed);
      }
      if (result.error !== undefined) throw result.error;
      const number = result.number ?? (await unary(timeLeftMs(attempt, began)));
      this.#recordSuccess(arrivedAt, attempt);
      return number;
    } finally {
      this.#inFlight -= 1;
      this.#unaryAhead.delete(attempt);
      this.#openIfDrained();
    }
  }

  /** Call this when the channel is closed, because a stream outlives it. Draws in flight still get their response. */
  endStream(): void {
    this.#stream?.end();
    this.#stopWaiting();
  }

  #prefersStream(now: number, isBusy: boolean, { isIdempotent }: DrawAttempt): boolean {
    // A stream has one set of headers, so its draws would all land in the trace of the request that opened it.
    if (now < this.#backoff.all || isInstrumented(this.#connection.channel)) return false;
    if (isBusy || (isIdempotent && this.#isSteady(now))) return true;
    // A unary call could overtake the draws on the stream.
    return this.#options.hasCustomCredentials !== true && this.#stream?.isInUse === true && !this.#stream.isIdle;
  }

  /** @returns undefined if the draw must be a unary call */
  #chooseStream(arrivedAt: number, { request, isIdempotent, authorization }: DrawAttempt): DrawStream | undefined {
    // A draw with very long texts needs a unary call. Check that before opening a stream: the stream would stay unused,
    // and it keeps the process alive until its first response.
    if (textLength(request) > TEXTS_LENGTH_MAX) return undefined;
    // A draw that isn't idempotent can't be resent if a proxy has dropped the idle stream, so start a new stream.
    if (!isIdempotent && this.#stream?.isIdle === true) this.#stream.end();
    // A stream carries only the draws of its own token. Replacing it for each other token would cost more than it saves.
    if (this.#stream?.isOpen === true) return authorization === this.#streamAuthorization ? this.#stream : undefined;
    const { path, requestSerialize, responseDeserialize } = SequentialIDServiceService.streamNext;
    const { address, metadata } = this.#options;
    try {
      const call = this.#connection.channel.makeBidiStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        metadata(authorization),
      );
      this.#streamAuthorization = authorization;
      this.#stream = new DrawStream(call, address, (sign) => {
        // A silent stream only shows that streams don't work if other draws have succeeded since its first one.
        // Otherwise the node itself may be stalled, and switching to unary calls would add to its load.
        if (sign === "silent" && this.#lastSuccessAt < arrivedAt) return;
        this.#backoff.all = performance.now() + BACKOFF_MS;
      });
      return this.#stream;
    } catch {
      // The client was closed. The unary call will report that.
      return undefined;
    }
  }

  /** Whether a client that isn't busy draws regularly enough for a stream to pay off. */
  #isSteady(now: number): boolean {
    if (this.#options.hasCustomCredentials === true || now < this.#backoff.sparse) return false;
    return this.#recentDraws >= DRAWS_BEFORE_STREAM && now - this.#lastSuccessAt <= LONG_PAUSE_MS;
  }

  #recordSuccess(began: number, { queuedBehind = 0 }: DrawAttempt): void {
    const now = performance.now();
    if (now - this.#lastSuccessAt > LONG_PAUSE_MS) this.#recentDraws = 0;
    this.#lastSuccessAt = now;
    // Concurrent draws count as one towards DRAWS_BEFORE_STREAM, because one burst doesn't show that more will
    // follow.
    if (began < this.#countedAt || queuedBehind > 0) return;
    this.#recentDraws += 1;
    this.#countedAt = now;
  }

  /** Waits for a streamed draw, and resends it if a proxy may have dropped the idle stream. */
  async #resendIfLost(
    stream: DrawStream,
    streamed: Promise<DrawResult>,
    attempt: DrawAttempt,
    unary: UnaryDraw,
  ): Promise<DrawResult> {
    const began = performance.now();
    const { channel } = this.#connection;
    const delayMs = Math.min(RESEND_MS, attempt.timeoutMs / 3);
    const early = await within(streamed, delayMs);
    const seemsLost = early === undefined ? !stream.hasRespondedSince(began) : early.isLost === true;
    if (!seemsLost) return streamed;
    this.#backoff.sparse = performance.now() + BACKOFF_MS;
    if (this.#connection.channel === channel) this.#connection.reconnect();
    try {
      const number = await unary(timeLeftMs(attempt, began));
      // If the node was only slow, the stream has the original response, which isn't marked as a replay.
      const first = number.replayed ? await within(streamed, delayMs) : undefined;
      stream.abandon(attempt.requestId);
      return { number: first?.number ?? number };
    } catch (error) {
      // The resent draw failed, but the original on the stream may still have drawn a number.
      const first = await streamed;
      if (first.number !== undefined || mayHaveDrawn(first.error)) return first;
      throw error;
    }
  }
}

/**
 * Whether OpenTelemetry traces this channel's calls. It marks the methods that it wraps with `__wrapped`. The result
 * isn't cached, because tracing can be enabled at any time.
 */
export function isInstrumented(channel: Client): boolean {
  return "__wrapped" in channel.makeUnaryRequest;
}

function timeLeftMs({ timeoutMs }: DrawAttempt, began: number): number {
  return Math.max(1, timeoutMs - (performance.now() - began));
}

/** Whether a failed draw may have been executed. A "late turn", an outdated lane key, certainly drew nothing. */
function mayHaveDrawn(error: FolioError | undefined): boolean {
  return error?.code === "INTERNAL_ERROR" || (error?.code === "OUTCOME_UNKNOWN" && !isLateTurn(error));
}

/**
 * Resolves to the result, or to undefined after `delayMs`. The event loop gets a turn to write before the delay and
 * one to read after it, so that a program that blocks the loop doesn't make the node look silent.
 */
function within(result: Promise<DrawResult>, delayMs: number): Promise<DrawResult | undefined> {
  return new Promise((resolve) => {
    void result.then(resolve);
    setImmediate(() => {
      const timer = setTimeout(() => setImmediate(() => resolve(undefined)), delayMs);
      void result.then(() => clearTimeout(timer));
    });
  });
}

interface PendingDraw {
  readonly resolve: (result: DrawResult) => void;
  /** Fails the draw when it times out. Until then, this timer keeps the process alive. */
  readonly timeout: NodeJS.Timeout;
}

/** One StreamNext call. It keeps the process alive only while a draw is waiting. */
class DrawStream {
  readonly #call: Call;
  readonly #address: string;
  readonly #avoidStreams: (sign: "ended" | "silent") => void;
  readonly #endsAt = performance.now() + LIFETIME_MS;
  readonly #expiry = setTimeout(() => this.end(), LIFETIME_MS).unref();
  readonly #waiting = new Map<string, PendingDraw>();
  /** Responses to these request ids may still arrive, so no other draw on this stream may use them. */
  readonly #abandoned = new Set<string>();
  #unsent: StreamedDraw[] = [];
  #isFull = false;
  #isEnded = false;
  #respondedAt: number | undefined;
  /** True from the first draw after a quiet period until the next response. */
  #wasIdle = false;
  #status: StatusObject | undefined;

  /** @param avoidStreams called if the stream ends, or a draw times out, before any response has arrived */
  constructor(call: Call, address: string, avoidStreams: (sign: "ended" | "silent") => void) {
    this.#call = call;
    this.#address = address;
    this.#avoidStreams = avoidStreams;
    call.on("data", ({ answers }: StreamNextResponse) => {
      // If the stream can't be unref'ed, end it soon, so that it doesn't keep the process alive.
      if (this.#respondedAt === undefined && !unrefCall(call)) setTimeout(() => this.end(), IDLE_MS);
      this.#respondedAt = performance.now();
      this.#wasIdle = false;
      for (const response of answers) this.#deliver(response);
    });
    call.on("drain", () => {
      this.#isFull = false;
      this.#send();
    });
    call.on("status", (ended: StatusObject) => {
      this.#status = ended;
    });
    // The status has the same information, and an error without a listener would crash the process.
    call.on("error", () => undefined);
    call.on("end", () => this.#onEnd());
  }

  /** Whether the stream accepts more draws. */
  get isOpen(): boolean {
    return !this.#isEnded && performance.now() < this.#endsAt;
  }

  /** Whether the stream has been quiet for so long that a proxy may have dropped it. */
  get isIdle(): boolean {
    if (this.#wasIdle || this.#waiting.size > 0 || this.#respondedAt === undefined) return this.#wasIdle;
    return performance.now() - this.#respondedAt > IDLE_MS;
  }

  get isInUse(): boolean {
    return this.#waiting.size > 0;
  }

  hasRespondedSince(time: number): boolean {
    return this.#respondedAt !== undefined && this.#respondedAt > time;
  }

  accepts(requestId: string): boolean {
    // Responses are matched by request id, and callers may choose the same one twice.
    return !this.#waiting.has(requestId) && !this.#abandoned.has(requestId);
  }

  draw({ request, requestId, timeoutMs }: DrawAttempt, isBusy: boolean): Promise<DrawResult> {
    this.#wasIdle = this.isIdle || (!isBusy && this.#respondedAt === undefined && this.#waiting.size === 0);
    const waitMs = Math.min(Math.ceil(timeoutMs), TIMEOUT_MS_MAX);
    return new Promise((resolve) => {
      this.#waiting.set(requestId, { resolve, timeout: setTimeout(() => this.#onTimeout(requestId), waitMs) });
      const draw = { requestId, request, timeoutMs: BigInt(waitMs) };
      // Draws from one turn of the event loop share a message.
      if (this.#unsent.push(draw) === 1) setImmediate(() => this.#send());
    });
  }

  /** Stops waiting for a draw, and cancels the stream if that was the last one. */
  abandon(requestId: string): void {
    if (!this.#waiting.has(requestId)) return;
    const unsentIndex = this.#unsent.findIndex((draw) => draw.requestId === requestId);
    const isSent = unsentIndex === -1;
    if (isSent) this.#abandoned.add(requestId);
    else this.#unsent.splice(unsentIndex, 1);
    const code = isSent ? "OUTCOME_UNKNOWN" : "NOT_EXECUTED";
    const message = `${this.#address}: timed out ${isSent ? "waiting for a response" : "before the draw could be sent"}`;
    this.#settle(requestId, { error: new FolioError(code, message, { requestId, isUnanswered: true }) });
    if (this.#waiting.size > 0) return;
    this.#isEnded = true;
    this.#call.cancel();
  }

  /** Accepts no more draws. The node responds to those that it has, and then ends the stream. */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#send();
  }

  #send(): void {
    while (this.#unsent.length > 0 && !this.#isFull) {
      this.#isFull = !this.#call.write({ draws: this.#unsent.splice(0, DRAWS_PER_MESSAGE_MAX) });
    }
    if (this.#isEnded && this.#unsent.length === 0 && !this.#call.writableEnded) this.#call.end();
  }

  #settle(requestId: string, result: DrawResult): void {
    const pending = this.#waiting.get(requestId);
    this.#waiting.delete(requestId);
    clearTimeout(pending?.timeout);
    pending?.resolve(result);
  }

  #deliver({ requestId, number, failure }: StreamedAnswer): void {
    this.#settle(requestId, number === undefined ? { error: toError(failure, this.#address, requestId) } : { number });
  }

  #onTimeout(requestId: string): void {
    if (this.#respondedAt === undefined) this.#avoidStreams("silent");
    this.abandon(requestId);
  }

  /** Settles the waiting draws after the node or a lost connection ended the stream. */
  #onEnd(): void {
    this.#isEnded = true;
    clearTimeout(this.#expiry);
    const unsent = new Set(this.#unsent.splice(0).map(({ requestId }) => requestId));
    const ended = this.#status;
    const errorFor = (requestId: string) =>
      ended === undefined || ended.code === status.OK
        ? new FolioError("OUTCOME_UNKNOWN", `${this.#address}: the stream ended without a response`, { requestId })
        : folioErrorOf(ended, this.#call, this.#address, requestId, NO_REJECTIONS);
    // Failing to reach the node doesn't show that it lacks support for streams, so that starts no backoff.
    const isUnsupported = this.#respondedAt === undefined && !errorFor("").isUnreached;
    if (isUnsupported && this.#waiting.size > 0) this.#avoidStreams("ended");
    for (const requestId of [...this.#waiting.keys()]) {
      // An empty result makes the router send such a draw as a unary call, without using up a retry.
      const error = unsent.has(requestId) || this.#leftDrawsUnread() ? undefined : errorFor(requestId);
      this.#settle(requestId, error === undefined ? {} : { error, isLost: mayHaveDrawn(error) });
    }
  }

  /** Whether the status proves that no waiting draw was read: a node says so, or the call itself was rejected. */
  #leftDrawsUnread(): boolean {
    const ended = this.#status;
    if (ended?.code === status.OK) return ended.metadata.get(ALL_ANSWERED).length > 0;
    return ended?.code === status.UNIMPLEMENTED && this.#respondedAt === undefined;
  }
}

function toError(failure: StreamedFailure | undefined, address: string, requestId: string): FolioError {
  const { code = "", field = "", retryAfterSeconds = 0 } = failure ?? {};
  const message = failure?.message ?? "the response has neither a number nor an error";
  if (!isFolioErrorCode(code)) return new FolioError("OUTCOME_UNKNOWN", `${address}: ${message}`, { requestId });
  const retry = retryAfterSeconds === 0 ? {} : { retryAfterMs: retryAfterSeconds * 1000 };
  return new FolioError(code, message, { field, requestId, ...retry });
}

function textLength(request: GetNextRequest): number {
  let length = 0;
  // Count only strings, because the request object also carries the call's options, such as the number `deadlineMs`.
  for (const value of Object.values(request)) if (typeof value === "string") length += value.length;
  return length;
}
