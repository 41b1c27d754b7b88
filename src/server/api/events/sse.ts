import type { IncomingHttpHeaders } from "node:http";
import type { EventPage, EventRecord } from "../../../sequence/public/queries.js";
import { eventJson } from "../audit/record-schema.js";
import { BROWSER_HEADERS } from "../rest/hooks/cors.js";
import { accepts } from "../rest/request-context.js";

/** The media type of server-sent events (HTML standard, 9.2). */
export const EVENT_STREAM = "text/event-stream";
/** How long a client waits before it reconnects. */
const RECONNECT_MS = 1000;

/**
 * Yields the body of an event stream: the reconnection delay, and then the pages. If reading fails, the stream just
 * ends, and the client reconnects to any node and resumes.
 * @param pages formatted by `streamedPage`
 */
export async function* eventStream(pages: AsyncIterable<string>): AsyncGenerator<string, void, undefined> {
  yield `retry: ${RECONNECT_MS}\n\n`;
  try {
    yield* pages;
  } catch {
    // The source of the pages has already logged any unexpected error.
  }
}

/**
 * Formats a page of events. A client that reconnects resumes from the last id that it saw (Last-Event-ID). Each page
 * ends with a bare id, so that the client also resumes after the events that its filters skipped. An empty page serves
 * as a keep-alive for proxies.
 */
export function streamedPage({ records, next }: EventPage): string {
  return `${records.map(formatEvent).join("")}id: ${next}\n\n`;
}

function formatEvent(record: EventRecord): string {
  return `id: ${record.cursor ?? record.messageId}\ndata: ${JSON.stringify(eventJson(record))}\n\n`;
}

/** Whether the client asks for a stream. Quality values are ignored. */
export function acceptsEventStream(accept: string | undefined): boolean {
  return accepts(accept, EVENT_STREAM);
}

/**
 * A browser's EventSource stops reconnecting after any status but 200. So instead of a temporary error, it gets an
 * empty stream that says when to retry.
 * @returns that stream's body; undefined if the client isn't a browser's EventSource
 */
export function retryStream(headers: IncomingHttpHeaders, seconds: number): string | undefined {
  const isFromPage = BROWSER_HEADERS.some((name) => headers[name] !== undefined);
  return isFromPage && acceptsEventStream(headers.accept) ? `retry: ${seconds * 1000}\n\n` : undefined;
}
