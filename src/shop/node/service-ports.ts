import type { Host, PluginPort } from "../../node/plugins/plugin.js";
import { systemClock } from "../../raft/system-clock.js";
import { buildServiceApp } from "../api/orders/app.js";
import type { OrdersPort } from "../api/orders/backend.js";
import { TokenBuckets } from "../api/orders/token-buckets.js";
import type { UserDirectory } from "../api/users/directory.js";
import { RemoteUsers } from "../api/users/remote-directory.js";
import type { LoginTokens } from "../api/users/token-issuer.js";
import type { OrdersConfig } from "../settings/order-variables.js";

const SERVICES = [
  ["users", "user-service"],
  ["orders", "order-service"],
  ["auditLogs", "audit-log-service"],
] as const;

/** Builds the configured ports for users, orders and audit logs. */
export async function servicePorts({ config, portOptions }: Host, orders: OrdersPort): Promise<readonly PluginPort[]> {
  const ports: PluginPort[] = [];
  for (const [name, service] of SERVICES) {
    const settings = config.orders[name];
    if (settings === undefined) continue;
    const app = await buildServiceApp({
      ...portOptions(service),
      service,
      orders,
      directory: name === "orders" ? await userDirectoryOf(config.orders) : undefined,
      tokens: await tokensOf(config.orders),
      limit: new TokenBuckets(settings.rateLimit, systemClock.monotonic),
    });
    ports.push({ name: `${name}Port`, port: settings.port, app });
  }
  return ports;
}

/** Connects to the external user service, if one is configured. The app that gets it closes it. */
export async function userDirectoryOf(settings: OrdersConfig): Promise<UserDirectory | undefined> {
  const { userService } = settings;
  return userService && new RemoteUsers(userService.url, userService, await tokensOf(settings));
}

async function tokensOf({ login }: OrdersConfig): Promise<LoginTokens | undefined> {
  // The token library is loaded on demand, since few nodes need logins.
  return login && new (await import("../api/users/token-issuer.js")).LoginTokens(login, systemClock.wall);
}
