import t from "tap";
import { startClientLoad } from "./harness/client-load.js";
import { faultsOf, startLoad } from "./harness/load.js";
import { agreedLeader, realCluster, statusOf } from "./harness/real-cluster.js";
import { errorsOf, until } from "./harness/wait.js";

t.test("killing the leader of three processes under REST and gRPC load repeats and loses no number", async (t) => {
  const cluster = await realCluster(t);
  const leader = await agreedLeader(cluster);
  const followers = cluster.ids.filter((id) => id !== leader);
  // The REST callers never retry, so they use the followers. The gRPC clients also call the leader, and fail over.
  const rest = startLoad(cluster, { prefix: "SG", clients: 6, nodes: followers, draws: 1_000_000 });
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const grpc = startClientLoad("SG", addresses);
  const bothKeepDrawing = () => {
    const [overRest, overGrpc] = [rest.drawn, grpc.drawn];
    return until(() => rest.drawn > overRest + 50 && grpc.drawn > overGrpc + 50);
  };
  try {
    await bothKeepDrawing();
    await cluster.kill(leader, "SIGKILL");
    await bothKeepDrawing();
    await cluster.restart(leader);
    await bothKeepDrawing();
  } finally {
    rest.stop();
    await Promise.all([rest.ended, grpc.stop()]);
  }

  const attempts = [...rest.attempts, ...grpc.attempts];
  t.same(errorsOf(attempts), [], "no caller saw an error");
  t.same(faultsOf(attempts, 1), [], "the numbers have no duplicate and no gap");
  for (const id of cluster.ids) {
    const { current_counter } = await statusOf(cluster, id, "SG");
    t.equal(current_counter, attempts.length, `node ${id} counts exactly the numbers that callers received`);
  }
});
