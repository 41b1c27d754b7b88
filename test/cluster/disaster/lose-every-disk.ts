import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Test } from "tap";
import { FolioClient } from "../../../src/client/folio-client.js";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { openClient } from "../../support/client.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { THINK_MS } from "../harness/load.js";
import { endPause } from "../harness/pause.js";
import { ADMIN_KEY, agreedLeader, getJson, HOST, realClusterIn, TestCluster } from "../harness/real-cluster.js";
import { until } from "../harness/wait.js";

const LOST_MS_MAX = 2000;
const CALLERS = 8;
/** Each caller's pause between draws under full load. */
const BUSY_THINK_MS = 5;

interface Store {
  readonly env: Readonly<Record<string, string>> & { readonly BACKUP_TO: string };
  /** @returns the function that ends the outage */
  fail(): Promise<() => unknown>;
}

/** Draws for new documents until it is stopped, and notes when each got its number. */
function startLoad(cluster: LocalCluster) {
  const client = new FolioClient({ addresses: cluster.ids.map((id) => cluster.grpc(id)) });
  const documents: { readonly ref: string; readonly number: string; readonly at: number }[] = [];
  let isStopped = false;
  let thinkMs = BUSY_THINK_MS;
  const callers = Array.from({ length: CALLERS }, async (_, caller) => {
    for (let count = 0; !isStopped; count++) {
      const ref = `document-${caller}-${count}`;
      const drawn = await client.next("INV", { documentRef: ref }).catch(() => undefined);
      if (drawn !== undefined) documents.push({ ref, number: drawn.fullNumber, at: performance.now() });
      await pause(thinkMs);
    }
  });
  return {
    documents,
    more: (count: number) => {
      const enough = documents.length + count;
      return until(() => documents.length >= enough);
    },
    /**
     * Slows the load down until `wait` resolves. More draws wouldn't shorten the wait, and would take CPU time from the
     * nodes.
     */
    slowlyDuring: async (wait: Promise<void>) => {
      thinkMs = THINK_MS;
      await wait;
      thinkMs = BUSY_THINK_MS;
    },
    stop: async () => {
      isStopped = true;
      client.close();
      await Promise.all(callers);
    },
  };
}

/** Kills leaders and interrupts the archive under load, then deletes all nodes' data and restores the cluster. */
export async function loseEveryDisk(t: Test, store: Store): Promise<void> {
  // Keep the log so short that it can't hold all the entries that are written during the archive's outage.
  const env = { ...store.env, LOG_ENTRIES_MAX: "200" };
  const { cluster, dataDir, ports } = await realClusterIn(t, { env, nodesMax: 3 });
  const lagSeconds = async () =>
    (await getJson<Cluster>(`${cluster.rest(await agreedLeader(cluster))}/api/v1/cluster`)).archive?.lag_seconds;
  const killLeader = async () => {
    const leader = await agreedLeader(cluster);
    await cluster.kill(leader);
    await load.more(200);
    await load.slowlyDuring(cluster.restart(leader));
  };
  const load = startLoad(cluster);
  t.teardown(() => load.stop());
  await load.more(500);
  await killLeader();

  const recover = await store.fail();
  await killLeader();
  await load.more(3000);
  await load.slowlyDuring(until(async () => ((await lagSeconds()) ?? 0) > 3));
  t.pass("draws continue during the outage, and the archive's lag is reported");
  await recover();
  await until(async () => ((await lagSeconds()) ?? 9) < 1);
  await killLeader();
  await load.more(1500);

  const lostAt = performance.now();
  await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
  await load.stop();
  await cluster.stop();
  await rm(dataDir, { recursive: true });

  const place = ["--data-dir", join(dataDir, "node-1"), "--node-id", "1", "--address", `${HOST}:${ports(1).peer}`];
  const restore = await folio(["restore", env.BACKUP_TO, ...place, "--safety-distance", "auto"], store.env);
  t.equal(restore.code, 0, restore.stderr);
  const restored = new TestCluster({
    nodes: 1,
    dataDir,
    ports,
    env: { ...env, ADMIN_API_KEYS: ADMIN_KEY },
    readyMs: 60_000,
  });
  t.teardown(() => restored.stop());
  await restored.start();
  await restored.addNode();
  await endPause(restored.rest(1));
  const client = openClient(t, { addresses: [restored.grpc(2)] });
  const issued = new Set(load.documents.map(({ number }) => number));
  t.equal(issued.size, load.documents.length);
  const forgotten: number[] = [];
  const repeated: string[] = [];
  const ask = async ({ ref, number, at }: (typeof load.documents)[number]) => {
    const { fullNumber } = await client.next("INV", { documentRef: ref });
    if (fullNumber === number) return;
    forgotten.push(lostAt - at);
    if (issued.has(fullNumber)) repeated.push(fullNumber);
  };
  const asked = [...load.documents, { ref: "new", number: "", at: lostAt }];
  for (let at = 0; at < asked.length; at += 100) await Promise.all(asked.slice(at, at + 100).map(ask));
  const lostMs = Math.max(...forgotten);
  t.comment(`${issued.size} documents; ${forgotten.length - 1} of the last ${lostMs.toFixed(0)} ms were lost`);
  t.ok(lostMs <= LOST_MS_MAX, "the restore loses at most the last two seconds of draws");
  t.same(repeated, [], "the restored cluster repeats no number");

  const { cluster_id: id } = JSON.parse(restore.stdout);
  const shown = async () =>
    JSON.parse((await folio(["restore", env.BACKUP_TO, "--dry-run"], store.env)).stdout || "{}");
  await until(async () => (await shown()).cluster_id === id);
  t.pass("the restored cluster writes to the archive");
}
