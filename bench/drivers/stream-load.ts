import type { ClientHttp2Stream } from "node:http2";
import { constants } from "node:http2";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { StreamNextRequest } from "../../src/generated/sequentialid/sequential_id.js";
import { drawRequest, frameOf, withNewDocument } from "./grpc-frame.js";
import { GRPC_OK, grpcStatus, sessionsTo } from "./http2-load.js";
import { type LoadGenerator, type LoadOutcome, type LoadPlan, latencyHistogram, toPercentiles } from "./load.js";

const FRAME_HEADER_BYTES = 5;
/** The server's limit. */
const DRAWS_PER_MESSAGE = 1000;
const ANSWERS = 1;
const REQUEST_ID = 1;
const NUMBER = 2;

/** Draws on one StreamNext call at a time. Each of `inFlight` callers sends its next draw as soon as it gets a response. */
class DrawStreamLoad {
  readonly #plan: LoadPlan;
  /** Each caller's encoded draw, with the caller's index as its request id. */
  readonly #draws: readonly Buffer[];
  readonly #startedAt: number[];
  readonly #histogramUs = latencyHistogram();
  #unread: Buffer = Buffer.alloc(0);
  #failed = 0;
  #underWay = 0;
  #isOver = false;

  constructor(plan: LoadPlan) {
    this.#plan = plan;
    this.#startedAt = Array.from({ length: plan.inFlight }, () => 0);
    this.#draws = this.#startedAt.map((_, place) => {
      const draws = [{ requestId: String(place), request: drawRequest(plan.prefix, plan.guard) }];
      return Buffer.from(StreamNextRequest.encode(StreamNextRequest.fromPartial({ draws })).finish());
    });
  }

  async run(): Promise<LoadOutcome> {
    const started = performance.now();
    const timer = setTimeout(() => {
      this.#isOver = true;
    }, this.#plan.seconds * 1000);
    try {
      // A node ends each stream after 45 s, so a longer run takes several.
      let isHealthy: boolean;
      do isHealthy = await this.#drawOnNewStream();
      while (isHealthy && !this.#isOver);
    } finally {
      clearTimeout(timer);
    }
    const failed = this.#failed + this.#underWay;
    return {
      acknowledged: this.#histogramUs.totalCount,
      failed,
      unknownMax: failed,
      seconds: (performance.now() - started) / 1000,
      latencyMs: toPercentiles(this.#histogramUs),
    };
  }

  /** @returns whether the stream drew numbers and ended with OK, which says that its unanswered draws didn't happen */
  async #drawOnNewStream(): Promise<boolean> {
    const [session] = await sessionsTo(this.#plan.host, this.#plan.port, 1);
    if (session === undefined) throw new Error("no connection was made");
    const stream = session.request({
      [constants.HTTP2_HEADER_METHOD]: "POST",
      [constants.HTTP2_HEADER_PATH]: "/sequentialid.SequentialIDService/StreamNext",
      [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc",
      [constants.HTTP2_HEADER_TE]: "trailers",
    });
    stream.on("data", (bytes: Buffer) => this.#read(stream, bytes)).on("end", () => stream.close());
    const acknowledgedBefore = this.#histogramUs.totalCount;
    const everyCaller = this.#draws.map((_, place) => place);
    this.#send(stream, everyCaller);
    const status = await grpcStatus(stream);
    session.close();
    const isHealthy = status === GRPC_OK && this.#histogramUs.totalCount > acknowledgedBefore;
    if (isHealthy) this.#underWay = 0;
    return isHealthy;
  }

  #send(stream: ClientHttp2Stream, places: readonly number[]): void {
    const now = performance.now();
    for (const place of places) this.#startedAt[place] = now;
    this.#underWay += places.length;
    for (let sent = 0; sent < places.length; sent += DRAWS_PER_MESSAGE) {
      const draws = places
        .slice(sent, sent + DRAWS_PER_MESSAGE)
        .map((place) => withNewDocument(this.#draws[place] as Buffer));
      // The last responses may be read after the node has closed the stream.
      if (stream.writable) stream.write(frameOf(Buffer.concat(draws)));
    }
  }

  #read(stream: ClientHttp2Stream, bytes: Buffer): void {
    this.#unread = this.#unread.length === 0 ? bytes : Buffer.concat([this.#unread, bytes]);
    const answered: number[] = [];
    while (this.#unread.length >= FRAME_HEADER_BYTES) {
      const end = FRAME_HEADER_BYTES + this.#unread.readUInt32BE(1);
      if (this.#unread.length < end) break;
      this.#readAnswers(this.#unread.subarray(FRAME_HEADER_BYTES, end), answered);
      this.#unread = this.#unread.subarray(end);
    }
    this.#underWay -= answered.length;
    if (!this.#isOver && answered.length > 0) this.#send(stream, answered);
    else if (this.#isOver && this.#underWay === 0) stream.end();
  }

  /** Reads only the fields needed, because decoding a whole response costs about as much as producing it. */
  #readAnswers(message: Uint8Array, answered: number[]): void {
    const now = performance.now();
    const reader = new BinaryReader(message);
    while (reader.pos < reader.len) {
      if (reader.tag()[0] !== ANSWERS) throw new Error("StreamNextResponse has no other field");
      const end = reader.uint32() + reader.pos;
      let place = 0;
      let isNumber = false;
      while (reader.pos < end) {
        const [field, wireType] = reader.tag();
        if (field === REQUEST_ID) place = Number(reader.string());
        else reader.skip(wireType, field);
        isNumber ||= field === NUMBER;
      }
      answered.push(place);
      const us = Math.round((now - (this.#startedAt[place] ?? now)) * 1000);
      if (isNumber) this.#histogramUs.recordValue(Math.max(1, us));
      else this.#failed += 1;
    }
  }
}

/** StreamNext over one connection, on bare HTTP/2. */
export const streamLoad: LoadGenerator = {
  name: "node:http2",
  protocol: "stream",
  run: (plan) => new DrawStreamLoad(plan).run(),
};
