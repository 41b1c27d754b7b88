import t from "tap";
import { DAY_MS } from "../../../src/lib/time.js";
import { RowsDigest } from "../../../src/raft/replica/health/rows-digest.js";
import type { StateStore } from "../../../src/raft/storage/state-store.js";
import { draw, reasonOf } from "./harness/dropped-end.js";
import { Load } from "./harness/load.js";
import { readyCluster, type VirtualNode } from "./harness/virtual-cluster.js";

// Once a day, all nodes hash their rows and compare the digests. Here one node ("wrong") has a corrupt row, and the
// third crashes before it has a digest. That leaves a tie of one against one, which only the third node can break.

type Three = [VirtualNode, VirtualNode, VirtualNode];

for (const leads of ["right", "wrong", "third"] as const) {
  for (const isBackEarly of [false, true]) {
    const when = isBackEarly ? "before" : "after";
    t.test(
      `a voter that missed the digest breaks the tie if it restarts ${when} the tie arises (leader: ${leads})`,
      async (t) => {
        const cluster = await readyCluster(3);
        const states = new Map<VirtualNode, StateStore>();
        cluster.beforeStart = (node, _, state) => void states.set(node, state);
        for (const node of cluster.nodes) await node.restart();
        cluster.untilReady();
        const place = ["right", "wrong", "third"].indexOf(leads);
        const [right, wrong, third] = cluster.followers.toSpliced(place, 0, cluster.leader) as Three;
        new Load(cluster).run(cluster.nodes, 20);
        cluster.time.advance(1000);
        wrong.machine?.spoil(3);
        draw(cluster, "saves the damage");
        for (const { time } of cluster.nodes) time.wallOffsetMs += DAY_MS;
        cluster.time.advance(5000);

        // Delay the digests, as a large state would, so that the third node can crash before it finishes.
        const held = new Map<VirtualNode, (() => void)[]>();
        for (const [node, state] of states) holdViews(node, state, held);
        draw(cluster, "the next day");
        cluster.time.until(() => [...held.values()].every((reads) => reads.length > 0));
        await third.crash();
        if (isBackEarly) {
          await third.start();
          cluster.untilReady();
        }
        const reads = [right, wrong].flatMap((node) => held.get(node) ?? []);
        held.clear();
        for (const read of reads) read();
        if (!isBackEarly) {
          cluster.time.advance(30_000);
          for (const node of [right, wrong]) t.match(reasonOf(node), /no majority has decided/);
          await third.start();
        }
        cluster.time.advance(15_000);
        t.match(reasonOf(wrong), /\(rows\) differs from the majority's/);
        t.same([right, third].map(reasonOf), ["", ""]);

        const digests = t.capture(RowsDigest.prototype, "take", RowsDigest.prototype.take);
        await third.restart();
        cluster.time.advance(30_000);
        t.equal(digests.calls.length, 0, "once the tie is broken, a restart starts no digest");
      },
    );
  }
}

/** Blocks the node's scans of its state. While `held` has the node, each read is queued there instead of running. */
function holdViews(node: VirtualNode, state: StateStore, held: Map<VirtualNode, (() => void)[]>): void {
  const openView = state.openView.bind(state);
  held.set(node, []);
  state.openView = (range) => {
    const view = openView(range);
    return {
      next: (...call) => held.get(node)?.push(() => view.next(...call)) ?? view.next(...call),
      close: () => view.close(),
    };
  };
}
