import t from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { loadConfig } from "../../src/config/config.js";
import { startNode } from "../../src/node/node.js";
import { createLogger } from "../../src/node/telemetry/logger.js";
import { until } from "../cluster/harness/wait.js";
import { configure } from "../sequence/world.js";
import { fatal } from "../support/node-logger.js";
import { temporaryFolder } from "../support/temporary-folder.js";

t.test("a new cluster serves a command that arrives before it is ready, and its start logs no failure", async (t) => {
  const ports = (await freePorts(1, "127.0.0.1"))(1);
  const stops: (() => Promise<void>)[] = [];
  t.teardown(() => Promise.all(stops.map((stop) => stop())));
  const env = { ...portVariables(ports), HOST: "127.0.0.1", DATA_DIR: temporaryFolder(t), FRONT_PROCESSES: "0" };
  const lines: string[] = [];
  const logger = createLogger({ level: "info", nodeId: 1 }, { write: (line: string) => lines.push(line) });
  const config = { ...loadConfig(env), nodeId: 1 };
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
