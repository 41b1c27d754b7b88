import type { Client, ClientDuplexStream, Metadata, StatusObject } from "@grpc/grpc-js";
import { status } from "@grpc/grpc-js";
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
import { FolioError, isFolioErrorCode } from "../error.js";
import { folioErrorOf } from "./errors.js";

/** With more draws than this in flight at a node, they share a stream: a unary call costs more than the draw itself. */
const CALLS_MAX = 8;
/** Draws also share a stream after this many unary calls without a pause. A pause ends the stream. */
const CALLS_IN_A_ROW_MAX = 64;
const PAUSE_MS = 100;
/** This many draws, each with at most TEXTS_LENGTH_MAX characters, fit in a message that a node accepts. */
const DRAWS_PER_MESSAGE_MAX = 64;
const TEXTS_LENGTH_MAX = 4096;
/** Nodes end streams after 45 s. */
const LIFE_MS = 30_000;
/** If streams don't seem to work (an older node, a proxy), draws use unary calls for this long. */
const AVOIDED_MS = 60_000;
/** The longest delay that setTimeout supports. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;
/** A stream's status says nothing about the draws on it, unless it has Folio's error details. */
const NO_CODES = new Map<status, never>();

type Call = ClientDuplexStream<StreamNextRequest, StreamNextResponse>;

export interface DrawAttempt {
  readonly request: GetNextRequest;
  readonly requestId: string;
  readonly timeoutMs: number;
}

interface Waiting {
  /** undefined: it was not sent, the node did not read it, or the node has no StreamNext. */
  readonly resolve: (response: GetNextResponse | undefined) => void;
  readonly reject: (error: FolioError) => void;
  readonly timeout: NodeJS.Timeout;
}

/** Sends single draws to one node: as unary calls, or on a shared stream while the client is busy. */
export class NodeDraws {
  readonly #address: string;
  readonly #channel: Client;
  readonly #metadata: () => Metadata;
  #inFlight = 0;
  #callsInARow = 0;
  #lastDrawAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;
  #stream: DrawStream | undefined;
  #avoidedUntil = Number.NEGATIVE_INFINITY;

  /** @param metadata creates the headers of a stream */
  constructor(address: string, channel: Client, metadata: () => Metadata) {
    this.#address = address;
    this.#channel = channel;
    this.#metadata = metadata;
  }

  /** @param call sends the attempt as a unary call */
  async draw(attempt: DrawAttempt, call: () => Promise<GetNextResponse>): Promise<GetNextResponse> {
    this.#inFlight += 1;
    try {
      return (this.#choosesStream() ? await this.#openStream()?.draw(attempt) : undefined) ?? (await call());
    } finally {
      this.#inFlight -= 1;
    }
  }

  /** A stream outlives its channel: no more draws may join it. */
  close(): void {
    this.#isClosed = true;
  }

  #choosesStream(): boolean {
    const now = performance.now();
    if (now - this.#lastDrawAt > PAUSE_MS) this.#callsInARow = 0;
    this.#lastDrawAt = now;
    const isBusy = this.#inFlight > CALLS_MAX || this.#callsInARow >= CALLS_IN_A_ROW_MAX;
    if (!isBusy) this.#callsInARow += 1;
    return isBusy && now >= this.#avoidedUntil && !this.#isClosed;
  }

  #openStream(): DrawStream | undefined {
    if (this.#stream?.isOpen === true) return this.#stream;
    const { path, requestSerialize, responseDeserialize } = SequentialIDServiceService.streamNext;
    try {
      const call = this.#channel.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, this.#metadata());
      this.#stream = new DrawStream(call, this.#address, () => {
        this.#avoidedUntil = performance.now() + AVOIDED_MS;
      });
      return this.#stream;
    } catch {
      // The client was closed. The unary call will report that.
      return undefined;
    }
  }
}

/**
 * One StreamNext call. It ends soon after its last response, so it keeps neither a stopping node nor this process
 * waiting.
 */
class DrawStream {
  readonly #call: Call;
  readonly #address: string;
  readonly #avoidStreams: () => void;
  readonly #endsAt = performance.now() + LIFE_MS;
  readonly #waiting = new Map<string, Waiting>();
  /** Request ids that timed out. Their responses may still arrive, so no other draw on this stream may use them. */
  readonly #abandoned = new Set<string>();
  readonly #idle = setTimeout(() => this.#endIfIdle(), PAUSE_MS).unref();
  #unsent: StreamedDraw[] = [];
  #isFull = false;
  #isEnded = false;
  #hasAnswered = false;
  #status: StatusObject | undefined;

  /** @param avoidStreams called if the stream ends, or a draw times out, before any response has arrived */
  constructor(call: Call, address: string, avoidStreams: () => void) {
    this.#call = call;
    this.#address = address;
    this.#avoidStreams = avoidStreams;
    call.on("data", ({ answers }: StreamNextResponse) => {
      this.#hasAnswered = true;
      for (const answer of answers) this.#answered(answer);
      if (this.#waiting.size === 0) this.#idle.refresh();
    });
    call.on("drain", () => {
      this.#isFull = false;
      this.#send();
    });
    call.on("status", (ended: StatusObject) => {
      this.#status = ended;
    });
    // The status says the same, and an error without a listener would end the process.
    call.on("error", () => undefined);
    call.on("end", () => this.#ended());
  }

  /** Whether the stream accepts more draws. */
  get isOpen(): boolean {
    return !this.#isEnded && performance.now() < this.#endsAt;
  }

  draw({ request, requestId, timeoutMs }: DrawAttempt): Promise<GetNextResponse | undefined> {
    // Responses are matched by request id, and callers may choose the same one twice.
    const isTaken = this.#waiting.has(requestId) || this.#abandoned.has(requestId);
    if (isTaken || lengthOf(request) > TEXTS_LENGTH_MAX) return Promise.resolve(undefined);
    const waitMs = Math.min(Math.ceil(timeoutMs), TIMEOUT_MS_MAX);
    return new Promise((resolve, reject) => {
      const timeout = setTimeout(() => this.#late(requestId), waitMs);
      this.#waiting.set(requestId, { resolve, reject, timeout });
      const draw = { requestId, request, timeoutMs: BigInt(waitMs) };
      // Draws from one turn of the event loop share a message.
      if (this.#unsent.push(draw) === 1) setImmediate(() => this.#send());
    });
  }

  #send(): void {
    while (this.#unsent.length > 0 && !this.#isFull && !this.#isEnded) {
      this.#isFull = !this.#call.write({ draws: this.#unsent.splice(0, DRAWS_PER_MESSAGE_MAX) });
    }
  }

  #take(requestId: string): Waiting | undefined {
    const waiting = this.#waiting.get(requestId);
    this.#waiting.delete(requestId);
    clearTimeout(waiting?.timeout);
    return waiting;
  }

  #answered({ requestId, number, failure }: StreamedAnswer): void {
    const waiting = this.#take(requestId);
    if (number !== undefined) waiting?.resolve(number);
    else waiting?.reject(errorOf(failure, this.#address, requestId));
  }

  #late(requestId: string): void {
    if (!this.#hasAnswered) this.#avoidStreams();
    const waiting = this.#take(requestId);
    const unsent = this.#unsent.findIndex((draw) => draw.requestId === requestId);
    if (unsent === -1) {
      this.#abandoned.add(requestId);
      const message = `${this.#address}: nothing was answered in time`;
      waiting?.reject(new FolioError("OUTCOME_UNKNOWN", message, { requestId, isUnanswered: true }));
    } else {
      this.#unsent.splice(unsent, 1);
      const message = `${this.#address}: it took nothing more in time`;
      waiting?.reject(new FolioError("NOT_EXECUTED", message, { requestId, isUnanswered: true }));
    }
    if (this.#waiting.size > 0) return;
    this.#isEnded = true;
    this.#call.cancel();
  }

  #endIfIdle(): void {
    if (this.#isEnded || this.#waiting.size > 0) return;
    this.#isEnded = true;
    this.#call.end();
  }

  /** Settles the waiting draws after the node or a lost connection ended the stream. */
  #ended(): void {
    this.#isEnded = true;
    clearTimeout(this.#idle);
    const ended = this.#status;
    // A node that is down says nothing about streams, and may come back as the leader.
    if (this.#waiting.size > 0 && !this.#hasAnswered && !this.#unanswered(ended, "").isUnreached) this.#avoidStreams();
    for (const requestId of [...this.#waiting.keys()]) {
      const waiting = this.#take(requestId);
      // The node hasn't read the draw. The client chose the stream, so this must not cost the caller an attempt.
      if (ended?.code === status.UNIMPLEMENTED || ended?.code === status.OK) waiting?.resolve(undefined);
      else waiting?.reject(this.#unanswered(ended, requestId));
    }
  }

  #unanswered(ended: StatusObject | undefined, requestId: string): FolioError {
    if (ended !== undefined && ended.code !== status.OK) {
      return folioErrorOf(ended, this.#address, requestId, NO_CODES);
    }
    // A node responds to every draw that it has read before it ends a stream.
    return new FolioError("NOT_EXECUTED", `${this.#address}: the stream ended before the draw`, { requestId });
  }
}

function errorOf(failure: StreamedFailure | undefined, address: string, requestId: string): FolioError {
  const { code = "", message = "an answer that says nothing", field = "", retryAfterSeconds = 0 } = failure ?? {};
  if (!isFolioErrorCode(code)) return new FolioError("OUTCOME_UNKNOWN", `${address}: ${message}`, { requestId });
  const retry = retryAfterSeconds === 0 ? {} : { retryAfterMs: retryAfterSeconds * 1000 };
  return new FolioError(code, message, { field, requestId, ...retry });
}

function lengthOf(request: GetNextRequest): number {
  let length = 0;
  for (const text of Object.values(request) as readonly string[]) length += text.length;
  return length;
}
