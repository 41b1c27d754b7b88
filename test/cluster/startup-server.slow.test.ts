import { join } from "node:path";
import t from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { NodeProcess, nodeCommand } from "../../src/tools/cli/launcher/node-process.js";
import { serves } from "../../src/tools/cli/launcher/readiness.js";
import { host } from "./harness/folio-cluster.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { realClusterIn } from "./harness/real-cluster.js";
import { exitOf, fetch, until } from "./harness/wait.js";

t.test(
  "a node waiting to join passes the liveness check, reports why it isn't ready, and serves requests once admitted",
  async (t) => {
    const { cluster, dataDir, ports } = await realClusterIn(t, { run: InProcessNode.start });
    // Without a majority, the node can't join.
    for (const id of [2, 3]) await cluster.kill(id, "SIGTERM");
    const joinerPorts = (await freePorts(1, host))(1);
    for (const NODE_ID of ["4", "auto"]) {
      const folder = join(dataDir, `joiner-${NODE_ID}`);
      const child = await NodeProcess.start({
        id: 4,
        command: nodeCommand(),
        env: {
          NODE_ID,
          ...portVariables(joinerPorts),
          DATA_DIR: folder,
          FRONT_PROCESSES: "0",
          JOIN: `${host}:${ports(1).peer}`,
        },
        logPath: `${folder}.log`,
      });
      t.teardown(async () => {
        child.signal("SIGKILL");
        await exitOf(child);
      });
      const origin = `http://${host}:${joinerPorts.rest}`;
      const at = (path: string) => fetch(`${origin}${path}`).catch(() => undefined);
      await until(async () => (await at("/livez"))?.status === 200 || !child.running);
      t.equal((await at("/livez"))?.status, 200, child.lastLines().join("\n"));
      const reasonAt = async (path: string) => {
        const response = await fetch(`${origin}${path}`);
        if (response.status !== 503) throw new Error(`${path} answered ${response.status}, not 503`);
        return ((await response.json()) as { readonly reason: string }).reason;
      };
      t.match(await reasonAt("/ready"), /^Waiting for the cluster to add this node|^Not a member yet/);
      const refusedDraw = async () => {
        const draw = await fetch(`${origin}/api/v1/next/SG`);
        t.equal(draw.status, 503);
        return (await draw.json()) as object;
      };
      t.match(await refusedDraw(), { code: "NOT_EXECUTED" });
      if (NODE_ID === "auto") {
        await until(async () => (await reasonAt("/health")).startsWith("Not a member yet, retrying: "));
        t.match(await refusedDraw(), { code: "NOT_EXECUTED", detail: /^Not a member yet/ });
        for (const id of [2, 3]) await cluster.restart(id);
        await until(async () => (await serves(origin)()) === undefined);
        t.match(await (await fetch(`${origin}/ready`)).json(), { ready: true });
      } else {
        child.signal("SIGTERM");
        t.match(await exitOf(child), { code: 0, signal: null }, "a waiting node exits cleanly on SIGTERM");
        t.match(child.lastLines().at(-1), '"msg":"stopped"');
      }
    }
  },
);
