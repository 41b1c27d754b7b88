import { type TProperties, Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { optional } from "../../../server/api/schema/purpose.js";
import { uncreditedLines } from "../../domain/orders/credits.js";
import { ORDER_STATUSES, type OrderStatus } from "../../domain/orders/orders.js";
import type { Order, User } from "../../domain/orders/state.js";
import type { UserSummary } from "../users/directory.js";
import { described } from "../wire/field-schemas.js";
import { lineResponses } from "./invoice.js";
import type { DialectResponses } from "./responses.js";

/** A validated body or query. */
type Input = object;

/**
 * The older user and order services had two API versions, called dialects here. They differ in some fields of users and
 * orders, and in whether callers need tokens. The fields that both share are declared in the routes.
 */
export interface ServiceDialect extends DialectResponses {
  /** Whether callers log in first. */
  readonly hasTokens: boolean;
  /** The dialect's request fields, by route. */
  readonly fields: Readonly<Record<"changedUser" | "userQuery" | "changedOrder" | "orderQuery", TProperties>>;
  /** Maps the other dialect's fields to this one's, for error messages. */
  readonly fieldAliases: Readonly<Record<"user" | "order", Readonly<Record<string, string>>>>;
  /** The initial values of new records. */
  readonly initial: Readonly<Record<"user" | "order", Readonly<Record<string, unknown>>>>;
  /** These two read a user's active flag and an order's status from a request, under this dialect's field names. */
  readonly activeIn: (input: Input) => boolean | undefined;
  readonly statusIn: (input: Input) => OrderStatus | undefined;
  /** Whether the query asks for deleted records. */
  readonly asksForDeleted: (input: Input) => boolean;
  /** These three format a record for a response. `userOfOrder` is the short form of a user inside an order. */
  readonly user: (user: User) => object;
  readonly userOfOrder: (user: UserSummary) => object;
  readonly order: (order: Order) => object;
}

const orderStatus = () => described(Type.Enum([...ORDER_STATUSES]), `one of ${ORDER_STATUSES.join(", ")}`);
const word = (...words: string[]) => Type.Optional(described(Type.Enum(words), `one of ${words.join(", ")}`));

/** The older services' API as of January 2026: callers don't log in. */
export const PLAIN: ServiceDialect = {
  hasTokens: false,
  fields: {
    changedUser: { active: optional(described(Type.Boolean(), "true or false"), "Whether the user may place orders") },
    userQuery: {
      active: optional(
        described(Type.Enum(["true", "false"]), "true or false"),
        "Only include active users, or only inactive ones",
      ),
    },
    changedOrder: { status: optional(orderStatus(), "The order's new status") },
    orderQuery: { status: optional(orderStatus(), "Only include orders with this status") },
  },
  fieldAliases: { user: { status: "active" }, order: { order_status: "status" } },
  initial: { user: { active: true }, order: { status: "pending" } },
  responseFields: {
    user: { active: Type.Boolean() },
    userOfOrder: { active: Type.Boolean() },
    order: { status: Type.String() },
  },
  activeIn: (input) => {
    const { active } = input as { readonly active?: boolean | string };
    return active === undefined ? undefined : String(active) === "true";
  },
  statusIn: (input) => (input as { readonly status?: OrderStatus }).status,
  asksForDeleted: () => false,
  user: ({ active, ...user }) => ({ ...userFields(user), active, ...timeFields(user) }),
  userOfOrder: ({ active, ...user }) => ({ ...userFields(user), active }),
  order: (order) => ({ ...orderFields(order), status: order.status, ...timeFields(order), ...invoiceFields(order) }),
};

const authors = { created_by: Type.String(), updated_by: Type.String() };

/** The older services' API as of February 2026: callers need tokens, and records say who created and updated them. */
export const WITH_TOKENS: ServiceDialect = {
  hasTokens: true,
  fields: {
    changedUser: { status: word("active", "inactive") },
    userQuery: { status: word("active", "inactive", "deleted") },
    changedOrder: {
      order_status: Type.Optional(orderStatus()),
      status: Type.Optional(described(Type.Enum(["active"]), "active (use order_status for the order's progress)")),
    },
    orderQuery: { order_status: Type.Optional(orderStatus()), status: word("active", "deleted") },
  },
  fieldAliases: { user: { active: "status" }, order: {} },
  initial: { user: { status: "active" }, order: { order_status: "pending", status: "active" } },
  responseFields: {
    user: { status: Type.String(), ...authors },
    userOfOrder: { status: Type.String() },
    order: { order_status: Type.String(), status: Type.String(), ...authors },
  },
  activeIn: (input) => {
    const { status } = input as { readonly status?: string };
    return status === undefined || status === "deleted" ? undefined : status === "active";
  },
  statusIn: (input) => (input as { readonly order_status?: OrderStatus }).order_status,
  asksForDeleted: (input) => (input as { readonly status?: string }).status === "deleted",
  user: (user) => ({ ...userFields(user), status: stateOf(user), ...authorFields(user), ...timeFields(user) }),
  userOfOrder: (user) => ({ ...userFields(user), status: stateOf(user) }),
  order: (order) => ({
    ...orderFields(order),
    order_status: order.status,
    status: order.deleted ? "deleted" : "active",
    ...authorFields(order),
    ...timeFields(order),
    ...invoiceFields(order),
  }),
};

function userFields({ id, email, name, age }: Omit<UserSummary, "active">) {
  return { id, email, name, age };
}

function stateOf({ active, deleted = false }: UserSummary & { readonly deleted?: boolean }): string {
  if (deleted) return "deleted";
  return active ? "active" : "inactive";
}

function orderFields({ id, userId, productId, quantity, totalPrice }: Order) {
  return { id, user_id: userId, product_id: productId, quantity, total_price: totalPrice };
}

function timeFields({ createdAt, updatedAt }: { readonly createdAt: number; readonly updatedAt: number }) {
  return { created_at: instantText(createdAt), updated_at: instantText(updatedAt) };
}

function authorFields({ createdBy, updatedBy }: { readonly createdBy: string; readonly updatedBy: string }) {
  return { created_by: createdBy, updated_by: updatedBy };
}

/** The fields that Folio adds to an order of the older services. */
function invoiceFields(order: Order) {
  const { cart, hold, cancellation } = order;
  const notes = order.creditNotes.map(({ number }, index) => ({ id: index + 1, number }));
  const voided = order.creditNotes.flatMap((note, index) => (note.voided === undefined ? [] : index + 1));
  return {
    invoice_number: order.invoiceNumber,
    ...(cart && { currency: cart.currency, taxes_included: cart.taxesIncluded }),
    ...(cart && { billing_address: cart.billingAddress, lines: lineResponses(cart) }),
    ...(hold && { held_until: instantText(hold.until) }),
    ...(notes.length > 0 && { credit_notes: notes, fully_credited: uncreditedLines(order).length === 0 }),
    ...(voided.length > 0 && { voided_credit_notes: voided }),
    ...(cancellation && { cancellation: { reason: cancellation.reason, number_gone: cancellation.numberGone } }),
  };
}
