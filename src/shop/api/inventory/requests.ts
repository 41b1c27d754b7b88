import { type Static, type TProperties, type TSchema, Type } from "typebox";
import { type FieldError, invalidFields } from "../../../server/api/schema/problem.js";
import { optional } from "../../../server/api/schema/purpose.js";
import { lostChanges, type OlderService, withUnknownFields } from "../../../server/api/schema/unknown-fields.js";
import { INITIAL_VERSION_MAX } from "../../domain/inventory/products.js";
import type { Product } from "../../domain/inventory/state.js";
import { searchParameter } from "../products/search.js";
import { described } from "../wire/field-schemas.js";

/** Request schemas of the inventory ports, and checks that reject a request if part of it would be silently ignored. */

/** The fields that mark a body as a single update. */
const SINGLE_UPDATE_FIELDS = ["productId", "delta", "version", "idempotencyKey", "numberSequence"] as const;

/** The store id of a list of updates, given beside the list or identically in each update. @throws Problem */
export function storeOfList(body: UpdateBody): string {
  const { updates = [], storeId: common = "" } = body;
  const storeId = common || (updates[0]?.storeId ?? "");
  const misplaced = SINGLE_UPDATE_FIELDS.filter(
    (name) => body[name] !== undefined && body[name] !== "" && body[name] !== 0,
  );
  const elsewhere = updates.findIndex((item) => (item.storeId || common) !== storeId);
  reject([
    ...misplaced.map((field) =>
      fieldError(field, "in a batch, set it on each update instead (a batch can't draw a number)"),
    ),
    ...(elsewhere === -1
      ? []
      : [fieldError(`updates[${elsewhere}].storeId`, "all updates in a batch must have the same store")]),
  ]);
  return storeId;
}

/** Rejects a list in the body of a single update. @throws Problem */
export function rejectList({ updates = [] }: UpdateBody, where: string): void {
  if (updates.length > 0) reject([fieldError("updates", `send a batch to ${where}`)]);
}

function fieldError(field: string, why: string): FieldError {
  return { field, expected: "absent", message: `${field} is not allowed here: ${why}` };
}

/** The product fields that a quantity update doesn't change. */
export const NOT_UPDATED = ["name", "price", "available", "setAside"] as const;

/**
 * Some clients read a product, edit it and send all of it back. Rejects such a request if it edits a field that this
 * call ignores, because the edit would be silently lost. An item with an outdated version is skipped here, since it
 * fails the version check later.
 * @param fields the fields that this call ignores
 * @throws Problem
 */
export async function rejectLostChanges(
  items: readonly Pick<ChangeBody, "productId" | "version">[],
  fields: readonly (keyof Product)[],
  read: (productId: string) => Product | undefined | Promise<Product | undefined>,
): Promise<void> {
  const sentBack = items.filter((item) => fields.some((field) => Object.hasOwn(item, field)));
  const errors = await Promise.all(
    sentBack.map(async (item) => {
      const { productId = "", version } = item;
      const stored = await read(productId);
      if (stored === undefined || (version !== undefined && version !== stored.version)) return [];
      return lostChanges({ ...item }, { ...stored }, fields);
    }),
  );
  reject(errors.flat());
}

function reject(errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalidFields(errors);
}

/**
 * The request schemas of the inventory ports. An absent field counts as "" or 0. Unknown fields are ignored, unless
 * they look like a mistake. A client may send a whole product back as it read it; `rejectLostChanges` checks that.
 */

const ID_LENGTH_MAX = 200;
const ITEMS_MAX = 10_000;
const NAME_LENGTH_MAX = 1000;

/** The fields of a product record, besides its id and version. */
const RECORD = ["name", "available", "price", "setAside", "lastUpdated"];

/**
 * The unknown fields that are rejected rather than ignored. Each string in `synonyms` lists names that clients confuse,
 * so `qty` is rejected where the route takes `delta`. `instead` has the hint for a field that belongs elsewhere.
 */
const older: OlderService = {
  // biome-ignore format: several to a line
  synonyms: [
    "delta available quantity qty amount count counted pieces stock newQuantity",
    "version expectedVersion newVersion initialVersion ifVersion",
    "updates products productIds items changes lines ids",
    "productId sku product", "name title", "price unitPrice totalPrice", "storeId store", "idempotencyKey key",
    "numberSequence sequence prefix", "limit pageSize perPage size", "offset page cursor after nextOffset",
    "wait waitSeconds timeout",
  ],
  instead: {
    delta: "to change a quantity by a delta, use POST /v1/inventory/updates",
    setAside: "to set a store's allocated stock, use PUT /v1/admin/allotments/set",
    productId: "put it in a list item. To read one product, put it in the path after /inventory/",
  },
};

/**
 * An object schema that tolerates unknown fields.
 * @param sentBack read-only fields that a client may copy from a response
 */
function open<Fields extends TProperties>(fields: Fields, sentBack: readonly string[] = []) {
  return withUnknownFields(Type.Object(fields), { older, sentBack });
}

function list<Item extends TSchema>(item: Item, noun: string) {
  return Type.Optional(described(Type.Array(item, { maxItems: ITEMS_MAX }), `at most ${ITEMS_MAX} ${noun}`));
}

const id = () => described(Type.String({ maxLength: ID_LENGTH_MAX }), `at most ${ID_LENGTH_MAX} characters`);
const integer = () =>
  described(
    Type.Integer({ minimum: Number.MIN_SAFE_INTEGER, maximum: Number.MAX_SAFE_INTEGER }),
    "an integer up to 2^53-1",
  );

const change = {
  storeId: optional(id(), "The store to record in the history. A store's port always records its own id"),
  productId: optional(id(), "The product; required for each update"),
  delta: optional(integer(), "The quantity to add, or to remove if negative; defaults to 0"),
  version: optional(integer(), "The product version that you last read; required for each update"),
  idempotencyKey: optional(id(), "Makes the update safe to retry; required for each update"),
};

const numberSequence = Type.Optional(
  described(id(), "the prefix of a sequence to draw a number from, atomically with the update"),
);

export const updateBody = open({ ...change, numberSequence, updates: list(open(change, RECORD), "updates") }, RECORD);

export type UpdateBody = Static<typeof updateBody>;
export type ChangeBody = Omit<UpdateBody, "updates" | "numberSequence">;

const price = () => described(Type.Number(), "a number");
const name = () => described(Type.String({ maxLength: NAME_LENGTH_MAX }), `at most ${NAME_LENGTH_MAX} characters`);

const product = {
  productId: Type.Optional(id()),
  name: Type.Optional(name()),
  available: Type.Optional(integer()),
  price: Type.Optional(price()),
};

const firstVersion = (description: string) =>
  Type.Optional(
    described(Type.Integer({ minimum: Number.MIN_SAFE_INTEGER, maximum: INITIAL_VERSION_MAX }), description),
  );

const versions = {
  initialVersion: firstVersion("an integer up to 2^52: the new product's version (default 1)"),
  version: firstVersion("an integer up to 2^52: same as initialVersion, for a product copied from elsewhere"),
};
const expectedVersion = Type.Optional(
  described(integer(), "the product version that you last read; the update is rejected if it has changed"),
);
const settings = open({ ...product, version: expectedVersion }, ["lastUpdated", "setAside"]);

export const creationBody = open({ products: list(open({ ...product, ...versions }, ["lastUpdated"]), "products") });
export const settingsBody = open({ products: list(settings, "products") });

export type ProductBody = Pick<Static<typeof settings>, "productId" | "name" | "available" | "price">;

const allotment = Type.Object({
  storeId: Type.Optional(id()),
  productId: Type.Optional(id()),
  quantity: Type.Optional(described(integer(), "the store's new share")),
  force: Type.Optional(
    described(
      Type.Boolean(),
      "true to allow reducing the store's allocated stock, even though the store may have sold some of it while offline",
    ),
  ),
});

export type AllotmentBody = Static<typeof allotment>;

export const allotmentsBody = Type.Object({ allotments: list(allotment, "allotments") });
export const deleteBody = open({ productIds: list(id(), "ids") });

/**
 * A query parameter. It is typed as a string because an invalid value isn't rejected: the handler uses the default
 * instead. The description lists the valid values.
 */
function query(description: string) {
  return Type.Optional(described(Type.String(), description));
}

const page = {
  offset: query("how many products to skip (default 0)"),
  limit: query("1 to 200 (default 50)"),
};

export const pageQuery = open(page);

export const storePageQuery = open({ ...page, search: searchParameter });

export const productParams = Type.Object({ productId: Type.String() });

export const shareQuery = Type.Object({ storeId: query("only list the stock allocated to this store") });

export const eventQuery = open({
  offset: query("the offset of the first event to return, starting at 0 (required)"),
  limit: query("1 to 1000 (default 100)"),
  wait: query("how many seconds to wait for an event, 0 to 60 (default 0)"),
});
