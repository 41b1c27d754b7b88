import type { ClientHttp2Stream } from "node:http2";
import { constants } from "node:http2";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { StreamNextRequest } from "../../src/generated/sequentialid/sequential_id.js";
import { drawRequest, frameOf, withNewDocument } from "./grpc-frame.js";
import { sessionsTo } from "./http2-load.js";
import { type LoadGenerator, type LoadOutcome, type LoadPlan, latencyHistogram, toPercentiles } from "./load.js";

const FRAME_HEADER_BYTES = 5;
/** The server's limit. */
const DRAWS_PER_MESSAGE = 1000;
const ANSWERS = 1;
const REQUEST_ID = 1;
const NUMBER = 2;

/** Draws on one StreamNext call. Each of `inFlight` callers sends its next draw as soon as it gets a response. */
class DrawStreamLoad {
  readonly #stream: ClientHttp2Stream;
  /** Each caller's encoded draw, with the caller's index as its request id. */
  readonly #draws: readonly Buffer[];
  readonly #startedAt: number[];
  readonly #histogramUs = latencyHistogram();
  #unread: Buffer = Buffer.alloc(0);
  #failed = 0;
  #underWay = 0;
  #isOver = false;

  constructor(stream: ClientHttp2Stream, { prefix, inFlight, guard }: LoadPlan) {
    this.#stream = stream;
    this.#startedAt = Array.from({ length: inFlight }, () => 0);
    this.#draws = this.#startedAt.map((_, place) => {
      const draws = [{ requestId: String(place), request: drawRequest(prefix, guard) }];
      return Buffer.from(StreamNextRequest.encode(StreamNextRequest.fromPartial({ draws })).finish());
    });
  }

  async run(seconds: number): Promise<LoadOutcome> {
    const started = performance.now();
    const ended = new Promise<void>((resolve) => {
      this.#stream.on("data", (bytes: Buffer) => this.#read(bytes));
      this.#stream.on("end", () => this.#stream.close());
      this.#stream.on("error", () => resolve()).on("close", () => resolve());
    });
    this.#send(this.#draws.map((_, place) => place));
    const timer = setTimeout(() => {
      this.#isOver = true;
    }, seconds * 1000);
    await ended;
    clearTimeout(timer);
    const failed = this.#failed + this.#underWay;
    return {
      acknowledged: this.#histogramUs.totalCount,
      failed,
      unknownMax: failed,
      seconds: (performance.now() - started) / 1000,
      latencyMs: toPercentiles(this.#histogramUs),
    };
  }

  #send(places: readonly number[]): void {
    const now = performance.now();
    for (const place of places) this.#startedAt[place] = now;
    this.#underWay += places.length;
    for (let sent = 0; sent < places.length; sent += DRAWS_PER_MESSAGE) {
      const draws = places
        .slice(sent, sent + DRAWS_PER_MESSAGE)
        .map((place) => withNewDocument(this.#draws[place] as Buffer));
      this.#stream.write(frameOf(Buffer.concat(draws)));
    }
  }

  #read(bytes: Buffer): void {
    this.#unread = this.#unread.length === 0 ? bytes : Buffer.concat([this.#unread, bytes]);
    const answered: number[] = [];
    while (this.#unread.length >= FRAME_HEADER_BYTES) {
      const end = FRAME_HEADER_BYTES + this.#unread.readUInt32BE(1);
      if (this.#unread.length < end) break;
      this.#readAnswers(this.#unread.subarray(FRAME_HEADER_BYTES, end), answered);
      this.#unread = this.#unread.subarray(end);
    }
    this.#underWay -= answered.length;
    if (!this.#isOver && answered.length > 0) this.#send(answered);
    else if (this.#isOver && this.#underWay === 0) this.#stream.end();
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
  async run(plan) {
    const [session] = await sessionsTo(plan.host, plan.port, 1);
    if (session === undefined) throw new Error("no connection was made");
    const stream = session.request({
      [constants.HTTP2_HEADER_METHOD]: "POST",
      [constants.HTTP2_HEADER_PATH]: "/sequentialid.SequentialIDService/StreamNext",
      [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc",
      [constants.HTTP2_HEADER_TE]: "trailers",
    });
    const outcome = await new DrawStreamLoad(stream, plan).run(plan.seconds);
    session.close();
    return outcome;
  },
};
