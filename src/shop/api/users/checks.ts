import { randomUUID } from "node:crypto";
import type { Logger } from "pino";
import type { RestApp } from "../../../api/rest/types.js";
import { OperatingFailure } from "../../../lib/errors.js";
import type { OrdersPort } from "../orders/backend.js";
import type { UserDirectory } from "./directory.js";

const INTERVAL_MS = 10_000;

interface Asking {
  readonly orders: OrdersPort;
  /** Undefined: users live here. */
  readonly directory?: UserDirectory | undefined;
  readonly logger: Pick<Logger, "error">;
}

/** Asks for the users of orders for as long as the app is open. */
export function askForUsers(app: RestApp, { orders, directory, logger }: Asking): void {
  if (directory === undefined) return;
  app.addHook("preClose", async () => directory.close());
  keepDoing(app, {
    work: () => checkUsers(orders, directory),
    failure: "the users of orders could not be checked",
    logger,
  });
}

/** Releases what was held long enough, for as long as the app is open. Several nodes may do it at once, as with users. */
export function releaseHeld(app: RestApp, { orders, logger }: Omit<Asking, "directory">): void {
  const work = () => orders.releaseHeld({ principal: "", requestId: randomUUID() });
  keepDoing(app, { work, failure: "pieces that orders held could not be released", logger });
}

interface Chore extends Pick<Asking, "logger"> {
  readonly work: () => Promise<void>;
  /** For the log. */
  readonly failure: string;
}

/** Again and again until the app closes, whatever fails. */
function keepDoing(app: RestApp, { work, failure, logger }: Chore): void {
  let isWorking = false;
  const timer = setInterval(() => {
    if (isWorking) return;
    isWorking = true;
    work()
      .catch((error: unknown) => {
        // Without a leader nothing can be proposed: the next round tries again.
        if (!(error instanceof OperatingFailure)) logger.error({ err: error }, failure);
      })
      .finally(() => {
        isWorking = false;
      });
  }, INTERVAL_MS);
  app.addHook("preClose", async () => clearInterval(timer));
}

/**
 * Asks for the users of orders that were taken while the user service was unreachable. Several nodes may do it at once: an order changes only
 * as it was seen.
 */
export async function checkUsers(orders: OrdersPort, users: UserDirectory): Promise<void> {
  for (const order of await orders.ordersToCheck()) {
    const found = await users.find(order.userId);
    if (found.kind === "unreachable") return;
    const user = found.kind === "known" && found.user.active ? found.user : undefined;
    await orders.userChecked(order, user, { principal: "", requestId: randomUUID() });
  }
}
