import type { RestApp } from "../../../api/rest/types.js";
import { Problem } from "../../../api/schema/problem.js";
import { END_OF_EVENTS, offsetProblem, type StockPort } from "./backend.js";
import { eventResponse, productResponse, sendJson } from "./replies.js";
import { eventQuery, pageQuery } from "./requests.js";
import { RESPONSES } from "./responses.js";

const PAGE = { least: 1, most: Number.MAX_SAFE_INTEGER, preset: 50 } as const;
const PAGE_MAX = 200;
const EVENTS = { least: 1, most: 1000, preset: 100 } as const;
const WAIT_SECONDS = { least: 0, most: 60, preset: 0 } as const;

/** Reads a page of products. Invalid query values fall back to their defaults. */
export async function pageOf(
  query: { readonly offset?: string; readonly limit?: string },
  read: StockPort["products"],
): Promise<object> {
  const offset = boundedNumber(query.offset, { least: 0, most: Number.MAX_SAFE_INTEGER, preset: 0 });
  const limit = Math.min(PAGE_MAX, boundedNumber(query.limit, PAGE));
  const { products, total } = await read({ offset, limit });
  const pagination = { offset, limit, total_count: total, has_more: offset + products.length < total };
  return { products: products.map(productResponse), pagination };
}

/** Registers the routes that read products and follow their events. */
export function productRoutes(app: RestApp, stock: StockPort, closing: AbortSignal): void {
  app.get(
    "/v1/inventory",
    { schema: { summary: "Products, by id", querystring: pageQuery, response: RESPONSES.page } },
    async ({ query }, reply) => sendJson(reply, 200, await pageOf(query, (page) => stock.products(page))),
  );
  app.get<{ Params: { productId: string } }>(
    "/v1/inventory/:productId",
    { schema: { summary: "One product", response: RESPONSES.product } },
    async ({ params: { productId } }, reply) => {
      const product = await stock.product(productId);
      if (product === undefined) throw new Problem("NOT_FOUND", `product not found: ${productId}`);
      return sendJson(reply, 200, productResponse(product));
    },
  );
  app.get(
    "/v1/inventory/events",
    {
      schema: {
        summary: "What changed, from an offset on",
        description: "Offsets are consecutive. With nothing to give, the answer waits for the next event, if asked to.",
        querystring: eventQuery,
        response: RESPONSES.events,
      },
    },
    async (request, reply) => {
      const { query } = request;
      const older = { code: "EVENTS_ERROR" };
      const asked = wholeNumber(query.offset);
      if (asked === undefined)
        throw new Problem("VALIDATION_ERROR", "offset is required, and a whole number", { older });
      const offset = Math.max(0, asked);
      const waitMs = boundedNumber(query.wait, WAIT_SECONDS) * 1000;
      const page = await stock.events({ offset, limit: boundedNumber(query.limit, EVENTS), waitMs, signal: closing });
      const problem = offset === END_OF_EVENTS ? undefined : offsetProblem(offset, page.end);
      // On a 410, stores of the old system reload their products.
      if (problem !== undefined) throw new Problem("CONFLICT", problem, { older: { ...older, status: 410 } });
      const events = page.events.map((event, place) => eventResponse(event, offset + place));
      request.eventsGiven = events.length;
      const isEmpty = events.length === 0;
      return sendJson(reply, 200, {
        events: isEmpty ? null : events,
        nextOffset: isEmpty ? page.end : offset + events.length,
        // hasMore is true even at the last event, so the client asks again and waits.
        hasMore: !isEmpty,
        count: events.length,
      });
    },
  );
}

const WHOLE = /^[+-]?\d{1,15}$/;

/** Parses a query value; undefined if it is absent or not a whole number. */
function wholeNumber(text: string | undefined): number | undefined {
  return text !== undefined && WHOLE.test(text) ? Number(text) : undefined;
}

/** Parses a query value. Returns `preset` if it is absent, malformed or out of bounds. */
function boundedNumber(
  text: string | undefined,
  { least, most, preset }: { readonly least: number; readonly most: number; readonly preset: number },
): number {
  const value = wholeNumber(text);
  return value === undefined || value < least || value > most ? preset : value;
}
