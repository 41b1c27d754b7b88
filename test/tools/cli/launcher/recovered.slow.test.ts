import { rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { localPorts } from "../../../../src/tools/cli/launcher/ports.js";
import { damageLog } from "../../../cluster/harness/corrupt-log.js";
import { folioCluster, freeOffset, host, next } from "../../../cluster/harness/folio-cluster.js";
import { endPause } from "../../../cluster/harness/pause.js";
import { folio } from "../../cli/harness/command-line.js";

t.test(
  "after `folio recover`, the cluster starts without the initial members whose data is damaged or lost, and lists them",
  async (t) => {
    const offset = await freeOffset(3);
    const dataDir = join(t.testdir(), "cluster");
    const place = ["--data-dir", dataDir, "--port-offset", String(offset)];
    const two = `http://${host}:${localPorts(2, offset).rest}`;
    const before = folioCluster(t, ...place);
    await before.shows("Try:");
    t.equal(await next(two, "SG"), "SG000001");
    before.child.kill("SIGINT");
    t.equal(await before.exited, 0, before.output());
    for (const id of [1, 3]) damageLog(join(dataDir, `node-${id}`));
    const stuck = folioCluster(t, ...place);
    t.equal(await stuck.exited, 1);
    t.match(stuck.output(), "recover --new-cluster", "the error suggests `folio recover`");
    rmSync(join(dataDir, "node-3"), { recursive: true });
    const node = ["--data-dir", join(dataDir, "node-2"), "--node-id", "2", "--safety-distance", "10", "--yes"];
    const recovered = await folio(["recover", "--new-cluster", ...node]);
    t.equal(recovered.code, 0, recovered.stderr);

    const after = folioCluster(t, ...place);
    await after.shows("Try:");
    for (const id of [1, 3]) t.match(after.output(), `Node ${id} is no longer a member of the cluster`);
    t.match(after.output(), "Folio is up: 1 node, one cluster");
    await endPause(two, "admin-demo");
    t.equal(await next(two, "SG"), "SG000012");
    const added = folioCluster(t, "add", "--data-dir", dataDir);
    t.equal(await added.exited, 0, added.output());
    t.match(added.output(), "Node 1 has joined and is a voter");
    after.child.kill("SIGINT");
    t.equal(await after.exited, 0, after.output());
    const again = folioCluster(t, ...place);
    await again.shows("Try:");
    t.match(again.output(), "Starting 2 nodes,", "the excluded nodes stay excluded after a restart");
    again.child.kill("SIGINT");
    t.equal(await again.exited, 0, again.output());
  },
);
