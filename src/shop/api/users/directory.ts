import type { User } from "../../domain/orders/state.js";

/** The fields of a user that an order shows. */
export type UserSummary = Pick<User, "id" | "email" | "name" | "age" | "active">;

export type UserLookup =
  | { readonly kind: "known"; readonly user: UserSummary }
  | { readonly kind: "unknown" }
  /** The user service was unreachable, or its answer was invalid. */
  | { readonly kind: "unreachable" };

/** An external user service. */
export interface UserDirectory {
  find(id: number): Promise<UserLookup>;
  /** The circuit breaker's state, as dashboards expect it: 0 closed, 1 half-open, 2 open. */
  readonly circuit: 0 | 1 | 2;
  close(): void;
}
