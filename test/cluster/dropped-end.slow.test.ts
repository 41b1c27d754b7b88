import { cpSync, existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { FLAG_FILE } from "../../src/raft/storage/leveldb/flag.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { withFurtherCases } from "../support/further-cases.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { type Damage, damageLog } from "./harness/corrupt-log.js";
import { next } from "./harness/folio-cluster.js";
import { endPause } from "./harness/pause.js";
import { agreedLeader, realClusterIn } from "./harness/real-cluster.js";
import { fetch, until } from "./harness/wait.js";

/** Enough draws to fill more than the last 4 KiB of the log, which is the part that the tests damage. */
const DRAWS = 40;

const numberOf = (counter: number) => `SG${String(counter).padStart(6, "0")}`;
const folderOf = (dataDir: string, id: number) => join(dataDir, `node-${id}`);
/** Whether the node has the marker file which says that it dropped the end of its log, and may lack entries. */
const isFlagged = (dataDir: string, id: number) => existsSync(join(folderOf(dataDir, id), "log", FLAG_FILE));

async function readiness(cluster: LocalCluster, id: number): Promise<string> {
  return fetch(`${cluster.rest(id)}/ready`).then(
    (response) => response.text(),
    () => "",
  );
}

/**
 * Draws numbers while the `lagging` node is down, kills all nodes, and damages the end of the `damaged` node's log.
 * Only `holder` then has every draw. The damaged node's state is also rolled back to before the draws, as if it hadn't
 * been flushed yet. A state that is ahead of the log would tell the node that committed entries are missing.
 */
async function drawAndDamage(t: Test, damage: Damage, options: Parameters<typeof realClusterIn>[1] = {}) {
  const { cluster, dataDir } = await realClusterIn(t, options);
  const [damaged = 0, holder, lagging] = cluster.ids;
  const state = join(folderOf(dataDir, damaged), "state");
  const earlier = join(dataDir, "earlier-state");
  await cluster.kill(damaged, "SIGTERM");
  cpSync(state, earlier, { recursive: true });
  await cluster.restart(damaged);
  if (lagging !== undefined) await cluster.kill(lagging, "SIGTERM");
  for (let draw = 0; draw < DRAWS; draw++) await next(cluster.rest(damaged), "SG");
  await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
  rmSync(state, { recursive: true });
  cpSync(earlier, state, { recursive: true });
  damageLog(folderOf(dataDir, damaged), damage);
  return { cluster, dataDir, damaged, holder: holder ?? 0, lagging: lagging ?? 0 };
}

/** Starts the damaged and the lagging node, and returns once both have tried to be elected. */
async function startWithoutHolder({ cluster, damaged, holder, lagging }: Awaited<ReturnType<typeof drawAndDamage>>) {
  const started = Promise.allSettled([cluster.restart(damaged), cluster.restart(lagging)]);
  await until(async () => (await readiness(cluster, damaged)).includes(`doesn't vote without node ${holder},`));
  await until(async () => (await readiness(cluster, lagging)).includes("No leader is known"));
  const draw = await folio(["next", "SG", "--server", cluster.rest(lagging), "--deadline", "2000"]);
  return { started, draw, reason: await readiness(cluster, damaged) };
}

// A flipped bit counts as damage. Zeros and a truncated end both count as an incomplete write.
for (const damage of withFurtherCases<Damage>(["flipEnd", "zeroEnd"], ["cutEnd"])) {
  t.test(
    `no number repeats when a node whose log end is damaged starts with only a lagging node: ${damage}`,
    async (t) => {
      const nodes = await drawAndDamage(t, damage);
      const { cluster, dataDir, damaged, holder } = nodes;
      const { started, draw, reason } = await startWithoutHolder(nodes);
      t.match(draw, { code: 6, stdout: "" }, draw.stderr);
      t.match(
        reason,
        damage === "flipEnd" ? /a damaged record.*folio recover/ : /an incomplete write.*majority for 60 s/,
      );
      await cluster.restart(holder);
      await started;
      t.equal(await agreedLeader(cluster), holder);
      t.equal(await next(cluster.rest(damaged), "SG"), numberOf(DRAWS + 1));
      await until(() => !isFlagged(dataDir, damaged));
      t.notMatch(await readiness(cluster, damaged), "warning");
    },
  );
}

t.test("if the missing voter is lost, doctor prints a recovery command that repeats no number", async (t) => {
  const nodes = await drawAndDamage(t, "flipEnd");
  const { cluster, dataDir, damaged, holder } = nodes;
  const { started } = await startWithoutHolder(nodes);
  const doctor = await folio(["doctor", "--server", cluster.rest(damaged), "-o", "json"]);
  t.equal(doctor.code, 1);
  t.match(doctor.stdout, "a majority of nodes is up, but there is no leader");
  const [, command = "", id = ""] = /`folio (recover [^`]+)` on node (\d)/.exec(doctor.stdout) ?? [];
  t.equal(Number(id), damaged, "it has all but the last draw");
  await cluster.stop();
  await started;
  rmSync(folderOf(dataDir, holder), { recursive: true });
  const place = ["--data-dir", folderOf(dataDir, damaged), "--node-id", id, "--yes"];
  const recovered = await folio([...command.replace("COUNT", "100").split(" "), ...place]);
  t.equal(recovered.code, 0, recovered.stderr);
  await cluster.restart(damaged);
  await endPause(cluster.rest(damaged));
  t.equal(await next(cluster.rest(damaged), "SG"), numberOf(DRAWS + 100));
  t.notMatch(await readiness(cluster, damaged), "warning");
});

t.test("a cluster's only member continues after an incomplete write, and doctor shows its warning", async (t) => {
  const { cluster, damaged } = await drawAndDamage(t, "cutEnd", { nodes: 1 });
  await cluster.restart(damaged);
  const doctor = await folio(["doctor", "--server", cluster.rest(damaged), "-o", "json"]);
  t.match(doctor.stdout, /dropped an incomplete write from the end of its log, and has no other voter/);
});
