import { type Static, type TSchema, Type } from "typebox";
import { withStrays } from "../../../api/wire/stray-fields.js";
import { INITIAL_VERSION_MAX } from "../../domain/inventory/products.js";
import { described } from "../wire/field-schemas.js";

/**
 * What callers send. An absent field is empty or 0. Unknown ones are passed over, unless they were meant to be one of these. A product
 * may come back as it was read, whatever is asked for it: lost-changes.ts compares it.
 */

const ID_LENGTH_MAX = 200;
const ITEMS_MAX = 10_000;
const NAME_LENGTH_MAX = 1000;

/** What else is read of a product, besides its id and version. */
const RECORD = ["name", "available", "price", "setAside", "lastUpdated"];

const id = () => described(Type.String({ maxLength: ID_LENGTH_MAX }), `at most ${ID_LENGTH_MAX} characters`);
const whole = () =>
  described(
    Type.Integer({ minimum: Number.MIN_SAFE_INTEGER, maximum: Number.MAX_SAFE_INTEGER }),
    "a whole number, at most 2^53-1",
  );

const change = {
  productId: Type.Optional(id()),
  delta: Type.Optional(whole()),
  version: Type.Optional(whole()),
  idempotencyKey: Type.Optional(id()),
};

const ofChanges = {
  ...{
    quantity: "delta",
    amount: "delta",
    count: "delta",
    newQuantity: "delta",
    sku: "productId",
    product: "productId",
  },
  ...{ key: "idempotencyKey", expectedVersion: "version", newVersion: "version", initialVersion: "version" },
};

const listed = withStrays(Type.Object({ ...change, storeId: Type.Optional(id()) }), {
  instead: { ...ofChanges, numberSequence: "a number is drawn with a single update only" },
  sentBack: RECORD,
});

export const updateBody = withStrays(
  Type.Object({
    storeId: Type.Optional(id()),
    ...change,
    numberSequence: Type.Optional(
      described(
        Type.String({ maxLength: ID_LENGTH_MAX }),
        "the prefix of a number sequence: the update and a draw from it happen together, or not at all",
      ),
    ),
    updates: Type.Optional(described(Type.Array(listed, { maxItems: ITEMS_MAX }), `at most ${ITEMS_MAX} updates`)),
  }),
  {
    instead: {
      ...{ ...ofChanges, products: "updates", items: "updates", changes: "updates" },
      ...{ sequence: "numberSequence", prefix: "numberSequence" },
    },
    sentBack: RECORD,
  },
);

export type UpdateBody = Static<typeof updateBody>;
export type ChangeBody = Omit<UpdateBody, "updates" | "numberSequence">;

const price = () => described(Type.Number(), "a number");
const name = () => described(Type.String({ maxLength: NAME_LENGTH_MAX }), `at most ${NAME_LENGTH_MAX} characters`);

const product = {
  productId: Type.Optional(id()),
  name: Type.Optional(name()),
  available: Type.Optional(whole()),
  price: Type.Optional(price()),
};

const ofProducts = {
  ...{ quantity: "available", stock: "available", amount: "available", count: "available", newQuantity: "available" },
  ...{ sku: "productId", product: "productId", title: "name" },
};

const firstVersion = (description: string) =>
  Type.Optional(
    described(Type.Integer({ minimum: Number.MIN_SAFE_INTEGER, maximum: INITIAL_VERSION_MAX }), description),
  );

const newProduct = withStrays(
  Type.Object({
    ...product,
    initialVersion: firstVersion(
      "the version that a new product begins with, a whole number, at most 2^52; 1 unless given",
    ),
    version: firstVersion("as initialVersion, of a product that was read elsewhere"),
  }),
  {
    instead: {
      ...ofProducts,
      delta: "available",
      setAside: "stores get their share with PUT /v1/admin/allotments/set",
    },
    sentBack: ["lastUpdated"],
  },
);

const settings = withStrays(
  Type.Object({
    ...product,
    version: Type.Optional(described(whole(), "the product's, as you saw it: nothing is set if it has changed since")),
  }),
  {
    instead: {
      ...{ ...ofProducts, initialVersion: "version", newVersion: "version" },
      delta: "quantities change by a delta with POST /v1/inventory/updates",
    },
    sentBack: ["lastUpdated", "setAside"],
  },
);

function listOf<Item extends TSchema>(item: Item) {
  const products = Type.Optional(described(Type.Array(item, { maxItems: ITEMS_MAX }), `at most ${ITEMS_MAX} products`));
  return withStrays(Type.Object({ products }), { instead: { items: "products", updates: "products" } });
}

export const creationBody = listOf(newProduct);
export const settingsBody = listOf(settings);

export type ProductBody = Pick<Static<typeof settings>, "productId" | "name" | "available" | "price">;

const allotment = withStrays(
  Type.Object({
    storeId: Type.Optional(id()),
    productId: Type.Optional(id()),
    quantity: Type.Optional(described(whole(), "what the store's share is to be")),
    force: Type.Optional(
      described(
        Type.Boolean(),
        "true: also where it becomes less, though the store may have sold some of it while it was cut off",
      ),
    ),
  }),
  {
    instead: { available: "quantity", delta: "quantity", setAside: "quantity", amount: "quantity", count: "quantity" },
  },
);

export type AllotmentBody = Static<typeof allotment>;

export const allotmentsBody = Type.Object({
  allotments: Type.Optional(
    described(Type.Array(allotment, { maxItems: ITEMS_MAX }), `at most ${ITEMS_MAX} allotments`),
  ),
});

export const deleteBody = withStrays(
  Type.Object({
    productIds: Type.Optional(described(Type.Array(id(), { maxItems: ITEMS_MAX }), `at most ${ITEMS_MAX} ids`)),
  }),
  { instead: { products: "productIds", ids: "productIds" } },
);

/** Bad values fall back silently, so that queries are texts here; their descriptions say what is read. */
function query(description: string) {
  return Type.Optional(described(Type.String(), description));
}

const LIMITS = { pageSize: "limit", perPage: "limit", size: "limit" };

export const pageQuery = withStrays(
  Type.Object({
    offset: query("how many products to pass over, 0 unless given"),
    limit: query("1 to 200, 50 unless given"),
  }),
  {
    instead: {
      ...{ ...LIMITS, page: "offset", cursor: "offset" },
      productId: "a product's id stands in the path, behind /inventory/",
    },
  },
);

export const shareQuery = withStrays(Type.Object({ storeId: query("only the shares of this store") }), {
  instead: { store: "storeId", productId: "shares are chosen by storeId only" },
});

export const eventQuery = withStrays(
  Type.Object({
    offset: query("the first event wanted, from 0 on; required"),
    limit: query("1 to 1000, 100 unless given"),
    wait: query("how many seconds to wait for an event, 0 to 60; 0 unless given"),
  }),
  { instead: { ...LIMITS, cursor: "offset", after: "offset", nextOffset: "offset", timeout: "wait" } },
);
