import type { Api } from "../../api-calls/calls.js";
import { latestDraw } from "../../api-calls/draws.js";
import { unless } from "../../api-calls/errors.js";
import { localDayReader } from "../../api-calls/local-day.js";
import type { AuditEntry, FoundNumbers, Request } from "../../api-calls/responses.js";

// What became of a document's numbers. The search and the Activity table share this.

/** How many of a document's numbers to show. Each one takes a request. */
const LOOKUPS_MAX = 20;

type Found = FoundNumbers["numbers"][number];

/** Identifies a number. The message id isn't enough, because all numbers of a batch share one. */
export function keyOf({ message_id: id, counter }: Found): string {
  return `${id} ${counter}`;
}

/** Marks the draws whose number was released and drawn again, and moves them behind the others. */
export function withRedraws(numbers: readonly Found[]) {
  return numbers
    .map((found) => ({ ...found, isRedrawn: latestDraw(found, numbers) !== found }))
    .sort((a, b) => Number(a.isRedrawn) - Number(b.isRedrawn));
}

/**
 * Looks up the current state of the numbers in a document's records. The records alone don't show it, because the
 * record of a void or a release doesn't name the document.
 */
export async function readStates(client: Api, records: readonly AuditEntry[]) {
  const numbered = records.filter((record) => record.first_full_number || record.ranges?.length);
  // A record of one number is looked up by its text, and a batch by each of its counters.
  const queries = numbered.flatMap<Request<"findNumbers">>(
    ({ prefix, first_full_number, last_full_number = first_full_number, ranges = [] }) =>
      first_full_number && first_full_number === last_full_number
        ? { prefix, full_number: first_full_number }
        : ranges.flatMap(({ first_counter: from, last_counter: to }) =>
            Array.from({ length: Math.min(to - from + 1, LOOKUPS_MAX) }, (_, at) => ({ prefix, counter: from + at })),
          ),
  );
  const results = await Promise.all(
    queries.slice(0, LOOKUPS_MAX).map((query) => unless(["NOT_FOUND"], client.call("findNumbers", query))),
  );
  const all = results.flatMap((result) => (result && "numbers" in result ? withRedraws(result.numbers) : []));
  // A released number may since have gone to another document.
  const isAbout = (found: Found, { message_id: id }: AuditEntry) =>
    [found, ...found.changes, ...(found.explanations ?? [])].some((one) => one.message_id === id);
  // The document's own numbers, each once.
  const own = [...new Map(all.map((found) => [keyOf(found), found])).values()].filter((found) =>
    numbered.some((record) => isAbout(found, record)),
  );
  const hasMore = numbered.some((record) => own.filter((found) => isAbout(found, record)).length < (record.count ?? 1));
  return { numbers: own, hasMore };
}

/** Removes duplicates, as when two of the API key's prefix patterns match the same sequence. */
export function withoutRepeats<Item extends { readonly message_id: string }>(items: readonly Item[]): readonly Item[] {
  return [...new Map(items.map((item) => [item.message_id, item])).values()];
}

/** A number's later records. Those that only have its counter get its full number. */
export function changesOf({ changes, counter, full_number: text }: Found): readonly AuditEntry[] {
  const isAlone = ({ ranges }: AuditEntry) =>
    ranges?.every((range) => range.first_counter === counter && range.last_counter === counter);
  return changes.map((change) => (isAlone(change) ? { first_full_number: text, ...change } : change));
}

/** Merges a document's records with the later ones of its numbers, newest first. */
export function withChanges(records: readonly AuditEntry[], numbers: readonly Found[]): readonly AuditEntry[] {
  const changes = numbers.flatMap((found) =>
    changesOf(found).map((change) => ({ ...change, document_ref: found.document_ref })),
  );
  return newestFirst([...changes, ...records]);
}

/** Lists each record once, by its position in the log. A void and the next draw can have the same time. */
export function newestFirst(records: readonly AuditEntry[]): readonly AuditEntry[] {
  return [...withoutRepeats(records)].sort((a, b) => b.message_id.localeCompare(a.message_id, "en", { numeric: true }));
}

/** The number's document date, or the day of its draw if it has none. */
export async function readDate(client: Api, { prefix, document_date: date, generated_at: time }: Found) {
  return date || localDayReader((await client.call("getDefinition", { prefix })).time_zone)(Date.parse(time));
}
