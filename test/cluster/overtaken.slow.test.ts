import { cp, mkdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../support/client.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { agreedLeader, realClusterIn, untilArchived } from "./harness/real-cluster.js";
import { fetch, until } from "./harness/wait.js";

t.test(
  "three rolled-back nodes issue no number once their archive is mounted, also after the leader is killed",
  async (t) => {
    const root = temporaryFolder(t);
    // `disks` keeps an early copy of the nodes' data, to roll back to. The archive is "unmounted" by moving it to
    // `share`, which leaves the nodes an empty folder.
    const [archive, share, disks] = [join(root, "archive"), join(root, "share"), join(root, "disks")];
    await mkdir(archive);
    const env = { BACKUP_TO: archive };
    const { cluster, dataDir } = await realClusterIn(t, { env });
    const draw = async (id: number) => {
      const request = { method: "POST", headers: { "content-type": "application/json" }, body: '{"prefix":"INV"}' };
      const response = await fetch(`${cluster.rest(id)}/api/v1/next`, request);
      return { status: response.status, counter: ((await response.json()) as { counter?: number }).counter };
    };
    const isReady = async (id: number) => (await fetch(`${cluster.rest(id)}/ready`)).ok;
    const stopAll = () => Promise.all(cluster.ids.map((id) => cluster.kill(id, "SIGTERM")));
    const startAll = () => Promise.all(cluster.ids.map((id) => cluster.restart(id)));

    for (let count = 0; count < 5; count++) await draw(1);
    await stopAll();
    await cp(dataDir, disks, { recursive: true });
    await startAll();
    for (let count = 6; count < 155; count++) await draw(1);
    t.equal((await draw(1)).counter, 155);
    await untilArchived(
      cluster.ids.map((id) => cluster.rest(id)),
      "INV",
    );
    await stopAll();

    await rm(dataDir, { recursive: true });
    await rename(disks, dataDir);
    await rename(archive, share);
    await mkdir(archive);
    await startAll();
    const leader = await agreedLeader(cluster);
    const others = cluster.ids.filter((id) => id !== leader);
    t.equal((await draw(leader)).counter, 6, "nothing shows the rollback while the share is unmounted");
    await until(async () =>
      /"lag_seconds":0[,}]/.test(await (await fetch(`${cluster.rest(leader)}/api/v1/cluster`)).text()),
    );
    await rename(archive, join(root, "mount-point"));
    await rename(share, archive);
    // The leader notices the share when it next writes to it.
    await draw(leader);
    await until(async () => !(await isReady(leader)));

    const refused = (ids: readonly number[]) => ids.map(() => ({ status: 503, counter: undefined }));
    t.same(await Promise.all(cluster.ids.map(draw)), refused(cluster.ids));
    await cluster.kill(leader);
    const client = openClient(t, { addresses: cluster.ids.map((id) => cluster.grpc(id)) });
    // The client keeps trying all nodes during the election, and past the new leader's first reading of the archive.
    await t.rejects(client.next("INV", { deadlineMs: 5000 }), { code: "NOT_EXECUTED" });
    await agreedLeader(cluster, others);
    t.same(await Promise.all(others.map(draw)), refused(others));

    env.BACKUP_TO = join(root, "new");
    await mkdir(env.BACKUP_TO);
    await Promise.all(others.map((id) => cluster.kill(id, "SIGTERM")));
    await startAll();
    t.equal((await draw(leader)).status, 200, "a restart with a new BACKUP_TO ends the stop");
  },
);
