import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { portVariables } from "../../../../cluster/free-ports.js";
import { issueCertificates } from "../../../../src/lib/tls/issue-certificates.js";
import { readClaim } from "../../../../src/raft/data-dir/identity.js";
import { askLauncher } from "../../../../src/tools/cli/launcher/control.js";
import { NodeProcess, nodeCommand } from "../../../../src/tools/cli/launcher/node-process.js";
import { localPorts } from "../../../../src/tools/cli/launcher/ports.js";
import { serves } from "../../../../src/tools/cli/launcher/readiness.js";
import { damageLog } from "../../../cluster/harness/corrupt-log.js";
import { folioCluster, freeOffset, host, next } from "../../../cluster/harness/folio-cluster.js";
import { exitOf, fetch, until } from "../../../cluster/harness/wait.js";

/** Starts a learner at node 5's ports, with a certificate from `folio certs --joiners`. */
async function startLearner(dataDir: string, offset: number): Promise<NodeProcess> {
  const certs = join(dataDir, "certs");
  await issueCertificates(certs, { nodes: [{ id: "auto", hosts: [host] }], days: 1, now: Date.now() });
  const tls = join(certs, "node-auto");
  return NodeProcess.start({
    id: 0,
    command: nodeCommand(),
    env: {
      NODE_ID: "auto",
      VOTER: "false",
      LEAVE: "true",
      PEER_TLS_DIR: tls,
      TLS_DIR: tls,
      ...portVariables(localPorts(5, offset)),
      DATA_DIR: join(dataDir, "learner"),
      FRONT_PROCESSES: "0",
      JOIN: `${host}:${localPorts(1, offset).peer},${host}:${localPorts(3, offset).peer}`,
    },
    logPath: join(dataDir, "learner.log"),
  });
}

t.test("`folio cluster add` and `remove` resize a running cluster, and the change survives a restart", async (t) => {
  const offset = await freeOffset(5);
  const dataDir = join(t.testdir(), "my cluster");
  const place = ["--data-dir", dataDir];
  const origin = (id: number) => `http://${host}:${localPorts(id, offset).rest}`;

  const early = folioCluster(t, "add", ...place);
  t.equal(await early.exited, 1);
  t.match(early.output(), /no local cluster is running in .*cluster: start it, or pass its --data-dir/);

  const first = folioCluster(t, ...place, "--port-offset", String(offset));
  await first.shows("Try:");
  t.match(first.output(), `cluster add --data-dir "${dataDir}"`);
  t.equal(await next(origin(1), "SG"), "SG000001");
  const rival = folioCluster(t, ...place, "--port-offset", String(offset));
  t.equal(await rival.exited, 1, "a second launcher on the same folder fails");
  const added = folioCluster(t, "add", ...place);
  t.equal(await added.exited, 0, added.output());
  t.match(added.output(), `Node 4 has joined and is a voter:\n  node 4   REST ${origin(4)}`);
  t.match(first.output(), "Node 4 has joined", "the launcher's terminal also reports the new node");
  t.equal(await next(origin(4), "SG"), "SG000002");

  const unknown = folioCluster(t, "remove", "7", ...place);
  t.equal(await unknown.exited, 2, "an unknown node id is a usage error");
  t.match(unknown.output(), "node 7 not found: the nodes are 1, 2, 3, 4");
  const removed = folioCluster(t, "remove", "1", ...place);
  t.equal(await removed.exited, 0, removed.output());
  t.match(removed.output(), "Node 1 was stopped and removed; the members are now 2, 3, 4.");
  const [kept = ""] = readdirSync(dataDir).filter((name) => name.startsWith("node-1.removed-"));
  t.ok(existsSync(join(dataDir, kept, "log")), "the removed node's data is kept");
  t.equal(await next(origin(3), "SG"), "SG000003");
  await t.rejects(fetch(`${origin(1)}/livez`), "the removed node has stopped");
  first.child.kill("SIGINT");
  t.equal(await first.exited, 0, first.output());
  t.notOk(existsSync(join(dataDir, "control.json")));

  damageLog(join(dataDir, "node-2"));
  const second = folioCluster(t, ...place, "--tls", "--port-offset", String(offset));
  const secure = (id: number) => origin(id).replace("http:", "https:");
  await second.shows(`npx folio-numbers cluster remove 2 --data-dir "${dataDir}"\n  npx folio-numbers cluster add`);
  t.match(second.output(), "Folio is up: 2 of 3 nodes");
  t.match(second.output(), `node 4   REST ${secure(4)}`);
  t.match(second.output(), `curl --cacert "${dataDir}/certs/ca.crt" -X POST`);
  t.match(second.output(), ` --ca "${dataDir}/certs/ca.crt"\n`);
  const ca = readFileSync(join(dataDir, "certs", "ca.crt"), "utf8");
  t.match(
    second.output(),
    /Continuing without node 2: node 2 exited with code 1: .*repair --rejoin.*; its log is .*node-2\.log\n/,
  );
  t.equal(await next(secure(4), "SG", ca), "SG000004", "the restarted cluster serves over TLS");
  // control.json has the port and the secret with which `cluster add` and `remove` reach the running launcher.
  const control = JSON.parse(readFileSync(join(dataDir, "control.json"), "utf8")) as { readonly port: number };
  const stranger = await fetch(`http://${host}:${control.port}`, { method: "POST", body: '{"kind":"add"}' });
  t.equal(stranger.status, 403, "a control request without the secret is rejected");
  await t.rejects(askLauncher(join(dataDir, "node-2"), { kind: "add" }), { name: "LaunchError" });
  for (const words of [["remove", "2"], ["add"]]) {
    const told = folioCluster(t, ...words, ...place);
    t.equal(await told.exited, 0, told.output());
  }
  t.equal(await next(secure(1), "SG", ca), "SG000005", "the added node gets the lowest free id");

  const learner = await startLearner(dataDir, offset);
  t.teardown(() => learner.signal("SIGKILL"));
  await until(async () => (await serves(secure(5), ca)()) === undefined);
  t.equal(await next(secure(5), "SG", ca), "SG000006", "the learner serves over TLS");
  t.equal((await readClaim(join(dataDir, "learner")))?.nodeId, 10_000);
  learner.signal("SIGTERM");
  t.match(await exitOf(learner), { code: 0 });
  t.same(readdirSync(join(dataDir, "learner")), [], "the learner has left and emptied its folder");
  second.child.kill("SIGTERM");
  t.equal(await second.exited, 0, second.output());
});
