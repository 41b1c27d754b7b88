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

const ORDER_SYNONYMS = ["status state", "idempotency_key key"];
const ELSEWHERE = {
  hold_seconds: "only a new order with lines is held",
  idempotency_key: "only a new order takes a key",
};

export function strayRules(kind: "user" | "order", dialect: Dialect) {
  const [synonyms, instead] = [kind === "order" ? ORDER_SYNONYMS : [], { ...ELSEWHERE, ...dialect.instead[kind] }];
  const sentBack = [...SENT_BACK[kind], ...Object.keys(dialect.starts[kind])];
  const reason = "a reason belongs to a change of an order";
  return {
    created: { older: { synonyms, instead: { ...instead, reason } }, sentBack },
    cart: { sentBack },
    changed: { older: { synonyms, instead }, sentBack: SENT_BACK[kind] },
  };
}
