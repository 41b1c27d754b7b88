import { segment } from "../client/rest/path-segment.js";
import { isPattern, tenantOf } from "../sequence/tenants.js";
import { errorCode } from "./errors.js";
import type { AuditEntry, Body, Definition, EndpointName, Gap } from "./responses.js";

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

/** Like `get`, but a tenant's sequence that doesn't exist yet is read as an unused copy of the shared definition. */
export function getOrShared<Name extends EndpointName>(
  client: Reader,
  prefix: string,
  path: string,
  query: Query = {},
) {
  if (tenantOf(prefix) === "") return get<Name>(client, path, query);
  // An older node doesn't know the parameter.
  return get<Name>(client, path, { ...query, or_shared: true }).catch((error: unknown) =>
    errorCode(error) === "VALIDATION_ERROR" ? get<Name>(client, path, query) : Promise.reject(error),
  );
}

export const PAGE = 1000;

/** Yields the pages of a list. @param read gets the previous page's cursor */
export async function* pages<Page extends { readonly next?: string | null }>(
  read: (after: string | undefined) => Promise<Page>,
): AsyncGenerator<Page> {
  for (let after: string | null | undefined; after !== null; ) {
    const page: Page = await read(after);
    yield page;
    after = page.next ?? null;
  }
}

/** Reads one page of the audit trail of a sequence or pattern. */
export function auditPage(client: Reader, prefix: string, query: Query): Promise<Body<"listRecords">> {
  if (isPattern(prefix)) return get<"listRecords">(client, "/audit", { ...query, prefix });
  return get<"listRecords">(client, `/audit/${segment(prefix)}`, query);
}

/** Yields the audit records of a sequence or pattern that pass the filters, oldest first. */
export async function* auditRecords(client: Reader, prefix: string, filters: Query): AsyncGenerator<AuditEntry> {
  const read = (after?: string) => auditPage(client, prefix, { limit: PAGE, ...filters, after });
  for await (const page of pages(read)) yield* page.records;
}

/** Yields all definitions, or those that a pattern selects, ordered by prefix. */
export async function* allSequences(client: Reader, prefix?: string): AsyncGenerator<Definition> {
  const read = (after?: string) => get<"listSequences">(client, "/sequences", { prefix, limit: PAGE, after });
  for await (const page of pages(read)) yield* page.sequences;
}

export type Tenant = Body<"listTenants">["tenants"][number];

/** Lists the tenants, or those whose id contains `search` in any letter case, until there are enough. */
export async function findTenants(
  client: Reader,
  query: { readonly search?: string | undefined; readonly limit?: number } = {},
  isEnough: (found: readonly Tenant[]) => boolean = () => false,
): Promise<readonly Tenant[]> {
  const found: Tenant[] = [];
  for await (const page of pages((after) => get<"listTenants">(client, "/tenants", { limit: PAGE, ...query, after }))) {
    found.push(...page.tenants);
    if (isEnough(found)) break;
  }
  return found;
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
