import t, { type Test } from "tap";
import { VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

// A successor that takes the leader's term and wins nobody's vote leaves the cluster to the same leader again.

/**
 * Of the two followers the first hears no answer to its requests for votes, and the other one is never asked to stand by its own
 * clock: whoever led is elected again, until it hands over to the other one.
 */
async function handsOverInTheEnd(t: Test, ails: (leader: VirtualNode) => void): Promise<void> {
  const cluster = await new VirtualCluster(3).start();
  cluster.untilReady();
  const { leader, followers } = cluster;
  const [voteless, well] = followers;
  cluster.filter = (from, to, messages) =>
    messages.filter(
      (message) =>
        !(to === voteless?.id && message.type === "voteReply") &&
        !(from === well?.id && message.type === "voteRequest" && message.preVote),
    );
  ails(leader);
  const load = () => leader.propose("keeps the disk busy");
  for (let passed = 0; passed < 30_000 && well?.replica?.isLeader !== true; passed += 100) {
    load();
    cluster.time.advance(100);
  }
  t.equal(well?.replica?.isLeader, true, "the one that can win leads");
  const successors = leader.transitions.flatMap((one) => (one.kind === "transferEnded" ? [one.target] : []));
  t.same(successors, [voteless?.id, well?.id], "each was asked once");
}

// Found by the simulator (seed 1708).
t.test("a leader whose clock strays does not hand over for ever to one that nobody elects", (t) =>
  handsOverInTheEnd(t, (leader) => {
    leader.time.wallOffsetMs = 5000;
  }),
);

t.test("nor does a leader whose disk is slow", (t) =>
  handsOverInTheEnd(t, (leader) => {
    leader.syncMs = 3000;
  }),
);
