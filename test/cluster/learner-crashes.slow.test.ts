import { existsSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { readClaim, writeClaim } from "../../src/raft/data-dir/identity.js";
import { idOf, learnersOf, nextAt, scale } from "./harness/learners.js";
import { exitOf, until } from "./harness/wait.js";

// A node with NODE_ID=auto keeps a "claim" file in its data folder, with the id that the cluster assigned (from 10 000)
// and how far joining or leaving has got. The test rewrites that file to imitate a crash at each stage.

t.test(
  "a learner that crashes while leaving or before receiving its id restarts as a new member and leaves no stale entry",
  async (t) => {
    const { cluster, start, restart, spawn } = await scale(t);
    const learner = await start(1);
    t.equal(await idOf(learner), 10_000);
    learner.process.signal("SIGKILL");
    await exitOf(learner.process);
    const claim = await readClaim(learner.dataDir);
    if (claim === undefined) throw new Error("the claim didn't survive the crash");
    t.match(claim, { nodeId: 10_000, stage: "opened" });
    await writeClaim(learner.dataDir, { ...claim, stage: "leaving" });
    await restart(learner);
    const id = await idOf(learner);
    t.ok(id > 10_000);
    await until(async () => (await learnersOf(cluster)).join() === String(id));

    learner.process.signal("SIGTERM");
    await exitOf(learner.process);
    t.notOk(existsSync(join(learner.dataDir, "claim")));
    await writeClaim(learner.dataDir, {
      storeId: "0123456789abcdef0123456789abcdef",
      nodeId: undefined,
      stage: "claimed",
    });
    await restart(learner);
    t.match(await readClaim(learner.dataDir), {
      storeId: "0123456789abcdef0123456789abcdef",
      nodeId: await idOf(learner),
    });
    t.equal(await nextAt(learner), 1);

    learner.process.signal("SIGTERM");
    await exitOf(learner.process);
    const early = await spawn(learner);
    await until(() => early.lastLines().some((line) => line.includes("has assigned the id")));
    early.signal("SIGTERM");
    t.match(await exitOf(early), { code: 0, signal: null });
    t.same(await learnersOf(cluster), [], "a learner that is stopped just after getting its id leaves the cluster");
  },
);
