import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";

t.test("the user and order services have their own ports, and their rate limits use the legacy variable names", (t) => {
  const { orders } = loadConfig({
    USERS_PORT: "8081",
    ORDERS_PORT: "8082",
    ORDERS_INVOICE_SEQUENCE: "RE",
    USER_SERVICE_RATE_LIMIT: "7",
  });
  t.strictSame(orders, {
    // The node's own REST port serves orders too.
    atRest: true,
    users: { port: 8081, rateLimit: 7 },
    orders: { port: 8082, rateLimit: 100 },
    auditLogs: undefined,
    invoicePrefix: "RE",
    sellsStockOnly: false,
    seller: "",
    currency: "",
    login: undefined,
    userService: undefined,
  });
  for (const [name, value] of [
    ["USERS_PORT", "x"],
    ["ORDERS_PORT", "8080"],
  ] as const) {
    t.throws(() => loadConfig({ [name]: value }), new RegExp(`^${name} is `));
  }
  t.end();
});

t.test("login is enabled only when both secrets are set, and a weak JWT secret is rejected", (t) => {
  const secrets = { AUTH_JWT_SECRET: "0123456789abcdef0123456789abcdef", AUTH_CLIENT_SECRET: "s" };
  const { login } = loadConfig({ ...secrets, AUTH_CLIENT_ROLES: "admin, user" }).orders;
  t.match(login, { clientId: "admin", clientRoles: ["admin", "user"], lifetimeMinutes: 60, serviceRoles: ["service"] });
  for (const absent of Object.keys(secrets)) {
    t.throws(() => loadConfig({ ...secrets, [absent]: "" }), new RegExp(`^${absent} is empty`));
  }
  t.throws(() => loadConfig({ ...secrets, AUTH_JWT_SECRET: "short" }), /^AUTH_JWT_SECRET is /);
  t.end();
});
