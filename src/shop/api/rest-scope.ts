import { propertiesOf } from "../../lib/properties.js";
import { tenantProblem } from "../../server/api/endpoint/restricted-keys.js";
import { Resends } from "../../server/api/rest/resends.js";
import { addDialectRoutes } from "../../server/api/rest/route.js";
import type { PluginRoutes, RestApp } from "../../server/api/rest/types.js";
import { Problem } from "../../server/api/schema/problem.js";
import type { StockPort } from "./inventory/backend.js";
import { requireCoveredRoute } from "./orders/access.js";
import { auditEndpoints } from "./orders/audit-routes.js";
import type { OrdersPort } from "./orders/backend.js";
import { PLAIN } from "./orders/dialects.js";
import { orderEndpoints } from "./orders/order-routes.js";
import { stockRoutes } from "./products/change-routes.js";
import { releaseHeld, startUserChecks, type UserDirectory } from "./users/directory.js";
import { userEndpoints } from "./users/routes.js";
import { ENVELOPE, useEnvelopes } from "./wire/envelope.js";
import type { Reporting } from "./wire/errors.js";
import { reportIgnoredFields, type UnknownFieldOptions } from "./wire/unknown-fields.js";

/** The dependencies of the shop's routes on the node's own REST port. */
export interface ShopDependencies extends UnknownFieldOptions {
  readonly orders: OrdersPort;
  readonly stock: StockPort;
  /** The currency of the prices in stock, if one is configured. */
  readonly currency?: string;
  /** The external user service; undefined if users are stored here. */
  readonly directory?: UserDirectory | undefined;
}

/** The routes for users, orders and stock on the node's own REST port, which uses the node's keys. */
export function shopRoutes(parts: ShopDependencies): PluginRoutes {
  return {
    tags: [
      { name: "users", description: "The customers who place orders" },
      { name: "orders", description: "Orders, with their invoice numbers and stock changes" },
    ],
    features: {
      serves_orders: true,
      users_elsewhere: parts.directory !== undefined,
      ...(parts.currency && { orders_currency: parts.currency }),
    },
    sequences: [parts.orders.invoicePrefix],
    register: (scope, { logger, crash }) => register(scope, { ...parts, logger, crash }),
  };
}

function register(app: RestApp, options: ShopDependencies & Reporting): void {
  // Responses have the form `{ success, data }`.
  useEnvelopes(app, options);
  startUserChecks(app, options);
  // A held order reserves stock for a limited time, until it is confirmed. The task that cancels expired ones starts
  // here, because every node that takes orders also serves these routes.
  releaseHeld(app, options);
  // Shop data isn't separated by tenant, so a tenant's key or token is rejected.
  app.addHook("preValidation", (request, _reply, done) => done(tenantProblem(request)));
  app.addHook("preValidation", async (request) => requireCoveredRoute(request, request, options.orders));
  const resends = new Resends();
  app.addHook("preHandler", async ({ id, isRestricted, method, routeOptions, principal, body }) => {
    resends.check(id);
    const { hold_seconds: holdSeconds } = propertiesOf(body);
    // A restricted key may only place an order if it may draw the invoice number, which apply checks. A held order
    // draws no number yet, so it would escape that check and is rejected here.
    const isCheckedByApply =
      method === "POST" && routeOptions.url?.endsWith("/orders") === true && holdSeconds === undefined;
    if (!isRestricted || method === "GET" || isCheckedByApply) return;
    const why = `the API key ${principal} is restricted to specific sequences or sites, so it can't change shop data except by placing an order that is invoiced immediately`;
    throw new Problem("FORBIDDEN", why);
  });
  reportIgnoredFields(app, options);
  // This port authenticates by API key, so it has no login route. It has no user routes either if users are in an
  // external service, because local user ids would collide with that service's. PLAIN is the version of the older
  // services' API that has no logins.
  if (options.directory === undefined) addDialectRoutes(app, ENVELOPE, userEndpoints(options.orders, PLAIN));
  addDialectRoutes(app, ENVELOPE, [
    ...orderEndpoints({ ...options, dialect: PLAIN }),
    ...auditEndpoints(options.orders),
  ]);
  stockRoutes(app, options.stock);
}
