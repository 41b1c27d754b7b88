import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import t, { type Test } from "tap";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import {
  NodeProcess,
  type NodeProcessOptions,
  type NodeRun,
  nodeCommand,
} from "../../src/cli/launcher/node-process.js";
import { NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import { folio } from "../cli/harness/command-line.js";
import { startClientLoad } from "../cluster/harness/client-load.js";
import { commandOfVersion, hasCommit, RELEASED_LEVELS } from "../cluster/harness/earlier-version.js";
import { InProcessNode } from "../cluster/harness/in-process-node.js";
import { faultsOf } from "../cluster/harness/load.js";
import { ADMIN_KEY, getJson, realClusterIn } from "../cluster/harness/real-cluster.js";
import { errorsOf, fetch, until } from "../cluster/harness/wait.js";

interface ClusterBody {
  /** Absent in versions from before levels. */
  readonly level?: number;
  readonly nodes: readonly { readonly id: number; readonly reachable: boolean }[];
}

async function levelAt(cluster: LocalCluster, id: number): Promise<number | undefined> {
  return (await getJson<ClusterBody>(`${cluster.rest(id)}/api/v1/cluster`)).level;
}

async function post(cluster: LocalCluster, path: string, body: object, key?: string): Promise<Record<string, unknown>> {
  const response = await fetch(`${cluster.rest(1)}/api/v1/${path}`, {
    method: "POST",
    headers: { "content-type": "application/json", "x-api-key": ADMIN_KEY, ...(key && { "idempotency-key": key }) },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`${path} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Record<string, unknown>;
}

/** Creates typical data: numbers for documents, a batch and a reset. */
async function use(cluster: LocalCluster): Promise<void> {
  for (let place = 1; place <= 5; place++)
    await post(cluster, "next", { prefix: "BILL", document_ref: `bill-${place}` });
  await post(cluster, "batch", { prefix: "BILL", count: 3, document_ref: "import" });
  await post(cluster, "reset", { prefix: "BILL", new_value: 100, reason: "a new book" });
  await post(cluster, "next", { prefix: "BILL", document_ref: "bill-6" });
}

async function storedIn(cluster: LocalCluster): Promise<unknown[]> {
  const stored: unknown[] = [];
  for (let place = 1; place <= 6; place++) {
    const { full_number, counter } = await post(cluster, "next", { prefix: "BILL", document_ref: `bill-${place}` });
    stored.push([full_number, counter]);
  }
  const { first_counter, last_counter } = await post(cluster, "batch", {
    prefix: "BILL",
    count: 3,
    document_ref: "import",
  });
  stored.push([first_counter, last_counter]);
  for (const path of ["status/BILL", "config/BILL", "audit/BILL"]) {
    const told = await getJson<Record<string, unknown>>(`${cluster.rest(1)}/api/v1/${path}`);
    const { applied_index, lag, served_by, leader_id, ...rest } = told;
    stored.push(rest);
  }
  return stored;
}

function skipWithout(commit: string): string | false {
  return hasCommit(commit) ? false : `this checkout has no history: git fetch --unshallow brings ${commit}`;
}

/** This version's nodes are only stopped in order, so they need no process unless they get options. */
function run(options: NodeProcessOptions): Promise<NodeRun> {
  return isDeepStrictEqual(options.command, nodeCommand()) ? InProcessNode.start(options) : NodeProcess.start(options);
}

const CRASHING = "65fb1376";

t.test(
  `upgrading recovers a cluster that fails to start on release ${CRASHING}, without losing any numbers`,
  { skip: skipWithout(CRASHING) },
  async (t) => {
    let command = commandOfVersion(CRASHING);
    const ended: number[] = [];
    const onUnexpectedExit = ({ id }: { readonly id: number }) => ended.push(id);
    const { cluster } = await realClusterIn(t, { command: () => command, run, onUnexpectedExit });
    const draw = (document_ref: string, document_date: string, key?: string) =>
      post(cluster, "next", { prefix: "A", document_ref, document_date }, key);
    const year = new Date().getUTCFullYear();
    const [december, january] = [`${year - 1}-12-31`, `${year}-01-01`];
    await post(cluster, "config/A", { format_template: "{PREFIX}{YYYY}-{SEQ}", reset_rule: "yearly" });
    await draw("w", december);
    await draw("x", december);
    await draw("y", january);
    await draw("x", january, "k");
    for (const number of [`A${year - 1}-2`, `A${year}-1`])
      await post(cluster, "void", { prefix: "A", full_number: number, reason: "test" });
    const fatal = draw("x", january, "k").catch(() => undefined);
    await until(() => ended.length >= 2);
    t.pass("the request crashes a majority of the old nodes");

    for (const id of cluster.ids) if (cluster.pid(id) !== undefined) await cluster.kill(id);
    await Promise.all([cluster.stop(), fatal]);
    command = nodeCommand();
    await cluster.start();
    await until(async () => (await levelAt(cluster, 1)) === NEWEST_LEVEL);
    t.match(await draw("w", december), { full_number: `A${year - 1}-1` });
    t.match(await draw("x", january, "k"), { full_number: `A${year}-2` });
    const server = ["--server", cluster.rest(1), "--api-key", ADMIN_KEY];
    t.match(await folio(["validate", "A", ...server]), { code: 0 });
    const trail = await folio(["audit", "--kind", "commandFailed", ...server]);
    const entry = /\b\d+-0\b/.exec(trail.stdout)?.[0];
    t.ok(entry, "the audit trail names the entry", trail);
    t.match((await folio(["doctor", ...server])).stdout, `entry ${entry} (draw A)`);
  },
);

for (const { commit, level } of RELEASED_LEVELS.filter(({ level }) => level < NEWEST_LEVEL)) {
  const skip = skipWithout(commit);
  t.test(
    `a cluster running ${commit} is upgraded node by node under load, and keeps all its data`,
    { skip },
    async (t: Test) => {
      let command = commandOfVersion(commit);
      const { cluster, dataDir } = await realClusterIn(t, { command: () => command, run });
      await use(cluster);
      const before = await storedIn(cluster);
      const backup = await folio([
        "backup",
        join(dataDir, "folio.backup"),
        "--server",
        cluster.rest(1),
        "--api-key",
        ADMIN_KEY,
      ]);
      t.equal(backup.code, 0, "the current CLI can back up the old cluster", backup);
      const load = startClientLoad(
        "SG",
        cluster.ids.map((id) => cluster.grpc(id)),
        1,
      );
      t.teardown(() => load.stop());
      await until(() => load.drawn > 30);
      const restart = async (id: number, next: readonly string[]) => {
        command = next;
        await cluster.kill(id, "SIGTERM");
        await cluster.restart(id);
        const { drawn } = load;
        await until(() => load.drawn > drawn + 30);
      };
      if (level === NEWEST_LEVEL - 1) {
        const hold = join(dataDir, "hold.env");
        await writeFile(hold, "HOLD_LEVEL=true\n");
        for (const id of cluster.ids) await restart(id, [...nodeCommand(), "--env", hold]);
        t.equal(await levelAt(cluster, 1), level, "HOLD_LEVEL keeps the level after every node is upgraded");
        await restart(1, commandOfVersion(commit));
        t.equal(await levelAt(cluster, 2), level, "the previous version starts on data that the new one wrote");
      }
      for (const id of cluster.ids) {
        await restart(id, nodeCommand());
        if (id < 3) t.equal(await levelAt(cluster, id), level, `node ${id} stays at the older nodes' level`);
      }
      await until(async () => (await levelAt(cluster, 1)) === NEWEST_LEVEL);
      const { drawn } = load;
      await until(() => load.drawn > drawn + 30);
      await load.stop();
      t.same(errorsOf(load.attempts), [], "no client saw an error");
      for (const id of cluster.ids) {
        t.notMatch(await readFile(cluster.logPath(id), "utf8"), /ALARM|no majority has/, `node ${id} raised no alarm`);
      }
      t.same(faultsOf(load.attempts, 1), []);
      t.has(await storedIn(cluster), before);
      await cluster.stop();
      await cluster.start();
      t.has(await storedIn(cluster), before, "the data survives a restart of all nodes");
    },
  );
}
