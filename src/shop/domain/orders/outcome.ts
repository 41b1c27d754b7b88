import type { Order, Outcome, User } from "../../../generated/folio/orders/v1/orders.js";
import { type Catalog, encodeMessage, renderStored, type ValuesFor } from "../../../lib/messages.js";
import { MESSAGES, type MessageId } from "./messages.js";

export type { Outcome };

export type Refusal =
  | "forbidden"
  | "not_found"
  | "conflict"
  | "bad_request"
  | "invalid"
  | "changed_meanwhile"
  | "outdated"
  | "unauthorized";

/**
 * The planned result of a command. Nothing has been applied yet. The verdict "repeats" means a retry, which changes
 * nothing and gets the earlier result.
 */
export interface Decision {
  readonly verdict: "acts" | "refuses" | "repeats";
  readonly outcome: Outcome;
}

export function acts({ user, order }: { readonly user?: User; readonly order?: Order }): Decision {
  return { verdict: "acts", outcome: { refusal: "", detail: "", user, order } };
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
export function refuses(refusal: Refusal, detail: string): Decision {
  return { verdict: "refuses", outcome: { refusal, detail, user: undefined, order: undefined } };
}

/** Gives an outcome the wording that callers read. @param catalog adds the messages of other machines */
export function readable(outcome: Outcome, catalog: Catalog = MESSAGES): Outcome {
  return outcome.detail === "" ? outcome : { ...outcome, detail: renderStored(catalog, outcome.detail) };
}
