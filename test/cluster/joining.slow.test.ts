import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { FolioClient } from "../../src/client/folio-client.js";
import { NodeProcess, nodeCommand } from "../../src/tools/cli/launcher/node-process.js";
import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";
import { isVoter, poll, serves } from "../../src/tools/cli/launcher/readiness.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { startClientLoad } from "./harness/client-load.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { faultsOf } from "./harness/load.js";
import { ADMIN_KEY, getJson, realClusterIn } from "./harness/real-cluster.js";
import { errorsOf, exitOf, fetch, until, WAIT_MS } from "./harness/wait.js";

const host = "127.0.0.1";

/** Starts node 4 in its own process, which is killed when the test ends. */
async function node(t: Test, at: { ports: NodePorts; dataDir: string }, env: NodeJS.ProcessEnv): Promise<NodeProcess> {
  const child = await NodeProcess.start({
    id: 4,
    command: nodeCommand(),
    env: {
      NODE_ID: "4",
      ...portVariables(at.ports),
      DATA_DIR: at.dataDir,
      FRONT_PROCESSES: "0",
      ...env,
    },
    logPath: `${at.dataDir}.log`,
  });
  t.teardown(async () => {
    child.signal("SIGKILL");
    await exitOf(child);
  });
  return child;
}

async function waitForNode(child: NodeProcess, question: Parameters<typeof poll>[0]): Promise<void> {
  const gaveUp = new AbortController().signal;
  const obstacle = await poll(question, { endsAt: performance.now() + 90_000, gaveUp });
  if (obstacle !== undefined) throw new Error([obstacle, ...child.lastLines()].join("\n"));
}

/** Draws enough that a snapshot takes a second or two. */
async function drawLong(address: string): Promise<void> {
  const client = new FolioClient({ addresses: [address], deadlineMs: WAIT_MS });
  const text = "€".repeat(200);
  const long = { clientId: text, generatedBy: text, correlationId: text };
  for (let round = 0; round < 25; round++) {
    await Promise.all(Array.from({ length: 40 }, () => client.next("LARGE", long)));
  }
  client.close();
}

t.test("joining a running cluster", async (t) => {
  // Snapshots are slow enough that kills hit every step: before the node is added, during the snapshot, and before it
  // votes.
  const { cluster, dataDir, ports } = await realClusterIn(t, {
    run: InProcessNode.start,
    env: { SNAPSHOT_BYTES_PER_SECOND: "1048576" },
  });

  await t.test("a node waiting to join can be added manually, but only with its own identity", async (t) => {
    const joinerPorts = (await freePorts(1, host))(1);
    const address = `${host}:${joinerPorts.peer}`;
    const founders = cluster.ids.map((id) => `${id}=${host}:${ports(id).peer}`).join(",");
    const env = { FOLIO_SERVER: cluster.rest(2), FOLIO_API_KEY: ADMIN_KEY };

    const early = await folio(`members add 4 ${address} --deadline 8000`, env);
    t.equal(early.code, 4);
    t.match(early.stderr, /cannot be reached: .*; a node started with JOIN joins automatically/);
    const child = await node(
      t,
      { ports: joinerPorts, dataDir: join(dataDir, "by-hand") },
      { PEERS: `${founders},4=${address}` },
    );
    await waitForNode(child, async () => {
      const response = await fetch(`http://${host}:${joinerPorts.rest}/livez`).catch((error: Error) => error);
      return response instanceof Error ? response.message : undefined;
    });
    const another = await folio(`members add 5 ${address} --deadline 8000`, env);
    t.equal(another.code, 4);
    t.match(another.stderr, /is node 4, not node 5/);

    const added = await folio(`members add 4 ${address} --voter`, env);
    t.equal(added.code, 0, added.stderr);
    await waitForNode(child, serves(`http://${host}:${joinerPorts.rest}`));
    const promoted = await folio("members promote 4", env);
    t.equal(promoted.code, 0, promoted.stderr);
    const drawn = await getJson<{ readonly counter: number }>(`http://${host}:${joinerPorts.rest}/api/v1/next/SG`);
    t.equal(drawn.counter, 1);

    const removed = await folio("members remove 4", env);
    t.equal(removed.code, 0, removed.stderr);
    await waitForNode(child, async () => {
      const { status } = await fetch(`http://${host}:${joinerPorts.rest}/ready`);
      return status === 503 ? undefined : `it is ${status}`;
    });
    const ready = (await (await fetch(`http://${host}:${joinerPorts.rest}/ready`)).json()) as {
      readonly reason: string;
    };
    t.match(ready.reason, /removed from the cluster/);
  });

  await t.test("a joining node that is killed repeatedly still becomes a voter, and draws continue", async (t) => {
    await drawLong(cluster.grpc(1));
    const load = startClientLoad("JOIN", [cluster.grpc(1)]);
    const joinerPorts = (await freePorts(1, host))(1);
    const at = { ports: joinerPorts, dataDir: join(dataDir, "node-4") };
    const JOIN = cluster.ids.map((id) => `${host}:${ports(id).peer}`).join(",");
    for (const lifeMs of [300, 600, 900, 1300, 1800]) {
      const child = await node(t, at, { JOIN });
      await new Promise((resolve) => setTimeout(resolve, lifeMs));
      child.signal("SIGKILL");
      await exitOf(child);
    }
    const child = await node(t, at, { JOIN });
    await waitForNode(child, isVoter({ origin: `http://${host}:${joinerPorts.rest}`, apiKey: "" }, 4));
    await waitForNode(child, serves(`http://${host}:${joinerPorts.rest}`));
    const before = load.drawn;
    await until(() => load.drawn > before + 20);
    await load.stop();
    t.same(errorsOf(load.attempts), []);
    t.same(faultsOf(load.attempts, 1), []);
    const { nodes } = await getJson<{ readonly nodes: readonly { readonly id: number }[] }>(
      `${cluster.rest(1)}/api/v1/cluster`,
    );
    t.same(
      nodes.map(({ id }) => id),
      [1, 2, 3, 4],
      "the restarted node joined only once",
    );
  });
});
