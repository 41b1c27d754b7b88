import { pino } from "pino";
import t, { type Test } from "tap";
import { NO_REASON } from "../../../src/raft/causes.js";
import { OwnMembership, type OwnMembershipOptions } from "../../../src/raft/host/own-membership.js";
import { nonMemberView } from "../../../src/raft/replica/health/report.js";
import type { Description } from "../../../src/raft/transport/transport.js";
import { loadConfig } from "../../../src/server/config/config.js";
import { until } from "../../cluster/harness/wait.js";

const ID = 10_000;
const ENV = { NODE_ID: "auto", JOIN: "leader:7070", HOST: "10.0.0.4", DATA_DIR: "unused" };
const EMPTY: Description = { nodeId: ID, storeId: "store", clusterId: "", empty: true, version: "test", level: 1 };
const VIEW = nonMemberView({
  nodeId: ID,
  appliedIndex: 0,
  restAddress: "",
  grpcAddress: "",
  reason: NO_REASON,
  level: 1,
  timeAheadMs: 0,
  warning: "",
  blockage: NO_REASON,
  refusal: NO_REASON,
  remedy: NO_REASON,
});

interface Situation {
  /** The node hasn't caught up with the leader yet, so its list of members may be out of date. */
  isStarting: boolean;
  /** The node's kind in its own list of members; undefined if the list doesn't have it. */
  kind: "voter" | "learner" | undefined;
}

/**
 * Runs a node with an automatic id that hears from no leader. Its learner expiry is so short that the node must assume
 * it was removed by its first periodic check. `additions` counts its requests to be added again.
 */
function startNode(t: Test, situation: Situation, options: { voter: boolean; hasJustJoined: boolean }) {
  const node = { additions: 0, checks: 0 };
  const config = loadConfig({ ...ENV, VOTER: String(options.voter) });
  const view = () => ({
    ...VIEW,
    members: situation.kind === undefined ? [] : [{ id: ID, kind: situation.kind }],
    // The node reads this once per periodic check, so it counts the checks.
    get healthy() {
      node.checks++;
      return false;
    },
  });
  const membership = new OwnMembership({
    config: { ...config, nodeId: ID, learnerExpiryMs: 100 },
    replica: {
      view: view as unknown as OwnMembershipOptions["replica"]["view"],
      describe: () => EMPTY,
      core: undefined,
      get isStarting() {
        return situation.isStarting;
      },
    },
    calls: { describe: async () => ({ ...EMPTY, nodeId: 1, clusterId: "cluster", empty: false }) },
    joining: {
      ask: async (_address, { kind }) => {
        if (kind === "add") node.additions++;
        return { outcome: kind === "add" ? "done" : "refused", reason: "", leaderAddress: "", nodeId: ID };
      },
      addresses: config.join,
      address: "10.0.0.4:7070",
      dataDir: "",
      randomId: () => "",
      notice: () => undefined,
    },
    logger: pino({ enabled: false }),
    hasJustJoined: options.hasJustJoined,
  });
  membership.start();
  t.teardown(() => membership.stop());
  return node;
}

t.test("a node with an automatic id that loses contact with the leader", async (t) => {
  // Run all nine subtests at once, because each waits for real timers.
  t.jobs = 9;
  t.test("keeps asking to be added while it is catching up again after being removed for silence", async (t) => {
    const situation: Situation = { isStarting: false, kind: "learner" };
    const node = startNode(t, situation, { voter: false, hasJustJoined: true });
    Object.assign(situation, { isStarting: true, kind: undefined });
    await t.resolves(until(() => node.additions > 1));
  });

  for (const voter of [false, true]) {
    t.test(`with VOTER=${voter}, asks to be added again if it never caught up after its admission`, async (t) => {
      const node = startNode(t, { isStarting: true, kind: undefined }, { voter, hasJustJoined: true });
      await t.resolves(until(() => node.additions > 0));
    });

    t.test(`with VOTER=${voter}, keeps asking after a restart as a learner`, async (t) => {
      const node = startNode(t, { isStarting: true, kind: "learner" }, { voter, hasJustJoined: false });
      await t.resolves(until(() => node.additions > 1));
    });

    for (const kind of [undefined, "voter"] as const) {
      t.test(`with VOTER=${voter}, doesn't ask once it has seen its ${kind ? "promotion" : "removal"}`, async (t) => {
        const node = startNode(t, { isStarting: false, kind }, { voter, hasJustJoined: true });
        await until(() => node.checks >= 3);
        t.equal(node.additions, 0);
      });
    }
  }
});
