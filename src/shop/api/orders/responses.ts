import { type Static, type TProperties, type TSchema, Type } from "typebox";
import { MOVEMENT_KINDS } from "../../domain/inventory/history.js";
import { byName } from "../../domain/inventory/product-fields.js";
import { timeField } from "../wire/field-schemas.js";

/** The response schemas of the shop's routes, for OpenAPI. */

const user = { id: Type.Integer(), email: Type.String(), name: Type.String(), age: Type.Integer() };
const times = { created_at: timeField(), updated_at: timeField() };
const order = {
  id: Type.Integer(),
  user_id: Type.Integer(),
  product_id: Type.String({ description: "For an order with lines: the first line's product" }),
  quantity: Type.Integer({ description: "For an order with lines: the first line's quantity" }),
  total_price: Type.Number(),
  invoice_number: Type.String({
    description: "The invoice number, which is voided if the order is cancelled; empty until a held order is confirmed",
  }),
  cancellation: Type.Optional(Type.Object({ reason: Type.String(), number_gone: Type.Boolean() })),
};
const note = { id: Type.Integer(), number: Type.String() };
const line = {
  line: Type.Integer({ description: "The line number, starting at 1" }),
  product_id: Type.String(),
  name: Type.String({
    description:
      "The product's name when the order was placed; its id if it wasn't in the inventory, or the order has no lines",
  }),
  quantity: Type.Integer(),
  unit_price: Type.Optional(Type.Number()),
  discount: Type.Optional(Type.Number()),
  tax_rate: Type.Optional(Type.Number()),
  amount: Type.Number(),
};
/** The fields of an order with lines. */
const cart = {
  currency: Type.Optional(Type.String()),
  taxes_included: Type.Optional(Type.Boolean()),
  billing_address: Type.Optional(Type.String()),
  lines: Type.Optional(Type.Array(Type.Object(line))),
  held_until: Type.Optional(timeField()),
  credit_notes: Type.Optional(Type.Array(Type.Object(note))),
  voided_credit_notes: Type.Optional(
    Type.Array(Type.Integer(), {
      description: "The ids of the credit notes that were voided, so that their pieces can be credited again",
    }),
  ),
  fully_credited: Type.Optional(Type.Boolean()),
};
const isVoid = () =>
  Type.Optional(Type.Boolean({ description: "Whether it was cancelled or voided, or its number voided or released" }));
const amounts = {
  lines: Type.Array(Type.Object(line)),
  taxes: Type.Array(Type.Object({ tax_rate: Type.Number(), net: Type.Number(), tax: Type.Number() })),
  total_price: Type.Number(),
};
const creditedPieces = Type.Array(
  Type.Object({
    line: Type.Integer({ description: "The line of the invoice" }),
    quantity: Type.Integer(),
    restocked: Type.Boolean({ description: "Whether the pieces went back into stock when the note was issued" }),
  }),
  { description: "What the credit note covers" },
);
const document = Type.Object({
  number: Type.String(),
  issued_at: timeField(),
  date: Type.String({
    format: "date",
    description: "The document date, in the time zone of the sequence that numbered it",
  }),
  order_id: Type.Integer(),
  seller: Type.String(),
  customer: Type.Union([Type.Object({ name: Type.String(), email: Type.String() }), Type.Null()]),
  billing_address: Type.String(),
  currency: Type.String(),
  taxes_included: Type.Boolean(),
  ...amounts,
  credited: Type.Optional(
    Type.Object(amounts, {
      description:
        "For an invoice: the sum of its credit notes, except the order's `voided_credit_notes`; absent if there are none",
    }),
  ),
  void: isVoid(),
  credit_notes: Type.Optional(
    Type.Array(Type.Object({ ...note, total_price: Type.Number(), void: isVoid(), pieces: creditedPieces })),
  ),
  invoice_number: Type.Optional(Type.String({ description: "For a credit note: the invoice that it credits" })),
  reason: Type.Optional(Type.String()),
});
/** An invoice or a credit note. An order without lines has no currency, unit price or taxes. */
export type DocumentResponse = Static<typeof document>;
export type LineResponse = DocumentResponse["lines"][number];

const login = Type.Object({
  access_token: Type.String(),
  token_type: Type.String(),
  expires_at: timeField(),
  roles: Type.Array(Type.String()),
});

const TYPES = { text: Type.String, count: Type.Integer, amount: Type.Number };
/** `byName` builds one property for each field in the list of product fields. */
const product = Type.Object({
  ...byName(({ kind, purpose }) => TYPES[kind]({ description: purpose })),
  updated_at: timeField(),
  version: Type.Integer({ description: "A number that increases by 1 with each change" }),
  set_aside: Type.Integer({ description: "The quantity allotted to stores, which is not included in `available`" }),
});
const productResult = Type.Object({
  product_id: Type.String(),
  result: Type.String({
    description: "created, changed, kept (it exists, and either `update` is off or nothing differs) or refused",
  }),
  message: Type.Optional(Type.String()),
});
const changedStock = Type.Object({
  product_id: Type.String(),
  available: Type.Integer(),
  version: Type.Integer(),
  updated_at: timeField(),
  pieces: Type.Optional(Type.Integer({ description: "For a stock count: the change in the available quantity" })),
  held: Type.Optional(
    Type.Integer({
      description: "For a stock count: how many of the counted units were subtracted because they belong to orders",
    }),
  ),
  set_aside: Type.Optional(
    Type.Integer({ description: "For a count of a product that has shares: the quantity allotted to stores" }),
  ),
  total: Type.Optional(
    Type.Integer({ description: "For a count of a product that has shares: `counted` plus `set_aside`" }),
  ),
  warnings: Type.Optional(
    Type.Array(Type.String(), {
      description:
        "For a stock count: says that shares come on top, or that `store_id` didn't choose whose stock is set",
    }),
  ),
});
const pieces = (description: string) => Type.Union([Type.Integer(), Type.Null()], { description });
const stockChange = Type.Object({
  id: Type.Integer(),
  time: timeField(),
  product_id: Type.String(),
  kind: Type.String({ description: MOVEMENT_KINDS.join(", ") }),
  pieces: pieces("The change in the available quantity; null if an older version of Folio didn't record it"),
  set_aside: pieces("The change in the quantity set aside for stores"),
  available: Type.Integer({
    description: "The available quantity after the change; for a deletion, the quantity before it",
  }),
  by: Type.String({ description: "The name of the caller that made the change; empty if there is none" }),
  generated_by: Type.String({ description: "The person on whose behalf the change was made" }),
  store_id: Type.String(),
  reference: Type.String({ description: "What the change was for, such as order 7" }),
  reason: Type.String(),
  document_number: Type.String({ description: "The number that was drawn in the same transaction" }),
  sold: Type.Optional(
    Type.Integer({ description: "How many units a store sold offline; only for the kind settled, from level 15" }),
  ),
  sold_at: Type.Optional({ ...timeField(), description: "When the store made that sale, by its own clock" }),
  missing: Type.Optional(
    Type.Integer({
      description: "How many of the sold units weren't in stock; all of them if the product was unknown",
    }),
  ),
  moved: Type.Optional(Type.Integer({ description: "How many units were moved from from_store to to_store" })),
  from_store: Type.Optional(Type.String()),
  to_store: Type.Optional(Type.String()),
});

const audit = Type.Object({
  id: Type.Integer(),
  actor: Type.String(),
  action: Type.String({
    description:
      "user.create, user.update, user.delete, user.restore, order.create, order.update, order.delete, order.credit or order.void_credit",
  }),
  resource_type: Type.String(),
  resource_id: Type.String(),
  description: Type.String(),
  metadata: Type.String({ description: "JSON with the change's message_id and request_id" }),
  status: Type.String(),
  created_by: Type.String(),
  updated_by: Type.String(),
  ...times,
});

/** The paging information of a list. */
const meta = Type.Object({
  page: Type.Integer(),
  page_size: Type.Integer(),
  total_pages: Type.Integer(),
  total_count: Type.Integer(),
});
const cursor = (direction: string) =>
  Type.Optional(Type.String({ description: `The cursor of the ${direction} page; absent if there is none` }));
const metaWithCursors = Type.Object({
  ...meta.properties,
  previous_cursor: cursor("newer"),
  next_cursor: cursor("older"),
});
export const fault = Type.Object({
  success: Type.Literal(false),
  error: Type.Object({ code: Type.String(), message: Type.String() }),
});

const ignored = {
  ignored_fields: Type.Optional(
    Type.Array(Type.String(), { description: "The request's fields that had no effect, such as unknown ones" }),
  ),
};

/** The errors that every route can return, and the given ones. */
function faults(statuses: readonly number[]): Readonly<Record<number, TSchema>> {
  return Object.fromEntries([...statuses, 401, 403, 429, 500, 503].map((status) => [status, fault]));
}

function withErrors(
  status: number,
  data: TSchema,
  errorStatuses: readonly number[],
): Readonly<Record<number, TSchema>> {
  return { [status]: Type.Object({ success: Type.Literal(true), data, ...ignored }), ...faults(errorStatuses) };
}

function list(item: TSchema, pageMeta: TSchema = metaWithCursors): Readonly<Record<number, TSchema>> {
  const success = Type.Object({ success: Type.Literal(true), data: Type.Array(item), meta: pageMeta, ...ignored });
  return { 200: success, ...faults([400]) };
}

export interface DialectResponses {
  /** The response fields in which the dialects differ. */
  readonly responseFields: Readonly<Record<"user" | "userOfOrder" | "order", TProperties>>;
}

export function userResponses({ responseFields: fields }: DialectResponses) {
  const whole = Type.Object({ ...user, ...fields.user, ...times });
  return {
    one: withErrors(200, whole, [400, 404, 409, 412]),
    created: withErrors(201, whole, [400, 409]),
    all: list(whole),
  };
}

export function orderResponses({ responseFields: fields }: DialectResponses) {
  const whole = { ...order, ...fields.order, ...times, ...cart };
  const withUser = Type.Object({ ...whole, user: Type.Optional(Type.Object({ ...user, ...fields.userOfOrder })) });
  return {
    one: withErrors(200, withUser, [400, 404, 409, 412]),
    created: withErrors(201, withUser, [400, 404, 409]),
    all: list(Type.Object(whole)),
  };
}

/** The responses for invoices and credit notes. */
export const documentResponses = {
  one: withErrors(200, document, [400, 404]),
  voided: withErrors(200, document, [400, 401, 403, 404, 409]),
  created: withErrors(201, document, [400, 404, 409]),
} as const;

export const RESPONSES = {
  login: withErrors(200, login, [400]),
  audit: withErrors(200, audit, [400, 404]),
  audits: list(audit),
  product: withErrors(200, product, [400, 404]),
  productCreated: withErrors(201, Type.Pick(product, ["product_id", "name", "available", "price"]), [400, 409]),
  products: list(
    product,
    Type.Object({
      ...meta.properties,
      page: Type.Integer({ description: "Always 1 if the request has `cursor`" }),
      next_cursor: cursor("next"),
    }),
  ),
  productsPut: withErrors(200, Type.Array(productResult), [400]),
  allotments: withErrors(
    200,
    Type.Array(Type.Object({ store_id: Type.String(), product_id: Type.String(), quantity: Type.Integer() })),
    [400],
  ),
  stockChanged: withErrors(200, changedStock, [400, 404, 409, 412]),
  stockChanges: list(
    stockChange,
    Type.Optional(
      Type.Object(
        { page_size: Type.Integer(), next_cursor: cursor("older") },
        { description: "Absent if the request has `after`" },
      ),
    ),
  ),
  message: withErrors(200, Type.Object({ message: Type.String() }), [400, 404, 409, 412]),
} as const;
