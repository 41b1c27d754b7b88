import { type Command, Option } from "commander";
import type { NodeReport } from "../../admin/doctor/node-report.js";
import { list, property } from "../../admin/json.js";
import { originOf } from "../../client/rest/client.js";
import { trustedFetch } from "../../client/rest/fetch.js";
import { plainText } from "../../node/config/unquote.js";
import { type ConnectionOptions, namedNodes } from "../base/connection.js";

export interface LookOptions extends ConnectionOptions {
  /** undefined: the API's key is tried. */
  readonly monitoringKey?: string;
}

/** Adds the option that only looks at nodes need. */
export function takesMonitoringKey(command: Command): Command {
  const about = "one of the nodes' MONITORING_KEYS, for their metrics and health; default: that of --api-key";
  return command.addOption(
    new Option("--monitoring-key <key>", about).env("FOLIO_MONITORING_KEY").argParser(plainText),
  );
}

const TIMEOUT_MS = 5000;
const ANSWER_BYTES_MAX = 32 * 1024 * 1024;

/** What MONITORING_KEYS guard. */
const MONITORED: ReadonlySet<string> = new Set(["/health", "/metrics"]);

interface Depth {
  /** Without health and metrics. */
  readonly isBrief?: boolean;
  /** Of each request. */
  readonly timeoutMs?: number;
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

/** Asks the nodes that the caller names, and then those that they name: each for itself, whether it serves or not. */
export async function lookAtNodes(
  options: LookOptions,
  { isBrief = false, timeoutMs = TIMEOUT_MS }: Depth = {},
): Promise<readonly NodeReport[]> {
  const { servers, ca } = namedNodes(options);
  const origins = servers.map(originOf);
  const fetch = trustedFetch(ca);
  const ask = async (origin: URL, path: string): Promise<Answer> => {
    if (isBrief && MONITORED.has(path)) return { status: 204, text: "" };
    const key = MONITORED.has(path) ? (options.monitoringKey ?? options.apiKey) : options.apiKey;
    const headers: Record<string, string> = key === undefined ? {} : { "x-api-key": key };
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await fetch(new URL(path, origin), { headers, redirect: "manual", signal });
    return { status: response.status, text: await textOf(response) };
  };
  const named = await Promise.all(origins.map((origin) => lookAt(origin, false, ask)));
  const known = new Set(named.map(({ address }) => address));
  const seen = new Set(named.map(({ cluster }) => property(cluster, "node_id")));
  const members = named.flatMap(({ cluster }) => list(cluster, "nodes"));
  const found = new Map<string, URL>();
  for (const member of members) {
    const address = String(property(member, "rest_address") ?? "");
    const url = `${origins[0]?.protocol ?? "http:"}//${address}`;
    if (address === "" || known.has(address) || seen.has(property(member, "id")) || !URL.canParse(url)) continue;
    found.set(address, new URL(url));
  }
  const others = await Promise.all([...found.values()].map((origin) => lookAt(origin, true, ask)));
  return [...named, ...others];
}

async function lookAt(
  origin: URL,
  isFound: boolean,
  ask: (origin: URL, path: string) => Promise<Answer>,
): Promise<NodeReport> {
  const nothing = { address: origin.host, cluster: undefined, health: undefined, metrics: "", isFound };
  try {
    const cluster = await ask(origin, "/api/v1/cluster");
    const [health, metrics] = await Promise.all([ask(origin, "/health"), ask(origin, "/metrics")]);
    const read = metrics.status === 200 ? { metrics: metrics.text } : { metricsRefusal: metrics.status };
    const about = { ...nothing, health: parsed(health.text), ...read };
    const body = parsed(cluster.text);
    if (cluster.status === 200 && body !== undefined) return { ...about, cluster: body, failure: "" };
    const detail = property(body, "detail") ?? "something that is not of Folio";
    return { ...about, failure: `it answers ${cluster.status}: ${detail}` };
  } catch (error) {
    const { cause, message } = error as Error;
    return { ...nothing, failure: cause instanceof Error && cause.message !== "" ? cause.message : message };
  }
}

async function textOf(response: Response): Promise<string> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += part.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error(`it answers with more than ${ANSWER_BYTES_MAX} bytes`);
    parts.push(part);
  }
  return Buffer.concat(parts).toString("utf8");
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
