import { isIPv4, isIPv6 } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";

/** An invalid variable, which stops the node from starting. The message is one sentence that names it. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
  constructor(
    readonly variable: string,
    message: string,
  ) {
    super(message);
  }
}

export const nodeIdMax = 65_535;
const portMax = 65_535;

export function quoted(value: string): string {
  return JSON.stringify(value);
}

const hostAndPort = /^(?:\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):(?<port>[1-9]\d{0,4})$/;

/** Whether the text is host:port, an IPv6 host in brackets. */
export function isPeerAddress(text: string): boolean {
  return Number(hostAndPort.exec(text)?.groups?.["port"] ?? portMax + 1) <= portMax;
}

const hostName = /^[A-Za-z0-9._-]+$/;

/** Suggests brackets for an IPv6 address, whose port is ambiguous without them. */
function bracketHint(text: string): string {
  const { host = "", port = "" } = /^(?<host>.+):(?<port>\d{1,5})$/.exec(text)?.groups ?? {};
  return isIPv6(host) ? `; an IPv6 address needs brackets: [${host}]:${port}` : "";
}

/** Parses a host name or address, removing an IPv6 address's brackets; undefined if it is neither. */
export function hostOf(text: string): string | undefined {
  if (hostName.test(text)) return text;
  const address = text.startsWith("[") && text.endsWith("]") ? text.slice(1, -1) : text;
  // A zone (fe80::1%eth0) only has a meaning on one machine.
  return isIPv6(address) && !address.includes("%") ? address : undefined;
}

/** host:port, an IPv6 address in brackets. */
export function addressAt(host: string, port: number): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

export function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(":") + 1));
}

/** A founding member. */
export interface Founder {
  readonly id: number;
  /** host:port */
  readonly address: string;
}

const peerPattern = /^(?<id>[1-9]\d{0,4})=(?<address>.*)$/;

function parsePeer(value: string): Founder {
  const groups = peerPattern.exec(value)?.groups;
  const id = Number(groups?.["id"]);
  const address = groups?.["address"];
  if (address === undefined || id > nodeIdMax || !isPeerAddress(address)) {
    throw new ConfigError(
      "PEERS",
      `PEERS contains ${quoted(value)}; expected id=host:port, comma-separated, such as 1=10.0.0.1:7070,2=10.0.0.2:7070${bracketHint(address ?? "")}.`,
    );
  }
  return { id, address };
}

/** @throws ConfigError if the text is not id=host:port, comma-separated, each member once */
export function parsePeers(value: string): readonly Founder[] {
  const peers = plainList(value).map(parsePeer);
  for (const key of ["id", "address"] as const) {
    const twice = peers.find((peer, index) => peers.findIndex((other) => other[key] === peer[key]) < index);
    if (twice !== undefined) {
      throw new ConfigError("PEERS", `PEERS lists the ${key} ${twice[key]} twice; expected each member once.`);
    }
  }
  return peers;
}

/** @throws ConfigError if the text is not host:port, comma-separated; "" means none */
export function parseAddresses(name: "JOIN" | "OTHER_PEERS", value: string): readonly string[] {
  const addresses = plainList(value);
  const wrong = addresses.find((address) => !isPeerAddress(address));
  if (wrong !== undefined) {
    throw new ConfigError(
      name,
      `${name} contains ${quoted(wrong)}; expected peer addresses as host:port, comma-separated, such as 10.0.0.1:7070,10.0.0.2:7070${bracketHint(wrong)}.`,
    );
  }
  return [...new Set(addresses)];
}

/** The machine's network interfaces, as from os.networkInterfaces(). */
export type Interfaces = NodeJS.Dict<Pick<NetworkInterfaceInfo, "address" | "internal">[]>;

/**
 * The address by which other machines reach this one: its first IPv4 address that is not loopback.
 * @throws ConfigError if there is none
 */
export function ownAddress(interfaces: Interfaces): string {
  for (const addresses of Object.values(interfaces)) {
    const reachable = addresses?.find(({ address, internal }) => !internal && isIPv4(address));
    if (reachable !== undefined) return reachable.address;
  }
  throw new ConfigError(
    "ADVERTISE_ADDRESS",
    "ADVERTISE_ADDRESS is auto, but this machine only has a loopback IPv4 address; expected an address that other nodes can reach.",
  );
}

const QUOTED = /^(?:"([^"]*)"|'([^']*)'|“([^“”]*)”|‘([^‘’]*)’)$/;

/** Removes the quotes, spaces and Windows line endings that a shell would remove, but Docker and systemd pass on. */
export function plainText(written: string): string {
  const text = written.trim();
  const [, ...inner] = QUOTED.exec(text) ?? [];
  const within = inner.find((part) => part !== undefined);
  return within === undefined ? text : plainText(within);
}

/** Splits at commas. Each part may have its own quotes. */
export function plainList(written: string): readonly string[] {
  return written === "" ? [] : written.split(",").map(plainText);
}

/** The texts that deployment tools leave in place of a missing secret. Generated keys may contain the same symbols. */
const PLACEHOLDERS = [
  // Shells, Compose, Kubernetes and CI systems.
  /^\$+(?:\(.+\)|\{.+\}|[A-Z_][A-Z\d_]*|[a-z_]+|env:\w+)$/,
  // Templates, Windows and examples in manuals.
  /^(?:\{\{.+\}\}|#\{.+\}#?|%\w+%|__\w+__|<[\w:/#.-]+>)$/,
  // A missing value, as programs print it.
  /^(?:null|undefined|none|nil|~)$/i,
];

export function isPlaceholder(secret: string): boolean {
  return PLACEHOLDERS.some((pattern) => pattern.test(secret));
}

/** Kubernetes sets X_PORT to such an address for every service named x. */
export const SERVICE_ADDRESS = /^(tcp|udp|sctp):\/\//;

/** The environment with the named variables cleaned up. One that Kubernetes set for a service counts as empty. */
export function plainEnvironment(env: NodeJS.ProcessEnv, names: readonly string[]): NodeJS.ProcessEnv {
  const given = names.flatMap((name) => {
    const written = env[name];
    if (written === undefined) return [];
    return [[name, name.endsWith("PORT") && SERVICE_ADDRESS.test(written) ? "" : plainText(written)] as const];
  });
  return { ...env, ...Object.fromEntries(given) };
}

/** Where an archive is. S3 settings that are undefined are left to the AWS SDK. */
export type ArchiveLocation =
  | { readonly kind: "folder"; readonly path: string }
  | {
      readonly kind: "s3";
      readonly bucket: string;
      /** Without slashes at either end; "": the whole bucket. */
      readonly path: string;
      readonly region: string | undefined;
      readonly endpoint: string | undefined;
      readonly credentials: S3Credentials | undefined;
    };

interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

const S3_URL = /^s3:\/\/([a-z0-9][a-z0-9._-]{1,254})((?:\/[^/\s?#]+)*)\/?$/;

/** Whether the text names a URL of any scheme rather than a path. A Windows drive has one letter. */
export function isUrl(text: string): boolean {
  return /^[a-z][a-z0-9+.-]+:\//i.test(text);
}

/** @param name what the text is called in an error @throws ConfigError */
export function parseArchive(name: string, text: string, env: NodeJS.ProcessEnv): ArchiveLocation {
  if (!isUrl(text)) return { kind: "folder", path: text };
  const [, bucket, path = ""] = S3_URL.exec(text) ?? [];
  if (bucket === undefined) {
    // Don't quote the text in the error: a URL may contain a password.
    throw new ConfigError(name, `${name} is not a valid location; expected a folder, or s3://bucket/path.`);
  }
  const first = (...names: string[]) => names.map((each) => env[each]).find((value) => Boolean(value));
  const endpoint = first("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  if (endpoint !== undefined && !(/^https?:\/\//.test(endpoint) && URL.canParse(endpoint))) {
    throw new ConfigError(
      "AWS_ENDPOINT_URL",
      "AWS_ENDPOINT_URL is not a URL; expected one such as https://s3.example.",
    );
  }
  // Stores other than AWS have no regions, but signatures need one.
  const region = first("AWS_REGION", "AWS_DEFAULT_REGION") ?? (endpoint === undefined ? undefined : "us-east-1");
  return { kind: "s3", bucket, path: path.slice(1), region, endpoint, credentials: parseCredentials(env) };
}

function parseCredentials(env: NodeJS.ProcessEnv): S3Credentials | undefined {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, AWS_SESSION_TOKEN: token } = env;
  if (accessKeyId && secretAccessKey) return { accessKeyId, secretAccessKey, ...(token && { sessionToken: token }) };
  if (!accessKeyId && !secretAccessKey) return undefined;
  const missing = accessKeyId ? "AWS_SECRET_ACCESS_KEY" : "AWS_ACCESS_KEY_ID";
  throw new ConfigError(
    missing,
    `${missing} is empty; expected both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither.`,
  );
}
