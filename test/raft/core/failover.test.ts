import t from "tap";
import { led } from "./harness/cluster.js";

/** The leader was killed, and its callers' retries kept both followers busy past their deadlines. */
function killedUnderLoad() {
  const cluster = led();
  const followers = [cluster.node(2), cluster.node(3)];
  cluster.crash(cluster.node(1), "durable");
  for (const { core } of followers) core.peerUnreachable(1, cluster.now);
  cluster.now += 60;
  return { cluster, followers };
}

t.test("when two followers start a PreVote simultaneously, one is elected without another timeout", (t) => {
  const { cluster, followers } = killedUnderLoad();
  for (const follower of followers) cluster.tick(follower);
  cluster.settle([2, 3]);
  t.match(cluster.leader?.core, { id: 2, term: 2 });
  t.end();
});

t.test("a follower yields at most once to a candidate that cannot win the election", (t) => {
  const { cluster, followers } = killedUnderLoad();
  for (const role of ["follower", "preCandidate"]) {
    for (const follower of followers) cluster.timeOut(follower);
    for (const request of cluster.take(2, 3)) cluster.deliver(request);
    t.equal(cluster.node(3).core.roleName, role);
  }
  t.end();
});

t.test("once the connection to the leader has broken, an event loop stall doesn't postpone the election", (t) => {
  const { cluster } = killedUnderLoad();
  cluster.node(3).core.resume(cluster.now);
  cluster.tick(cluster.node(3));
  cluster.settle([2, 3]);
  t.equal(cluster.leader?.id, 3);
  t.end();
});
