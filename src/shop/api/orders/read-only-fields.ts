import { Problem } from "../../../server/api/schema/problem.js";
import { lostChanges } from "../../../server/api/schema/unknown-fields.js";
import type { ServiceDialect } from "./dialects.js";

// Decides what happens to request fields that the user and order routes can't change: whether they are tolerated, or
// rejected with a hint. A `dialect` is one of the two API versions of the older services that these routes replace.

/**
 * Read-only fields. Clients often read a record, edit one field and send all of it back, so an update may contain these
 * fields, but only with their stored values.
 */
const FIXED = {
  user: ["id", "email", "created_at", "created_by"],
  // biome-ignore format: several to a line
  order: [
    "id", "user_id", "product_id", "quantity", "total_price", "invoice_number", "created_at", "created_by",
    "lines", "currency", "taxes_included", "billing_address", "held_until",
  ],
};
/** Read-only fields that Folio itself updates. A client's copy may be outdated, so their values aren't compared. */
const VOLATILE = {
  user: ["updated_at", "updated_by"],
  order: ["updated_at", "updated_by", "user", "credit_notes", "voided_credit_notes", "fully_credited", "cancellation"],
};
/** Each string lists names that clients confuse. A request with `state` is rejected, with a hint to send `status`. */
const SYNONYMS = { user: [], order: ["status state", "idempotency_key key"] };
/** Fields that only other routes accept, each with the explanation for a client that sends it to the wrong one. */
const WRONG_ROUTE_HINTS = {
  hold_seconds: "only a new order with line items can be held",
  idempotency_key: "only a new order accepts an idempotency key",
};

/**
 * The rules for fields that a route's schema lacks: for creating a record (`created`), creating an order with line
 * items (`cart`), and updating a record (`changed`). The fields in `sentBack` are tolerated, because a client may have
 * copied them from a response. Those in `older` are rejected, and `instead` maps them to the hint in the error.
 */
export function unknownFieldRules(kind: keyof typeof FIXED, dialect: ServiceDialect) {
  const [synonyms, hints] = [SYNONYMS[kind], { ...WRONG_ROUTE_HINTS, ...dialect.fieldAliases[kind] }];
  const sentBack = [...FIXED[kind], ...VOLATILE[kind], ...Object.keys(dialect.initial[kind])];
  const reason = "a reason can only be sent when changing an order";
  return {
    created: { older: { synonyms, instead: { ...hints, reason } }, sentBack },
    cart: { sentBack },
    changed: { older: { synonyms, instead: hints }, sentBack },
  };
}

/** @throws Problem if the request edits a read-only field, since that edit would be silently lost */
export async function requireReadOnlyUnchanged(kind: keyof typeof FIXED, given: object, read: () => Promise<object>) {
  if (!FIXED[kind].some((field) => field in given)) return;
  const stored = comparable(await read());
  // `lostChanges` returns an error for each of these fields whose sent value differs from the stored one.
  const lost = lostChanges(comparable(given), stored, FIXED[kind]).filter(({ field }) => field in stored);
  if (lost.length > 0) throw new Problem("VALIDATION_ERROR", lost.map(({ message }) => message).join("; "));
}

/** Normalizes `created_at`, which programs send back with or without fractions of a second, and in any zone. */
function comparable(record: object): Readonly<Record<string, unknown>> {
  const { created_at: time } = record as { readonly created_at?: unknown };
  const instant = typeof time === "string" ? Date.parse(time) : Number.NaN;
  return Number.isNaN(instant) ? { ...record } : { ...record, created_at: Math.floor(instant / 1000) };
}

/** The values that programs send for an unset field. */
const UNSET: readonly unknown[] = [undefined, null, 0, ""];

/**
 * Rejects a new record whose fields differ from their fixed initial values.
 * @param start the initial values; undefined for those that Folio chooses
 * @throws Problem VALIDATION_ERROR
 */
export function requireInitialValues(given: object, start: Readonly<Record<string, unknown>>): void {
  const sent: Readonly<Record<string, unknown>> = { ...given };
  const lost = Object.entries(start).filter(([field, first]) => !UNSET.includes(sent[field]) && sent[field] !== first);
  if (lost.length === 0) return;
  const words = lost.map(([field, first]) => `${field}: expected ${first === undefined ? "" : `${first} or `}no value`);
  throw new Problem("VALIDATION_ERROR", words.join("; "));
}
