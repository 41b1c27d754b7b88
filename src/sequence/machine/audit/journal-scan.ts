import { readJournal } from "../../../raft/state-machine/journal.js";
import { scanRows } from "../../../raft/state-machine/row-scan.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { AuditFilter } from "../../query.js";
import { auditIndexOf, auditRange } from "../codec/row-keys.js";

/** Entries from the first to the last, both included; none where the last is before the first. */
export interface Span {
  readonly first: number;
  /** Infinite: whatever follows, too. */
  readonly last: number;
}

/** What is to be read of the journal. */
export interface Walk {
  /** The newest entry, which moves on meanwhile. */
  readonly newest: () => number;
  readonly prefix: string | undefined;
  readonly newestFirst: boolean;
  /** Ascending, and apart from each other. */
  readonly spans: readonly Span[];
  /** No other entry has anything, ascending; undefined: any may. */
  readonly among: readonly number[] | undefined;
}

const ENTRIES_PER_STEP = 16;
/** So few entries are looked at one by one: to scan for those of a prefix would take longer, and who follows the journal does it all the time. */
const NEAR = 64;

/** The entries of a walk from `index` on, itself included, in the walk's order. Some may have left no block: new leaders and members are entries, too. */
export async function* entriesFrom(state: StateStore, walk: Walk, index: number): AsyncGenerator<number> {
  for (let from = index; ; ) {
    const entries = await nextEntries(state, walk, from);
    yield* entries;
    const last = entries.at(-1);
    if (last === undefined) return;
    from = walk.newestFirst ? last - 1 : last + 1;
  }
}

/** A few of them; none at the end. */
async function nextEntries(state: StateStore, walk: Walk, index: number): Promise<readonly number[]> {
  const { newestFirst, among, prefix } = walk;
  const spans = newestFirst ? walk.spans.toReversed() : walk.spans;
  for (const span of spans) {
    const first = newestFirst ? span.first : Math.max(index, span.first);
    const last = Math.min(newestFirst ? index : walk.newest(), span.last);
    if (first > last) continue;
    const entries = await entriesWithin(state, { first, last }, { newestFirst, among, prefix });
    if (entries.length > 0) return entries;
  }
  return [];
}

async function entriesWithin(
  state: StateStore,
  { first, last }: Span,
  { newestFirst, among, prefix }: Pick<Walk, "newestFirst" | "among" | "prefix">,
): Promise<readonly number[]> {
  if (among !== undefined) {
    const within = among.filter((index) => index >= first && index <= last);
    return newestFirst ? within.reverse() : within;
  }
  if (prefix === undefined || last - first < NEAR) {
    const length = Math.min(last - first + 1, ENTRIES_PER_STEP);
    return Array.from({ length }, (_, place) => (newestFirst ? last - place : first + place));
  }
  const range = { ...auditRange(prefix, { first, last }), limit: ENTRIES_PER_STEP, reverse: newestFirst };
  return (await scanRows(state, range)).map(({ key }) => auditIndexOf(key));
}

/**
 * The entries whose time may be within the filter's bounds. Times ascend, so they are looked for by halves; but up to where the
 * cluster's clock was last set back they need not, and each has to be looked at.
 */
export function spansOf(
  state: StateStore,
  { from, to }: AuditFilter,
  { newest, clockSetBackAt }: { readonly newest: number; readonly clockSetBackAt: number },
): readonly Span[] {
  const last = Number.POSITIVE_INFINITY;
  if (from === undefined && to === undefined) return [{ first: 1, last }];
  const ascending = { first: clockSetBackAt + 1, last: newest };
  const end = to === undefined ? undefined : firstAt(state, to, ascending);
  return [
    { first: 1, last: clockSetBackAt },
    {
      first: from === undefined ? ascending.first : firstAt(state, from, ascending),
      last: end === undefined || end > newest ? last : end - 1,
    },
  ];
}

/** Gives an entry a span of its own: those of so few entries are looked at whatever the rows of a prefix say. */
export function setApart(index: number, spans: readonly Span[]): readonly Span[] {
  return spans.flatMap(({ first, last }) => {
    if (index < first || index > last) return [{ first, last }];
    return [
      { first, last: index - 1 },
      { first: index, last: index },
      { first: index + 1, last },
    ];
  });
}

/** The first entry whose time is `time` or later, or one right before it that stands for no block; behind the span if there is none. */
function firstAt(state: StateStore, time: number, { first, last }: Span): number {
  let low = first;
  let high = last + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    let next = middle;
    let entry = readJournal(state, next);
    while (entry === undefined && ++next < high) entry = readJournal(state, next);
    if (entry === undefined || entry.time >= time) high = middle;
    else low = next + 1;
  }
  return low;
}
