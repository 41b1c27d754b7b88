import { segment } from "../client/rest/path-segment.js";
import { list, property } from "./json.js";

type QueryValue = string | number | boolean | undefined;

/** Reads over REST. Both FolioRestClient and the console's connection can serve as one. */
export interface Reader {
  call(call: {
    readonly method: "GET";
    /** The path below /api/v1, with a leading slash. */
    readonly path: string;
    readonly query?: Readonly<Record<string, QueryValue>>;
    readonly repeatability: "read";
  }): Promise<unknown>;
}

const PAGE = 1000;

/** All records of a sequence's audit trail that pass the filters, oldest first. */
export async function* auditRecords(
  client: Reader,
  prefix: string,
  filters: Readonly<Record<string, QueryValue>>,
): AsyncGenerator<object> {
  for (let after: unknown = ""; typeof after === "string"; ) {
    const query = { limit: PAGE, ...filters, after: after === "" ? undefined : after };
    const page = await client.call({ method: "GET", path: `/audit/${segment(prefix)}`, query, repeatability: "read" });
    for (const record of list(page, "records")) if (typeof record === "object" && record !== null) yield record;
    after = property(page, "next");
  }
}

/** A node looks each gap up in the log, and the cost varies widely, so the page size adapts to the response time. */
const FIRST_GAPS = 100;
const QUICK_MS = 1000;
const SLOW_MS = 4000;

/** Yields the numbers that no document carries, by series and ascending. */
export async function* gapsOf(client: Reader, prefix: string): AsyncGenerator<object> {
  let limit = FIRST_GAPS;
  for (let after: unknown = ""; typeof after === "string"; ) {
    const query = { limit, after: after === "" ? undefined : after };
    const askedAt = performance.now();
    const page = await client.call({ method: "GET", path: `/gaps/${segment(prefix)}`, query, repeatability: "read" });
    const tookMs = performance.now() - askedAt;
    if (tookMs < QUICK_MS) limit = Math.min(PAGE, limit * 2);
    else if (tookMs > SLOW_MS) limit = Math.ceil(limit / 2);
    for (const gap of list(page, "gaps")) yield Object(gap);
    after = property(page, "next");
  }
}

/** Yields all events so far, each with the numbers that it issued. */
export async function* eventsWithNumbers(
  client: Reader,
  filters: Readonly<Record<string, QueryValue>>,
): AsyncGenerator<object> {
  for (let after = ""; ; ) {
    const query = { limit: PAGE, expand: true, ...filters, after: after === "" ? undefined : after };
    const page = await client.call({ method: "GET", path: "/events", query, repeatability: "read" });
    for (const event of list(page, "events")) yield Object(event);
    const next = String(property(page, "next"));
    if (next === after) return;
    after = next;
  }
}
