import { isPattern, tenantOf } from "../sequence/tenants.js";
import type { Api } from "./calls.js";
import { PAGE, pages } from "./pages.js";
import type { Gap } from "./responses.js";

/** The fields that read a tenant's sequence as an unused copy of the shared definition, if it doesn't exist yet. */
export function orShared(prefix: string) {
  return { prefix, or_shared: tenantOf(prefix) !== "" || undefined };
}

/** The endpoint for the audit trail of a sequence, a pattern, or everything. Only the first fails if there is no such sequence. */
export function trailOf(prefix: string | undefined) {
  return prefix === undefined || isPattern(prefix) ? "listAllRecords" : "listRecords";
}

/** A node looks each gap up in the log, and the cost varies widely, so the page size adapts to the response time. */
const FIRST_GAPS = 100;
const QUICK_MS = 1000;
const SLOW_MS = 4000;

/** Yields the numbers that no document carries, by series and ascending. */
export async function* readGaps(client: Api, prefix: string): AsyncGenerator<Gap> {
  const request = { prefix, limit: FIRST_GAPS };
  let sentAt = performance.now();
  for await (const { gaps } of pages(client, "listGaps", request)) {
    const tookMs = performance.now() - sentAt;
    if (tookMs < QUICK_MS) request.limit = Math.min(PAGE, request.limit * 2);
    else if (tookMs > SLOW_MS) request.limit = Math.ceil(request.limit / 2);
    yield* gaps;
    sentAt = performance.now();
  }
}
