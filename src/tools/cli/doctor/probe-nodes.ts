import { type Command, Option } from "@commander-js/extra-typings";
import { originOf } from "../../../client/rest/core.js";
import { trustedFetch } from "../../../client/rest/fetch.js";
import { plainText } from "../../../server/public/basics.js";
import type { Cluster } from "../../api-calls/responses.js";
import type { NodeReport } from "../../doctor/node-report.js";
import { type ConnectionOptions, credentialHeaders, resolveServers } from "../base/connection.js";
import { type OptionsOf, optionGroup } from "../base/define-command.js";
import { localServers } from "../launcher/control.js";

export type ProbeOptions = ConnectionOptions & OptionsOf<typeof addMonitoringKeyOption>;

/** Adds --monitoring-key, for commands that probe nodes. */
export const addMonitoringKeyOption = optionGroup((command: Command) => {
  const about =
    "one of the nodes' MONITORING_KEYS, used to read their metrics and health; default: the value of --api-key";
  return command.addOption(
    new Option("--monitoring-key <key>", about).env("FOLIO_MONITORING_KEY").argParser(plainText),
  );
});

/**
 * Short enough that two rounds of probes (the given nodes, then the members that they name) leave `folio doctor` time
 * for its other checks.
 */
const TIMEOUT_MS = 4000;
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;

/** The paths that MONITORING_KEYS protect. */
const MONITORED: ReadonlySet<string> = new Set(["/health", "/metrics"]);

interface ProbeDepth {
  /** Skips /health and /metrics. */
  readonly isBrief?: boolean;
  /** The timeout of each request. */
  readonly timeoutMs?: number;
}

interface Reply {
  readonly status: number;
  readonly text: string;
}

/**
 * Asks nodes for their view of the cluster, their health and their metrics. It first probes the nodes in --server, then
 * any other members that their responses list. Each is asked directly, even if it isn't serving.
 */
export async function probeNodes(options: ProbeOptions, depth: ProbeDepth = {}): Promise<readonly NodeReport[]> {
  const origins = originsOf(options);
  const ask = askWith(options, depth);
  const givenReports = await Promise.all(origins.map((origin) => probe(origin, false, ask)));
  const known = new Set(givenReports.map(({ address }) => address));
  const seen = new Set(givenReports.map(({ cluster }) => cluster?.node_id));
  const members = givenReports.flatMap(({ cluster }) => cluster?.nodes ?? []);
  const found = new Map<string, URL>();
  for (const member of members) {
    const address = member.rest_address;
    const url = memberUrl(origins, address);
    if (address === "" || known.has(address) || seen.has(member.id) || !URL.canParse(url)) continue;
    found.set(address, new URL(url));
  }
  const discovered = await Promise.all([...found.values()].map((origin) => probe(origin, true, ask)));
  return [...givenReports, ...discovered];
}

/** Probes the node of an earlier report once more. */
export function probeAgain(options: ProbeOptions, { address, isDiscovered }: NodeReport): Promise<NodeReport> {
  const origins = originsOf(options);
  const given = origins.find((origin) => addressOf(origin) === address);
  return probe(given ?? new URL(memberUrl(origins, address)), isDiscovered, askWith(options, {}));
}

function originsOf(options: ProbeOptions): readonly URL[] {
  return resolveServers(options).servers.map((server) => originOf(server));
}

/** The URL of a member that the user didn't name. It gets the scheme of the first node that they did. */
function memberUrl(origins: readonly URL[], address: string): string {
  return `${origins[0]?.protocol ?? "http:"}//${address}`;
}

function askWith(options: ProbeOptions, { isBrief = false, timeoutMs = TIMEOUT_MS }: ProbeDepth) {
  const fetch = trustedFetch(resolveServers(options).ca);
  return async (origin: URL, path: string): Promise<Reply> => {
    if (isBrief && MONITORED.has(path)) return { status: 204, text: "" };
    const { monitoringKey: apiKey = options.apiKey } = options;
    const headers = credentialHeaders(MONITORED.has(path) && apiKey !== undefined ? { apiKey } : options);
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await fetch(new URL(`.${path}`, origin), { headers, redirect: "manual", signal });
    return { status: response.status, text: await readBody(response) };
  };
}

/**
 * Returns connection options that reach only the probed nodes at `addresses`, with the same scheme and certificate
 * authority as before. If some of them are in --server, only those are used, as the user wrote them.
 */
export function onlyAt(options: ProbeOptions, addresses: readonly string[]): Pick<ProbeOptions, "server" | "ca"> {
  const { servers, ca = options.ca } =
    options.server === undefined ? localServers() : { servers: resolveServers(options).servers };
  const origins = servers.map((server) => originOf(server));
  const given = servers.filter((server) => addresses.includes(addressOf(originOf(server))));
  const chosen = given.length > 0 ? given : addresses.map((address) => memberUrl(origins, address));
  return { server: chosen.join(), ...(ca === undefined ? {} : { ca }) };
}

/** A node's address: host:port, plus the URL's path, because a reverse proxy may serve each node under its own path. */
function addressOf({ host, pathname }: URL): string {
  return host + pathname.slice(0, -1);
}

/** @param isDiscovered whether the address came from another node's member list instead of from the user */
async function probe(
  origin: URL,
  isDiscovered: boolean,
  ask: (origin: URL, path: string) => Promise<Reply>,
): Promise<NodeReport> {
  const nothing = { address: addressOf(origin), cluster: undefined, health: undefined, metrics: "", isDiscovered };
  try {
    // Send the requests concurrently, so that a probe takes at most one timeout.
    const [cluster, health, metrics] = await Promise.all([
      ask(origin, "/api/v1/cluster"),
      ask(origin, "/health"),
      // The metrics are large, and may time out on a slow link. That must not fail the whole probe.
      ask(origin, "/metrics").catch(describeError),
    ]);
    const read = typeof metrics === "string" ? { metricsFailure: metrics } : readMetrics(metrics);
    const body = parseJson<Cluster & { readonly detail?: string }>(cluster.text);
    // A node with JOIN only has an error to respond with until it is added, and that carries `joining` too.
    const joining = body?.joining === true ? { nodeId: body.node_id, reason: body.detail ?? body.reason } : undefined;
    const about = { ...nothing, health: parseJson<NodeReport["health"]>(health.text), ...read, joining };
    if (cluster.status === 200 && Array.isArray(body?.nodes)) return { ...about, cluster: body, failure: "" };
    const detail = body?.detail ?? "not a response from Folio";
    return { ...about, failure: `it returned HTTP ${cluster.status}: ${detail}`, failureStatus: cluster.status };
  } catch (error) {
    return { ...nothing, failure: describeError(error) };
  }
}

function readMetrics({ status, text }: Reply) {
  return status === 200 ? { metrics: text } : { metricsErrorStatus: status };
}

function describeError(error: unknown): string {
  const { cause, message } = error as Error;
  return cause instanceof Error && cause.message !== "" ? cause.message : message;
}

async function readBody(response: Response): Promise<string> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += part.length;
    if (bytes > RESPONSE_BYTES_MAX) throw new Error(`the response is larger than ${RESPONSE_BYTES_MAX} bytes`);
    parts.push(part);
  }
  return Buffer.concat(parts).toString("utf8");
}

function parseJson<Body>(text: string): Body | undefined {
  try {
    return JSON.parse(text) ?? undefined;
  } catch {
    return undefined;
  }
}
