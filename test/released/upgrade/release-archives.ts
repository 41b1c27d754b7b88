import { cp, rename } from "node:fs/promises";
import type { Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { commandOfVersion, RELEASES } from "../../cluster/harness/earlier-version.js";
import { endPause } from "../../cluster/harness/pause.js";
import { ADMIN_KEY, getJson, HOST, statusOf, TestCluster } from "../../cluster/harness/real-cluster.js";
import { restoreFirstNode } from "../../cluster/harness/restore.js";
import { until } from "../../cluster/harness/wait.js";
import type { Choice } from "../../released/choice.js";
import { archiveWorld, drawAndStop } from "../../server/recovery/archive/archived-node.js";
import { openClient } from "../../support/client.js";
import { skipWithout } from "./release-cluster.js";

/** The feature level of the first release with an archive. */
const ARCHIVE_LEVEL = 9;
/** The feature level of the first release whose restores record where the old history ended. */
const ENDS_LEVEL = 10;

/** A single node with an archive, which any version can run or restore. */
async function archivedNode(t: Test) {
  const world = await archiveWorld(t);
  const [archive, dataDir] = [world.archive, world.path("cluster")];
  const ports = await freePorts(1, HOST);
  const env = { BACKUP_TO: archive, AUTO_CREATE: "true", ADMIN_API_KEYS: ADMIN_KEY };
  const documents = new Map<string, number>();
  return {
    world,
    /** Starts the node, checks every document so far, numbers three more and waits until they are archived. */
    async run(t: Test, command: readonly string[], level: number): Promise<void> {
      const cluster = new TestCluster({ nodes: 1, dataDir, ports, env, command, readyMs: 60_000 });
      t.teardown(() => cluster.stop());
      await cluster.start();
      const client = openClient(t, { addresses: [cluster.grpc(1)] });
      const draw = async (documentRef: string) => (await client.next("BILL", { documentRef })).counter;
      const view = () => getJson<Cluster>(`${cluster.rest(1)}/api/v1/cluster`);
      await until(async () => (await view()).level === level);
      if ((await view()).draws_paused) await endPause(cluster.rest(1));
      for (const [ref, counter] of documents) t.equal(await draw(ref), counter, `${ref} keeps its number`);
      for (let count = 0; count < 3; count++) {
        const [ref, highest] = [`bill-${documents.size}`, Math.max(0, ...documents.values())];
        documents.set(ref, await draw(ref));
        t.ok(Number(documents.get(ref)) > highest, `${ref} gets a new number`);
      }
      const { applied_index: index } = await statusOf(cluster, 1, "BILL");
      await until(async () => ((await view()).archive?.last_index ?? 0) >= index);
      t.equal((await view()).archive?.problem, "");
    },
    restore: (command: readonly string[]) => restoreFirstNode(command, archive, { dataDir, ports }),
  };
}

/** Adds the tests of each chosen release's archive. */
export function testArchives(t: Test, choose: Choice): void {
  for (const { commit, level } of choose(RELEASES.filter(({ level }) => level >= ARCHIVE_LEVEL))) {
    const skip = skipWithout(commit);

    t.test(`an archive that ${commit} wrote can be restored and continued`, { skip }, async (t) => {
      const node = await archivedNode(t);
      await t.test("the release writes it", (t) => node.run(t, commandOfVersion(commit), level));
      await node.restore(nodeCommand());
      await t.test("this version has restored it", (t) => node.run(t, nodeCommand(), NEWEST_LEVEL));
    });

    t.test(`a cluster that ${commit} restored is upgraded, and its archive stays restorable`, { skip }, async (t) => {
      const node = await archivedNode(t);
      const release = commandOfVersion(commit);
      await t.test("the release writes the archive", (t) => node.run(t, release, level));
      await node.restore(release);
      await t.test("the release has restored it", (t) => node.run(t, release, level));
      await t.test("this version continues it", (t) => node.run(t, nodeCommand(), NEWEST_LEVEL));
      await node.restore(nodeCommand());
      await t.test("this version has restored what both wrote", (t) => node.run(t, nodeCommand(), NEWEST_LEVEL));
    });
  }

  for (const { commit, level } of choose(RELEASES.filter(({ level }) => level >= ENDS_LEVEL))) {
    t.test(
      `after an upgrade, a cluster that ${commit} restored detects that the old one kept running`,
      { skip: skipWithout(commit) },
      async (t) => {
        const { world, run, restore } = await archivedNode(t);
        const release = commandOfVersion(commit);
        await t.test("the release writes the archive", (t) => run(t, release, level));
        // Copy the old cluster's archive and data, so that it can draw again later, unseen by the restored cluster.
        const aside = { BACKUP_TO: world.path("aside") };
        await cp(world.archive, aside.BACKUP_TO, { recursive: true });
        await cp(world.path("cluster/node-1"), world.path("old"), { recursive: true });
        await restore(release);
        await t.test("the release has restored it", (t) => run(t, release, level));
        await t.test("this version continues it", (t) => run(t, nodeCommand(), NEWEST_LEVEL));

        // The node can only detect this if the upgrade kept the restore's record of where the old history ended.
        await drawAndStop(world, "old", 1, aside);
        await cp(aside.BACKUP_TO, world.archive, { recursive: true });
        await rename(world.path("cluster/node-1"), world.path("restored"));
        const restored = await world.start("restored");
        await restored.waitsWith(/goes further than the restore/);
        await t.rejects(restored.draw("BILL"), { code: "NOT_EXECUTED" });
      },
    );
  }
}
