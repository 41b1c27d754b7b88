import { FolioError } from "../error.js";
import {
  type Fetch,
  type FetchInit,
  type HttpResponse,
  MARKED_DOWNLOAD,
  type RestRequest,
  TIMEOUT_MAX_MS,
} from "./core.js";

// Reports and exports can take minutes. This waits for them as long as the node shows that it is working. The console
// uses it too, so it needs only web standards.

/** api/rest/long-read.ts describes the frames. */
const FRAMED = "application/vnd.folio.frames";
const FRAME = { heartbeat: 0, data: 1, problem: 2 } as const;
const HEADER_BYTES = 5;

/** A node that has begun to respond, and then sends nothing for this long, is gone or frozen. */
const SILENCE_MS = 30_000;

interface Patience {
  /** The time within which the result must begin, even if the node is working. Default: no limit. */
  readonly deadlineMs?: number;
  readonly onHeartbeat?: () => void;
}

/** Changes a request so that its timeout only applies until the node's first sign of life. Use it for one attempt. */
export function whileWorking(
  request: RestRequest,
  { deadlineMs = TIMEOUT_MAX_MS, onHeartbeat }: Patience = {},
): RestRequest {
  const controller = new AbortController();
  const fetch: Fetch = request.fetch ?? globalThis.fetch;
  const within = <Result>(timeoutMs: number, step: Promise<Result>) =>
    new Promise<Result>((resolve, reject) => {
      const giveUp = () => {
        controller.abort(new DOMException("silence", "TimeoutError"));
        reject(controller.signal.reason);
      };
      const timer = setTimeout(giveUp, Math.min(timeoutMs, TIMEOUT_MAX_MS));
      step.finally(() => clearTimeout(timer)).then(resolve, reject);
    });

  const open = async (url: string | URL, init: FetchInit): Promise<HttpResponse> => {
    const accept = `${init.headers?.["accept"]}, ${FRAMED}`;
    const response = await within(request.timeoutMs, fetch(url, { ...init, headers: { ...init.headers, accept } }));
    const reader = response.body?.getReader();
    if (reader === undefined) return response;
    // A gateway may pass on the headers at once, but hold back the body.
    let silenceMs = Math.max(SILENCE_MS, request.timeoutMs);
    const read = async () => {
      const { value } = await within(silenceMs, reader.read());
      silenceMs = SILENCE_MS;
      return value;
    };
    const cancel = () => reader.cancel();
    if (!response.headers.get("content-type")?.startsWith(FRAMED)) return withBody(response, toStream(read, cancel));
    const frames = readFrames(read, onHeartbeat);
    const { value: first } = await frames.next();
    if (first === undefined) {
      const what = accept.includes(MARKED_DOWNLOAD) ? "download" : "response";
      throw new FolioError("NOT_EXECUTED", `the ${what} from ${new URL(url).host} ended early`);
    }
    if (first.kind === FRAME.problem) {
      await cancel();
      const problem = new TextDecoder().decode(first.payload);
      return new Response(problem, { status: JSON.parse(problem).status });
    }
    const unread = [first];
    const readData = async () => {
      const frame = unread.pop() ?? (await frames.next()).value;
      if (frame?.kind !== FRAME.problem) return frame?.payload;
      throw new Error(JSON.parse(new TextDecoder().decode(frame.payload)).detail);
    };
    // A download in frames always has its end marked. JSON is parsed whatever its type.
    return new Response(toStream(readData, cancel), { headers: { "content-type": MARKED_DOWNLOAD } });
  };
  return { ...request, signal: controller.signal, fetch: (url, init) => within(deadlineMs, open(url, init)) };
}

function withBody({ ok, status, statusText, headers }: HttpResponse, body: ReadableStream<Uint8Array>): HttpResponse {
  return { ok, status, statusText, headers, body, text: () => new Response(body).text() };
}

/** Returns the next bytes, or undefined at the end. */
type Read = () => Promise<Uint8Array | undefined>;

export function toStream(read: Read, cancel: () => Promise<void>): ReadableStream<Uint8Array> {
  return new ReadableStream({
    pull: async (stream) => {
      const chunk = await read();
      if (chunk === undefined) stream.close();
      else stream.enqueue(chunk);
    },
    cancel,
  });
}

interface Frame {
  readonly kind: number;
  readonly payload: Uint8Array;
}

/** Yields all frames but the heartbeats. It drops one that is cut off, which leaves the JSON or the download incomplete. */
async function* readFrames(read: Read, onHeartbeat: Patience["onHeartbeat"]): AsyncGenerator<Frame, undefined> {
  let rest: Uint8Array | undefined = new Uint8Array();
  const take = async (length: number) => {
    const bytes = new Uint8Array(length);
    for (let filled = 0; filled < length; ) {
      if (rest?.length === 0) rest = await read();
      if (rest === undefined) return undefined;
      const part = rest.subarray(0, length - filled);
      bytes.set(part, filled);
      filled += part.length;
      rest = rest.subarray(part.length);
    }
    return bytes;
  };
  for (let header = await take(HEADER_BYTES); header !== undefined; header = await take(HEADER_BYTES)) {
    const view = new DataView(header.buffer);
    const kind = view.getUint8(0);
    const payload = await take(view.getUint32(1));
    if (kind === FRAME.heartbeat) onHeartbeat?.();
    else if (payload !== undefined) yield { kind, payload };
  }
}
