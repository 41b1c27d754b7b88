import t from "tap";
import type { VirtualNode } from "../../../raft/replica/harness/virtual-cluster.js";
import { healthy } from "./rolled-back.js";

t.test("a survivor that kept running reads the archive again before it gives advice", async (t) => {
  // One of three nodes is cut off while the others draw and archive more entries. Then those two crash. The survivor
  // should advise a restore, because the archive has entries that its own log lacks.
  const { cluster } = await healthy();
  const [survivor] = cluster.followers as [VirtualNode];
  const others = cluster.nodes.filter((node) => node !== survivor);
  cluster.network.filter = (from, to, messages) => (from === survivor.id || to === survivor.id ? [] : messages);
  await cluster.work(300, others);
  await cluster.pass(600);
  for (const node of others) await node.crash();
  const { clusterId = "", core } = survivor.replica ?? {};
  const lost = {
    clusterId,
    missing: others.map(({ id }) => id),
    emptied: [],
    canReturn: true,
    survivor: survivor.id,
    lastIndex: core?.lastIndex ?? 0,
  };
  const advice = () => cluster.archivers.get(survivor.id)?.lostMajorityAdvice(lost).text;
  t.equal(advice(), "", "what it read before may be out of date");
  await cluster.until(() => advice() !== "", 1000);
  t.match(advice(), /folio restore .* a restore saves \d+ entries/);
});
