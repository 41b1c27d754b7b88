import { type Static, Type } from "typebox";
import { withUnknownFields } from "../../../api/schema/unknown-fields.js";
import { type CartRequest, LINES_MAX } from "../../domain/orders/cart.js";
import { described, keyFields, positiveInteger } from "../wire/field-schemas.js";

/** Far more than a customer orders, and few enough that quantities of all lines are counted exactly. */
const QUANTITY_MAX = 1_000_000_000;
const HOLD_SECONDS_MAX = 366 * 86_400;

export const productId = () =>
  described(Type.String({ minLength: 1, maxLength: 200 }), "a text of 1 to 200 characters");
const amount = () => described(Type.Number({ minimum: 0 }), "an amount from 0 on");

const line = withUnknownFields(
  Type.Object({
    product_id: productId(),
    quantity: described(Type.Integer({ minimum: 1, maximum: QUANTITY_MAX }), "a whole number from 1 to 1000000000"),
    unit_price: Type.Optional(amount()),
    discount: Type.Optional(amount()),
    tax_rate: Type.Optional(described(Type.Number({ minimum: 0, maximum: 100 }), "a percentage from 0 to 100")),
  }),
  // A line may come back as it was read. Otherwise `amount` would be a price that is ignored.
  { harmless: ["line", "name"], sentBack: ["amount"], readIf: ["line", "unit_price", "discount", "tax_rate"] },
);

/**
 * The schema of an order with lines, whose prices are checked. Its first field distinguishes it from the older kind
 * (envelope.ts).
 */
export const newCart = () =>
  Type.Object(
    {
      lines: described(Type.Array(line, { minItems: 1, maxItems: LINES_MAX }), `a list of 1 to ${LINES_MAX} lines`),
      user_id: positiveInteger(),
      currency: described(Type.Enum([...Intl.supportedValuesOf("currency")]), "a currency of ISO 4217, such as EUR"),
      taxes_included: Type.Optional(described(Type.Boolean(), "true or false")),
      total_price: Type.Optional(amount()),
      billing_address: Type.Optional(described(Type.String({ maxLength: 500 }), "a text of at most 500 characters")),
      hold_seconds: Type.Optional(
        described(
          Type.Integer({ minimum: 1, maximum: HOLD_SECONDS_MAX }),
          `a whole number from 1 to ${HOLD_SECONDS_MAX}`,
        ),
      ),
      ...keyFields.body,
    },
    {
      examples: [
        {
          ...{ user_id: 1, currency: "EUR", taxes_included: true, total_price: 104.3 },
          lines: [
            { product_id: "LAMP", quantity: 2, unit_price: 39.9, tax_rate: 19 },
            { product_id: "TEAPOT", quantity: 1, unit_price: 24.5, tax_rate: 19 },
          ],
        },
      ],
    },
  );

type CartBody = Static<ReturnType<typeof newCart>>;

/** Converts a request to a cart. Its hash identifies retries, so the conversion must never change. */
export function cartRequest(body: CartBody): CartRequest {
  const { currency, taxes_included: taxesIncluded = false, billing_address: billingAddress = "" } = body;
  const lines = body.lines.map((one) => {
    const { product_id, quantity, unit_price: unitPrice, discount = 0, tax_rate: taxRate = 0 } = one;
    return { productId: product_id, quantity, unitPrice, discount, taxRate };
  });
  return { lines, currency, taxesIncluded, billingAddress, totalPrice: body.total_price };
}
