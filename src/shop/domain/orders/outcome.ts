import type { Order, Outcome, User } from "../../../generated/folio/orders/v1/orders.js";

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

/** The planned result of a command. Nothing has been applied yet. */
export interface Decision {
  readonly verdict: "acts" | "refuses" | "repeats";
  readonly outcome: Outcome;
}

export function acts({ user, order }: { readonly user?: User; readonly order?: Order }): Decision {
  return { verdict: "acts", outcome: { refusal: "", detail: "", user, order } };
}

/** @param detail a sentence for the caller */
export function refuses(refusal: Refusal, detail: string): Decision {
  return { verdict: "refuses", outcome: { refusal, detail, user: undefined, order: undefined } };
}

/** The refusal of a change that names an old version. @param what such as "order 7" */
export function outdated(what: string, inForce: number): Decision {
  return refuses("outdated", `${what} has changed: its version is ${inForce} now`);
}
