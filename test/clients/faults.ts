import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Test } from "tap";
import { FolioRestClient } from "../../src/client/rest/client.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { ADMIN_KEY } from "../cluster/harness/real-cluster.js";
import { once, until } from "../cluster/harness/wait.js";
import { leaderOf } from "./run.js";

// Sets up faults for programs that have their own failover loop.

export function adminOf(cluster: LocalCluster): FolioRestClient {
  return new FolioRestClient({ servers: cluster.ids.map((id) => cluster.rest(id)), apiKey: ADMIN_KEY });
}

export async function makeLeader(cluster: LocalCluster, id: number): Promise<void> {
  const leads = async () => {
    if ((await leaderOf(cluster)) === id) return true;
    await adminOf(cluster).call({ method: "POST", path: "/cluster/leader", body: { id }, repeatability: "read" });
    return false;
  };
  await until(leads, { what: `node ${id} to lead` });
}

/** Starts a server that answers every request with 503, and counts them. */
export async function unreadyNode(t: Test): Promise<{ readonly url: string; refusals: number }> {
  const node = { url: "", refusals: 0 };
  const server = createServer((_request, response) => {
    node.refusals += 1;
    response.writeHead(503, { connection: "close" }).end();
  });
  t.teardown(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  node.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return node;
}
