import { setTimeout as delay } from "node:timers/promises";
import type { Test } from "tap";
import { SILENT_MS } from "../../src/client/balancer.js";
import type { Backend } from "../../src/server/api/backend.js";
import { Problem } from "../../src/server/api/schema/problem.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";
import type { Driver, Fields } from "./language.js";

const NUMBER = { prefix: "SG", full_number: "SG000001" };

/** Three nodes, and a client that has found the leader by drawing. */
async function startNodes(t: Test, driver: Driver) {
  const shared = await domainBackend(t);
  const nodes = { asked: [] as string[], leaderError: undefined as Problem | undefined };
  const backends = ["leader", "follower", "follower"].map(
    (role): Backend => ({
      ...shared,
      isLeader: role === "leader",
      propose: (command) => {
        nodes.asked.push(role);
        return role === "leader" && nodes.leaderError ? Promise.reject(nodes.leaderError) : shared.propose(command);
      },
    }),
  );
  const servers = await Promise.all(backends.map((backend) => startTestServer(t, { backend })));
  await driver.run("client", { addresses: servers.map(({ address }) => address) });
  t.teardown(() => driver.run("close", {}));
  for (const _ of servers) await driver.run("next", { prefix: "SG" });
  nodes.asked = [];
  return nodes;
}

/** Checks which node gets confirms, releases, voids and reservations. */
export async function testSettling(t: Test, driver: Driver): Promise<void> {
  await t.test("confirms, releases, voids and reservations go to the leader until it has been quiet", async (t) => {
    const nodes = await startNodes(t, driver);
    const calls: Record<string, Fields> = {
      confirm: NUMBER,
      confirm_batch: { numbers: [NUMBER] },
      release: { prefix: "SG", counter: 2, reason: "unused" },
      void: { prefix: "SG", counter: 3, reason: "spoilt" },
      release_batch: { numbers: [{ prefix: "SG", full_number: "SG000002" }], reason: "unused" },
      void_batch: { numbers: [{ prefix: "SG", full_number: "SG000003" }], reason: "spoilt" },
      number_documents: { prefix: "SG", documents: [{ document_ref: "a" }] },
      reserve: { prefix: "SG", ttl_seconds: 60 },
    };
    for (const [call, fields] of Object.entries(calls)) {
      for (let count = 0; count < 2; count++) await driver.run(call, fields);
      t.same(nodes.asked.splice(0), ["leader", "leader"], call);
    }
    // Of two calls that go round-robin, at least one reaches a follower.
    for (let count = 0; count < 2 && !nodes.asked.includes("follower"); count++) {
      await delay(SILENT_MS + 10);
      await driver.run("confirm", NUMBER);
    }
    t.ok(nodes.asked.includes("follower"));
  });

  await t.test("a leader that rejects the caller's key doesn't hold its confirms", async (t) => {
    const nodes = await startNodes(t, driver);
    nodes.leaderError = new Problem("UNAUTHENTICATED", "not at this node");
    for (let count = 0; count < 4; count++) await driver.run("confirm", NUMBER);
    t.same(nodes.asked.slice(1).sort(), ["follower", "follower", "leader"]);
  });

  await t.test("a confirm that the leader didn't execute is retried at another node", async (t) => {
    const nodes = await startNodes(t, driver);
    nodes.leaderError = new Problem("NOT_EXECUTED", "stopping");
    t.match(await driver.run("confirm", NUMBER), { answer: { state: "confirmed" } });
    t.same(nodes.asked, ["leader", "follower"]);
  });
}
