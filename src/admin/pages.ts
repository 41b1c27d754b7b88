import type { Api } from "./calls.js";
import type { Body, EndpointName, Exact, Request } from "./responses.js";

/** The largest page that a node returns. */
export const PAGE = 1000;

export interface Page {
  readonly next?: string | null;
}

type PagedName = { [Name in EndpointName]: Body<Name> extends Required<Page> ? Name : never }[EndpointName];
/** A page of checkpoints has two lists. */
type ListName = Exclude<PagedName, "listCheckpoints">;
type Item<Name extends PagedName> = Extract<Body<Name>[keyof Body<Name>], readonly unknown[]>[number];

/**
 * Yields the pages of a list, from `request.after` to its end. A node limits the work for each page, so a short or
 * empty page doesn't mean that the list has ended. Each page is requested with the fields that `request` has by then.
 */
export function pages<Name extends PagedName, Given extends Request<Name>>(
  client: Api,
  name: Name,
  request: Exact<Name, Given>,
): AsyncGenerator<Body<Name>> {
  return follow(Object(request).after, (after) => client.call<Name, Given>(name, { ...request, after }));
}

/** Like `pages`, for a route that isn't called by name. */
export async function* follow<One extends object>(first: string | undefined, read: (after?: string) => Promise<One>) {
  for (let after = first; ; ) {
    const page = await read(after);
    yield page;
    const { next = null } = page as Page;
    // Events have no last page: their cursor stays where it is.
    if (next === null || next === (after ?? "")) return;
    after = next;
  }
}

/** Yields the items of all pages, which are as large as possible unless `request` has a limit. */
export async function* items<Name extends ListName, Given extends Request<Name>>(
  client: Api,
  name: Name,
  request: Exact<Name, Given>,
): AsyncGenerator<Item<Name>> {
  for await (const page of pages<Name, Given>(client, name, { limit: PAGE, ...request })) {
    yield* Object.values(page).find(Array.isArray) ?? [];
  }
}

/** Collects at most `most` wanted items. @returns them, and whether the list has no others */
export async function collect<Entry>(all: AsyncIterable<Entry>, most: number, isWanted = (_: Entry): unknown => true) {
  const entries: Entry[] = [];
  for await (const entry of all) {
    if (isWanted(entry) && entries.push(entry) > most) return { entries: entries.slice(0, most), isComplete: false };
  }
  return { entries, isComplete: true };
}
