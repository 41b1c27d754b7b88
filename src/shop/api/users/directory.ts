import type { User } from "../../domain/orders/state.js";

/** What an order shows of its user. */
export type ShownUser = Pick<User, "id" | "email" | "name" | "age" | "active">;

export type Found =
  | { readonly kind: "known"; readonly user: ShownUser }
  | { readonly kind: "unknown" }
  /** The user service was unreachable, or its answer was invalid. */
  | { readonly kind: "unreachable" };

/** Users that live in a service elsewhere. */
export interface UserDirectory {
  find(id: number): Promise<Found>;
  /** Of the circuit breaker, as dashboards know it: 0 closed, 1 half-open, 2 open. */
  readonly circuit: 0 | 1 | 2;
  close(): void;
}
