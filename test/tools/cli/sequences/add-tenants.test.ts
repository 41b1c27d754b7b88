import t from "tap";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { folio } from "../harness/command-line.js";
import { gateway } from "../harness/gateway.js";

t.test("tenants add never leaves it to the node whether deleted sequences restart", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const sent: unknown[] = [];
  const FOLIO_SERVER = await gateway(t, ({ method, url = "" }, body, forward) => {
    if (method === "POST" && url.includes("/tenants/")) sent.push(JSON.parse(body).restart_deleted);
    return forward(cluster.rest(1));
  });
  for (const line of ["config set SALE --per-tenant", "tenants add acme", "tenants add globex --restart-deleted"]) {
    t.has(await folio(line, { FOLIO_SERVER, FOLIO_API_KEY: ADMIN_KEY }), { code: 0 }, line);
  }
  t.strictSame(sent, [false, true]);
});
