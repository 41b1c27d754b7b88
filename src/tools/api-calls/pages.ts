import type { Api } from "./calls.js";
import type { Body, EndpointName, Exact, Request } from "./responses.js";

/** The largest page that a node returns. */
export const PAGE = 1000;

export interface Page {
  readonly next?: string | null;
}

type PagedName = { [Name in EndpointName]: Body<Name> extends Required<Page> ? Name : never }[EndpointName];
/** The endpoints whose pages have exactly one array, as `items` requires. A page of checkpoints has two. */
type ListName = Exclude<PagedName, "listCheckpoints">;
type Item<Name extends PagedName> = Extract<Body<Name>[keyof Body<Name>], readonly unknown[]>[number];

/**
 * Yields the pages of a list, from `request.after` to its end. A node limits its work for each page, and so may return
 * empty ones, which are skipped unless they end the list. `request` is read again for each page, so the caller can
 * change its `limit` in between.
 */
export function pages<Name extends PagedName, Given extends Request<Name>>(
  client: Api,
  name: Name,
  request: Exact<Name, Given>,
): AsyncGenerator<Body<Name>> {
  return follow(Object(request).after, (after) => client.call<Name, Given>(name, { ...request, after }));
}

/** Like `pages`, for a route that isn't called by name. */
export async function* follow<One extends object>(
  start: string | undefined,
  read: (after?: string) => Promise<One>,
): AsyncGenerator<One> {
  for (let after = start; ; ) {
    const page = await read(after);
    const { next = null } = page as Page;
    // The cursor for events is never null. At the end of the list, the node returns the same cursor again.
    if (next === null || next === (after ?? "")) return yield page;
    if (listOf(page).length > 0) yield page;
    after = next;
  }
}

/** Yields the items of all pages, which are as large as possible unless `request` has a limit. */
export async function* items<Name extends ListName, Given extends Request<Name>>(
  client: Api,
  name: Name,
  request: Exact<Name, Given>,
): AsyncGenerator<Item<Name>> {
  for await (const page of pages<Name, Given>(client, name, { limit: PAGE, ...request })) yield* listOf(page);
}

function listOf(page: object) {
  return Object.values(page).find(Array.isArray) ?? [];
}

/** The first page or item; undefined only if the list has ended without one. */
export async function first<Entry>(all: AsyncIterable<Entry>, isWanted = (_: Entry): unknown => true) {
  for await (const entry of all) if (isWanted(entry)) return entry;
  return undefined;
}

/** Collects at most `most` wanted items. @returns them, and whether the list has no others */
export async function collect<Entry>(all: AsyncIterable<Entry>, most = Infinity, isWanted?: (one: Entry) => unknown) {
  const entries: Entry[] = [];
  for await (const entry of all) {
    if (isWanted && !isWanted(entry)) continue;
    if (entries.push(entry) > most) return { entries: entries.slice(0, most), isComplete: false };
  }
  return { entries, isComplete: true };
}
