import type { Outcome } from "../../../generated/folio/inventory/v1/inventory.js";
import { type Catalog, encodeMessage, renderStored, type ValuesFor } from "../../../lib/messages.js";
import { MESSAGES, type MessageId } from "./messages.js";
import type { Product } from "./state.js";

export type { Outcome };

/** The outcome of a successful change, with the product's new state. */
export function outcomeOf({ available, version, lastUpdated }: Product): Outcome {
  return { refusal: "", detail: "", quantity: available, version, lastUpdated, documentNumber: "" };
}

/** Rejects a change that was based on another version of the product. */
export function versionConflict(product: Product, seen: number): Outcome {
  const detail = say("stockVersionConflict", { expected: product.version, seen });
  return { ...outcomeOf(product), refusal: "version_conflict", detail };
}

/** An id in messages.ts, and the values of its placeholders. */
type Said<Id extends MessageId> = [id: Id, ...ValuesFor<(typeof MESSAGES)[Id]>];

/** An outcome's `detail`, as a message id and values. */
export function say<Id extends MessageId>(...[id, values]: Said<Id>): string {
  return encodeMessage({ id, values: values ?? {} });
}

/**
 * Builds a rejection.
 * @param detail during apply, it must come from `say`, because it is stored. Other code may pass a plain sentence
 */
export function refused(refusal: string, detail: string): Outcome {
  return { refusal, detail, quantity: 0, version: 0, lastUpdated: 0, documentNumber: "" };
}

/** Gives an outcome the wording that callers read. @param catalog adds the messages of other machines */
export function readable(outcome: Outcome, catalog: Catalog = MESSAGES): Outcome {
  return outcome.detail === "" ? outcome : { ...outcome, detail: renderStored(catalog, outcome.detail) };
}
