import { type FieldError, invalidFields } from "../../../api/schema/problem.js";
import { lostChanges } from "../../../api/schema/unknown-fields.js";
import type { Product } from "../../domain/inventory/state.js";
import type { ChangeBody, UpdateBody } from "./requests.js";

/** Rejects fields that a call would ignore although the caller meant something by them. */

/** The fields that mark a body as a single update. */
const OF_ONE = ["productId", "delta", "version", "idempotencyKey", "numberSequence"] as const;

/** The store id of a list of updates, given beside the list or identically in each update. @throws Problem */
export function storeOfList(body: UpdateBody): string {
  const { updates = [], storeId: common = "" } = body;
  const storeId = common || (updates[0]?.storeId ?? "");
  const beside = OF_ONE.filter((name) => body[name] !== undefined && body[name] !== "" && body[name] !== 0);
  const elsewhere = updates.findIndex((item) => (item.storeId || common) !== storeId);
  refuse([
    ...beside.map((field) => errorOf(field, "a list of updates has it in each of them, and draws no number")),
    ...(elsewhere === -1
      ? []
      : [errorOf(`updates[${elsewhere}].storeId`, "all updates of a list have the same store")]),
  ]);
  return storeId;
}

/** Rejects a list in the body of a single update. @throws Problem */
export function refuseList({ updates = [] }: UpdateBody, where: string): void {
  if (updates.length > 0) refuse([errorOf("updates", `send a list to ${where}`)]);
}

function errorOf(field: string, why: string): FieldError {
  return { field, expected: "absent", message: `${field} is not read here: ${why}` };
}

/** The product fields that a quantity update doesn't change. */
export const NOT_UPDATED = ["name", "price", "available", "setAside"] as const;

/**
 * Rejects a product that is sent back with a changed field that this call would ignore. If the product itself has
 * changed meanwhile, the version check catches that.
 * @param fields the fields that this call ignores
 * @throws Problem
 */
export async function refuseLostChanges(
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
  refuse(errors.flat());
}

function refuse(errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalidFields(errors);
}
