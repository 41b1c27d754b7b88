import { type TProperties, Type } from "typebox";
import { Problem } from "../../../server/api/schema/problem.js";
import { optional } from "../../../server/api/schema/purpose.js";
import type { Page, Window } from "../../domain/orders/pages.js";
import { Paged } from "./envelope.js";
import { described, integerParameter } from "./field-schemas.js";

const PAGE_SIZE = 10;
const PAGE_SIZE_MAX = 100;

/** The query parameters for paging. 0 counts as absent. */
export const pageQuery = {
  page: optional(integerParameter("a positive integer"), "The page's number; defaults to 1"),
  page_size: optional(
    described(Type.String({ pattern: "^([0-9]?[0-9]|100)$" }), `an integer from 1 to ${PAGE_SIZE_MAX}`),
    `The page size; defaults to ${PAGE_SIZE}`,
  ),
} satisfies TProperties;

/** A cursor is one of these words and an id: `before-17` asks for the items that are older than item 17. */
const OLDER = "before";
const NEWER = "after";

/** The paging parameters of lists that grow while a client reads them. */
export const cursorQuery = {
  ...pageQuery,
  cursor: optional(
    described(
      Type.String({ pattern: `^(${OLDER}|${NEWER})-[0-9]{1,15}$` }),
      "meta.next_cursor or meta.previous_cursor from a previous response, instead of page",
    ),
    "Where to continue the list",
  ),
} satisfies TProperties;

interface PageParameters {
  readonly page?: string;
  readonly page_size?: string;
  readonly cursor?: string;
}

function sizeOf({ page_size: size }: PageParameters): number {
  return Number(size ?? 0) || PAGE_SIZE;
}

/** Converts the paging parameters to the part of the list to read. @throws Problem if both page and cursor are given */
export function windowOf(query: PageParameters): Window {
  const { page, cursor } = query;
  const limit = sizeOf(query);
  if (cursor === undefined) return { offset: ((Number(page ?? 0) || 1) - 1) * limit, limit };
  if (page !== undefined) throw new Problem("VALIDATION_ERROR", "page: expected no value when cursor is set");
  const [word, id] = cursor.split("-");
  return { offset: 0, limit, beside: { id: Number(id), direction: word === OLDER ? "older" : "newer" } };
}

/** @param next the cursor of the next page, if there is one */
export function numberedPage(query: PageParameters, items: readonly object[], total: number, next?: string): Paged {
  return new Paged(items, { page: Number(query.page ?? 0) || 1, ...sizesOf(query, total), next_cursor: next });
}

/**
 * Builds a page with cursors for the next and previous pages. Unlike page numbers, they stay valid as items are added.
 * `newer` is the number of items on the pages before this one.
 */
export function cursorPage<Item extends { readonly id: number }>(
  query: PageParameters,
  { items, total, newer }: Page<Item>,
  show: (item: Item) => object,
): Paged {
  const [first, last] = [items[0], items.at(-1)];
  const page = query.cursor === undefined ? Number(query.page ?? 0) || 1 : Math.floor(newer / sizeOf(query)) + 1;
  return new Paged(items.map(show), {
    page,
    ...sizesOf(query, total),
    ...(first !== undefined && newer > 0 ? { previous_cursor: `${NEWER}-${first.id}` } : {}),
    ...(last !== undefined && newer + items.length < total ? { next_cursor: `${OLDER}-${last.id}` } : {}),
  });
}

function sizesOf(query: PageParameters, total: number) {
  const size = sizeOf(query);
  return { page_size: size, total_pages: Math.ceil(total / size), total_count: total };
}
