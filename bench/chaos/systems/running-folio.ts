import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import type { FolioError } from "../../../src/client/index.js";
import { errorText } from "../../../src/lib/thrown.js";
import { initialMemberIds } from "../../../src/tools/cli/launcher/control.js";
import { UsageError } from "../../lib/usage.js";
import { sequencesNamed } from "../callers.js";
import type { Violation } from "../history.js";
import { DEADLINE_MS, type System } from "../system.js";
import { type ClusterStatus, type FolioAccess, folioCalls, grpcClient, restCaller } from "./folio-connection.js";

/** Both lists name the same nodes in the same order. */
export interface RunningCluster {
  readonly origins: readonly string[];
  readonly grpcAddresses: readonly string[];
  readonly caFile: string | undefined;
}

/** The causes in GET /cluster that mean that nodes have different states. */
const DIVERGED = ["stateOutvoted", "stateUndecided"];

function readAuthority(path: string): string {
  try {
    const pem = readFileSync(path, "utf8");
    if (!pem.includes("-----BEGIN CERTIFICATE-----")) throw new Error(`${path} has none`);
    return pem;
  } catch (error) {
    throw new UsageError(`--ca takes a file with a certificate in PEM format: ${errorText(error)}`);
  }
}

/** Only reads. @throws UsageError unless both of the node's ports respond and accept the key */
async function greet(access: FolioAccess, node: number, sequence: string): Promise<ClusterStatus> {
  const rest = restCaller(access);
  const call = await rest.call(node, "cluster", { timeoutMs: DEADLINE_MS }).finally(rest.close);
  if (call.kind !== "answered") {
    const why = call.kind === "lost" ? call.why : "ECONNREFUSED";
    const advice = access.tls === undefined ? "" : ". For a private certificate authority, pass --ca";
    throw new UsageError(`--server: no REST port of a node answers at ${access.rest(node)} (${why})${advice}`);
  }
  if (call.status !== 200) {
    const advice = call.status === 401 ? ". Set FOLIO_API_KEY to a valid key" : "";
    throw new UsageError(`--server: ${access.rest(node)} responded with ${JSON.stringify(call.body)}${advice}`);
  }
  const client = grpcClient(access, [node], { deadlineMs: DEADLINE_MS });
  try {
    await client.status(sequence);
  } catch (error) {
    const { code, message } = error as FolioError;
    if (code !== "NOT_FOUND") throw new UsageError(`--grpc: a read at ${access.grpc(node)} failed: ${message}`);
  } finally {
    client.close();
  }
  return call.body as ClusterStatus;
}

/** A key that may not define sequences relies on AUTO_CREATE. The first draw reports it if that is off. */
async function define(access: FolioAccess, sequence: string): Promise<void> {
  const rest = restCaller(access);
  const request = { body: { description: "Created by the chaos benchmark" }, headers: { "if-none-match": "*" } };
  const call = await rest.call(1, `sequences/${sequence}`, { ...request, timeoutMs: DEADLINE_MS }).finally(rest.close);
  if (call.kind === "answered" && (call.status < 300 || call.status === 401 || call.status === 403)) return;
  throw new UsageError(`--server: the sequence ${sequence} can't be created: ${JSON.stringify(call)}`);
}

/** The user's own cluster. The benchmark injects no fault there, and only writes to three new sequences. */
export function runningFolio({ origins, grpcAddresses, caFile }: RunningCluster, say: (text: string) => void): System {
  const nodes = initialMemberIds(origins.length);
  const access: FolioAccess = {
    rest: (node) => origins[node - 1] as string,
    grpc: (node) => grpcAddresses[node - 1] as string,
    apiKey: process.env["FOLIO_API_KEY"]?.trim() || undefined,
    ...(origins[0]?.startsWith("https:") && { tls: caFile === undefined ? {} : { ca: readAuthority(caFile) } }),
  };
  const sequences = sequencesNamed(`CHAOS-${randomBytes(6).toString("hex").toUpperCase()}`);
  const names = Object.values(sequences);
  const alarms = new Map<number, Violation>();
  const noteAlarm = (node: number, { causes = [], refusal, reason }: ClusterStatus) => {
    if (!causes.some((cause) => DIVERGED.includes(cause))) return;
    alarms.set(node, {
      rule: "same state",
      message: `${access.rest(node)} reported "${refusal || reason}"`,
      calls: [],
    });
  };
  /** What each address said at the start. */
  let statuses: readonly ClusterStatus[] = [];
  const idOf = (node: number) => statuses[node - 1]?.node_id ?? node;
  const unasked = () => {
    const members = new Set(statuses.flatMap((status) => status.nodes.map(({ id }) => id)));
    return [...members].filter((id) => !nodes.some((node) => idOf(node) === id));
  };
  return {
    ...folioCalls(access, nodes, noteAlarm),
    members: { idOf, unasked },
    name: "Folio",
    get description() {
      const addresses = nodes.map((node) => `node ${idOf(node)} at ${access.rest(node)}`);
      return `A running cluster, with ${addresses.join(", ")}. The callers wrote to ${names.join(", ")}.`;
    },
    sequences,
    injectors: {},
    leftOut: {
      "power cut": "the benchmark injects no faults into a running cluster",
      "no broken invariant": "the benchmark can't read these nodes' logs",
      "no exit": "the benchmark can't see these nodes' processes",
    },
    crashes: async () => [],
    alarms: async () => [...alarms.values()],
    async start() {
      statuses = await Promise.all(nodes.map((node) => greet(access, node, sequences.draw)));
      if (new Set(statuses.map((status) => status.cluster_id)).size > 1)
        throw new UsageError("--server takes the nodes of one cluster, but these belong to several");
      say(`This run only writes to the new sequences ${names.join(", ")}. Their records stay in the audit trail.`);
      for (const name of names) await define(access, name);
    },
    stop: async () => {},
  };
}
