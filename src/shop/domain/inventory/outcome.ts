import type { Outcome } from "../../../generated/folio/inventory/v1/inventory.js";
import type { Product } from "./state.js";

export type { Outcome };

/** The outcome of a successful change, with the product's new state. */
export function outcomeOf({ available, version, lastUpdated }: Product): Outcome {
  return { refusal: "", detail: "", quantity: available, version, lastUpdated, documentNumber: "" };
}

/** The refusal of a change whose sender saw another version of the product. */
export function versionConflict(product: Product, seen: number): Outcome {
  const detail = `version conflict: expected ${product.version}, got ${seen}`;
  return { ...outcomeOf(product), refusal: "version_conflict", detail };
}

/** @param detail a sentence for the caller */
export function refused(refusal: string, detail: string): Outcome {
  return { refusal, detail, quantity: 0, version: 0, lastUpdated: 0, documentNumber: "" };
}
