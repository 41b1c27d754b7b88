import { FolioError } from "../error.js";
import { folioErrorOfAnswer, folioErrorOfFetch, parseBody } from "./errors.js";
import type { Fetch } from "./fetch.js";

/** A server that sends nothing for this long is gone or frozen. */
const SILENCE_MS = 30_000;

/** A response that may be far larger than memory. */
export interface Download {
  /** host:port of the node that sends it. */
  readonly server: string;
  /** The body as it arrives. Iterate it once. Throws FolioError NOT_EXECUTED if the response is cut off. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/**
 * Requests a body and streams it.
 * @param timeoutMs until the response begins
 */
export async function download(
  url: URL,
  headers: Headers,
  options: { readonly requestId: string; readonly timeoutMs: number; readonly fetch: Fetch },
): Promise<Download> {
  const { requestId, timeoutMs, fetch } = options;
  const alarm = new Alarm(timeoutMs);
  try {
    const response = await fetch(url, { headers, redirect: "manual", signal: alarm.signal });
    if (!response.ok) throw folioErrorOfAnswer(response, parseBody(await response.text()), url.host, requestId);
    alarm.reset(SILENCE_MS);
    return { server: url.host, chunks: chunksOf(response, alarm, { server: url.host, requestId }) };
  } catch (error) {
    alarm.off();
    throw error instanceof FolioError ? error : folioErrorOfFetch(error, url.host, requestId);
  }
}

async function* chunksOf(
  response: Response,
  alarm: Alarm,
  { server, requestId }: { readonly server: string; readonly requestId: string },
): AsyncIterable<Uint8Array> {
  const reader = response.body?.getReader();
  try {
    while (reader !== undefined) {
      alarm.reset(SILENCE_MS);
      const { done, value } = await reader.read();
      // The time that the caller spends on a chunk isn't the server's silence.
      alarm.off();
      if (done) return;
      yield value;
    }
  } catch (error) {
    const { message } = folioErrorOfFetch(error, server, requestId);
    throw new FolioError("NOT_EXECUTED", `the answer broke off: ${message}`, { requestId, cause: error });
  } finally {
    alarm.off();
    await reader?.cancel().catch(() => undefined);
  }
}

/** Aborts unless it is reset in time. */
class Alarm {
  readonly #controller = new AbortController();
  #timer: NodeJS.Timeout | undefined;

  constructor(delayMs: number) {
    this.reset(delayMs);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  reset(delayMs: number): void {
    this.off();
    this.#timer = setTimeout(() => this.#controller.abort(new DOMException("silence", "TimeoutError")), delayMs);
  }

  off(): void {
    clearTimeout(this.#timer);
  }
}
