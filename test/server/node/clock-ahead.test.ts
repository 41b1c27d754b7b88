import { join } from "node:path";
import t from "tap";
import { serves, until } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { draw, soloNode } from "../../tools/cli/harness/single-node.js";

const YEAR_MS = 365 * 86_400_000;

t.test("after the clocks have run fast, the cluster warns until the cluster clock is set back", async (t) => {
  const now = Date.now;
  t.teardown(() => {
    Date.now = now;
  });
  const { node, restPort } = await soloNode(join(temporaryFolder(t), "node-1"));
  t.teardown(() => node.stop(0));
  const answer = async (path: string) => (await fetch(`http://127.0.0.1:${restPort}${path}`)).text();
  await until(() => serves(`http://127.0.0.1:${restPort}`));
  t.same(JSON.parse(await answer("/ready")), { status: "ready", ready: true, reason: "" });

  Date.now = () => now() + YEAR_MS;
  await draw(node, "SG", 1);
  Date.now = now;

  t.match(JSON.parse(await answer("/ready")), {
    ready: true,
    warning: /^The cluster's clock is 365 days ahead of this node's, .* `folio clock set-back`\.$/,
  });
  t.match(await answer("/metrics"), /^cluster_time_ahead_seconds 3153\d{4}/m);

  const provenance = { principal: "test", clientId: "", generatedBy: "", correlationId: "", requestId: "" };
  await node.backend.propose({ kind: "setClockBack", provenance, reason: "test" });
  await until(async () => !(await answer("/ready")).includes("warning"));
});
