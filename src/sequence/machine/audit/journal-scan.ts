import type { AuditFilter } from "../../audit-trail.js";
import { indexFrom } from "../../state/slot-ranges.js";
import { auditRange, lastNumberOf } from "../codec/row-keys.js";
import type { Reading } from "../reading.js";
import type { Candidates } from "./document-entries.js";

/** A range of entries, both ends included; empty if `last` is before `first`. */
export interface Span {
  readonly first: number;
  /** Infinity includes entries that are applied during the scan. */
  readonly last: number;
}

/** Selects the journal entries to read. */
export interface Walk {
  /** Returns the newest entry, which advances during the scan. */
  readonly newest: () => number;
  readonly prefix: string | undefined;
  /** The sequences that `prefix` selects, if their audit rows are to be used. */
  readonly sequences: readonly string[] | undefined;
  readonly newestFirst: boolean;
  /** Ascending and disjoint. */
  readonly spans: readonly Span[];
  /**
   * Restricts the walk to the entries that may concern one document; undefined: any entry can match. Each span must lie
   * entirely up to `among.scanUntil` or entirely after it.
   */
  readonly among: Candidates | undefined;
}

/** Most pages need few entries. A walk that goes on takes larger steps, because each costs a scan. */
const FIRST_STEP = 16;
const STEP_MAX = 256;
/**
 * Up to this many entries, reading each is faster than a scan for the prefix. Clients that follow the journal hit this
 * case constantly.
 */
const NEAR = 64;

/**
 * Yields a walk's entries in its order, starting with `index`. Some have no journal block, such as those for a new
 * leader or member.
 */
export async function* entriesFrom(reading: Reading, walk: Walk, index: number): AsyncGenerator<number> {
  for (let from = index, step = FIRST_STEP; ; step = Math.min(STEP_MAX, step * 4)) {
    const entries = await nextEntries(reading, walk, from, step);
    yield* entries;
    const last = entries.at(-1);
    if (last === undefined) return;
    from = walk.newestFirst ? last - 1 : last + 1;
  }
}

/** Returns the walk's next few entries; none at its end. */
async function nextEntries(reading: Reading, walk: Walk, index: number, step: number): Promise<readonly number[]> {
  const { newestFirst } = walk;
  const spans = newestFirst ? walk.spans.toReversed() : walk.spans;
  for (const span of spans) {
    const first = newestFirst ? span.first : Math.max(index, span.first);
    const last = Math.min(newestFirst ? index : walk.newest(), span.last);
    if (first > last) continue;
    const entries = await entriesWithin(reading, { first, last }, walk, step);
    if (entries.length > 0) return entries;
  }
  return [];
}

async function entriesWithin(
  reading: Reading,
  { first, last }: Span,
  { newestFirst, among, sequences }: Walk,
  step: number,
): Promise<readonly number[]> {
  if (among !== undefined && first > among.scanUntil) {
    const within = among.entries.filter((index) => index >= first && index <= last);
    return newestFirst ? within.reverse() : within;
  }
  if (sequences === undefined || last - first < NEAR) {
    const length = Math.min(last - first + 1, step);
    return Array.from({ length }, (_, index) => (newestFirst ? last - index : first + index));
  }
  const found = new Set<number>();
  for (const prefix of sequences) {
    const range = { ...auditRange(prefix, { first, last }), limit: step, reverse: newestFirst };
    for (const { key } of await reading.page(range)) found.add(lastNumberOf(key));
  }
  return [...found].sort((a, b) => (newestFirst ? b - a : a - b)).slice(0, step);
}

/**
 * Finds the entries that may be within the filter's time range. Times ascend, so a binary search finds them. Entries
 * from before the clock was last set back may be out of order, and are all included.
 */
export function spansOf(
  reading: Reading,
  { from, to }: AuditFilter,
  { newest, clockSetBackAt }: { readonly newest: number; readonly clockSetBackAt: number },
): readonly Span[] {
  const last = Number.POSITIVE_INFINITY;
  if (from === undefined && to === undefined) return [{ first: 1, last }];
  const ascending = { first: clockSetBackAt + 1, last: newest };
  const end = to === undefined ? undefined : firstAt(reading, to, ascending);
  return [
    { first: 1, last: clockSetBackAt },
    {
      first: from === undefined ? ascending.first : firstAt(reading, from, ascending),
      last: end === undefined || end > newest ? last : end - 1,
    },
  ];
}

/** Sorts spans, and joins those that overlap or are at most `distance` apart. */
export function mergeSpans(spans: readonly Span[], distance = 1): readonly Span[] {
  const merged: Span[] = [];
  for (const span of spans.toSorted((a, b) => a.first - b.first)) {
    const before = merged.at(-1);
    if (before === undefined || before.last + distance < span.first) merged.push(span);
    else merged[merged.length - 1] = { first: before.first, last: Math.max(before.last, span.last) };
  }
  return merged;
}

/** Yields the parts of ascending spans that lie within the bounds. */
export function* spansWithin(spans: readonly Span[], { first, last }: Span): Generator<Span> {
  for (let index = indexFrom(spans, first); first <= last; index++) {
    const span = spans[index];
    if (span === undefined || span.first > last) return;
    yield { first: Math.max(first, span.first), last: Math.min(last, span.last) };
  }
}

/**
 * Splits the spans so that the entry `index` is alone in one. `entriesWithin` reads short spans entry by entry, so the
 * walk then visits it even if it has no audit row.
 */
export function withOwnSpan(index: number, spans: readonly Span[]): readonly Span[] {
  return spans.flatMap(({ first, last }) => {
    if (index < first || index > last) return [{ first, last }];
    return [
      { first, last: index - 1 },
      { first: index, last: index },
      { first: index + 1, last },
    ];
  });
}

/**
 * Finds the first entry at `time` or later, or one right before it that has no journal block. Returns the end of the
 * span plus one if there is none.
 */
function firstAt(reading: Reading, time: number, { first, last }: Span): number {
  let low = first;
  let high = last + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    let next = middle;
    let entry = reading.entry(next);
    while (entry === undefined && ++next < high) entry = reading.entry(next);
    if (entry === undefined || entry.time >= time) high = middle;
    else low = next + 1;
  }
  return low;
}
