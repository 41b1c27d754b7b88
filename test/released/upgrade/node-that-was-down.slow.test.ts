import { readFile } from "node:fs/promises";
import t from "tap";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { RELEASES } from "../../cluster/harness/earlier-version.js";
import { until } from "../../cluster/harness/wait.js";
import { clusterOfRelease, skipWithout } from "./release-cluster.js";
import { post, send } from "./requests.js";

// Most old commands do the same under today's rules, so most upgrades would pass without the frozen ones. This one
// doesn't: today's rules reject a new prefix that differs from another only in letter case.

const { commit = "" } = RELEASES[0] ?? {};

t.test(
  "a node that was down applies the entries it missed by their own level's rules",
  { skip: skipWithout(commit) },
  async (t) => {
    const { cluster, restartAll } = await clusterOfRelease(t, commit);
    await cluster.kill(3, "SIGTERM");
    await until(async () => (await send(cluster.rest(1), "next", { prefix: "INV" }, "first")).ok);
    t.match(await post(cluster, "next", { prefix: "inv" }), { full_number: "inv000001" });

    await restartAll(nodeCommand());
    const response = await send(cluster.rest(3), "next", { prefix: "inv" });
    t.match(await response.json(), { full_number: "inv000002" });
    for (const id of cluster.ids) {
      t.notMatch(await readFile(cluster.logPath(id), "utf8"), /ALARM|no majority has/, `node ${id} raised no alarm`);
    }
  },
);
