import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";
import { addressAt } from "../../../src/server/config/parsers.js";
import { fault } from "./config-fault.js";

const NO_PORTS = { users: undefined, orders: undefined, auditLogs: undefined };
const NO_REJOIN = { autoRejoin: false, otherAddresses: [], learnerExpiryMs: 900_000 };
const ORDERS = { ...NO_PORTS, sellsStockOnly: false, seller: "", currency: "" };

t.test("an empty environment gives a single node on loopback with the documented defaults", (t) => {
  t.strictSame(loadConfig({}), {
    nodeId: 1,
    rejectsUnknownFields: false,
    host: "127.0.0.1",
    advertiseAddress: "127.0.0.1",
    port: 8080,
    grpcPort: 9090,
    peerPort: 7070,
    peers: [{ id: 1, address: "127.0.0.1:7070" }],
    join: [],
    voter: true,
    leave: false,
    ...NO_REJOIN,
    dataDir: "./data/node-1",
    peerTlsDir: "",
    allowPlainPeers: false,
    tlsDir: "",
    tlsOptional: false,
    signingKeyFile: "",
    sequencesFile: "",
    logLevel: "info",
    logRequests: false,
    tracesEndpoint: "",
    exportsTelemetry: false,
    demoEnabled: false,
    apiKeys: [],
    adminApiKeys: [],
    monitoringKeys: [],
    allowAnonymous: false,
    keySources: [],
    rateLimitEnabled: false,
    rateLimitMax: 1000,
    rateLimitWindowMs: 1000,
    allowedOrigins: [],
    trustedProxies: [],
    tokens: undefined,
    tokenSecret: "",
    keepAliveTimeoutMs: 620_000,
    shutdownDrainMs: 0,
    shutdownWaitMs: 10_000,
    requestDeadlineMs: 10_000,
    frontProcesses: "auto",
    electionTimeoutMs: 1000,
    heartbeatMs: 50,
    maxClockSkewMs: 2000,
    logEntriesMax: 100_000,
    logBytesMax: 67_108_864,
    logTailEntries: 10_000,
    snapshotBytesPerSecond: 33_554_432,
    holdLevel: false,
    archive: undefined,
    archiveKeepDays: 7,
    scrubIntervalHours: 24,
    autoCreate: false,
    explicitSeeds: [],
    timeZone: "",
    missingZone:
      "TIME_ZONE is empty; expected the time zone in which a new cluster's days begin: a name such as Europe/Berlin, or UTC, or local for this machine's",
    idempotencyRetentionHours: 24,
    idempotencyKeysMax: 5_000_000,
    stock: undefined,
    store: undefined,
    orders: { ...ORDERS, atRest: false, invoicePrefix: "INV", login: undefined, userService: undefined },
  });
  t.end();
});

t.test("environment variables override the defaults", (t) => {
  const config = loadConfig({
    NODE_ID: "2",
    HOST: "0.0.0.0",
    ADVERTISE_ADDRESS: "folio-2.example",
    PORT: "1",
    GRPC_PORT: "2",
    PEER_PORT: "65535",
    PEERS: "1=folio-1:7070, 2=[::1]:65535,3=10.0.0.3:7072",
    DATA_DIR: "/data",
    PEER_TLS_DIR: "/tls/peers",
    ALLOW_PLAIN_PEERS: "true",
    TLS_DIR: "/tls/callers",
    TLS_OPTIONAL: "true",
    SIGNING_KEY_FILE: "/etc/folio/signing-key.pem",
    SEQUENCES_FILE: "/etc/folio/sequences.yaml",
    LOG_LEVEL: "debug",
    LOG_REQUESTS: "true",
    OTEL_EXPORTER_OTLP_ENDPOINT: "http://collector:4318",
    DEMO_ENABLED: "true",
    API_KEYS: "first,second",
    ADMIN_API_KEYS: "third",
    MONITORING_KEYS: "fourth",
    ALLOW_ANONYMOUS: "true",
    RATE_LIMIT_ENABLED: "true",
    RATE_LIMIT_MAX: "7",
    RATE_LIMIT_WINDOW_MS: "60000",
    ALLOWED_ORIGINS: "https://erp.example, http://localhost:3000/",
    JWT_ISSUER: "https://login.example",
    JWT_AUDIENCE: "folio",
    JWT_ROLES: "billing=drawer",
    JWT_KEYS_URL: "https://login.example/keys",
    TOKEN_SECRET: "0123456789abcdef0123456789abcdef",
    TRUSTED_PROXIES: "10.0.0.1, 172.16.0.0/12,::1,fd00::/8",
    KEEP_ALIVE_TIMEOUT_MS: "75000",
    SHUTDOWN_DRAIN_MS: "6000",
    REQUEST_DEADLINE_MS: "5000",
    FRONT_PROCESSES: "3",
    ELECTION_TIMEOUT_MS: "1500",
    HEARTBEAT_MS: "100",
    MAX_CLOCK_SKEW_MS: "500",
    LOG_ENTRIES_MAX: "5000",
    LOG_BYTES_MAX: "2000000",
    LOG_TAIL_ENTRIES: "100",
    SNAPSHOT_BYTES_PER_SECOND: "2000000",
    HOLD_LEVEL: "true",
    SCRUB_INTERVAL_HOURS: "0",
    AUTO_CREATE: "true",
    TIME_ZONE: "Asia/Singapore",
    IDEMPOTENCY_RETENTION_HOURS: "48",
    IDEMPOTENCY_KEYS_MAX: "1000",
  });
  t.strictSame(config, {
    nodeId: 2,
    rejectsUnknownFields: false,
    host: "0.0.0.0",
    advertiseAddress: "folio-2.example",
    port: 1,
    grpcPort: 2,
    peerPort: 65_535,
    peers: [
      { id: 1, address: "folio-1:7070" },
      { id: 2, address: "[::1]:65535" },
      { id: 3, address: "10.0.0.3:7072" },
    ],
    join: [],
    voter: true,
    leave: false,
    ...NO_REJOIN,
    dataDir: "/data",
    peerTlsDir: "/tls/peers",
    allowPlainPeers: true,
    tlsDir: "/tls/callers",
    tlsOptional: true,
    signingKeyFile: "/etc/folio/signing-key.pem",
    sequencesFile: "/etc/folio/sequences.yaml",
    logLevel: "debug",
    logRequests: true,
    tracesEndpoint: "http://collector:4318",
    exportsTelemetry: true,
    demoEnabled: true,
    apiKeys: ["first", "second"],
    adminApiKeys: ["third"],
    monitoringKeys: ["fourth"],
    allowAnonymous: true,
    keySources: [],
    rateLimitEnabled: true,
    rateLimitMax: 7,
    rateLimitWindowMs: 60_000,
    allowedOrigins: ["https://erp.example", "http://localhost:3000"],
    trustedProxies: ["10.0.0.1", "172.16.0.0/12", "::1", "fd00::/8"],
    tokens: {
      issuer: "https://login.example",
      audience: "folio",
      keysUrl: "https://login.example/keys",
      rolesClaim: "roles",
      roles: new Map([["billing", "drawer"]]),
    },
    tokenSecret: "0123456789abcdef0123456789abcdef",
    keepAliveTimeoutMs: 75_000,
    shutdownDrainMs: 6000,
    shutdownWaitMs: 4000,
    requestDeadlineMs: 5000,
    frontProcesses: 3,
    electionTimeoutMs: 1500,
    heartbeatMs: 100,
    maxClockSkewMs: 500,
    logEntriesMax: 5000,
    logBytesMax: 2_000_000,
    logTailEntries: 100,
    snapshotBytesPerSecond: 2_000_000,
    holdLevel: true,
    archive: undefined,
    archiveKeepDays: 7,
    scrubIntervalHours: 0,
    autoCreate: true,
    explicitSeeds: ["AUTO_CREATE", "TIME_ZONE", "IDEMPOTENCY_RETENTION_HOURS", "IDEMPOTENCY_KEYS_MAX"],
    timeZone: "Asia/Singapore",
    missingZone: "",
    idempotencyRetentionHours: 48,
    idempotencyKeysMax: 1000,
    stock: undefined,
    store: undefined,
    orders: { ...ORDERS, atRest: false, invoicePrefix: "INV", login: undefined, userService: undefined },
  });
  t.end();
});

t.test("the advertised address defaults to HOST, and the default data directory includes the node id", (t) => {
  const config = loadConfig({ NODE_ID: "3", PEERS: "3=10.0.0.3:7070", HOST: "10.0.0.3" });
  t.equal(config.advertiseAddress, "10.0.0.3");
  t.equal(config.dataDir, "./data/node-3");
  t.end();
});

t.test("brackets around an IPv6 address are optional, and are added when a port is appended", (t) => {
  const peers = { PEERS: "1=[2001:db8::1]:7070" };
  for (const address of ["2001:db8::1", "[2001:db8::1]"]) {
    const expected = { host: "2001:db8::1", advertiseAddress: "2001:db8::1" };
    t.match(loadConfig({ HOST: address, ...peers }), expected);
    t.match(loadConfig({ HOST: "[::]", ADVERTISE_ADDRESS: address, ...peers }), { ...expected, host: "::" });
  }
  t.equal(addressAt("2001:db8::1", 7070), "[2001:db8::1]:7070");
  t.equal(addressAt("folio-1", 7070), "folio-1:7070");
  t.match(
    fault({ HOST: "localhost:80" }).message,
    'HOST is "localhost:80"; expected a hostname or address without a port.',
  );
  t.end();
});

t.test("an initial member that listens on all interfaces advertises its PEERS address by default", (t) => {
  const peers = { NODE_ID: "2", PEERS: "1=10.0.0.1:7070,2=[2001:db8::2]:7070" };
  for (const HOST of ["0.0.0.0", "::"]) {
    t.equal(loadConfig({ ...peers, HOST }).advertiseAddress, "2001:db8::2");
    t.equal(loadConfig({ ...peers, HOST, ADVERTISE_ADDRESS: "folio-2" }).advertiseAddress, "folio-2");
    t.equal(fault({ ...peers, HOST, ADVERTISE_ADDRESS: HOST }).variable, "ADVERTISE_ADDRESS");
  }
  t.end();
});

t.test("an empty variable uses its default, and unrelated variables are ignored", (t) => {
  const config = loadConfig({
    PORT: "",
    API_KEYS: "",
    DATA_DIR: "",
    FOLIO_PORT: "x",
    NODE_IP: "z",
    RATE_LIMIT: "y",
    HOME: "/",
  });
  t.strictSame(config, loadConfig({}));
  t.end();
});

t.test("loading the configuration has no side effects", (t) => {
  const env = Object.freeze({ PORT: "8081", PATH: "/bin" });
  t.equal(loadConfig(env).port, 8081);
  t.strictSame(env, { PORT: "8081", PATH: "/bin" });
  t.equal(loadConfig({}).port, 8080);
  t.end();
});

t.test("a parse error names the variable, its value and what was expected", (t) => {
  t.strictSame(fault({ PORT: "abc" }), {
    variable: "PORT",
    message: 'PORT is "abc"; expected a port from 1 to 65535 (or 0 for any free one).',
  });
  t.strictSame(fault({ LOG_LEVEL: "loud" }), {
    variable: "LOG_LEVEL",
    message: 'LOG_LEVEL is "loud"; expected one of fatal, error, warn, info, debug, trace, silent.',
  });
  t.strictSame(fault({ RATE_LIMIT_ENABLED: "yes" }), {
    variable: "RATE_LIMIT_ENABLED",
    message: 'RATE_LIMIT_ENABLED is "yes"; expected true or false.',
  });
  t.end();
});

t.test("each environment variable is validated against its own allowed range", (t) => {
  const wrong: Record<string, readonly string[]> = {
    NODE_ID: ["0", "-1", "1.5", "one", "65536", "Auto", "01"],
    HOST: [
      "two words",
      "http://host",
      "localhost:80",
      "10.0.0.1:80",
      "[::1]:80",
      "[10.0.0.1]",
      "[::1",
      "fe80::1%eth0",
      "::g",
    ],
    ADVERTISE_ADDRESS: ["a b", "folio-1:7070", "[::1]:7070", "[folio-1]", "fe80::1%eth0"],
    PORT: ["-1", "65536", "80.5", "NaN", "1e3", "0x50", "8 0"],
    GRPC_PORT: ["70000"],
    PEER_PORT: ["x"],
    RATE_LIMIT_MAX: ["0"],
    RATE_LIMIT_WINDOW_MS: ["0"],
    ALLOWED_ORIGINS: [
      "erp.example",
      "https://erp.example/numbers",
      "https://",
      "https://erp.example,",
      "https://a@b.example",
      "null",
    ],
    TRUSTED_PROXIES: ["proxy", "10.0.0.0/33", "10.0.0.0/", "::1/129", "10.0.0.1:80", "10.0.0.1,,10.0.0.2", "true", "1"],
    KEEP_ALIVE_TIMEOUT_MS: ["0", "999"],
    SHUTDOWN_WAIT_MS: ["-1", "5s"],
    SHUTDOWN_DRAIN_MS: ["-1", "5s"],
    REQUEST_DEADLINE_MS: ["0", "Infinity"],
    FRONT_PROCESSES: ["-1", "65", "two"],
    ELECTION_TIMEOUT_MS: ["2"],
    HEARTBEAT_MS: ["0"],
    MAX_CLOCK_SKEW_MS: ["0"],
    LOG_ENTRIES_MAX: ["99", "many"],
    LOG_BYTES_MAX: ["1048575"],
    LOG_TAIL_ENTRIES: ["-1", "100000"],
    SNAPSHOT_BYTES_PER_SECOND: ["65535"],
    SCRUB_INTERVAL_HOURS: ["-1", "501"],
    VOTER: ["no"],
    LEAVE: ["1"],
    AUTO_CREATE: ["maybe"],
    TIME_ZONE: ["Europe Berlin"],
    IDEMPOTENCY_RETENTION_HOURS: ["0"],
    IDEMPOTENCY_KEYS_MAX: ["0"],
  };
  for (const [name, values] of Object.entries(wrong)) {
    for (const value of values) t.equal(fault({ [name]: value }).variable, name, `${name}=${value} is refused`);
  }
  t.equal(
    loadConfig({ PORT: "0", GRPC_PORT: "0", PEER_PORT: "0" }).port,
    0,
    "several ports can be 0, which means any free port",
  );
  t.end();
});

t.test("PEERS must be a comma-separated list of id=host:port with no duplicate members", (t) => {
  const wrong = [
    "127.0.0.1:7070",
    "1=127.0.0.1",
    "1=127.0.0.1:0",
    "1=127.0.0.1:65536",
    "1=127.0.0.1:7070,",
    "0=127.0.0.1:7070",
    "a=127.0.0.1:7070",
    "1=:7070",
    "1=::1:7070",
    "99999=127.0.0.1:7070",
    "1=a b:7070",
  ];
  for (const value of wrong) t.equal(fault({ PEERS: value }).variable, "PEERS", `${value} is refused`);
  t.match(fault({ PEERS: "1=a:1,2" }).message, /^PEERS contains "2"; expected id=host:port/);
  t.match(fault({ PEERS: "1=::1:7070" }).message, "an IPv6 address needs brackets: [::1]:7070.");
  t.match(fault({ PEERS: "1=a:1,1=b:1" }).message, /lists the id 1 twice/);
  t.match(fault({ PEERS: "1=a:1,2=a:1" }).message, /lists the address a:1 twice/);
  t.end();
});

t.test("a node's own id must be listed in PEERS", (t) => {
  t.strictSame(fault({ NODE_ID: "4", PEERS: "1=a:1,2=b:1" }), {
    variable: "NODE_ID",
    message: "NODE_ID is 4; expected one of the ids in PEERS (1, 2).",
  });
  t.end();
});

const joining = { NODE_ID: "4", JOIN: "10.0.0.1:7070", HOST: "10.0.0.4" };

t.test("JOIN must be a comma-separated list of host:port", (t) => {
  for (const value of ["10.0.0.1", "1=10.0.0.1:7070", "a:0", "a:65536", "a:1,", "a b:1", ":7070"]) {
    t.equal(fault({ ...joining, JOIN: value }).variable, "JOIN", `${value} is refused`);
  }
  t.match(fault({ ...joining, JOIN: "a:1,b" }).message, /^JOIN contains "b"; expected peer addresses as host:port/);
  t.end();
});

t.test("settings that conflict with JOIN, or that require it, are rejected with an explanation", (t) => {
  const cases: [NodeJS.ProcessEnv, string, RegExp][] = [
    [{ ...joining, PEERS: "4=10.0.0.4:7070" }, "PEERS", /PEERS creates a cluster, JOIN joins an existing one/],
    [{ NODE_ID: "auto" }, "NODE_ID", /JOIN is empty/],
    [{ ...joining, NODE_ID: "auto" }, "DATA_DIR", /NODE_ID is auto/],
    [{ VOTER: "false" }, "VOTER", /nodes that create a cluster are voters/],
    [{ LEAVE: "true" }, "LEAVE", /JOIN is empty/],
    [{ ...joining, LEAVE: "true" }, "LEAVE", /expected VOTER=false/],
    [{ ...joining, HOST: "0.0.0.0" }, "ADVERTISE_ADDRESS", /that other nodes can reach, or auto/],
    [{ ...joining, PEER_PORT: "0" }, "PEER_PORT", /a fixed port that other nodes can reach/],
  ];
  for (const [env, variable, sentence] of cases) {
    const found = fault(env);
    t.equal(found.variable, variable);
    t.match(found.message, sentence);
  }
  t.end();
});

t.test("the retained log tail must be smaller than the log limit", (t) => {
  t.strictSame(fault({ LOG_ENTRIES_MAX: "5000", LOG_TAIL_ENTRIES: "5000" }), {
    variable: "LOG_TAIL_ENTRIES",
    message: "LOG_TAIL_ENTRIES is 5000; expected less than LOG_ENTRIES_MAX (5000), so that entries can be removed.",
  });
  t.equal(loadConfig({ LOG_ENTRIES_MAX: "5000" }).logTailEntries, 500, "the default tail is a tenth of the limit");
  t.equal(
    loadConfig({ LOG_ENTRIES_MAX: "1000000" }).logTailEntries,
    10_000,
    "the default tail is at most 10 000 entries",
  );
  t.equal(loadConfig({ LOG_ENTRIES_MAX: "5000", LOG_TAIL_ENTRIES: "4999" }).logTailEntries, 4999);
  t.end();
});

t.test("HEARTBEAT_MS must be at most a third of the election timeout", (t) => {
  t.equal(fault({ HEARTBEAT_MS: "334" }).variable, "HEARTBEAT_MS");
  t.equal(loadConfig({ HEARTBEAT_MS: "333" }).heartbeatMs, 333);
  t.end();
});

t.test("two listeners cannot share a port", (t) => {
  t.strictSame(fault({ PORT: "9090" }), {
    variable: "GRPC_PORT",
    message: "GRPC_PORT is 9090, the same as PORT; expected a different port.",
  });
  t.end();
});

t.test("true, false and the other fixed words are read in any letter case", (t) => {
  const words = {
    AUTO_CREATE: "true",
    VOTER: "false",
    LOG_LEVEL: "warn",
    RATE_LIMIT_TYPE: "ip",
    NODE_ID: "auto",
    FRONT_PROCESSES: "auto",
    ADVERTISE_ADDRESS: "auto",
    TIME_ZONE: "local",
  };
  const interfaces = () => ({ eth0: [{ address: "10.0.0.7", internal: false }] });
  const read = (env: NodeJS.ProcessEnv) => loadConfig({ ...env, JOIN: "a:7070", DATA_DIR: "AUTO" }, interfaces);
  for (const [name, word] of Object.entries(words)) {
    t.strictSame(read({ ...words, [name]: word.toUpperCase() }), read(words), name);
  }
  t.has(read({ AUTO_CREATE: "True" }), { autoCreate: true, dataDir: "AUTO" });
  t.throws(() => read({ AUTO_CREATE: "YES" }), { message: 'AUTO_CREATE is "YES"; expected true or false.' });
  t.end();
});
