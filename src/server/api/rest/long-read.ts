import { Readable } from "node:stream";
import type { FastifyReply } from "fastify";
import type { Backend } from "../backend.js";
import { problemDocument } from "./error-handler.js";
import { accepts } from "./request-context.js";
import { serializeInSlices } from "./serializer.js";

/**
 * Lets a client tell a node that works for minutes on a report or an export from one that is frozen. A client that
 * lists this media type in Accept may get the response in frames, with a heartbeat every second. A frame is one byte
 * for its kind, four for its payload's length, and the payload. client/rest/long-read.ts reads them.
 */
const FRAMED = "application/vnd.folio.frames";
const FRAME = { heartbeat: 0, data: 1, problem: 2 } as const;
const HEARTBEAT_MS = 1000;

type Chunk = string | Uint8Array;
export type Chunks = AsyncIterable<Chunk>;

export function acceptsFrames({ request }: FastifyReply): boolean {
  return accepts(request.headers.accept, FRAMED);
}

/** Lifts the connection's idle timeout while the node works. It still applies to a client that has stopped reading. */
export function stayOpenWhileWorking({ raw }: FastifyReply): void {
  raw.on("timeout", () => {
    if (raw.writableLength > 0) raw.destroy();
  });
}

/**
 * Waits until the work ends or a heartbeat is due, so that a quick error keeps its own status. A node that isn't ready
 * is only waiting for a leader. It stays silent, and the client tries another node.
 */
export function isSlow(work: Promise<unknown>, backend: Pick<Backend, "cluster">): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setInterval(() => backend.cluster().ready && resolve(true), HEARTBEAT_MS).unref();
    work.finally(() => clearInterval(timer)).then(() => resolve(false), reject);
  });
}

/** @returns what a route's handler should return for a JSON response that may take minutes */
export async function respondToLongRead(
  reply: FastifyReply,
  work: Promise<unknown>,
  backend: Pick<Backend, "cluster">,
) {
  stayOpenWhileWorking(reply);
  const json = work.then((response) => serializeInSlices(reply, Object(response)));
  if (acceptsFrames(reply) && (await isSlow(json, backend))) {
    return sendFrames(
      reply,
      json.then((body) => Readable.from([body])),
    );
  }
  const body = await json;
  reply.type("application/json; charset=utf-8");
  return body;
}

export function sendFrames(reply: FastifyReply, body: Promise<Chunks>): FastifyReply {
  const describe = (error: unknown) => {
    reply.request.problem = reply.server.reportError(error, reply.request);
    return problemDocument(reply.request.problem, reply.request.id);
  };
  // Without the last header, nginx would hold back the heartbeats.
  return reply
    .headers({ "cache-control": "no-store", "content-type": FRAMED, "x-accel-buffering": "no" })
    .send(toFrames(body, describe));
}

function toFrames(body: Promise<Chunks>, describe: (error: unknown) => string): Readable {
  const source = body.then((chunks) => chunks[Symbol.asyncIterator]());
  // A heartbeat makes the stream ask for more, although the last chunk may still be on its way.
  let isReading = false;
  const end = () => {
    clearInterval(timer);
    frames.push(null);
  };
  const readChunk = async () => {
    isReading = true;
    try {
      const { done, value } = await (await source).next();
      if (done) return end();
      isReading = false;
      frames.push(frame(value.length === 0 ? "heartbeat" : "data", value));
    } catch (error) {
      frames.push(frame("problem", describe(error)));
      end();
    }
  };
  const frames: Readable = new Readable({
    read: () => {
      if (!isReading) void readChunk();
    },
    destroy: (error, done) => {
      clearInterval(timer);
      // `readChunk` has reported any failure of the source.
      source.then((chunks) => chunks.return?.()).catch(() => undefined);
      done(error);
    },
  });
  const timer = setInterval(() => frames.readableLength === 0 && frames.push(frame("heartbeat")), HEARTBEAT_MS);
  void readChunk();
  frames.push(frame("heartbeat"));
  return frames;
}

function frame(kind: keyof typeof FRAME, chunk: Chunk = ""): Buffer {
  const payload = typeof chunk === "string" ? Buffer.from(chunk) : chunk;
  const header = Buffer.of(FRAME[kind], 0, 0, 0, 0);
  header.writeUInt32BE(payload.length, 1);
  return Buffer.concat([header, payload]);
}
