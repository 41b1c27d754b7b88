import { mkdirSync } from "node:fs";
import t from "tap";
import type { Member } from "../../../../src/raft/core/types.js";
import { writeClaim } from "../../../../src/raft/data-dir/identity.js";
import { type LostMember, requireLost } from "../../../../src/raft/host/lost-member.js";
import { type Description, PeerCallFailure, type PeerCalls } from "../../../../src/raft/transport/transport.js";
import { rejoinSteps, roomWarning } from "../../../../src/server/recovery/repair.js";
import { folio } from "../harness/command-line.js";

// `folio repair --rejoin` sets a node's damaged data aside, and prints how to join the cluster again. Here, node 4 is
// the damaged one.

const HEALTHY_PEER = "10.0.0.1:7070";
const voter: Member = { id: 1, kind: "voter", storeId: "s1", address: HEALTHY_PEER };
const lost: Member = { id: 4, kind: "voter", storeId: "s4", address: "10.0.0.4:7070" };

/** Fakes a cluster in which only the node at HEALTHY_PEER responds. It reports these members. */
function callsTo(members: readonly Member[]): PeerCalls {
  const answer: Description = {
    nodeId: 1,
    storeId: "s1",
    clusterId: "c",
    empty: false,
    version: "1",
    level: 1,
    configuration: { clusterId: "c", members },
  };
  return {
    describe: async (address) => {
      if (address !== HEALTHY_PEER) throw new PeerCallFailure("unreachable", `${address} cannot be reached`);
      return answer;
    },
    changeMembers: () => Promise.reject(new Error("nobody is to be asked")),
  };
}

async function stepsOf(place: LostMember, members: readonly Member[]): Promise<string> {
  return rejoinSteps(place, await requireLost(place, callsTo(members)));
}

t.test(
  "repair prints instructions for rejoining as a voter, either automatically with JOIN or manually with `members add`",
  async (t) => {
    const place = { nodeId: 4, dataDir: t.testdir(), join: [HEALTHY_PEER] };
    const steps = await stepsOf(place, [voter, lost]);
    t.match(
      steps,
      /as before, but JOIN instead of PEERS\); it becomes a voter automatically:\n {2}NODE_ID=4 JOIN=10\.0\.0\.1:7070 DATA_DIR=/,
    );
    t.match(
      steps,
      /PEERS has to stay .*start it unchanged.*:\n {2}FOLIO_API_KEY=KEY folio members add 4 10\.0\.0\.4:7070 --voter/s,
    );
    t.notMatch(steps, "VOTER=false");
  },
);

t.test("a repaired learner remains a learner", async (t) => {
  const place = { nodeId: 4, dataDir: t.testdir(), join: [HEALTHY_PEER] };
  const learner = { ...lost, kind: "learner" } as const;
  const steps = await stepsOf(place, [voter, learner]);
  t.match(
    steps,
    /keys, TLS settings and LEAVE as before\); it stays a learner:\n {2}NODE_ID=4 JOIN=10\.0\.0\.1:7070 VOTER=false DATA_DIR=/,
  );
  t.notMatch(steps, "members add");
  // A data directory has a claim file if the cluster assigned the node's id (NODE_ID=auto).
  await writeClaim(place.dataDir, { storeId: "4".repeat(32), nodeId: 4, stage: "opened" });
  const assigned = await stepsOf(place, [voter, learner]);
  t.match(
    assigned,
    /it stays a learner, under an id that the cluster assigns:\n {2}NODE_ID=auto JOIN=.* VOTER=false DATA_DIR=/,
  );
});

t.test("repair reports the node's role as unknown if the node was already removed from the cluster", async (t) => {
  const place = { nodeId: 4, dataDir: t.testdir(), join: [HEALTHY_PEER] };
  mkdirSync(`${place.dataDir}/set-aside-earlier`);
  const steps = await stepsOf(place, [voter]);
  t.match(steps, "it becomes a voter automatically (if it was a learner, set VOTER=false):\n  NODE_ID=4 JOIN=");
  t.match(steps, "folio members add 4 HOST:PEER_PORT --voter");
});

t.test("if no node responds, repair changes nothing and suggests recover or restore", async (t) => {
  const place = ["--data-dir", t.testdir(), "--node-id", "4", "--join", "127.0.0.1:1"];
  const { code, stderr } = await folio(["repair", "--rejoin", ...place]);
  t.equal(code, 6);
  t.match(
    stderr,
    /nothing was changed: no cluster member could be reached .*majority.*folio recover --new-cluster.*folio restore/,
  );
});

t.test("repair doesn't warn about old data that leaves room for the new copy", async (t) => {
  t.equal(await roomWarning(t.testdir({ state: { "000005.ldb": "a small table" } })), undefined);
});
