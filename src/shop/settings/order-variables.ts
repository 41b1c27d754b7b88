import { type Static, Type } from "typebox";
import { ConfigError, isPlaceholder } from "../../server/config/parsers.js";
import { described, flag, integer, optionalPort } from "../../server/config/variable-schemas.js";
import type { LoginSettings } from "../api/users/token-issuer.js";

const name = (preset: string) =>
  described(Type.String({ default: preset, minLength: 1, maxLength: 200 }), "a text of 1 to 200 characters");

/** A secret's schema has no limits, because an error message would show the value. */
const secret = () => described(Type.String({ default: "" }), "a secret");
/** The minimum key length for HS256, which is the size of its hash (RFC 7518 §3.2). */
const SECRET_LENGTH_MIN = 32;

/** The variables of the ports for users and orders. The limits keep the names that the older services used. */
export const orderVariables = {
  ORDERS_ENABLED: flag(false),
  USERS_PORT: optionalPort(),
  ORDERS_PORT: optionalPort(),
  AUDIT_LOGS_PORT: optionalPort(),
  ORDERS_INVOICE_SEQUENCE: described(
    Type.String({ default: "INV", minLength: 1, maxLength: 64 }),
    "the prefix of a sequence, such as INV",
  ),
  ORDERS_STOCK_ONLY: flag(false),
  ORDERS_CURRENCY: described(Type.String({ default: "", pattern: "^([A-Z]{3})?$" }), "a currency code, such as EUR"),
  ORDERS_SELLER: described(Type.String({ default: "", maxLength: 1000 }), "a string of at most 1000 characters"),
  USER_SERVICE_RATE_LIMIT: integer(1, 1_000_000, 100),
  ORDER_SERVICE_RATE_LIMIT: integer(1, 1_000_000, 100),
  AUDIT_LOG_SERVICE_RATE_LIMIT: integer(1, 1_000_000, 100),
  ORDER_SERVICE_USER_SERVICE_URL: described(
    Type.String({ default: "", pattern: "^(https?://[^/?#\\s]+/?)?$" }),
    "the address of a user service, such as http://users.example:8081",
  ),
  CIRCUIT_BREAKER_INTERVAL: integer(1, 86_400, 60),
  CIRCUIT_BREAKER_TIMEOUT: integer(1, 86_400, 30),
  CIRCUIT_BREAKER_MAX_REQUESTS: integer(1, 100, 3),
  AUTH_JWT_SECRET: secret(),
  AUTH_JWT_ISSUER: name("folio"),
  AUTH_JWT_AUDIENCE: name("folio"),
  AUTH_TOKEN_TTL_MINUTES: integer(1, 525_600, 60),
  AUTH_CLIENT_ID: name("admin"),
  AUTH_CLIENT_SECRET: secret(),
  AUTH_CLIENT_ROLES: name("admin"),
  AUTH_SERVICE_SUBJECT: name("order-service"),
  AUTH_SERVICE_ROLES: name("service"),
};

/** The port of one older service. */
interface ServiceConfig {
  readonly port: number;
  /** Calls per second and address, with bursts of twice as many. */
  readonly rateLimit: number;
}

export interface OrdersConfig {
  /** Whether the node's own REST port and the console serve orders. */
  readonly atRest: boolean;
  /** undefined if the port is not configured. */
  readonly users: ServiceConfig | undefined;
  readonly orders: ServiceConfig | undefined;
  readonly auditLogs: ServiceConfig | undefined;
  readonly invoicePrefix: string;
  /** Orders for products that stock does not know are rejected. */
  readonly sellsStockOnly: boolean;
  /** The seller's name, address and tax number, for invoices. */
  readonly seller: string;
  readonly currency: string;
  /** undefined if callers of these ports don't log in. */
  readonly login: LoginSettings | undefined;
  /** The external user service; undefined if users are stored here. */
  readonly userService:
    | {
        readonly url: string;
        /** The circuit breaker's window, and how long it stays open. */
        readonly intervalMs: number;
        readonly openMs: number;
        /** How many calls in a row must succeed before the circuit closes. */
        readonly trials: number;
      }
    | undefined;
}

/** Reads the login settings; undefined if callers don't log in. @throws ConfigError */
function loginOf(variables: Static<typeof orderSchema>): LoginSettings | undefined {
  const { AUTH_JWT_SECRET: secret, AUTH_CLIENT_SECRET: clientSecret } = variables;
  if (secret === "" && clientSecret === "") return undefined;
  for (const variable of ["AUTH_JWT_SECRET", "AUTH_CLIENT_SECRET"] as const) {
    if (variables[variable] === "")
      throw new ConfigError(variable, `${variable} is empty; expected both secrets, or neither.`);
    if (isPlaceholder(variables[variable]))
      throw new ConfigError(variable, `${variable} is an unresolved placeholder; expected the secret itself.`);
  }
  if (secret.length < SECRET_LENGTH_MIN) {
    const expected = `expected at least ${SECRET_LENGTH_MIN} random characters`;
    throw new ConfigError("AUTH_JWT_SECRET", `AUTH_JWT_SECRET is too short; ${expected}.`);
  }
  return {
    secret,
    clientSecret,
    issuer: variables.AUTH_JWT_ISSUER,
    audience: variables.AUTH_JWT_AUDIENCE,
    lifetimeMinutes: variables.AUTH_TOKEN_TTL_MINUTES,
    clientId: variables.AUTH_CLIENT_ID,
    clientRoles: listed(variables.AUTH_CLIENT_ROLES),
    serviceSubject: variables.AUTH_SERVICE_SUBJECT,
    serviceRoles: listed(variables.AUTH_SERVICE_ROLES),
  };
}

function listed(text: string): readonly string[] {
  return text.split(",").flatMap((part) => part.trim() || []);
}

const orderSchema = Type.Object(orderVariables);

export function ordersConfig(variables: Static<typeof orderSchema>): OrdersConfig {
  const service = (port: number | undefined, rateLimit: number) =>
    port === undefined ? undefined : { port, rateLimit };
  const { ORDER_SERVICE_USER_SERVICE_URL: url } = variables;
  const circuit = {
    intervalMs: variables.CIRCUIT_BREAKER_INTERVAL * 1000,
    openMs: variables.CIRCUIT_BREAKER_TIMEOUT * 1000,
    trials: variables.CIRCUIT_BREAKER_MAX_REQUESTS,
  };
  const users = service(variables.USERS_PORT, variables.USER_SERVICE_RATE_LIMIT);
  const orders = service(variables.ORDERS_PORT, variables.ORDER_SERVICE_RATE_LIMIT);
  const auditLogs = service(variables.AUDIT_LOGS_PORT, variables.AUDIT_LOG_SERVICE_RATE_LIMIT);
  return {
    atRest: variables.ORDERS_ENABLED || [users, orders, auditLogs].some((port) => port !== undefined),
    userService: url === "" ? undefined : { url, ...circuit },
    users,
    orders,
    auditLogs,
    login: loginOf(variables),
    invoicePrefix: variables.ORDERS_INVOICE_SEQUENCE,
    sellsStockOnly: variables.ORDERS_STOCK_ONLY,
    currency: variables.ORDERS_CURRENCY,
    seller: variables.ORDERS_SELLER,
  };
}
