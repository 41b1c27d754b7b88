import { type Static, type TProperties, type TSchema, Type } from "typebox";
import { type OlderService, withUnknownFields } from "../../../api/schema/unknown-fields.js";
import { INITIAL_VERSION_MAX } from "../../domain/inventory/products.js";
import { described } from "../wire/field-schemas.js";

/**
 * The request schemas of the inventory ports. An absent field is empty or 0. Unknown fields are ignored, unless they
 * look like a mistake. A product may be sent back as it was read: read-only-fields.ts compares it.
 */

const ID_LENGTH_MAX = 200;
const ITEMS_MAX = 10_000;
const NAME_LENGTH_MAX = 1000;

/** The fields of a product record, besides its id and version. */
const RECORD = ["name", "available", "price", "setAside", "lastUpdated"];

const older: OlderService = {
  synonyms: [
    "delta available quantity qty amount count counted pieces stock newQuantity",
    "version expectedVersion newVersion initialVersion ifVersion",
    "updates products productIds items changes lines ids",
    ...["productId sku product", "name title", "price unitPrice totalPrice", "storeId store", "idempotencyKey key"],
    ...["numberSequence sequence prefix", "limit pageSize perPage size", "offset page cursor after nextOffset"],
    "wait waitSeconds timeout",
  ],
  instead: {
    delta: "quantities change by a delta with POST /v1/inventory/updates",
    setAside: "stores get their share with PUT /v1/admin/allotments/set",
    productId: "it belongs in the list, or to read one product, in the path behind /inventory/",
  },
};

function open<Fields extends TProperties>(fields: Fields, sentBack: readonly string[] = []) {
  return withUnknownFields(Type.Object(fields), { older, sentBack });
}

function list<Item extends TSchema>(item: Item, noun: string) {
  return Type.Optional(described(Type.Array(item, { maxItems: ITEMS_MAX }), `at most ${ITEMS_MAX} ${noun}`));
}

const id = () => described(Type.String({ maxLength: ID_LENGTH_MAX }), `at most ${ID_LENGTH_MAX} characters`);
const whole = () =>
  described(
    Type.Integer({ minimum: Number.MIN_SAFE_INTEGER, maximum: Number.MAX_SAFE_INTEGER }),
    "a whole number, at most 2^53-1",
  );

const change = {
  storeId: Type.Optional(id()),
  productId: Type.Optional(id()),
  delta: Type.Optional(whole()),
  version: Type.Optional(whole()),
  idempotencyKey: Type.Optional(id()),
};

const numberSequence = Type.Optional(
  described(id(), "the prefix of a number sequence: the update and a draw from it happen together, or not at all"),
);

export const updateBody = open({ ...change, numberSequence, updates: list(open(change, RECORD), "updates") }, RECORD);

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

const firstVersion = (description: string) =>
  Type.Optional(
    described(Type.Integer({ minimum: Number.MIN_SAFE_INTEGER, maximum: INITIAL_VERSION_MAX }), description),
  );

const versions = {
  initialVersion: firstVersion("the version of a new product, a whole number, at most 2^52; 1 unless given"),
  version: firstVersion("as initialVersion, of a product that was read elsewhere"),
};
const seen = Type.Optional(described(whole(), "the product's, as you saw it: nothing is set if it has changed since"));
const settings = open({ ...product, version: seen }, ["lastUpdated", "setAside"]);

export const creationBody = open({ products: list(open({ ...product, ...versions }, ["lastUpdated"]), "products") });
export const settingsBody = open({ products: list(settings, "products") });

export type ProductBody = Pick<Static<typeof settings>, "productId" | "name" | "available" | "price">;

const allotment = Type.Object({
  storeId: Type.Optional(id()),
  productId: Type.Optional(id()),
  quantity: Type.Optional(described(whole(), "what the store's share is to be")),
  force: Type.Optional(
    described(
      Type.Boolean(),
      "true: also where it becomes less, though the store may have sold some of it while it was cut off",
    ),
  ),
});

export type AllotmentBody = Static<typeof allotment>;

export const allotmentsBody = Type.Object({ allotments: list(allotment, "allotments") });
export const deleteBody = open({ productIds: list(id(), "ids") });

/**
 * A query parameter. It is typed as text because invalid values fall back silently; the description says what is
 * accepted.
 */
function query(description: string) {
  return Type.Optional(described(Type.String(), description));
}

export const pageQuery = open({
  offset: query("how many products to skip, 0 unless given"),
  limit: query("1 to 200, 50 unless given"),
});

export const shareQuery = Type.Object({ storeId: query("only the shares of this store") });

export const eventQuery = open({
  offset: query("the first event wanted, from 0 on; required"),
  limit: query("1 to 1000, 100 unless given"),
  wait: query("how many seconds to wait for an event, 0 to 60; 0 unless given"),
});
