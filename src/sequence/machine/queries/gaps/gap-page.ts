import type { Series } from "../../../state/series.js";
import type { SlotState } from "../../../state/slot-states.js";
import { ANY, isPattern, localName, tenantOf, withTenant } from "../../../tenants.js";
import { definitionKey, definitionRange, prefixOfKey } from "../../codec/row-keys.js";
import type { Reading } from "../../reading.js";
import type { Gap } from "./gap.js";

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

export interface GapSearch {
  /** A sequence or a pattern. */
  readonly prefix: string;
  /** The previous page's `next`. */
  readonly after: GapCursor | undefined;
  readonly limit: number;
  readonly states: readonly SlotState[];
  /** Only the series that share a day with this period. */
  readonly period?: string | undefined;
  /**
   * Lists issued numbers instead, draw by draw: those drawn in this time (ms since the epoch, inclusive / exclusive)
   * and never confirmed. If the caller confirms every number that it uses, these are the ones that it lost. Numbers
   * with a `DocumentOwner` are left out, unless `withOwned` is set.
   */
  readonly unconfirmed?: {
    readonly since: number;
    readonly before: number;
    readonly withOwned?: boolean;
    readonly onlyAttempts?: boolean;
  };
}

/** Where a page ended. */
export interface GapCursor {
  readonly prefix: string;
  /** undefined: after the whole sequence. */
  readonly position: GapPosition | undefined;
}

export interface GapPosition {
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  readonly counter: number;
}

/** One page of gaps or unconfirmed numbers. All sequences of a pattern share its limits. */
export class GapPage {
  readonly gaps: Gap[] = [];
  /** The work done for this page so far, counted in stretches. */
  work = 0;

  constructor(readonly query: GapSearch) {}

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
