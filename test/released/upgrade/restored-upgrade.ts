import type { Test } from "tap";
import { isLiveLevel } from "../../../src/raft/state-machine/feature-levels.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { commandOfVersion, RELEASES } from "../../cluster/harness/earlier-version.js";
import { liftPause } from "../../cluster/harness/pause.js";
import { getJson, untilArchived } from "../../cluster/harness/real-cluster.js";
import { restoreFirstNode, SAFETY_DISTANCE } from "../../cluster/harness/restore.js";
import type { Choice } from "../../released/choice.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { clusterOfRelease, type ReleaseCluster, skipWithout } from "./release-cluster.js";
import { asAdministrator, post, viewOf } from "./requests.js";
import { upgradeUnderLoad } from "./rolling-upgrade.js";
import { createBills, readBills, retryBills } from "./stored/bills.js";
import { storedAt } from "./stored/levels.js";
import { SKIPPING } from "./stored/skipping.js";
import type { Stored } from "./stored/stored.js";
import { TENANTS } from "./stored/tenants.js";

/** Waits until the archive has every draw so far. @returns each node's problem with the archive */
async function archiveProblems(cluster: LocalCluster): Promise<unknown[]> {
  await untilArchived(
    cluster.ids.map((id) => cluster.rest(id)),
    "BILL",
  );
  return Promise.all(cluster.ids.map(async (id) => (await viewOf(cluster, id)).archive?.problem));
}

async function skipsOf(cluster: LocalCluster): Promise<object> {
  return {
    skipping: (await viewOf(cluster, 1)).skipping,
    ...(await getJson<object>(`${cluster.rest(1)}/api/v1/gaps/BILL?state=skipped`)),
  };
}

async function endSkipping(t: Test, cluster: LocalCluster): Promise<void> {
  const ended = await folio(["end-skipping", "--yes", "--reason", "all is back", ...asAdministrator(cluster)]);
  t.match(ended, { code: 0, stdout: /"was_skipping": true/ }, "this version ends the release's skipping");
  t.has(await post(cluster, "next", { prefix: "NEWER" }), { counter: 1 }, "new sequences no longer skip");
}

/**
 * Restarts all nodes with this version, and checks that they keep the bills and `stored`.
 * @param isPaused whether the release pauses its draws, so that it can't retry those of the bills
 */
async function upgradeTogether(t: Test, running: ReleaseCluster, stored: readonly Stored[], isPaused: boolean) {
  const { cluster, restartAll } = running;
  const bills = isPaused ? undefined : await readBills(cluster);
  await restartAll(nodeCommand());
  if (bills !== undefined) t.has(await readBills(cluster), bills);
  for (const each of stored) {
    await each.check(t, cluster, SAFETY_DISTANCE);
    await each.use(t, cluster, SAFETY_DISTANCE);
  }
}

/** Adds a test for each chosen release. */
export function testRestoredUpgrades(t: Test, choose: Choice): void {
  for (const release of choose(RELEASES.filter(({ level }) => level >= TENANTS.level))) {
    const { commit, level } = release;
    t.test(
      `a cluster that ${commit} restored is upgraded, and keeps its skips and its archive`,
      { skip: skipWithout(commit) },
      async (t) => {
        const archive = temporaryFolder(t);
        const running = await clusterOfRelease(t, commit, { nodes: 1, nodesMax: 3, env: { BACKUP_TO: archive } });
        const { cluster } = running;
        t.teardown(() => cluster.stop());
        // Older releases don't record that a restored cluster is still skipping. `stored` lists the kinds of state that
        // this release can hold, each with functions that create it and check it after the upgrade.
        const notesSkipping = level >= SKIPPING.level;
        const stored = notesSkipping ? [SKIPPING, ...storedAt(release)] : storedAt(release);
        await createBills(cluster);
        const numbers = await retryBills(cluster);
        for (const each of stored) await each.create(cluster);
        t.same(await archiveProblems(cluster), [""]);
        await cluster.stop();
        await restoreFirstNode(commandOfVersion(commit), archive, running);
        await cluster.start();
        // Only older releases draw while they are skipping, so only they can be upgraded under load.
        const isPaused = (await viewOf(cluster, 1)).draws_paused === true;
        if (notesSkipping) await SKIPPING.changeAfterRestore(cluster, isPaused);
        while (cluster.ids.length < 3) await cluster.addNode();
        const before = await skipsOf(cluster);
        // `createBills` drew 1 to 8, reset the counter to 100 and drew 101. The restore then skipped from 102 on.
        const gaps = [{ first_counter: 9 }, { first_counter: 102, count: SAFETY_DISTANCE }];
        t.has(before, { skipping: { distance: SAFETY_DISTANCE }, gaps }, "the reset and the restore skipped counters");

        // Only draws show that this version reads the release's pending skips correctly.
        const restorePause = liftPause();
        t.teardown(restorePause);
        if (isLiveLevel(level) && !isPaused) await upgradeUnderLoad(t, running, release, stored, SAFETY_DISTANCE);
        else await upgradeTogether(t, running, stored, isPaused);
        t.same(await retryBills(cluster), numbers, "the bills keep their numbers");
        t.has(await skipsOf(cluster), before);
        t.has(await post(cluster, "next", { prefix: "BILL" }), { counter: 102 + SAFETY_DISTANCE });
        t.has(
          await post(cluster, "next", { prefix: "NEW" }),
          { counter: 1 + SAFETY_DISTANCE },
          "new sequences still skip",
        );
        restorePause();
        await t.rejects(post(cluster, "next", { prefix: "BILL" }), /503.*Draws are paused/, "an old skipping pauses");
        await endSkipping(t, cluster);
        if (notesSkipping) await SKIPPING.checkEnded(t, cluster);
        t.same(await archiveProblems(cluster), ["", "", ""], "the upgraded nodes continue the archive");
      },
    );
  }
}
