import { segment } from "../client/rest/path-segment.js";
import type { AuditEntry, Body, EndpointName, Gap } from "./responses.js";

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Reads over REST. Both FolioRestClient and the console's connection can serve as one. */
export interface Reader {
  call(call: {
    readonly method: "GET";
    readonly path: string;
    readonly query?: Query;
    readonly repeatability: "read";
  }): Promise<unknown>;
}

/** Sends a GET request to the named endpoint. @param path below /api/v1, with a leading slash */
export function get<Name extends EndpointName>(client: Reader, path: string, query: Query = {}): Promise<Body<Name>> {
  return client.call({ method: "GET", path, query, repeatability: "read" }) as Promise<Body<Name>>;
}

const PAGE = 1000;

/** Yields the records of a sequence's audit trail that pass the filters, oldest first. */
export async function* auditRecords(client: Reader, prefix: string, filters: Query): AsyncGenerator<AuditEntry> {
  for (let after: string | null | undefined; after !== null; ) {
    const page: Body<"listRecords"> = await get<"listRecords">(client, `/audit/${segment(prefix)}`, {
      limit: PAGE,
      ...filters,
      after,
    });
    yield* page.records;
    after = page.next ?? null;
  }
}

/** Yields all definitions, or those that a pattern selects, ordered by prefix. */
export async function* allSequences(
  client: Reader,
  prefix?: string,
): AsyncGenerator<Body<"listSequences">["sequences"][number]> {
  for (let after: string | null | undefined; after !== null; ) {
    const page: Body<"listSequences"> = await get<"listSequences">(client, "/sequences", {
      prefix,
      limit: PAGE,
      after,
    });
    yield* page.sequences;
    after = page.next ?? null;
  }
}

/** A node looks each gap up in the log, and the cost varies widely, so the page size adapts to the response time. */
const FIRST_GAPS = 100;
const QUICK_MS = 1000;
const SLOW_MS = 4000;

/** Yields the numbers that no document carries, by series and ascending. */
export async function* readGaps(client: Reader, prefix: string): AsyncGenerator<Gap> {
  let limit = FIRST_GAPS;
  for (let after: string | null | undefined; after !== null; ) {
    const sentAt = performance.now();
    const page: Body<"listGaps"> = await get<"listGaps">(client, `/gaps/${segment(prefix)}`, { limit, after });
    const tookMs = performance.now() - sentAt;
    if (tookMs < QUICK_MS) limit = Math.min(PAGE, limit * 2);
    else if (tookMs > SLOW_MS) limit = Math.ceil(limit / 2);
    yield* page.gaps;
    after = page.next ?? null;
  }
}

/** Yields all events so far, each with the numbers that it issued. */
export async function* eventsWithNumbers(
  client: Reader,
  filters: Query,
): AsyncGenerator<Body<"listEvents">["events"][number]> {
  for (let after: string | undefined; ; ) {
    const page: Body<"listEvents"> = await get<"listEvents">(client, "/events", {
      limit: PAGE,
      expand: true,
      ...filters,
      after,
    });
    yield* page.events;
    if (page.next === (after ?? "")) return;
    after = page.next;
  }
}
