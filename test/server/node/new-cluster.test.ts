import t from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { startNode } from "../../../src/server/node/node.js";
import { createLogger } from "../../../src/server/node/telemetry/logger.js";
import { deployment } from "../../cluster/harness/deployment.js";
import { until } from "../../cluster/harness/wait.js";
import { configure } from "../../sequence/world.js";
import { nodeConfig } from "../../support/node-config.js";
import { fatal } from "../../support/node-logger.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { soloNode } from "../../tools/cli/harness/single-node.js";

t.test("a new cluster serves a command that arrives before it is ready, and its start logs no failure", async (t) => {
  const ports = (await freePorts(1, "127.0.0.1"))(1);
  const stops: (() => Promise<void>)[] = [];
  t.teardown(() => Promise.all(stops.map((stop) => stop())));
  const env = { ...portVariables(ports), HOST: "127.0.0.1", DATA_DIR: temporaryFolder(t), FRONT_PROCESSES: "0" };
  const lines: string[] = [];
  const logger = createLogger({ level: "info", nodeId: 1 }, { write: (line: string) => lines.push(line) });
  const config = { ...nodeConfig(env), nodeId: 1 };
  const node = await startNode({ loneFounderMs: 0, config, version: "test", logger, fatal });
  stops.push(() => node.stop(1000));
  t.has(node.backend.cluster(), { ready: false, level: 1 });
  t.has(await node.backend.propose(configure("INV", {})), { kind: "configured" });
  await until(() => lines.some((line) => line.includes("the default time zone is")));
  t.same(
    lines.filter((line) => /"level":"(warn|error)"|cannot be initialized/.test(line)),
    [],
  );
});

const NO_ZONE = { TIME_ZONE: "" };

t.test("a single node needs TIME_ZONE to create a cluster, but not once it has data", async (t) => {
  const folder = temporaryFolder(t);
  const run = async (env: NodeJS.ProcessEnv) => {
    const { node } = await soloNode(folder, 1, "", env);
    await until(() => node.backend.cluster().ready);
    await node.stop(0);
  };
  await t.rejects(run(NO_ZONE), {
    variable: "TIME_ZONE",
    message: /^TIME_ZONE is empty; .* UTC, or local .* set JOIN/,
  });
  await t.resolves(run({ TIME_ZONE: "UTC" }));
  await t.resolves(run(NO_ZONE));
});

t.test(
  "several nodes wait for TIME_ZONE to create a cluster, and an empty one finds its cluster without it",
  async (t) => {
    const nodes = await deployment(t, [1, 2], {
      ...NO_ZONE,
      AUTO_REJOIN: "false",
      JOIN: "",
      SHUTDOWN_WAIT_MS: "0",
      ELECTION_TIMEOUT_MS: "150",
    });
    await nodes.start(1, { TIME_ZONE: "Asia/Tokyo" });
    await nodes.start(2);
    await nodes.until(2, ({ reason }) => reason.includes("TIME_ZONE is empty"));
    await nodes.logged(2, /TIME_ZONE is empty/);
    await nodes.stop(2);
    await nodes.start(2, { TIME_ZONE: "Asia/Tokyo" });
    await nodes.until(2, ({ ready }) => ready);
    t.equal(await nodes.draw(2), 1);

    await nodes.stop(2);
    await nodes.wipe(2);
    await nodes.start(2);
    await nodes.until(2, ({ reason }) => /wiped|is gone/.test(reason));
    t.notMatch((await nodes.view(2)).reason, "TIME_ZONE");
  },
);

t.test("nodes in different time zones don't create a cluster, but two names for one zone do", async (t) => {
  const nodes = await deployment(t, [1, 2], { JOIN: "", SHUTDOWN_WAIT_MS: "0", ELECTION_TIMEOUT_MS: "150" });
  await nodes.start(1, { TIME_ZONE: "Asia/Tokyo" });
  await nodes.start(2, { TIME_ZONE: "UTC" });
  for (const id of [1, 2]) await nodes.until(id, ({ ready, reason }) => ready || reason.includes("TIME_ZONE"));
  t.match((await nodes.view(1)).reason, /node 2 has the time zone UTC, but this node has Asia\/Tokyo/);
  await nodes.stop(1);
  await nodes.start(1, { TIME_ZONE: "Etc/UTC" });
  await nodes.until(1, ({ ready }) => ready);
  t.equal(await nodes.draw(1), 1);
});
