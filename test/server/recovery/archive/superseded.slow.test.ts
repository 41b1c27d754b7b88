import t from "tap";
import { planRetirement, retire } from "../../../../src/server/recovery/archive/histories.js";
import {
  markContinued,
  markResumed,
  nameSegment,
  readCatalog,
} from "../../../../src/server/recovery/archive/layout.js";
import { ARCHIVE_LIMITS } from "../../../../src/server/recovery/archive/limits.js";
import { memoryTarget } from "../../../simulation/engine/memory-target.js";
import { ArchivedCluster, mount } from "./archived-cluster.js";
import { elect, issuesNothing, servesEverything } from "./rolled-back.js";

// Three real replicas, whose archive shows that a cluster was restored from theirs and has resumed draws.

const SUCCESSOR = "2".repeat(32);
const LOOK_MS = ARCHIVE_LIMITS.lookIntervalMs + 2000;

async function running() {
  const share = mount();
  const cluster = new ArchivedCluster([share, share, share]);
  cluster.upkeepMs = ARCHIVE_LIMITS.upkeepIntervalMs;
  await cluster.start();
  await cluster.ready();
  await cluster.work(1000);
  await cluster.pass(20_000);
  const target = memoryTarget(share.objects, async (call) => call());
  const id = cluster.leader.replica?.clusterId ?? "";
  const resumeSuccessor = async () => {
    const block = { index: 1000, time: 0, journalHash: "a".repeat(32), entryHash: "b".repeat(16) };
    await markContinued(target, SUCCESSOR, id);
    await target.write(nameSegment(SUCCESSOR, { first: 1000, base: 999, block }).key, []);
    await markResumed(target, SUCCESSOR);
  };
  const keep = async () => retire(target, planRetirement(await readCatalog(target), id));
  return { cluster, share, resumeSuccessor, keep };
}

t.test("all nodes stop for a successor, also after elections and restarts, until it is given up", async (t) => {
  const { cluster, share, resumeSuccessor, keep } = await running();
  await resumeSuccessor();
  await cluster.pass(LOOK_MS);
  for (const node of cluster.nodes) t.match(node.replica?.view().reason, /was replaced, and has stopped issuing/);
  await issuesNothing(t, cluster, "under the first leader");
  await elect(cluster, cluster.followers[0] ?? cluster.leader);
  await issuesNothing(t, cluster, "under the next one");
  for (const node of cluster.nodes) await cluster.restart(node, share);
  await issuesNothing(t, cluster, "after a restart");
  await keep();
  await servesEverything(t, cluster);
});

t.test("a leader that sees a successor stops the nodes that can't see it, and keeps leading", async (t) => {
  const { cluster, share, resumeSuccessor, keep } = await running();
  const { leader, followers } = cluster;
  // One follower has no BACKUP_TO, and the other an outdated copy of the archive.
  const mounts = [undefined, mount(new Map(share.objects), "/copy")];
  for (const [place, node] of followers.entries()) {
    await cluster.restart(node, mounts[place]);
    await cluster.ready();
  }
  await resumeSuccessor();
  await cluster.pass(LOOK_MS);
  await issuesNothing(t, cluster, "through the leader");
  t.equal(cluster.leader.id, leader.id);
  await keep();
  await servesEverything(t, cluster);
});
