import { FolioError } from "../../../client/error.js";
import { FolioRestClient } from "../../../client/rest/client.js";
import { originOf } from "../../../client/rest/core.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { exitCodeOf } from "../../api-calls/exit-code.js";
import type { Member } from "../../api-calls/responses.js";
import { byName, type ConnectionOptions, connect, credentialsOf, resolveServers } from "../base/connection.js";
import { probeNodes } from "../doctor/probe-nodes.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";

const NODE_TIMEOUT_MS = 5000;

const KEYS: Listing = {
  list: "keys",
  columns: [
    ["NODE", "node_id"],
    ["KEY", "public_key"],
  ],
};

/**
 * `folio checkpoints --keys`. A node's key is only in its own data folder, so each member is asked to sign a
 * checkpoint.
 * @param prefix the sequence to request the checkpoint for, in case the API key may only read some sequences
 */
export async function listSigningKeys(prefix: string | undefined, options: ConnectionOptions): Promise<void> {
  const { nodes, cluster_id: clusterId } = await connect(options).call("getCluster", {});
  const reports = await probeNodes(options, { isBrief: true });
  const { servers, ca } = resolveServers(options);
  const { protocol } = originOf(servers[0] ?? "");
  const { deadline: deadlineMs = NODE_TIMEOUT_MS } = options;
  const settings = { deadlineMs, retry: { waitsForNodes: false }, ...credentialsOf(options), ...(ca && { ca }) };
  const keyAt = async (address: string) => {
    const client = byName(new FolioRestClient({ ...settings, servers: [`${protocol}//${address}`] }));
    const { checkpoints, journal } = await client.call("listCheckpoints", { prefix, limit: 1 });
    // Any checkpoint carries the node's key: that of the whole journal, or else that of a sequence.
    const signed = journal ?? checkpoints[0];
    if (signed?.cluster_id === clusterId) return signed.public_key;
    throw new FolioError("NOT_FOUND", signed ? `${address} is in another cluster` : "there are no records to sign yet");
  };
  const keyOf = async ({ id, rest_address: advertised }: Member) => {
    // Try the member's advertised address first, because --server may be a load balancer that picks another node.
    const probed = reports.filter(({ cluster }) => cluster?.node_id === id).map(({ address }) => address);
    let failure = new FolioError("NOT_EXECUTED", "its address is unknown");
    for (const address of new Set([advertised, ...probed].filter(Boolean))) {
      const key = await keyAt(address).catch((error) => (error instanceof FolioError ? error : Promise.reject(error)));
      if (typeof key === "string") return { node_id: id, public_key: key };
      failure = key;
    }
    process.stderr.write(`${escapeInvisible(`the key of node ${id} is missing: ${failure.message}`)}\n`);
    process.exitCode = exitCodeOf(failure.code);
    return { node_id: id, public_key: null };
  };
  const keys = await Promise.all(nodes.map(keyOf));
  // A narrow terminal would cut a table's keys short.
  writeListing(options.output, { keys }, KEYS, () => {
    for (const { node_id: id, public_key: key } of keys) writeLine(`node ${id}  ${key ?? "unknown"}`);
  });
}
