import { existsSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { PeerClient } from "../../../src/raft/transport/grpc/client.js";
import { loadPeerSecurity } from "../../../src/raft/transport/grpc/tls.js";
import { startNode } from "../../../src/server/node/embedded/start-node.js";
import { loneProcess } from "../../cluster/harness/lone-process.js";
import { ADMIN_KEY, HOST } from "../../cluster/harness/real-cluster.js";
import { fetch, serves, until, WAIT_MS } from "../../cluster/harness/wait.js";
import { certifyNode, putFiles, testAuthority } from "../../lib/certificates.js";
import { withoutSecondLoopback } from "../../support/probes.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { folioProcess } from "../../tools/cli/harness/subprocess.js";

/** Stands for another machine: a port on 0.0.0.0 answers here, and one on 127.0.0.1 doesn't. */
const ELSEWHERE = "127.0.0.2";
const KEYS = { API_KEYS: "a-clients-key", ADMIN_API_KEYS: ADMIN_KEY };
/** The node is alone, so nothing looks this name up. */
const BEYOND_LOOPBACK = { HOST: "0.0.0.0", ADVERTISE_ADDRESS: "folio-1.invalid" };

/** Starts a single node that has keys, and reads what it reports about its peer port. */
async function started(t: Test, env: NodeJS.ProcessEnv) {
  const { peer } = (await freePorts(1, HOST))(1);
  const peers = `1=${env["ADVERTISE_ADDRESS"] ?? HOST}:${peer}`;
  const { rest } = await loneProcess(t, { ...KEYS, ...env, PEER_PORT: String(peer), PEERS: peers });
  const origin = `http://${HOST}:${rest}`;
  await until(() => serves(origin));
  const metrics = await (await fetch(`${origin}/metrics`)).text();
  const doctor = await folio(["doctor", "--server", origin, "--api-key", ADMIN_KEY, "-o", "json"]);
  return { rest, peer, doctor, unprotected: /^unprotected_access\{.*to="peers".*\} (\d)$/m.exec(metrics)?.[1] };
}

t.test("a node whose peer port would be open exits with 2, before it creates its folder", async (t) => {
  const ports = await freePorts(2, HOST);
  const DATA_DIR = join(temporaryFolder(t), "data");
  const common = { ...KEYS, ...BEYOND_LOOPBACK, ...portVariables(ports(1)), DATA_DIR };
  const joiner = { NODE_ID: "auto", JOIN: `${HOST}:${ports(2).peer}` };
  for (const env of [{ PEERS: `1=folio-1.invalid:${ports(1).peer}` }, joiner]) {
    const outcome = await folioProcess("node", { ...common, ...env });
    t.match(outcome, { code: 2, stderr: /^PEER_TLS_DIR is empty.*ALLOW_PLAIN_PEERS=true/ });
    t.notOk(existsSync(DATA_DIR));
  }
});

t.test("ALLOW_PLAIN_PEERS opens the peer port, and the doctor and the metric say so", async (t) => {
  const { peer, doctor, unprotected } = await started(t, { ...BEYOND_LOOPBACK, ALLOW_PLAIN_PEERS: "true" });
  t.match(await new PeerClient().describe(`${HOST}:${peer}`, WAIT_MS), { nodeId: 1 });
  t.equal(unprotected, "1");
  t.match(doctor, { code: 1, stdout: /has no TLS.*PEER_TLS_DIR instead of ALLOW_PLAIN_PEERS/s });
});

t.test("ALLOW_PLAIN_PEERS doesn't weaken PEER_TLS_DIR", async (t) => {
  const { authority, cert } = await testAuthority();
  const PEER_TLS_DIR = temporaryFolder(t);
  await putFiles(PEER_TLS_DIR, await certifyNode(authority, 1), cert);
  const { peer, unprotected } = await started(t, { ...BEYOND_LOOPBACK, ALLOW_PLAIN_PEERS: "true", PEER_TLS_DIR });
  const address = `${HOST}:${peer}`;
  t.match(await new PeerClient(await loadPeerSecurity(PEER_TLS_DIR)).describe(address, WAIT_MS), { nodeId: 1 });
  await t.rejects(new PeerClient().describe(address, WAIT_MS));
  t.equal(unprotected, "0");
});

t.test("a single node on 0.0.0.0 keeps its peer port on loopback", { skip: withoutSecondLoopback }, async (t) => {
  const { rest, peer, doctor, unprotected } = await started(t, { HOST: "0.0.0.0" });
  t.ok(await serves(`http://${ELSEWHERE}:${rest}`));
  t.match(await new PeerClient().describe(`${HOST}:${peer}`, WAIT_MS), { nodeId: 1 });
  await t.rejects(new PeerClient().describe(`${ELSEWHERE}:${peer}`, WAIT_MS), /ECONNREFUSED/);
  t.equal(unprotected, "0");
  t.notMatch(doctor.stdout, "peer port");
});

t.test("an embedded node follows the same rule, unless it opens no peer port", async (t) => {
  const { peer } = (await freePorts(1, HOST))(1);
  const dataDir = join(temporaryFolder(t), "numbers");
  const member = { ...BEYOND_LOOPBACK, PEERS: `1=folio-1.invalid:${peer}`, PEER_PORT: peer };
  await t.rejects(startNode({ dataDir, settings: member }), { code: "VALIDATION_ERROR", field: "PEER_TLS_DIR" });
  t.notOk(existsSync(dataDir));
  const logOf = async (name: string, settings: Readonly<Record<string, string | number | boolean>>) => {
    const lines: string[] = [];
    const node = await startNode({ dataDir: join(dataDir, name), settings, log: (line) => lines.push(line) });
    await node.close();
    return lines.join("\n");
  };
  t.match(await logOf("member", { ...member, ALLOW_PLAIN_PEERS: true }), "has no TLS");
  // No port is opened, so the address needn't be this machine's.
  t.notMatch(await logOf("alone", { HOST: "10.0.0.1" }), "peer port");
});

t.test("an embedded node that joins a cluster needs TLS too", async (t) => {
  const ports = await freePorts(2, HOST);
  const dataDir = join(temporaryFolder(t), "numbers");
  const settings = { ...BEYOND_LOOPBACK, NODE_ID: 2, PEER_PORT: ports(2).peer, JOIN: `${HOST}:${ports(1).peer}` };
  const starting = startNode({ dataDir, settings }).then((node) => node.close());
  await t.rejects(starting, { code: "VALIDATION_ERROR", field: "PEER_TLS_DIR" });
});
