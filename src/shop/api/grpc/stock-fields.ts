import { type Static, type TObject, type TSchema, Type } from "typebox";
import { invalidFields, snakeCase } from "../../../api/schema/problem.js";
import { fieldCheck } from "../../../api/schema/validator.js";
import { described } from "../wire/field-schemas.js";

/** The schemas of the stock RPCs' requests, with the field names of the .proto file. */

const ITEMS_MAX = 10_000;
const WHOLE_MAX = Number.MAX_SAFE_INTEGER;

const id = described(Type.String({ minLength: 1, maxLength: 200 }), "1 to 200 characters");
const storeId = described(Type.String({ maxLength: 200 }), "at most 200 characters");
const count = described(Type.Integer({ minimum: 0, maximum: WHOLE_MAX }), "a whole number from 0 to 2^53-1");
const delta = described(Type.Integer({ minimum: -WHOLE_MAX, maximum: WHOLE_MAX }), "a whole number, at most 2^53-1");
const price = described(Type.Number({ minimum: 0 }), "a number from 0 on");
const name = described(Type.String({ minLength: 1, maxLength: 1000 }), "1 to 1000 characters");

function some<Item extends TSchema>(item: Item) {
  return described(Type.Array(item, { minItems: 1, maxItems: ITEMS_MAX }), `a list of 1 to ${ITEMS_MAX}`);
}

const change = Type.Object({ product_id: id, delta, version: count, idempotency_key: id });

export const productRequest = reader(Type.Object({ product_id: id }));
export const pageRequest = reader(
  Type.Object({
    offset: count,
    limit: described(Type.Integer({ minimum: 0, maximum: 200 }), "a whole number from 0 to 200"),
  }),
);
export const changeRequest = reader(
  Type.Object({ change, store_id: storeId, number_sequence: described(Type.String({ maxLength: 200 }), "a prefix") }),
);
export const batchRequest = reader(Type.Object({ changes: some(change), store_id: storeId }));
export const creationRequest = reader(
  Type.Object({ products: some(Type.Object({ product_id: id, name, available: count, price })) }),
);
export const settingRequest = reader(
  Type.Object({
    products: some(
      Type.Object({
        product_id: id,
        name: Type.Optional(name),
        available: Type.Optional(count),
        price: Type.Optional(price),
        version: Type.Optional(count),
      }),
    ),
  }),
);
export const deletionRequest = reader(Type.Object({ product_ids: some(id) }));
export const allotmentsRequest = reader(
  Type.Object({
    allotments: some(Type.Object({ store_id: id, product_id: id, quantity: count, force: Type.Boolean() })),
  }),
);
export const storeRequest = reader(Type.Object({ store_id: storeId }));
export const watchRequest = reader(Type.Object({ offset: count }));

/** Builds a function that converts and validates a request. That function throws VALIDATION_ERROR. */
function reader<Schema extends TObject>(schema: Schema): (message: object) => Static<Schema> {
  const check = fieldCheck(schema);
  return (message) => {
    const fields = plain(message);
    const errors = check(fields);
    if (errors.length > 0) throw invalidFields(errors);
    return fields as Static<Schema>;
  };
}

/**
 * Converts a message to the .proto file's names, and int64 to numbers, which lose digits only if they are out of
 * bounds.
 */
function plain(value: unknown): unknown {
  if (typeof value === "bigint") return Number(value);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  const given = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(given.map(([key, member]) => [snakeCase(key), plain(member)]));
}
