import type { Dialect } from "./dialects.js";

/** What callers of users and orders send by mistake, or because they read it (../stray-fields.ts). */

const TIMES = ["created_at", "updated_at", "created_by", "updated_by"] as const;
const ORDERED = ["id", "user_id", "product_id", "quantity", "total_price", "invoice_number"] as const;
/** Of an order with lines. */
const OF_CART = ["lines", "currency", "taxes_included", "billing_address", "held_until"] as const;

/** Of a record that comes back, those that its change does not read. */
export const SENT_BACK = {
  user: ["id", "email", ...TIMES],
  order: [...ORDERED, ...OF_CART, ...TIMES, "user"],
} as const;

const OF_CHANGE = "a reason belongs to a change of an order";
const UNKEYED = "only a new order takes a key";

export function strayRules(kind: "user" | "order", { instead, starts }: Dialect) {
  const created = [...SENT_BACK[kind], ...Object.keys(starts[kind])];
  return {
    created: {
      instead: { ...instead[kind], reason: OF_CHANGE, hold_seconds: "only an order with lines is held" },
      sentBack: created,
    },
    cart: { instead: { reason: OF_CHANGE }, sentBack: created },
    changed: { instead: { ...instead[kind], idempotency_key: UNKEYED }, sentBack: SENT_BACK[kind] },
    listed: { instead: { ...PAGES, ...LISTS[kind], ...instead[kind] } },
  };
}

/** As other lists call them. */
export const PAGES = { limit: "page_size", per_page: "page_size", size: "page_size", offset: "page" } as const;

function none(kind: string, by: string, fields: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(fields.map((field) => [field, `${kind} are listed by ${by}`]));
}

const LISTS = {
  user: {
    ...none("users", "search and active", ["id", "age", "user_id", "product_id", ...TIMES]),
    ...{ email: "search", name: "search" },
  },
  order: {
    ...none("orders", "user_id, product_id and status, by invoice_number, from, to, min_total and max_total", [
      ...["id", "quantity", "search", "active", "email", "name", "updated_at", "created_by", "updated_by"],
    ]),
    ...{ total_price: "min_total", created_at: "from" },
  },
} as const;
