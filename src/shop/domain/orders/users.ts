import type { ChangeUser, CreateUser, DeleteUser, RestoreUser } from "../../../generated/folio/orders/v1/orders.js";
import { acts, type Decision, refuses, say } from "./outcome.js";
import type { OrdersContext, OrdersState, User } from "./state.js";

/** Returns a user unless it was deleted. */
export function liveUser(state: OrdersState, id: number): User | undefined {
  const user = state.user(id);
  return user === undefined || user.deleted ? undefined : user;
}

/** A user's version, for ETags. Before level 4 it is the time of the last change. */
export function versionOf({ revision, updatedAt }: Pick<User, "revision" | "updatedAt">): number {
  return revision === 0 ? updatedAt : revision;
}

export function planCreateUser(state: OrdersState, { email, name, age }: CreateUser, context: OrdersContext): Decision {
  const { time, by } = context;
  // A deleted user's email address stays taken, since invoices may still be sent there.
  const holder = state.userWithEmail(email);
  if (holder !== undefined) {
    const isRestorable = state.user(holder)?.deleted === true;
    if (isRestorable) return refuses("conflict", say("userEmailOfDeleted", { email, id: holder }));
    return refuses("conflict", say("userEmailTaken", { email }));
  }
  const id = state.nextUserId();
  const stamps = { createdAt: time, updatedAt: time, createdBy: by, updatedBy: by };
  return acts({ user: { id, email, name, age, active: true, ...stamps, deleted: false, revision: 1 } });
}

export function planChangeUser(state: OrdersState, change: ChangeUser, context: OrdersContext): Decision {
  return planUpdate(state, change, context, (user) => {
    const { name = user.name, age = user.age, active = user.active } = change;
    return { name, age, active };
  });
}

export function planDeleteUser(state: OrdersState, deletion: DeleteUser, context: OrdersContext): Decision {
  return planUpdate(state, deletion, context, () => ({ deleted: true }));
}

export function planRestoreUser(state: OrdersState, { id }: RestoreUser, context: OrdersContext): Decision {
  const user = state.user(id);
  if (user === undefined) return noUser(id);
  // A retry finds the user already restored.
  if (!user.deleted) return acts({ user });
  const { time: updatedAt, by: updatedBy } = context;
  return acts({ user: { ...user, deleted: false, updatedAt, updatedBy, revision: user.revision + 1 } });
}

/**
 * Plans a change of an existing user. If the caller names the revision that it saw, that must still be the current one.
 */
function planUpdate(
  state: OrdersState,
  { id, revision: seen }: DeleteUser,
  context: OrdersContext,
  change: (user: User) => Partial<User>,
): Decision {
  const user = liveUser(state, id);
  if (user === undefined) return noUser(id);
  const current = versionOf(user);
  if (seen !== undefined && seen !== current) return refuses("outdated", say("userOutdated", { id, version: current }));
  const { time: updatedAt, by: updatedBy } = context;
  return acts({ user: { ...user, ...change(user), updatedAt, updatedBy, revision: user.revision + 1 } });
}

export function noUser(id: number): Decision {
  return refuses("not_found", say("userNotFound", { id }));
}
