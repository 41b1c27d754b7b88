import t from "tap";
import { loadConfig, variableNames } from "../../../src/node/config/config.js";

t.test("quotes, spaces and carriage returns around any variable's value are stripped", (t) => {
  const plain: Record<string, string> = {
    ...{ NODE_ID: "2", HOST: "0.0.0.0", ADVERTISE_ADDRESS: "folio-2", PORT: "1", GRPC_PORT: "2", PEER_PORT: "3" },
    ...{
      PEERS: "1=folio-1:7070,2=folio-2:7070",
      DATA_DIR: "./my data",
      LOG_LEVEL: "debug",
      LOG_REQUESTS: "true",
      OTEL_EXPORTER_OTLP_ENDPOINT: "http://collector:4318",
      DEMO_ENABLED: "true",
      VOTER: "true",
      LEAVE: "false",
    },
    ...{ API_KEYS: "k1,k2", ADMIN_API_KEYS: "k3", MONITORING_KEYS: "k4", HOLD_LEVEL: "true" },
    OTHER_PEERS: "folio-4:7070,folio-5:7070",
    BACKUP_TO: "s3://backups/folio",
    BACKUP_KEEP_DAYS: "30",
    AWS_ACCESS_KEY_ID: "id",
    AWS_SECRET_ACCESS_KEY: "secret",
    AWS_SESSION_TOKEN: "token",
    AWS_REGION: "eu-west-1",
    AWS_ENDPOINT_URL: "http://127.0.0.1:8333",
    ...{ AUTO_REJOIN: "false", LEARNER_EXPIRY_MS: "600000" },
    ...{ RATE_LIMIT_ENABLED: "true", RATE_LIMIT_MAX: "7" },
    ...{ RATE_LIMIT_WINDOW_MS: "60000", ALLOWED_ORIGINS: "https://a.example", TRUSTED_PROXIES: "10.0.0.1,::1" },
    ...{
      KEEP_ALIVE_TIMEOUT_MS: "75000",
      REQUEST_DEADLINE_MS: "5000",
      SHUTDOWN_DRAIN_MS: "6000",
      FRONT_PROCESSES: "1",
      ELECTION_TIMEOUT_MS: "1000",
      HEARTBEAT_MS: "100",
    },
    ...{ USERS_PORT: "8085", ORDERS_PORT: "8086", ORDERS_INVOICE_SEQUENCE: "INV", ORDER_SERVICE_USER_SERVICE_URL: "" },
    ...{
      ORDERS_ENABLED: "true",
      ORDERS_STOCK_ONLY: "true",
      SHOP_REJECT_UNKNOWN_FIELDS: "true",
      ORDERS_SELLER: "Lamps",
      ORDERS_CURRENCY: "EUR",
    },
    ...{ USER_SERVICE_RATE_LIMIT: "100", ORDER_SERVICE_RATE_LIMIT: "100" },
    ...{ CIRCUIT_BREAKER_INTERVAL: "60", CIRCUIT_BREAKER_TIMEOUT: "30", CIRCUIT_BREAKER_MAX_REQUESTS: "3" },
    ...{ AUTH_JWT_SECRET: "0123456789abcdef0123456789abcdef", AUTH_CLIENT_SECRET: "s", AUTH_CLIENT_ID: "a" },
    ...{ AUTH_JWT_ISSUER: "i", AUTH_JWT_AUDIENCE: "a", AUTH_TOKEN_TTL_MINUTES: "5", AUTH_CLIENT_ROLES: "admin,user" },
    ...{ AUDIT_LOGS_PORT: "8087", AUDIT_LOG_SERVICE_RATE_LIMIT: "100" },
    ...{ AUTH_SERVICE_SUBJECT: "s", AUTH_SERVICE_ROLES: "service" },
    ...{ JWT_ISSUER: "https://login.example", JWT_AUDIENCE: "folio", JWT_KEYS_URL: "https://login.example/keys" },
    ...{ JWT_ROLES_CLAIM: "roles", JWT_TENANT_CLAIM: "org", TOKEN_SECRET: "0123456789abcdef0123456789abcdef" },
    ...{ PEER_TLS_DIR: "/tls", TLS_DIR: "/tls", TLS_OPTIONAL: "false" },
    ...{ MAX_CLOCK_SKEW_MS: "500", LOG_ENTRIES_MAX: "5000", LOG_BYTES_MAX: "2000000", LOG_TAIL_ENTRIES: "100" },
    ...{
      SNAPSHOT_BYTES_PER_SECOND: "2000000",
      SCRUB_INTERVAL_HOURS: "0",
      AUTO_CREATE: "false",
      TIME_ZONE: "Asia/Tokyo",
    },
    ...{ IDEMPOTENCY_RETENTION_HOURS: "48", IDEMPOTENCY_KEYS_MAX: "1000", JOIN: "", SEQUENCES_FILE: "" },
    ...{ INVENTORY_PORT: "8081", RATE_LIMIT_TYPE: "global", RATE_LIMIT_REQUESTS_PER_MINUTE: "20" },
    ...{ RATE_LIMIT_ADMIN_REQUESTS_PER_MINUTE: "10", RATE_LIMIT_WINDOW_MINUTES: "5" },
    ...{ INVENTORY_METRICS_PORT: "9080", STORE_ID: "s1", STORE_PORT: "8084", STORE_PAGE_PORT: "3010" },
  };
  t.strictSame(Object.keys(plain).toSorted(), variableNames.toSorted(), "each is tried");
  const expected = loadConfig(plain);
  const ways = [
    (text: string) => `${text}\r`,
    (text: string) => ` "${text}" \r`,
    (text: string) => `\t'${text}'\u00a0`,
  ];
  for (const way of ways) {
    const untidy = Object.fromEntries(Object.entries(plain).map(([name, text]) => [name, way(text)]));
    t.strictSame(loadConfig(untidy), expected);
  }
  t.strictSame(loadConfig({ API_KEYS: '"k1", "k2"' }).apiKeys, ["k1", "k2"], "each of a list, too");
  t.strictSame(loadConfig({ PORT: "\r", API_KEYS: '""' }), loadConfig({}), "what is left empty means the default");
  t.end();
});
