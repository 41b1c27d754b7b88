import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { type Static, type TSchema, Type } from "typebox";
import { Check } from "typebox/schema";
import { type ShopConfig, shopSettings } from "../../shop/settings/settings.js";
import type { NamedKey } from "../api/auth/caller-name.js";
import type { TokenSettings } from "../api/auth/token-claims.js";
import { type KeySource, readKeyLists } from "./key-lists.js";
import {
  type ArchiveLocation,
  ConfigError,
  type Founder,
  hostOf,
  type Interfaces,
  nodeIdMax,
  ownAddress,
  parseAddresses,
  parseArchive,
  parsePeers,
  plainEnvironment,
  plainList,
  plainText,
  quoted,
} from "./parsers.js";
import { defaultPeers, requireAlone } from "./single-node-check.js";
import { LOCAL_ZONE, type MachineZone, machineZone, type ZoneSettings, zoneSettings } from "./time-zone.js";
import { tokenConfig, tokenSecret, tokenVariables } from "./token-settings.js";
import { findMisspelt, type Misspelt } from "./unknown-variables.js";
import { type Described, described, flag, integer, lowerCaseWord, optional, orWord, port } from "./variable-schemas.js";

/** @throws ConfigError if the text is not origins, comma-separated, or "*"; "" means none */
function parseOrigins(value: string): readonly string[] {
  return plainList(value).map((text) => {
    const origin = text === "*" ? text : normalizeOrigin(text);
    if (origin !== undefined) return origin;
    throw new ConfigError(
      "ALLOWED_ORIGINS",
      `ALLOWED_ORIGINS contains ${quoted(text)}; expected origins without a path, comma-separated, such as https://erp.example, or *.`,
    );
  });
}

/** Normalizes an origin as browsers do: lower case, without the default port. */
function normalizeOrigin(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, host, pathname, search, hash, username, password } = new URL(text);
  const isBare = ["", "/"].includes(pathname) && `${search}${hash}${username}${password}` === "";
  return isBare && host !== "" ? `${protocol}//${host}` : undefined;
}

const network = /^(?<address>[^/]+)(?:\/(?<bits>\d{1,3}))?$/;

/** @throws ConfigError if the text is not addresses and networks, comma-separated; "" means none */
function parseProxies(value: string): readonly string[] {
  return plainList(value).map((text) => {
    const { address = "", bits = "0" } = network.exec(text)?.groups ?? {};
    const family = address.includes("%") ? 0 : isIP(address);
    if (family !== 0 && Number(bits) <= (family === 4 ? 32 : 128)) return text;
    throw new ConfigError(
      "TRUSTED_PROXIES",
      `TRUSTED_PROXIES contains ${quoted(text)}; expected addresses and networks, comma-separated, such as 10.0.0.5,172.16.0.0/12.`,
    );
  });
}

/** The settings that can contradict each other. */
interface Related {
  readonly advertiseAddress: string;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
  readonly logTailEntries: number;
  readonly logEntriesMax: number;
  readonly port: number;
  readonly grpcPort: number;
  readonly peerPort: number;
}

/** Wildcard addresses can be bound to, but not advertised. */
const wildcards: readonly string[] = ["0.0.0.0", "::"];

/** Checks settings that are valid alone but may contradict each other. @throws ConfigError */
function checkConsistency(config: Related, pluginPorts: Readonly<Record<string, number | undefined>>): void {
  if (wildcards.includes(config.advertiseAddress)) {
    throw new ConfigError(
      "ADVERTISE_ADDRESS",
      `ADVERTISE_ADDRESS (which defaults to HOST) is ${config.advertiseAddress}; ` +
        "expected an address that other nodes can reach, or auto.",
    );
  }
  if (config.heartbeatMs * 3 > config.electionTimeoutMs) {
    throw new ConfigError(
      "HEARTBEAT_MS",
      `HEARTBEAT_MS is ${config.heartbeatMs}; expected at most a third of ELECTION_TIMEOUT_MS (${config.electionTimeoutMs}), ` +
        "so that a single lost heartbeat doesn't start an election.",
    );
  }
  if (config.logTailEntries >= config.logEntriesMax) {
    throw new ConfigError(
      "LOG_TAIL_ENTRIES",
      `LOG_TAIL_ENTRIES is ${config.logTailEntries}; expected less than LOG_ENTRIES_MAX (${config.logEntriesMax}), ` +
        "so that entries can be removed.",
    );
  }
  const ports = {
    PORT: config.port,
    GRPC_PORT: config.grpcPort,
    PEER_PORT: config.peerPort,
    ...pluginPorts,
  };
  const taken = new Map<number, string>();
  for (const [name, value = 0] of Object.entries(ports)) {
    const other = taken.get(value);
    if (value !== 0 && other !== undefined) {
      throw new ConfigError(name, `${name} is ${value}, the same as ${other}; expected a different port.`);
    }
    taken.set(value, name);
  }
}

/** Configuration of one node, by environment variables (docs/configuration.md). */
export interface Config extends ShopConfig, ZoneSettings {
  /** "auto": the leader of the cluster that this node joins assigns it. */
  readonly nodeId: number | "auto";
  readonly host: string;
  readonly advertiseAddress: string;
  readonly port: number;
  readonly grpcPort: number;
  readonly peerPort: number;
  /** The members that create the cluster; empty for a node that joins. */
  readonly peers: readonly Founder[];
  /** Peer addresses of the cluster to join, as host:port; empty for a node that creates the cluster. */
  readonly join: readonly string[];
  /** A node that joins becomes a voter once it has caught up. */
  readonly voter: boolean;
  /** A learner leaves the cluster when it is stopped. */
  readonly leave: boolean;
  /** At each start, a node that was removed or has lost its data asks to be a member again. */
  readonly autoRejoin: boolean;
  /** More addresses at which the cluster may already exist: OTHER_PEERS, and JOIN if PEERS lists this node. */
  readonly otherAddresses: readonly string[];
  /** Learners with automatic ids are removed after this much silence; 0: never. */
  readonly learnerExpiryMs: number;
  readonly dataDir: string;
  /** Holds tls.crt, tls.key and ca.crt for the peer port; "": peers don't use TLS. */
  readonly peerTlsDir: string;
  /** The network is private, so the node may start with a peer port that needs no certificate. */
  readonly allowPlainPeers: boolean;
  /** Holds tls.crt and tls.key for REST and gRPC; "": no TLS. */
  readonly tlsDir: string;
  /** Ports with TLS also accept plain connections, while nodes and clients switch over. */
  readonly tlsOptional: boolean;
  /** The key that signs checkpoints and reports; "": the node creates its own. */
  readonly signingKeyFile: string;
  /** The sequences of a new cluster; "": none. Only read while the cluster is created. */
  readonly sequencesFile: string;
  readonly logLevel: string;
  /** Logs a line for every call. */
  readonly logRequests: boolean;
  /** The URL of an OpenTelemetry collector; "": none. */
  readonly tracesEndpoint: string;
  /** There is that collector, or one for only traces or metrics. */
  readonly exportsTelemetry: boolean;
  /** Enables the demo endpoints for callers with the drawer role. */
  readonly demoEnabled: boolean;
  readonly apiKeys: readonly (string | NamedKey)[];
  readonly adminApiKeys: readonly (string | NamedKey)[];
  /** Keys for metrics and health; []: no key is needed. */
  readonly monitoringKeys: readonly (string | NamedKey)[];
  /** If no client keys are set, callers on other machines need no key either. */
  readonly allowAnonymous: boolean;
  /** The lists of keys that come from files, or have problems. */
  readonly keySources: readonly KeySource[];
  readonly rateLimitEnabled: boolean;
  readonly rateLimitMax: number;
  readonly rateLimitWindowMs: number;
  /** Origins whose web pages may call the API, or "*". */
  readonly allowedOrigins: readonly string[];
  /** Addresses and networks (10.0.0.0/8) whose X-Forwarded-For counts. */
  readonly trustedProxies: readonly string[];
  /** undefined: callers send keys only. */
  readonly tokens: TokenSettings | undefined;
  /** Signs the tokens that Folio issues for API keys; "": it issues none. */
  readonly tokenSecret: string;
  readonly keepAliveTimeoutMs: number;
  /** How long a stopping node keeps serving while it reports that it is not ready. */
  readonly shutdownDrainMs: number;
  /** How long a stopping voter first waits, at most, if the other voters need it for a majority. The drain follows. */
  readonly shutdownWaitMs: number;
  readonly requestDeadlineMs: number;
  /** The number of worker processes; "auto" depends on the machine. */
  readonly frontProcesses: number | "auto";
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly maxClockSkewMs: number;
  /** The log is compacted when it has more entries (or bytes) than this whose effects are already flushed to disk. */
  readonly logEntriesMax: number;
  readonly logBytesMax: number;
  /** How many entries compaction keeps for slow followers. */
  readonly logTailEntries: number;
  readonly snapshotBytesPerSecond: number;
  readonly holdLevel: boolean;
  /** How often the running node checks its files on disk for damage; 0: only at startup. */
  readonly scrubIntervalHours: number;
  /** undefined: no continuous backup. */
  readonly archive: ArchiveLocation | undefined;
  readonly archiveKeepDays: number;
  readonly autoCreate: boolean;
  readonly idempotencyRetentionHours: number;
  readonly idempotencyKeysMax: number;
  /** The variables in SEED_VARIABLES that the operator set explicitly. TIME_ZONE=local fits any cluster. */
  readonly explicitSeeds: readonly SeedVariable[];
}

/**
 * These variables only apply when a cluster is created. It stores their values, and ignores the variables from then on.
 */
const SEED_VARIABLES = ["AUTO_CREATE", "TIME_ZONE", "IDEMPOTENCY_RETENTION_HOURS", "IDEMPOTENCY_KEYS_MAX"] as const;
export type SeedVariable = (typeof SEED_VARIABLES)[number];

/** The configuration of a node whose id is known, either set or assigned by the cluster. */
export type NodeConfig = Config & { readonly nodeId: number };

/**
 * By default, SHUTDOWN_WAIT_MS and SHUTDOWN_DRAIN_MS add up to this. Closing the node takes up to 20 s more, so a
 * shutdown fits the 30 s that Kubernetes grants by default before it kills the process.
 */
const WAIT_AND_DRAIN_MS = 10_000;
const millisecondsMax = 3_600_000;
const mebibyte = 1_048_576;

const logLevels = ["fatal", "error", "warn", "info", "debug", "trace", "silent"] as const;

/** Every variable that a node reads. */
const environmentSchema = Type.Object({
  NODE_ID: orWord(
    "auto",
    described(
      Type.String({ pattern: "^(auto|[1-9][0-9]{0,4})$", default: "1" }),
      `a whole number from 1 to ${nodeIdMax}, or auto if JOIN is set`,
    ),
  ),
  HOST: described(Type.String({ default: "127.0.0.1" }), "a hostname or address without a port"),
  ADVERTISE_ADDRESS: orWord("auto", optional("\\S", "a hostname or address without a port, or auto")),
  PORT: port(8080),
  GRPC_PORT: port(9090),
  PEER_PORT: port(7070),
  PEERS: optional("\\S", "id=host:port, comma-separated"),
  JOIN: described(Type.String({ default: "" }), "peer addresses as host:port, comma-separated"),
  OTHER_PEERS: described(Type.String({ default: "" }), "peer addresses as host:port, comma-separated"),
  VOTER: flag(true),
  LEAVE: flag(false),
  AUTO_REJOIN: flag(false),
  LEARNER_EXPIRY_MS: integer(0, 365 * 24 * millisecondsMax, 900_000),
  DATA_DIR: optional("\\S", "a folder"),
  PEER_TLS_DIR: described(Type.String({ default: "" }), "a folder with tls.crt, tls.key and ca.crt"),
  ALLOW_PLAIN_PEERS: flag(false),
  TLS_DIR: described(Type.String({ default: "" }), "a folder with tls.crt and tls.key"),
  TLS_OPTIONAL: flag(false),
  SIGNING_KEY_FILE: described(Type.String({ default: "" }), "a file with a PEM-encoded Ed25519 private key"),
  SEQUENCES_FILE: described(Type.String({ default: "" }), "a YAML or JSON file of sequence definitions"),
  LOG_LEVEL: described(Type.Enum(logLevels, { default: "info" }), `one of ${logLevels.join(", ")}`),
  LOG_REQUESTS: flag(false),
  OTEL_EXPORTER_OTLP_ENDPOINT: described(
    Type.String({ default: "", pattern: "^(https?://\\S+)?$" }),
    "a URL such as http://collector:4318",
  ),
  DEMO_ENABLED: flag(false),
  API_KEYS: described(Type.String({ default: "" }), "comma-separated keys"),
  ADMIN_API_KEYS: described(Type.String({ default: "" }), "comma-separated keys"),
  MONITORING_KEYS: described(Type.String({ default: "" }), "comma-separated keys"),
  ALLOW_ANONYMOUS: flag(false),
  RATE_LIMIT_ENABLED: flag(false),
  RATE_LIMIT_MAX: integer(1, 1_000_000_000, 1000),
  RATE_LIMIT_WINDOW_MS: integer(1, 24 * millisecondsMax, 1000),
  ALLOWED_ORIGINS: described(Type.String({ default: "" }), "origins, comma-separated, or *"),
  TRUSTED_PROXIES: described(Type.String({ default: "" }), "addresses and networks, comma-separated"),
  // Longer than load balancers keep a connection (Google's 600 s, others less), so that the node never closes one just
  // as a request is sent.
  KEEP_ALIVE_TIMEOUT_MS: integer(1000, millisecondsMax, 620_000),
  SHUTDOWN_DRAIN_MS: integer(0, millisecondsMax, 0),
  SHUTDOWN_WAIT_MS: described(
    Type.Optional(Type.Integer({ minimum: 0, maximum: millisecondsMax })),
    `a whole number from 0 to ${millisecondsMax}`,
  ),
  REQUEST_DEADLINE_MS: integer(1, millisecondsMax, 10_000),
  FRONT_PROCESSES: orWord(
    "auto",
    described(
      Type.String({ default: "auto", pattern: "^(auto|[0-9]|[1-5][0-9]|6[0-4])$" }),
      "a whole number from 0 to 64, or auto",
    ),
  ),
  ELECTION_TIMEOUT_MS: integer(3, millisecondsMax, 1000),
  HEARTBEAT_MS: integer(1, millisecondsMax, 50),
  MAX_CLOCK_SKEW_MS: integer(1, millisecondsMax, 2000),
  LOG_ENTRIES_MAX: integer(100, 1_000_000_000, 100_000),
  LOG_BYTES_MAX: integer(mebibyte, 2 ** 40, 64 * mebibyte),
  LOG_TAIL_ENTRIES: described(
    Type.Optional(Type.Integer({ minimum: 0, maximum: 1_000_000_000 })),
    "a whole number from 0 to 1000000000",
  ),
  // The minimum keeps snapshots from timing out. Peers get them in pieces of up to 64 KiB, and give up after 15 s
  // without one. If two snapshots and two backups share the minimum rate, each peer still gets a piece every 4 s.
  SNAPSHOT_BYTES_PER_SECOND: integer(65_536, 2 ** 40, 32 * mebibyte),
  SCRUB_INTERVAL_HOURS: integer(0, 500, 24),
  BACKUP_TO: optional("\\S", "a folder, or s3://bucket/path"),
  BACKUP_KEEP_DAYS: integer(1, 36_600, 7),
  // Other programs read these too, so they are only checked if BACKUP_TO needs them.
  AWS_ACCESS_KEY_ID: optional("", "an access key's id"),
  AWS_SECRET_ACCESS_KEY: optional("", "an access key"),
  AWS_SESSION_TOKEN: optional("", "a session token"),
  AWS_REGION: optional("", "a region"),
  AWS_ENDPOINT_URL: optional("", "a URL"),
  HOLD_LEVEL: flag(false),
  AUTO_CREATE: flag(false),
  TIME_ZONE: orWord(
    LOCAL_ZONE,
    described(
      Type.String({ default: "", pattern: "^[A-Za-z0-9_+/-]{0,64}$" }),
      "the name of a time zone, such as Europe/Berlin, or local",
    ),
  ),
  IDEMPOTENCY_RETENTION_HOURS: integer(1, 100 * 366 * 24, 24),
  IDEMPOTENCY_KEYS_MAX: integer(1, 1_000_000_000, 5_000_000),
  ...shopSettings.variables,
  ...tokenVariables,
});

type Environment = Static<typeof environmentSchema>;
type VariableName = keyof Environment;

/** The names of all variables that `loadConfig` reads. */
export const variableNames = Object.keys(environmentSchema.properties) as readonly VariableName[];

/** Variables that hold secrets. Selected by name, so that new ones are covered too. */
export const secretVariables: readonly string[] = variableNames.filter((name) =>
  /(KEYS?|SECRET|PASSWORD|TOKEN)$/.test(name),
);

/** The variables that name a file with a secret. */
export const secretFileVariables = secretVariables.map((name) => `${name}_FILE`);

export function defaultDataDir(nodeId: string): string {
  return `./data/node-${nodeId}`;
}

/** The environment with Folio's variables cleaned of quotes and spaces, and fixed words in lower case. Others are unchanged. */
export function nodeEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const plain = plainEnvironment(env, variableNames);
  for (const name of variableNames) plain[name] &&= lowerCaseWord(plain[name], environmentSchema.properties[name]);
  return plain;
}

/** Variables that are probably misspelt, and would otherwise be ignored silently. */
export function misspeltVariables(env: NodeJS.ProcessEnv): readonly Misspelt[] {
  return findMisspelt(env, [...variableNames, ...secretFileVariables], shopSettings.formerNames);
}

/** What a node and `folio cluster` say about variables that they ignore. It has no values, since one may be a key. */
export function variableNotices(env: NodeJS.ProcessEnv): readonly { variable: string; message: string }[] {
  const { names, why } = shopSettings.obsolete;
  const notice = (variable: string, but: string) => ({ variable, message: `${variable} is set, but ${but}` });
  return [
    ...misspeltVariables(env).map(({ given, meant }) =>
      notice(given, `is not a known setting: did you mean ${meant}?`),
    ),
    ...names.filter((name) => env[name]).map((name) => notice(name, `has no effect: ${why}`)),
  ];
}

/** The ports that plugins open, by variable. */
export const pluginPorts = shopSettings.ports;

function invalidVariable(name: VariableName, env: NodeJS.ProcessEnv): ConfigError {
  const schema: Described = environmentSchema.properties[name];
  const value = secretVariables.includes(name) ? "invalid" : quoted(env[name] ?? "");
  return new ConfigError(name, `${name} is ${value}; expected ${schema.description}.`);
}

const wholeNumber = /^-?\d{1,15}$/;

/** Accepts only plain decimals and true or false: "Infinity", "1e3" and spaces stay text, and fail validation. */
function parseValue(text: string, { type }: Described): unknown {
  if (type === "integer" && wholeNumber.test(text)) return Number(text);
  if (type === "boolean" && (text === "true" || text === "false")) return text === "true";
  return text;
}

function parseVariables(env: NodeJS.ProcessEnv): Environment {
  const values: Partial<Record<VariableName, unknown>> = {};
  for (const name of variableNames) {
    const schema: TSchema & Described = environmentSchema.properties[name];
    const text = env[name];
    // An empty variable means the default, as `FOO=${FOO:-}` in a compose file intends.
    const value = text === undefined || text === "" ? schema.default : parseValue(text, schema);
    if (value === undefined) continue;
    if (!Check(schema, value)) throw invalidVariable(name, env);
    values[name] = value;
  }
  return values as Environment;
}

function parseNodeId(text: string, env: NodeJS.ProcessEnv): Config["nodeId"] {
  if (text === "auto") return "auto";
  if (Number(text) > nodeIdMax) throw invalidVariable("NODE_ID", env);
  return Number(text);
}

/** Checks a node that creates a cluster with the others in PEERS. */
function checkFounder(config: Config, variables: Environment, env: NodeJS.ProcessEnv): void {
  const fault = (variable: VariableName, message: string) => new ConfigError(variable, message);
  if (config.nodeId === "auto") {
    throw fault(
      "NODE_ID",
      "NODE_ID is auto, but JOIN is empty; expected a number: only an existing cluster can assign an id.",
    );
  }
  if (variables.PEERS === undefined) requireAlone(env, misspeltVariables(env));
  if (!config.peers.some(({ id }) => id === config.nodeId)) {
    const ids = config.peers.map((peer) => peer.id).join(", ");
    throw fault("NODE_ID", `NODE_ID is ${config.nodeId}; expected one of the ids in PEERS (${ids}).`);
  }
  if (!variables.VOTER) {
    throw fault("VOTER", "VOTER is false, but JOIN is empty; expected true: nodes that create a cluster are voters.");
  }
  if (config.leave) {
    throw fault("LEAVE", "LEAVE is true, but JOIN is empty; expected false: only nodes started with JOIN can rejoin.");
  }
}

function checkJoiner(config: Config, variables: Environment): void {
  const fault = (variable: VariableName, message: string) => new ConfigError(variable, message);
  if (variables.PEERS !== undefined && !config.autoRejoin) {
    throw fault(
      "PEERS",
      `PEERS is ${quoted(variables.PEERS)} although JOIN is set; expected only one of them: ` +
        "PEERS creates a cluster, JOIN joins an existing one.",
    );
  }
  if (config.nodeId === "auto" && variables.DATA_DIR === undefined) {
    throw fault(
      "DATA_DIR",
      "DATA_DIR is empty, but NODE_ID is auto; expected a folder, because the default path depends on the node id.",
    );
  }
  if (config.leave && config.voter) {
    throw fault("LEAVE", "LEAVE and VOTER are both true; expected VOTER=false: only learners can leave automatically.");
  }
  if (config.peerPort === 0) {
    throw fault("PEER_PORT", "PEER_PORT is 0, but JOIN is set; expected a fixed port that other nodes can reach.");
  }
}

/** The default for LOG_TAIL_ENTRIES. It must stay below LOG_ENTRIES_MAX, so it is at most a tenth of that. */
function defaultTail(logEntriesMax: number): number {
  return Math.min(10_000, Math.floor(logEntriesMax / 10));
}

function parseHost(name: "HOST" | "ADVERTISE_ADDRESS", text: string, env: NodeJS.ProcessEnv): string {
  const host = hostOf(text);
  if (host === undefined) throw invalidVariable(name, env);
  return host;
}

type Addressing = Pick<Config, "nodeId" | "host" | "advertiseAddress" | "peers" | "join" | "otherAddresses">;

/**
 * With AUTO_REJOIN, every node can have the same PEERS and JOIN. A node that PEERS lists helps to create the cluster,
 * and any other joins it through the addresses in both.
 */
function parseContacts(
  variables: Environment,
  nodeId: Config["nodeId"],
): Pick<Addressing, "peers" | "join" | "otherAddresses"> {
  const join = parseAddresses("JOIN", variables.JOIN);
  const otherAddresses = parseAddresses("OTHER_PEERS", variables.OTHER_PEERS);
  if (!variables.AUTO_REJOIN || variables.PEERS === undefined) {
    const peers = join.length > 0 ? [] : parsePeers(variables.PEERS ?? defaultPeers(variables.PEER_PORT));
    return { peers, join, otherAddresses };
  }
  const peers = parsePeers(variables.PEERS);
  if (peers.some(({ id }) => id === nodeId)) return { peers, join: [], otherAddresses: [...join, ...otherAddresses] };
  return { peers: [], join: [...new Set([...peers.map(({ address }) => address), ...join])], otherAddresses };
}

/** The node's id, its addresses, and how it finds the cluster. */
function parseAddressing(variables: Environment, env: NodeJS.ProcessEnv, interfaces: () => Interfaces): Addressing {
  const nodeId = parseNodeId(variables.NODE_ID, env);
  const contacts = parseContacts(variables, nodeId);
  const host = parseHost("HOST", variables.HOST, env);
  const { ADVERTISE_ADDRESS } = variables;
  if (ADVERTISE_ADDRESS === "auto") return { nodeId, host, advertiseAddress: ownAddress(interfaces()), ...contacts };
  if (ADVERTISE_ADDRESS !== undefined) {
    const advertiseAddress = parseHost("ADVERTISE_ADDRESS", ADVERTISE_ADDRESS, env);
    return { nodeId, host, advertiseAddress, ...contacts };
  }
  // A wildcard HOST such as 0.0.0.0 can't be advertised, so the node then uses the host of its own entry in PEERS.
  const ownEntry = contacts.peers.find(({ id }) => id === nodeId)?.address;
  const peerHost = ownEntry === undefined ? undefined : hostOf(ownEntry.slice(0, ownEntry.lastIndexOf(":")));
  return { nodeId, host, advertiseAddress: wildcards.includes(host) ? (peerHost ?? host) : host, ...contacts };
}

/**
 * Reads a node's configuration from its environment variables and the key files that they name. Other variables
 * are ignored.
 *
 * @param interfaces what ADVERTISE_ADDRESS=auto chooses from; those of this machine unless a test says otherwise
 * @param localZone what TIME_ZONE=local means, likewise
 * @throws ConfigError for the first variable that cannot be parsed or contradicts another.
 */
export function loadConfig(
  written: NodeJS.ProcessEnv,
  interfaces: () => Interfaces = networkInterfaces,
  localZone: MachineZone = machineZone,
): Config {
  const env = nodeEnvironment(written);
  const variables = parseVariables(env);
  const config: Config = {
    ...parseAddressing(variables, env, interfaces),
    port: variables.PORT,
    grpcPort: variables.GRPC_PORT,
    peerPort: variables.PEER_PORT,
    voter: variables.VOTER,
    leave: variables.LEAVE,
    autoRejoin: variables.AUTO_REJOIN,
    learnerExpiryMs: variables.LEARNER_EXPIRY_MS,
    dataDir: variables.DATA_DIR ?? defaultDataDir(variables.NODE_ID),
    peerTlsDir: variables.PEER_TLS_DIR,
    allowPlainPeers: variables.ALLOW_PLAIN_PEERS,
    tlsDir: variables.TLS_DIR,
    tlsOptional: variables.TLS_OPTIONAL,
    signingKeyFile: variables.SIGNING_KEY_FILE,
    sequencesFile: variables.SEQUENCES_FILE,
    logLevel: variables.LOG_LEVEL,
    logRequests: variables.LOG_REQUESTS,
    tracesEndpoint: variables.OTEL_EXPORTER_OTLP_ENDPOINT,
    exportsTelemetry: ["", "TRACES_", "METRICS_"].some(
      (signal) => plainText(env[`OTEL_EXPORTER_OTLP_${signal}ENDPOINT`] ?? "") !== "",
    ),
    demoEnabled: variables.DEMO_ENABLED,
    ...readKeyLists(env),
    allowAnonymous: variables.ALLOW_ANONYMOUS,
    rateLimitEnabled: variables.RATE_LIMIT_ENABLED,
    rateLimitMax: variables.RATE_LIMIT_MAX,
    rateLimitWindowMs: variables.RATE_LIMIT_WINDOW_MS,
    allowedOrigins: parseOrigins(variables.ALLOWED_ORIGINS),
    trustedProxies: parseProxies(variables.TRUSTED_PROXIES),
    keepAliveTimeoutMs: variables.KEEP_ALIVE_TIMEOUT_MS,
    shutdownDrainMs: variables.SHUTDOWN_DRAIN_MS,
    shutdownWaitMs: variables.SHUTDOWN_WAIT_MS ?? Math.max(0, WAIT_AND_DRAIN_MS - variables.SHUTDOWN_DRAIN_MS),
    requestDeadlineMs: variables.REQUEST_DEADLINE_MS,
    frontProcesses: variables.FRONT_PROCESSES === "auto" ? "auto" : Number(variables.FRONT_PROCESSES),
    electionTimeoutMs: variables.ELECTION_TIMEOUT_MS,
    heartbeatMs: variables.HEARTBEAT_MS,
    maxClockSkewMs: variables.MAX_CLOCK_SKEW_MS,
    logEntriesMax: variables.LOG_ENTRIES_MAX,
    logBytesMax: variables.LOG_BYTES_MAX,
    logTailEntries: variables.LOG_TAIL_ENTRIES ?? defaultTail(variables.LOG_ENTRIES_MAX),
    snapshotBytesPerSecond: variables.SNAPSHOT_BYTES_PER_SECOND,
    holdLevel: variables.HOLD_LEVEL,
    scrubIntervalHours: variables.SCRUB_INTERVAL_HOURS,
    archive: variables.BACKUP_TO === undefined ? undefined : parseArchive("BACKUP_TO", variables.BACKUP_TO, env),
    archiveKeepDays: variables.BACKUP_KEEP_DAYS,
    autoCreate: variables.AUTO_CREATE,
    ...zoneSettings(variables.TIME_ZONE, localZone),
    idempotencyRetentionHours: variables.IDEMPOTENCY_RETENTION_HOURS,
    idempotencyKeysMax: variables.IDEMPOTENCY_KEYS_MAX,
    explicitSeeds: SEED_VARIABLES.filter((name) => !["", LOCAL_ZONE].includes(env[name] ?? "")),
    ...shopSettings.read(variables),
    tokens: tokenConfig(variables),
    tokenSecret: tokenSecret(variables),
  };
  if (config.join.length > 0) checkJoiner(config, variables);
  else checkFounder(config, variables, env);
  checkConsistency(config, pluginPorts(config));
  return config;
}
