import { type TSchema, Type } from "typebox";

/** The response schemas of the inventory ports, for OpenAPI. */

const time = Type.String({ format: "date-time" });

const product = Type.Object({
  productId: Type.String(),
  name: Type.String(),
  available: Type.Integer(),
  version: Type.Integer(),
  lastUpdated: time,
  price: Type.Number(),
});

const fault = Type.Object({
  code: Type.String(),
  message: Type.String(),
  details: Type.Optional(Type.Array(Type.Object({ field: Type.String(), issue: Type.String() }))),
});

const update = Type.Object({
  productId: Type.Optional(Type.String()),
  newQuantity: Type.Optional(Type.Integer()),
  newVersion: Type.Optional(Type.Integer()),
  applied: Type.Optional(Type.Boolean()),
  lastUpdated: Type.Optional(time),
  documentNumber: Type.Optional(Type.String()),
  errorType: Type.Optional(Type.String()),
  errorMessage: Type.Optional(Type.String()),
  results: Type.Optional(Type.Array(Type.Object({}))),
  summary: Type.Optional(Type.Object({ total: Type.Integer(), succeeded: Type.Integer(), failed: Type.Integer() })),
});

const page = Type.Object({
  products: Type.Array(product),
  pagination: Type.Object({
    offset: Type.Integer(),
    limit: Type.Integer(),
    total_count: Type.Integer(),
    has_more: Type.Boolean(),
  }),
});

const event = Type.Object({
  offset: Type.Integer(),
  timestamp: time,
  eventType: Type.Enum(["product_created", "product_updated", "product_deleted", "reorder_level_reached"]),
  productId: Type.String(),
  data: product,
  version: Type.Integer(),
  documentNumber: Type.Optional(Type.String()),
});

const events = Type.Object({
  events: Type.Union([Type.Array(event), Type.Null()]),
  nextOffset: Type.Integer(),
  hasMore: Type.Boolean(),
  count: Type.Integer(),
});

const administration = Type.Object({ results: Type.Array(Type.Object({})), summary: Type.Object({}) });

/** Adds the error responses that every route has. */
function answers(success: TSchema, others: Readonly<Record<number, TSchema>> = {}): Readonly<Record<number, TSchema>> {
  return { 200: success, 401: fault, 429: fault, ...others };
}

export const RESPONSES = {
  product: answers(product, { 404: fault }),
  page: answers(page),
  events: answers(events, { 400: fault }),
  update: answers(update, { 400: update, 409: update }),
  administration: answers(administration, { 400: fault, 403: fault }),
  limits: answers(Type.Object({}), { 403: fault, 503: fault }),
} as const;
