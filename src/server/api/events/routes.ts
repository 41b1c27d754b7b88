import { Readable } from "node:stream";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Logger } from "pino";
import { type Static, Type } from "typebox";
import type { EventPage, EventSearch } from "../../../sequence/public/queries.js";
import { auditFilter, filterProperties } from "../audit/filter.js";
import { eventJson, numberedRecordSchema } from "../audit/record-schema.js";
import { callerKey } from "../auth/caller-key.js";
import { type EventTickets, TICKET_SECONDS } from "../auth/event-tickets.js";
import type { Backend } from "../backend.js";
import { closeOnAbort } from "../endpoint/close-on-abort.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { acceptsFrames, isSlow, sendFrames, stayOpenWhileWorking } from "../rest/long-read.js";
import { primeStream } from "../rest/primed-stream.js";
import { untilClosed } from "../rest/request-context.js";
import type { RestApp } from "../rest/types.js";
import { eventsExample } from "../schema/examples.js";
import {
  eventsAfterField,
  flagField,
  PAGE_LIMIT_DEFAULT,
  pageLimitField,
  patternField,
  waitSecondsField,
} from "../schema/fields.js";
import { Problem, toProblem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { noExtraProperties } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { EventFeed } from "./feed.js";
import { acceptsEventStream, EVENT_STREAM, eventStream, retryStream, streamedPage } from "./sse.js";

const SECOND_MS = 1000;
/**
 * How often an idle stream sends an empty page as a keep-alive. It is well below the idle timeouts of this server
 * (api/rest/server.ts) and of proxies.
 */
const STREAM_QUIET_MS = 10 * SECOND_MS;

const ticketField = Type.String({ maxLength: 24_576, description: "a ticket from POST /events/ticket" });
export const eventsRequest = Type.Object(
  {
    after: optional(eventsAfterField, "Where to continue; defaults to the start of the audit trail"),
    limit: Type.Optional(pageLimitField),
    wait_seconds: optional(waitSecondsField, "How long a long poll waits for the first event; defaults to 0"),
    prefix: optional(patternField, "Limit the results to this sequence or pattern"),
    expand: optional(
      flagField,
      "List the numbers that each event issued. A large batch is then split into several events",
    ),
    with_draw: optional(
      flagField,
      "Give confirmations, releases, voids and date corrections the full number, document and site of their draw, and let them match the filters that it matches",
    ),
    ticket: optional(
      ticketField,
      "A short-lived ticket to use instead of an API key, for browsers that can't send one",
    ),
    ...filterProperties,
  },
  noExtraProperties,
);
/**
 * An SSE client sends Last-Event-ID when it reconnects. It overrides `after`, which is still the original starting
 * point.
 */
const headers = Type.Object({
  "last-event-id": optional(eventsAfterField, "Overrides `after`; browsers send it when they reconnect"),
});

const eventsResponse = Type.Object({
  events: Type.Array(numberedRecordSchema),
  next: Type.String({
    description: "Pass this as `after` to continue. It is also set when there are no more events yet",
  }),
});
const streamSchema = {
  type: "string",
  description: "Server-sent events; each event's data is the same JSON as in a paginated response",
};
const content = {
  "application/json": { schema: eventsResponse, example: eventsExample },
  [EVENT_STREAM]: { schema: Type.Unsafe<Readable>(streamSchema) },
};

/** GET /events: follows the audit trail of all sequences, by long polling or as server-sent events. */
export function eventRoutes(app: RestApp, backend: Backend, logger: Logger): void {
  const feed = new EventFeed(backend);
  app.addHook("preClose", async () => feed.stop());
  app.get(
    "/events",
    {
      exposeHeadRoute: false,
      config: { access: "reader", takesTicket: true },
      onSend: keepBrowsersRetrying,
      schema: {
        operationId: "listEvents",
        tags: ["audit"],
        summary: "Read the events after a cursor, by long polling or as a stream",
        description: "Send `Accept: text/event-stream` to get a stream. The default is one page of JSON.",
        querystring: eventsRequest,
        headers,
        response: { 200: { description: "Events, oldest first", content }, ...problemResponses },
      },
    },
    async (request, reply) => {
      const { wait_seconds: waitSeconds = 0 } = request.query;
      const query = eventsQuery(request.query, request.headers["last-event-id"]);
      const reader = { signal: untilClosed(reply), callerKey: callerKey(request) };
      reply.header("cache-control", "no-store");
      if (!acceptsEventStream(request.headers.accept)) {
        const polled = feed.follow(query, { ...reader, quietMs: waitSeconds * SECOND_MS }, (page) => page);
        return respondWithPage(reply, polled, waitSeconds > 0, backend);
      }
      const followed = feed.follow(query, { ...reader, quietMs: STREAM_QUIET_MS, sendsProgress: true }, streamedPage);
      const priming = primeStream(closeOnAbort(followed, reader.signal), (error) => {
        if (toProblem(error).code === "INTERNAL_ERROR") {
          logger.error({ request_id: request.id, err: error }, "an event stream failed");
        }
      });
      const pages = await priming.catch((error: unknown) => confirmAndThrow(request, error));
      if (pages === undefined) throw shuttingDown();
      reply.header("content-type", EVENT_STREAM).header("x-accel-buffering", "no");
      return reply.send(Readable.from(eventStream(whileAuthorized(pages, request)), { objectMode: false }));
    },
  );
}

/** For an EventSource, a temporary error becomes an empty stream, so that it reconnects. */
async function keepBrowsersRetrying(request: FastifyRequest, reply: FastifyReply, payload: unknown): Promise<unknown> {
  const seconds = request.problem?.retryAfterSeconds;
  const stream = seconds === undefined ? undefined : retryStream(request.headers, seconds);
  if (stream === undefined) return payload;
  reply.code(200).header("content-type", EVENT_STREAM);
  return stream;
}

/** Tickets are for web pages, whose EventSource can't send a key. */
export function ticketEndpoint(tickets: EventTickets) {
  return defineEndpoint({
    name: "getEventTicket",
    route: "POST /events/ticket",
    access: "reader",
    allowsRestrictedKeys: true,
    tag: "audit",
    summary:
      "Get a short-lived ticket for subscribing to events with a browser's EventSource; pass it in the `ticket` query parameter",
    request: {},
    response: Type.Object({
      ticket: Type.String(),
      expires_in: Type.Integer({
        description: "The number of seconds until the ticket expires; open the stream before then",
      }),
    }),
    example: { response: { ticket: "eyJhbGciOiJkaXIiLCJlbmMi…", expires_in: TICKET_SECONDS } },
    handler: async (_request, { reply }) => {
      const { "x-api-key": key, authorization } = reply.request.headers;
      reply.header("cache-control", "no-store");
      const ticket = await tickets.issue({ key: key === undefined ? undefined : String(key), authorization });
      return { ticket, expires_in: TICKET_SECONDS };
    },
  });
}

function eventsQuery(query: Static<typeof eventsRequest>, lastEventId: string | undefined): EventSearch {
  const { limit = PAGE_LIMIT_DEFAULT, expand = false, with_draw: withDraw = false, prefix } = query;
  const after = lastEventId ?? query.after ?? "";
  const all = { after, limit, filter: auditFilter(query), expand, withDraw } as const;
  return prefix === undefined ? all : { ...all, prefix };
}

/** Responds with the first page that has events, or with an empty one when the wait is over. */
async function respondWithPage(
  reply: FastifyReply,
  pages: AsyncGenerator<EventPage, void, undefined>,
  mayWait: boolean,
  backend: Backend,
) {
  stayOpenWhileWorking(reply);
  const scan = pages.next().catch((error: unknown) => confirmAndThrow(reply.request, error));
  const read = async () => {
    try {
      const { value: first } = await scan;
      // An empty page would tell the client that it has caught up.
      if (first === undefined) throw shuttingDown();
      const { records, next } = (mayWait && first.records.length === 0 && (await pages.next()).value) || first;
      await reply.request.reauthorize();
      return { events: records.map(eventJson), next };
    } finally {
      await pages.return();
    }
  };
  // Only a long scan needs heartbeats. The client knows how long it asked to wait.
  if (!acceptsFrames(reply) || !(await isSlow(scan, backend))) return read();
  return sendFrames(
    reply,
    read().then((page) => Readable.from([JSON.stringify(page)])),
  );
}

/** An error, such as a cursor from before a restore, tells what the state holds too. */
async function confirmAndThrow(request: FastifyRequest, error: unknown): Promise<never> {
  await request.confirmAccess();
  throw error;
}

function shuttingDown(): Problem {
  return new Problem("NOT_EXECUTED", "The node is shutting down.");
}

/** Ends a stream as soon as the key or token that it started with is no longer valid. */
async function* whileAuthorized<Page>(
  pages: AsyncIterable<Page>,
  request: FastifyRequest,
): AsyncGenerator<Page, void, undefined> {
  for await (const page of pages) {
    await request.reauthorize();
    yield page;
  }
}
