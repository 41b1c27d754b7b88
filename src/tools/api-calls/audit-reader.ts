import { isPattern, tenantOf } from "../../sequence/public/names.js";
import type { Api } from "./calls.js";
import { PAGE, pages } from "./pages.js";
import type { Gap } from "./responses.js";

/**
 * The request fields for reading a sequence. If a tenant's sequence, such as acme:INV, doesn't exist yet, `or_shared`
 * makes the node respond as if it had just been copied from the shared definition INV.
 */
export function orShared(prefix: string) {
  return { prefix, or_shared: tenantOf(prefix) !== "" || undefined };
}

/**
 * Chooses the endpoint that lists the audit trail of one sequence, of a pattern such as acme:*, or of all sequences.
 * Only `listRecords` fails for a sequence that doesn't exist.
 */
export function trailOf(prefix: string | undefined) {
  return prefix === undefined || isPattern(prefix) ? "listAllRecords" : "listRecords";
}

/**
 * The size of the first page of gaps. The time that a node needs for a gap varies widely, so `readGaps` doubles the
 * size after a quick response and halves it after a slow one.
 */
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
