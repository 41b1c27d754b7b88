import { fileURLToPath } from "node:url";
import t from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { garbageCollector } from "../../../support/garbage-collector.js";

const fakeNode = fileURLToPath(new URL("../../../cluster/harness/fake-node.js", import.meta.url));

t.test("waiting for a node that never serves times out, even after garbage collection", async (t) => {
  const cluster = new LocalCluster({
    nodes: 1,
    dataDir: t.testdir(),
    ports: await freePorts(1, "127.0.0.1"),
    command: [fakeNode],
    env: { FAKE_NODE: "never ready" },
    readyMs: 1000,
  });
  t.teardown(() => cluster.killAll());
  const collect = garbageCollector();
  const collecting = setInterval(collect, 300);
  t.teardown(() => clearInterval(collecting));
  await t.rejects(cluster.start(), {
    name: "LaunchError",
    message: /^node 1 failed to serve: /,
  });
  t.equal(cluster.pid(1), undefined, "the node is stopped after the timeout");
});
