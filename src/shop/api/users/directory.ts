import { randomUUID } from "node:crypto";
import type { Logger } from "pino";
import { OperatingFailure } from "../../../lib/errors.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import type { User } from "../../domain/orders/state.js";
import type { OrdersPort } from "../orders/backend.js";

const INTERVAL_MS = 10_000;

interface TaskOptions {
  readonly orders: OrdersPort;
  /** The external user service; undefined if users are stored here. */
  readonly directory?: UserDirectory | undefined;
  readonly logger: Pick<Logger, "error">;
}

/** Runs `checkUsers` periodically until the app closes, if users are in an external service. */
export function startUserChecks(app: RestApp, { orders, directory, logger }: TaskOptions): void {
  if (directory === undefined) return;
  app.addHook("preClose", async () => directory.close());
  runPeriodically(app, {
    work: () => checkUsers(orders, directory),
    failure: "failed to verify the users of orders that were accepted without a user check",
    logger,
  });
}

/**
 * Periodically cancels orders that reserved stock and were not confirmed in time, until the app closes. Several nodes
 * may do so at once.
 */
export function releaseHeld(app: RestApp, { orders, logger }: Omit<TaskOptions, "directory">): void {
  const work = () => orders.releaseHeld({ principal: "", requestId: randomUUID() });
  runPeriodically(app, { work, failure: "failed to release the stock of expired order holds", logger });
}

interface PeriodicTask extends Pick<TaskOptions, "logger"> {
  readonly work: () => Promise<void>;
  /** The message to log if the task fails. */
  readonly failure: string;
}

/** Runs a task periodically until the app closes, even after failures. */
function runPeriodically(app: RestApp, { work, failure, logger }: PeriodicTask): void {
  let isWorking = false;
  const timer = setInterval(() => {
    if (isWorking) return;
    isWorking = true;
    work()
      .catch((error: unknown) => {
        // An OperatingFailure, such as having no leader, isn't logged: the next round simply tries again.
        if (!(error instanceof OperatingFailure)) logger.error({ err: error }, failure);
      })
      .finally(() => {
        isWorking = false;
      });
  }, INTERVAL_MS);
  app.addHook("preClose", async () => clearInterval(timer));
}

/**
 * Checks the users of orders that were placed while the user service was unreachable. Several nodes may safely do so at
 * once, because a change only applies to the revision of the order that it was built for.
 */
export async function checkUsers(orders: OrdersPort, users: UserDirectory): Promise<void> {
  for (const order of await orders.ordersToCheck()) {
    const found = await users.find(order.userId);
    if (found.kind === "unreachable") return;
    const user = found.kind === "known" && found.user.active ? found.user : undefined;
    await orders.userChecked(order, user, { principal: "", requestId: randomUUID() });
  }
}

/** The fields of a user that an order shows. */
export type UserSummary = Pick<User, "id" | "email" | "name" | "age" | "active">;

export type UserLookup =
  | { readonly kind: "known"; readonly user: UserSummary }
  | { readonly kind: "unknown" }
  /** The user service was unreachable, or its response was invalid. */
  | { readonly kind: "unreachable" };

/** An external user service. */
export interface UserDirectory {
  find(id: number): Promise<UserLookup>;
  /** The circuit breaker's state, as dashboards expect it: 0 closed, 1 half-open, 2 open. */
  readonly circuit: 0 | 1 | 2;
  close(): void;
}
