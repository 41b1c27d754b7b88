import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { foreignEnvironment } from "../../src/tools/cli/launcher/node-process.js";
import { NO_CHOSEN_ZONE } from "../support/node-config.js";
import { createDataDir, soloNode } from "../tools/cli/harness/single-node.js";
import { startClientLoad } from "./harness/client-load.js";
import { cliEntry, host } from "./harness/folio-cluster.js";
import { faultsOf, startLoad } from "./harness/load.js";
import { ADMIN_KEY, agreedLeader, realCluster, statusOf } from "./harness/real-cluster.js";
import { errorsOf, fetch, once, until } from "./harness/wait.js";

// `errorsOf` lists a load's failed draws. `faultsOf(attempts, 1)` lists duplicates and unexplained gaps, counting from
// 1.

t.test("leadership transfers, pauses and crashes under load", async (t) => {
  const cluster = await realCluster(t);
  // CI also runs this file with worker processes. A node that can't start them runs without, so check that it has them.
  const workers = new RegExp(`"workers":${process.env["FRONT_PROCESSES"]}\\b`);
  for (const id of cluster.ids) t.match(readFileSync(cluster.logPath(id), "utf8"), workers);

  await t.test("leadership moves to the requested node under load, without client errors", async (t) => {
    const load = startClientLoad(
      "HAND",
      cluster.ids.map((id) => cluster.grpc(id)),
    );
    await until(() => load.drawn > 60);
    for (let round = 0; round < 3; round++) {
      const leader = await agreedLeader(cluster);
      const [asked, target] = cluster.ids.filter((id) => id !== leader);
      if (asked === undefined || target === undefined) throw new Error("expected two followers");
      const response = await fetch(`${cluster.rest(asked)}/api/v1/cluster/leader`, {
        method: "POST",
        headers: { "x-api-key": ADMIN_KEY, "content-type": "application/json" },
        body: JSON.stringify({ id: target }),
      });
      t.match(await response.json(), { leader_id: target, message: `node ${target} is the leader` });
      t.equal(await agreedLeader(cluster), target);
      const before = load.drawn;
      await until(() => load.drawn > before + 60);
    }
    await load.stop();
    t.same(errorsOf(load.attempts), []);
    t.same(faultsOf(load.attempts, 1), []);
    t.comment(`the slowest draw took ${Math.round(load.longestMs)} ms`);
  });

  await t.test("pausing a follower for five seconds causes no election and only delays its own clients", async (t) => {
    const leader = await agreedLeader(cluster);
    const [paused, awake] = cluster.ids.filter((id) => id !== leader);
    if (paused === undefined || awake === undefined) throw new Error("expected two followers");
    const others = startLoad(cluster, { prefix: "PAUSED", clients: 2, nodes: [leader, awake], draws: 1_000_000 });
    const atPaused = startLoad(cluster, { prefix: "PAUSED", clients: 2, nodes: [paused], draws: 1_000_000 });
    await until(() => others.drawn > 20 && atPaused.drawn > 10);
    await cluster.kill(paused, "SIGSTOP");
    await new Promise((resolve) => setTimeout(resolve, 5000));
    const drawnByOthers = others.drawn;
    const drawnAtPaused = atPaused.drawn;
    await cluster.kill(paused, "SIGCONT");
    await until(() => atPaused.drawn > drawnAtPaused + 10 && others.drawn > drawnByOthers + 20);
    others.stop();
    atPaused.stop();
    await Promise.all([others.ended, atPaused.ended]);
    t.same(errorsOf(others.attempts), [], "the other nodes' clients saw no errors");
    t.same(errorsOf(atPaused.attempts), [], "the paused node's clients saw no errors");
    t.equal(await agreedLeader(cluster), leader);
    t.same(faultsOf([...others.attempts, ...atPaused.attempts], 1), []);
  });

  await t.test(
    "when the leader is killed under load, clients of the surviving nodes see no errors, duplicates or gaps",
    async (t) => {
      const leader = await agreedLeader(cluster);
      const survivors = cluster.ids.filter((id) => id !== leader);
      const surviving = startLoad(cluster, { prefix: "LEADER", clients: 6, nodes: survivors, draws: 1_000_000 });
      const dying = startLoad(cluster, { prefix: "LEADER", clients: 8, nodes: [leader], draws: 1_000_000 });
      await until(() => surviving.drawn > 60 && dying.drawn > 20);
      await cluster.kill(leader, "SIGKILL");
      dying.stop();
      const drawnBefore = surviving.drawn;
      await until(() => surviving.drawn > drawnBefore + 60);
      await cluster.restart(leader);
      const drawnAtRestart = surviving.drawn;
      await until(() => surviving.drawn > drawnAtRestart + 60);
      surviving.stop();
      await Promise.all([surviving.ended, dying.ended]);
      t.same(errorsOf(surviving.attempts), []);
      t.same(faultsOf([...surviving.attempts, ...dying.attempts], 1), []);
      const statuses = await Promise.all(cluster.ids.map((id) => statusOf(cluster, id, "LEADER")));
      t.equal(new Set(statuses.map((status) => status.current_counter)).size, 1, "the killed node has caught up");
    },
  );

  await t.test("an idempotency key returns the same number on all nodes, even after the leader dies", async (t) => {
    const draw = (id: number, key: string) => drawFrom(cluster.rest(id), key);
    const leader = await agreedLeader(cluster);
    const others = cluster.ids.filter((id) => id !== leader);
    const firstAnswers = await Promise.all(cluster.ids.map((id) => draw(id, "first")));
    t.equal(new Set(firstAnswers.map((answer) => answer?.text)).size, 1);
    t.equal(firstAnswers.filter((answer) => answer?.isReplayed).length, 2);
    const keys = Array.from({ length: 20 }, (_, place) => `order-${place}`);
    const before = Promise.all(keys.map((key) => draw(leader, key)));
    await cluster.kill(leader, "SIGKILL");
    const after = await Promise.all(keys.map((key, place) => draw(others[place % 2] ?? 0, key)));
    t.notOk(after.includes(undefined));
    const changed = (await before).filter(
      (answer, place) => answer !== undefined && answer.text !== after[place]?.text,
    );
    t.same(changed, []);
    t.equal((await draw(others[0] ?? 0, "first"))?.text, firstAnswers[0]?.text);
    await cluster.restart(leader);
    t.equal(
      (await statusOf(cluster, leader, "SG")).total_generated,
      1 + keys.length,
      "each key drew exactly one number",
    );
  });

  await t.test(
    "after kill -9 of all nodes under load, every acknowledged number survives and numbering continues",
    async (t) => {
      const load = startLoad(cluster, { prefix: "ALL", clients: 16, nodes: cluster.ids, draws: 1_000_000 });
      await until(() => load.drawn > 200);
      const killed = Promise.all(cluster.ids.map((id) => cluster.kill(id, "SIGKILL")));
      load.stop();
      await Promise.all([killed, load.ended]);
      await Promise.all(cluster.ids.map((id) => cluster.restart(id)));
      const after = startLoad(cluster, { prefix: "ALL", clients: 3, nodes: cluster.ids, draws: 30 });
      await after.ended;
      t.same(errorsOf(after.attempts), []);
      t.same(faultsOf([...load.attempts, ...after.attempts], 1), []);
      const largest = (attempts: typeof load.attempts) => Math.max(...attempts.map(({ counter = 0 }) => counter));
      t.ok(
        largest(after.attempts) >= largest(load.attempts) + 30,
        "numbering continues above the highest acknowledged number",
      );
    },
  );
});

t.test("a full disk stops the node, and every acknowledged number is still present once space is freed", async (t) => {
  const dataDir = t.testdir();
  // Prepares the folder, to skip a single node's wait before it creates a cluster.
  await createDataDir(dataDir, { SG: 1 });
  const { origin, ended } = await nodeWithoutRoom(t, dataDir);
  const drawn: Draw[] = [];
  const client = async (name: number): Promise<void> => {
    for (let call = 0; ; call++) {
      const draw = await drawFrom(origin, `${name}-${call}`).catch(() => undefined);
      if (draw === undefined) return;
      drawn.push(draw);
    }
  };
  await until(async () => (await fetch(`${origin}/ready`).catch(() => undefined))?.ok === true);
  await Promise.all(Array.from({ length: 16 }, (_, name) => client(name)));
  const { code, output } = await ended;
  t.equal(code, 1);
  t.match(output, /"level":"fatal".*"code":"WRITE_FAILED".*could not be written: .*File too large/);
  t.ok(drawn.length > 50, `${drawn.length} draws were acknowledged before the disk filled up`);
  const { node, restPort } = await soloNode(dataDir);
  t.teardown(() => node.stop(1000));
  const again = await Promise.all(drawn.map(({ key }) => drawFrom(`http://${host}:${restPort}`, key)));
  t.same(
    again,
    drawn.map((draw) => ({ ...draw, isReplayed: true })),
    "each acknowledged draw is replayed for its key",
  );
  t.equal(new Set(drawn.map(({ counter }) => counter)).size, drawn.length, "no number was drawn twice");
});

/**
 * Starts a node whose files are limited to 256 KiB. Larger writes fail as they would on a full disk, and unlike a real
 * full disk, this needs no privileges.
 */
async function nodeWithoutRoom(t: Test, dataDir: string) {
  const ports = (await freePorts(1, host))(1);
  const { NODE_OPTIONS: _, ...inherited } = foreignEnvironment();
  const child = spawn("sh", ["-c", 'ulimit -f 512; exec "$@"', "sh", process.execPath, cliEntry, "node"], {
    env: {
      ...inherited,
      NODE_ID: "1",
      PEERS: `1=${host}:${ports.peer}`,
      DATA_DIR: dataDir,
      ...NO_CHOSEN_ZONE,
      AUTO_CREATE: "true",
      FRONT_PROCESSES: process.env["FRONT_PROCESSES"],
      ...portVariables(ports),
      ELECTION_TIMEOUT_MS: "50",
      HEARTBEAT_MS: "10",
    },
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.teardown(() => child.kill("SIGKILL"));
  let output = "";
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const ended = once(child, "close").then(([code]) => ({ code: code as number | null, output }));
  return { origin: `http://${host}:${ports.rest}`, ended };
}

/** 600 bytes of text for a draw's fields, so that the log hits the size limit before the state is first flushed. */
const LONG = "€".repeat(200);

interface Draw {
  readonly key: string;
  readonly counter: number;
  readonly text: string;
  readonly isReplayed: boolean;
}

/** @returns undefined if the node is gone. An error response throws. */
async function drawFrom(origin: string, key: string): Promise<Draw | undefined> {
  const response = await fetch(`${origin}/api/v1/next`, {
    method: "POST",
    headers: { "content-type": "application/json", "idempotency-key": key },
    body: JSON.stringify({ prefix: "SG", client_id: LONG, generated_by: LONG, correlation_id: LONG }),
  }).catch(() => undefined);
  const text = await response?.text().catch(() => undefined);
  if (response === undefined || text === undefined) return undefined;
  if (!response.ok) throw new Error(`${response.status}: ${text}`);
  const { counter } = JSON.parse(text) as { readonly counter: number };
  return { key, counter, text, isReplayed: response.headers.get("idempotency-replayed") === "true" };
}
