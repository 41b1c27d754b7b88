import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { until } from "../../cluster/harness/wait.js";
import { certifyNode, testAuthority, watched } from "../../lib/certificates.js";
import { withFurtherCases } from "../../support/further-cases.js";
import { descriptorsOf, HOST, limitedNode, NEEDS_LINUX } from "../config/limited-node.js";

/** The node's limit of open files. `withstandsBursts` opens many idle connections, and checks that 10% stays free. */
const DESCRIPTORS = 320;
const SHOP_PORTS = ["INVENTORY", "INVENTORY_METRICS", "STORE", "STORE_PAGE", "USERS", "ORDERS", "AUDIT_LOGS"];

async function tlsSettings(t: Test): Promise<NodeJS.ProcessEnv> {
  const { authority, cert } = await testAuthority();
  const { folder } = await watched(t, "one", await certifyNode(authority, 1), cert);
  return { TLS_DIR: folder, PEER_TLS_DIR: folder, TLS_OPTIONAL: "true" };
}

for (const tls of withFurtherCases(["without TLS"], ["with TLS"])) {
  const settings = async (t: Test) => (tls === "with TLS" ? tlsSettings(t) : {});

  t.test(`${tls}, a burst at the peer port leaves descriptors for storage`, NEEDS_LINUX, async (t) => {
    const node = await limitedNode(t, DESCRIPTORS, await settings(t));
    await node.withstandsBursts([node.rest, node.grpc, node.peer]);
    await node.servesAndStops();
  });

  t.test(`${tls}, bursts at all ports for callers leave descriptors for storage`, NEEDS_LINUX, async (t) => {
    const portsOf = await freePorts(SHOP_PORTS.length, HOST);
    const shop = Object.fromEntries(SHOP_PORTS.map((name, index) => [`${name}_PORT`, String(portsOf(index + 1).rest)]));
    const node = await limitedNode(t, DESCRIPTORS, { ...shop, STORE_ID: "s1", ...(await settings(t)) });
    await node.withstandsBursts([node.rest, node.grpc, ...Object.values(shop).map(Number)]);
    await node.servesAndStops();
  });

  t.test(`${tls}, connections that wait for a busy worker leave descriptors for storage`, NEEDS_LINUX, async (t) => {
    const node = await limitedNode(t, DESCRIPTORS, { FRONT_PROCESSES: "1", ...(await settings(t)) });
    const worker = node.workerPid();
    // While the worker is paused, the node keeps passing it connections. The three rounds add up to more connections
    // than the worker has file descriptors.
    for (let round = 0; round < 3; round++) {
      process.kill(worker, "SIGSTOP");
      await node.withstandsBursts([node.rest, node.grpc]).finally(() => process.kill(worker, "SIGCONT"));
      await until(() => node.servesNewConnection());
      const open = descriptorsOf(worker);
      t.ok(open <= DESCRIPTORS * 0.9, `${open} of the worker's ${DESCRIPTORS} are open`);
    }
    await node.servesAndStops();
  });
}
