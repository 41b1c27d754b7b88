import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import { isLiveLevel, NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { publicSettingName, SETTING_NAMES } from "../../../src/sequence/definition/definition.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { startClientLoad } from "../../cluster/harness/client-load.js";
import { commandOfVersion, RELEASES } from "../../cluster/harness/earlier-version.js";
import { faultsOf } from "../../cluster/harness/load.js";
import { getJson } from "../../cluster/harness/real-cluster.js";
import { errorsOf, until } from "../../cluster/harness/wait.js";
import type { Choice } from "../../released/choice.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { clusterOfRelease, type ReleaseCluster, skipWithout } from "./release-cluster.js";
import { asAdministrator, LOAD_PREFIX, levelAt, post } from "./requests.js";
import { createBills, readBills } from "./stored/bills.js";
import { storedAt } from "./stored/levels.js";
import type { Stored } from "./stored/stored.js";

type Release = (typeof RELEASES)[number];
type Restart = ReleaseCluster["restart"];

/** The releases whose clusters can be upgraded node by node. */
const LIVE_RELEASES = RELEASES.filter(({ level }) => isLiveLevel(level));

/**
 * Reads a definition from the upgraded node 1 and posts it back unchanged. That must work although the definition
 * includes settings that the older members don't know.
 */
async function sendDefinitionBack(t: Test, cluster: LocalCluster): Promise<void> {
  const read = await getJson<Record<string, unknown>>(`${cluster.rest(1)}/api/v1/sequences/${LOAD_PREFIX}`);
  const settings = Object.fromEntries(SETTING_NAMES.map(publicSettingName).map((name) => [name, read[name]]));
  t.has(
    await post(cluster, `sequences/${LOAD_PREFIX}`, settings),
    settings,
    "a definition can be sent back during the upgrade",
  );
}

/** Upgrades every node, then downgrades them all. Only a release with a lower level needs HOLD_LEVEL for that. */
async function upgradeAndGoBack(t: Test, cluster: LocalCluster, { commit, level }: Release, restart: Restart) {
  for (const id of cluster.ids) await restart(id, nodeCommand(), { HOLD_LEVEL: String(level < NEWEST_LEVEL) });
  for (const id of cluster.ids) {
    await restart(id, commandOfVersion(commit));
    t.equal(await levelAt(cluster, id), level, `node ${id} goes back after a complete upgrade`);
  }
}

/**
 * Upgrades three nodes one by one under load, restarts them all, and checks that they keep the bills and `stored`.
 * @param skipped how many counters a new sequence skips
 */
export async function upgradeUnderLoad(
  t: Test,
  { cluster, dataDir, restart: restartOnly }: ReleaseCluster,
  release: Release,
  stored: readonly Stored[],
  skipped = 0,
): Promise<void> {
  const bills = await readBills(cluster);
  const backup = await folio(["backup", join(dataDir, "folio.backup"), ...asAdministrator(cluster)]);
  t.equal(backup.code, 0, "the current CLI can back up the old cluster", backup);
  const load = startClientLoad(
    LOAD_PREFIX,
    cluster.ids.map((id) => cluster.grpc(id)),
    1,
  );
  t.teardown(() => load.stop());
  const keepsServing = async () => {
    const { drawn } = load;
    for (const each of stored) await each.check(t, cluster, skipped);
    await until(() => load.drawn > drawn + 30);
  };
  const restart: Restart = async (...parameters) => {
    await restartOnly(...parameters);
    await keepsServing();
  };
  await keepsServing();
  await upgradeAndGoBack(t, cluster, release, restart);
  for (const id of cluster.ids) {
    await restart(id, nodeCommand());
    if (id < 3) t.equal(await levelAt(cluster, id), release.level, `node ${id} stays at the older nodes' level`);
    if (id === 1) await sendDefinitionBack(t, cluster);
  }
  await until(async () => (await levelAt(cluster, 1)) === NEWEST_LEVEL);
  await keepsServing();
  await load.stop();
  t.same(errorsOf(load.attempts), [], "no client saw an error");
  for (const id of cluster.ids) {
    t.notMatch(await readFile(cluster.logPath(id), "utf8"), /ALARM|no majority has/, `node ${id} raised no alarm`);
  }
  t.same(faultsOf(load.attempts, skipped + 1), []);
  t.has(await readBills(cluster), bills);
  await cluster.stop();
  await cluster.start();
  t.has(await readBills(cluster), bills, "the data survives a restart of all nodes");
  for (const each of stored) {
    await each.check(t, cluster, skipped);
    await each.use(t, cluster, skipped);
  }
}

/** Adds a test for each chosen release. */
export function testUpgrades(t: Test, choose: Choice): void {
  for (const release of choose(LIVE_RELEASES)) {
    const { commit } = release;
    const title = `a cluster running ${commit} is upgraded node by node under load, and keeps all its data`;
    t.test(title, { skip: skipWithout(commit) }, async (t) => {
      const running = await clusterOfRelease(t, commit);
      const stored = storedAt(release);
      await createBills(running.cluster);
      for (const each of stored) await each.create(running.cluster);
      await upgradeUnderLoad(t, running, release, stored);
    });
  }
}
