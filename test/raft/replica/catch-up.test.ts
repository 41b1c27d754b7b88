import t from "tap";
import { aFollower, fetched, LARGE_LINES, SLOW, setApart } from "./harness/lagging-node.js";
import { Load } from "./harness/load.js";
import { readyCluster } from "./harness/virtual-cluster.js";

t.test("after a snapshot, a node lags and isn't ready until it has the entries written during the copy", async (t) => {
  const cluster = await readyCluster(3, SLOW);
  const away = aFollower(cluster);
  const others = cluster.nodes.filter((node) => node !== away);
  const load = new Load(cluster, LARGE_LINES);
  // The node is cut off instead of stopped, so it keeps its session.
  setApart(cluster, away, true);
  load.run(others, 300);
  setApart(cluster, away, false);
  let committedDuringCopy = 0;
  const states = new Set<string>();
  // `until` checks after every event, so it sees each state that a caller could.
  const observe = () => {
    const { replica } = away;
    if (replica === undefined || fetched(away) === 0) return false;
    const { ready, causes, appliedIndex } = replica.view();
    if (appliedIndex < committedDuringCopy) states.add(`behind: lag ${replica.lag}, ready ${ready}`);
    if (ready) states.add(`ready: lag ${replica.lag}`);
    if (causes.includes("catchingUp")) states.add(`catchingUp: lag ${replica.lag}`);
    return ready;
  };
  cluster.time.until(() => away.replica?.view().causes.includes("needsSnapshot") === true);
  load.run(others, 40);
  committedDuringCopy = cluster.leader.replica?.appliedIndex ?? 0;
  t.equal(fetched(away), 0, "the copy is still in progress");
  cluster.time.until(observe);
  t.same([...states].sort(), ["behind: lag snapshot, ready false", "catchingUp: lag snapshot", "ready: lag none"]);
});
