import t from "tap";
import { localPorts, ServicePorts } from "../../../../src/tools/cli/launcher/ports.js";

const IDS = [1, 2, 3, 4, 5];

t.test("each local node gets its own port for every extra service port set in the environment", (t) => {
  const onePort = new ServicePorts({ USERS_PORT: "8091" }, 0);
  t.same(
    IDS.map((id) => onePort.variables(id)),
    IDS.map((id) => ({ USERS_PORT: String(8090 + id) })),
  );
  const names = ["USERS_PORT", "ORDERS_PORT", "AUDIT_LOGS_PORT", "INVENTORY_PORT", "INVENTORY_METRICS_PORT"];
  // Each row has node 1's ports, in the order of `names`. They are so close that simply adding the node's id would
  // clash.
  for (const first of [
    [8091, 8092],
    [8091, 8092, 8093, 8081, 9080],
    [8081, 8091, 8101, 8094, 8082],
  ]) {
    const env = Object.fromEntries(first.map((port, place) => [names[place], String(port)]));
    const ports = new ServicePorts(env, 1200);
    t.same(ports.variables(1), Object.fromEntries(first.map((port, place) => [names[place], String(port + 1200)])));
    const all = IDS.flatMap((id) => Object.values(ports.variables(id)));
    t.equal(new Set(all).size, all.length, first.join(" "));
  }
  t.end();
});

t.test(
  "the launcher reports service port conflicts, and leaves invalid port values for the node to reject",
  async (t) => {
    t.same(new ServicePorts({ USERS_PORT: "0", ORDERS_PORT: "x", AUDIT_LOGS_PORT: "" }, 100).variables(2), {
      USERS_PORT: "0",
      ORDERS_PORT: "x",
    });
    const ports = (id: number) => localPorts(id, 41_000);
    const taken = new ServicePorts({ USERS_PORT: "8081" }, 41_000);
    await t.rejects(taken.require([1, 2, 3], ports, "127.0.0.1"), { message: /port 49081 \(USERS_PORT of node 1\) / });
  },
);
