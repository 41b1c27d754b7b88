import { type TSchema, Type } from "typebox";
import { fault, page, product, update } from "../inventory/responses.js";

// The response schemas of a store's port, for OpenAPI. Unlike the central port, it wraps its errors in `error`.

export const storeFault = Type.Object({
  error: Type.Union([
    Type.Object({ ...fault.properties, details: Type.Optional(Type.Unknown()) }),
    Type.String({ description: "Only with status 401" }),
  ]),
});

const sale = Type.Object({
  ...update.properties,
  delta: Type.Optional(Type.Integer()),
  idempotencyKey: Type.Optional(Type.String()),
});
/** A rejected sale has `errorType`, and an invalid request has `error`. */
const failedSale = Type.Object({ ...sale.properties, ...Type.Partial(storeFault).properties });
const health = Type.Object({ status: Type.String() }, { additionalProperties: true });
const denied = { 401: storeFault, 429: storeFault };

export const STORE_RESPONSES: Readonly<Record<"health" | "page" | "product" | "update", Record<number, TSchema>>> = {
  health: { 200: health, 503: health },
  page: { 200: page, ...denied },
  product: { 200: product, 404: storeFault, ...denied },
  update: { 200: sale, 400: failedSale, 404: failedSale, 409: failedSale, 500: failedSale, ...denied },
};
