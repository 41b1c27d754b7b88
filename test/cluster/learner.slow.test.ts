import { readdirSync } from "node:fs";
import t from "tap";
import { idOf, learnersOf, nextAt, removed, scale } from "./harness/learners.js";
import { getJson } from "./harness/real-cluster.js";
import { exitOf } from "./harness/wait.js";

t.test("learners with assigned ids serve clients, keep their ids on restart, and leave on SIGTERM", async (t) => {
  // `scale` starts three voters. `start` adds a learner with NODE_ID=auto, and the cluster assigns ids from 10 000.
  const { cluster, start, restart } = await scale(t);
  const [one, two] = await Promise.all([start(1), start(2)]);
  const ids = await Promise.all([idOf(one), idOf(two)]);
  t.same([...ids].sort(), [10_000, 10_001], "learners that join at the same time get different ids");
  t.same(await learnersOf(cluster), [10_000, 10_001]);
  t.equal(await nextAt(one), 1);
  t.equal(await nextAt(two), 2);
  const local = await getJson<{ readonly current_counter: number; readonly served_by: number }>(
    `${one.origin}/api/v1/status/SG`,
  );
  t.match(local, { current_counter: 2, served_by: ids[0] }, "the learner serves reads itself");

  one.process.signal("SIGKILL");
  await exitOf(one.process);
  await restart(one);
  t.equal(await idOf(one), ids[0], "the learner keeps its id after a crash");
  t.same(await learnersOf(cluster), [10_000, 10_001]);
  t.equal(await nextAt(one), 3);

  two.process.signal("SIGTERM");
  t.match(await exitOf(two.process), { code: 0 });
  t.same(await learnersOf(cluster), [ids[0]], "the stopped learner has left the cluster");
  t.same(readdirSync(two.dataDir), [], "the stopped learner has emptied its data directory");
  await restart(two);
  t.equal(await idOf(two), 10_002, "a learner that has left gets a new id when it restarts");
  t.equal(await nextAt(two), 4);

  await removed(cluster, ids[0]);
  t.same(await learnersOf(cluster), [10_002]);
  one.process.signal("SIGTERM");
  t.match(await exitOf(one.process), { code: 0 });
  t.same(readdirSync(one.dataDir), [], "a learner that an operator removed also empties its directory");
  t.same(await learnersOf(cluster), [10_002], "no other learner is removed");
});
