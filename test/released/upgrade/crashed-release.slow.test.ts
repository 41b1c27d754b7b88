import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { commandOfVersion } from "../../cluster/harness/earlier-version.js";
import { realClusterIn } from "../../cluster/harness/real-cluster.js";
import { until } from "../../cluster/harness/wait.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { run, skipWithout } from "./release-cluster.js";
import { asAdministrator, levelAt, post } from "./requests.js";

/**
 * The commit of a release with a bug in apply: the retry `fatal` below crashes each node that applies it, and does so
 * again after every restart.
 */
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
    const server = asAdministrator(cluster);
    t.match(await folio(["validate", "A", ...server]), { code: 0 });
    const trail = await folio(["audit", "--kind", "commandFailed", ...server]);
    const entry = /\b\d+-0\b/.exec(trail.stdout)?.[0];
    t.ok(entry, "the audit trail names the entry", trail);
    t.match((await folio(["doctor", ...server])).stdout, `entry ${entry} (draw A)`);
  },
);
