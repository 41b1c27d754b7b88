import { join } from "node:path";
import t from "tap";
import { localPorts } from "../../../src/tools/cli/launcher/ports.js";
import { folioCluster, freeOffset, host } from "../../cluster/harness/folio-cluster.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { callerOf, makesPrintedCalls } from "./printed-calls.js";

// test/deploy/containers/page.ts makes the same calls under Compose.

t.test("the calls that the older services' documents print work on the cluster of npm start", async (t) => {
  const offset = await freeOffset();
  const dataDir = join(temporaryFolder(t), "cluster");
  const run = folioCluster(t, "--data-dir", dataDir, "--port-offset", String(offset));
  t.teardown(async () => {
    run.child.kill("SIGTERM");
    await run.exited;
  });
  await run.shows("Folio is up");
  const { rest, grpc } = localPorts(1, offset);
  const target = { origin: `http://${host}:${rest}`, grpc: `${host}:${grpc}`, key: "admin-demo" };
  const call = callerOf(target);
  await makesPrintedCalls(t, target);

  for (const demo of ["basic", "concurrent?threads=4&requestsPerThread=25", "gaps", "load-test?totalRequests=100"]) {
    t.has(await call(`demo/${demo}`, {}), { success: true }, demo);
  }
  const { data: user } = await call("users", { email: "ada@example.com", name: "Ada", age: 36 });
  const { data: order } = await call("orders", { user_id: user.id, product_id: "P-1", quantity: 1, total_price: 9.5 });
  t.has(order, { status: "pending" }, "the order service takes an order");
  await t.rejects(call("next/INVOCE"), /answered 404/, "the cluster creates no other sequence");
});
