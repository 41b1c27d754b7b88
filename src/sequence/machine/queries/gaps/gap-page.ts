import type { Query } from "../../../query.js";
import type { Gap, GapCursor, GapPosition } from "../../../query-types/gaps.js";
import type { Series } from "../../../state/series.js";
import { ANY, isPattern, localName, tenantOf, withTenant } from "../../../tenants.js";
import { definitionKey, definitionRange, prefixOfKey } from "../../codec/row-keys.js";
import type { Reading } from "../../reading.js";

/**
 * A page ends after this many stretches (consecutive slots in the same state), even without a gap. Its `next` continues
 * the scan.
 */
export const STRETCHES_PER_PAGE = 50_000;
/** Opening a sequence takes several reads, so it counts as this many stretches. */
export const SEQUENCE_COST = 50;
/** So does opening a series, or looking up a number in the journal. */
export const LOOKUP_COST = 10;
const ROWS_PER_SCAN = 200;

/** One page of gaps or unconfirmed numbers. All sequences of a pattern share its limits. */
export class GapPage {
  readonly gaps: Gap[] = [];
  /** The work done for this page so far, counted in stretches. */
  work = 0;

  constructor(readonly query: Query<"gaps">) {}

  get isFull(): boolean {
    return this.gaps.length >= this.query.limit || this.work >= STRETCHES_PER_PAGE;
  }
}

/** Adds a sequence's entries to the page. @returns where it stopped; undefined at the sequence's end */
type SequenceScan = (prefix: string, after: GapPosition | undefined) => Promise<GapPosition | undefined>;

/** Scans the query's sequences until the page is full. @returns the cursor of the next page */
export async function fillPage(reading: Reading, page: GapPage, scan: SequenceScan): Promise<GapCursor | undefined> {
  const { prefix: pattern, after } = page.query;
  const fillFrom = async (prefix: string, from?: GapPosition) => {
    const position = await scan(prefix, from);
    return position && { prefix, position };
  };
  if (!isPattern(pattern)) return fillFrom(pattern, after?.position);
  const rest = after?.position && (await fillFrom(after.prefix, after.position));
  if (rest !== undefined) return rest;
  const name = localName(pattern);
  let done = after?.prefix ?? "";
  // With a pattern such as *:INV, the scan also passes tenants that have no INV. The caller's API key may not be
  // allowed to learn their names. So the cursor names the last sequence that was really read, and only falls back to
  // such a tenant if the page read none.
  let lastRead: string | undefined;
  // "~" sorts after every name, so this skips the rest of the tenant.
  const from = name === ANY || done === "" ? done : withTenant(tenantOf(done), "~");
  for await (const { key } of reading.rows({ ...definitionRange(from, "", pattern), limit: ROWS_PER_SCAN })) {
    if (page.isFull) return { prefix: lastRead ?? done, position: undefined };
    page.work++;
    // For the pattern *:INV, map each of a tenant's sequences to its INV, so that the cursor never reveals the
    // others.
    const prefix = name === ANY ? prefixOfKey(key) : withTenant(tenantOf(prefixOfKey(key)), name);
    if (prefix === done) continue;
    done = prefix;
    if (reading.get(definitionKey(prefix)) === undefined) continue;
    const next = await fillFrom(prefix);
    if (next !== undefined) return next;
    lastRead = prefix;
    page.work += SEQUENCE_COST;
  }
  return undefined;
}

/** The counter at which a page begins in this series. */
export function counterAfter(after: GapPosition | undefined, { period, scopeKey, epoch }: Series): number {
  return after?.period === period && after.scopeKey === scopeKey && after.epoch === epoch ? after.counter + 1 : 0;
}
