import { type TProperties, Type } from "typebox";
import { Problem } from "../../../api/schema/problem.js";
import type { Page, Window } from "../../domain/orders/pages.js";
import { Paged } from "./envelope.js";
import { described, integerParameter } from "./field-schemas.js";

const PAGE_SIZE = 10;
const PAGE_SIZE_MAX = 100;

/** The query parameters for paging. 0 counts as absent. */
export const pageQuery = {
  page: Type.Optional(integerParameter("a whole number from 1 on")),
  page_size: Type.Optional(
    described(Type.String({ pattern: "^([0-9]?[0-9]|100)$" }), `a whole number from 1 to ${PAGE_SIZE_MAX}`),
  ),
} satisfies TProperties;

const OLDER = "before";
const NEWER = "after";

/** The paging parameters of lists that grow while a client reads them. */
export const cursorQuery = {
  ...pageQuery,
  cursor: Type.Optional(
    described(
      Type.String({ pattern: `^(${OLDER}|${NEWER})-[0-9]{1,15}$` }),
      "next_cursor or previous_cursor of an answer's meta, in place of page",
    ),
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

/** @throws Problem */
export function windowOf(asked: PageParameters): Window {
  const { page, cursor } = asked;
  const limit = sizeOf(asked);
  if (cursor === undefined) return { offset: ((Number(page ?? 0) || 1) - 1) * limit, limit };
  if (page !== undefined) throw new Problem("VALIDATION_ERROR", "page: expected nothing, where cursor is given");
  const [word, id] = cursor.split("-");
  return { offset: 0, limit, beside: { id: Number(id), direction: word === OLDER ? "older" : "newer" } };
}

/** @param next the cursor of the next page, if there is one */
export function numberedPage(asked: PageParameters, items: readonly object[], total: number, next?: string): Paged {
  return new Paged(items, { page: Number(asked.page ?? 0) || 1, ...sizesOf(asked, total), next_cursor: next });
}

/** A page with the cursors of its neighbours. New items shift pages, but not cursors. */
export function cursorPage<Item extends { readonly id: number }>(
  asked: PageParameters,
  { items, total, newer }: Page<Item>,
  show: (item: Item) => object,
): Paged {
  const [first, last] = [items[0], items.at(-1)];
  const page = asked.cursor === undefined ? Number(asked.page ?? 0) || 1 : Math.floor(newer / sizeOf(asked)) + 1;
  return new Paged(items.map(show), {
    page,
    ...sizesOf(asked, total),
    ...(first !== undefined && newer > 0 ? { previous_cursor: `${NEWER}-${first.id}` } : {}),
    ...(last !== undefined && newer + items.length < total ? { next_cursor: `${OLDER}-${last.id}` } : {}),
  });
}

function sizesOf(asked: PageParameters, total: number) {
  const size = sizeOf(asked);
  return { page_size: size, total_pages: Math.ceil(total / size), total_count: total };
}
