import t from "tap";
import type { Entry } from "../../../src/raft/core/types.js";
import { draw } from "../../sequence/world.js";
import { LogWriter, nodeFromSnapshot, SequenceNode } from "./sequence-node.js";
import { entry, group, levelRaise, registrationOf, TallyNode } from "./tally-node.js";

const MEMBER = { id: 1, kind: "voter", storeId: "store-1", address: "node-1:7070" } as const;
const hex = (node: TallyNode) =>
  `${node.replicated.digest.index} ${Buffer.from(node.replicated.digest.hash).toString("hex")}`;

function history(): Entry[] {
  return [
    { index: 1, term: 1, body: { kind: "configuration", configuration: { clusterId: "c", members: [MEMBER] } } },
    entry(2, 100, registrationOf(1, "this life")),
    entry(3, 200, group(2, 1, [[1, "one"]])),
    { index: 4, term: 1, body: { kind: "noop" } },
    entry(5, 300, group(2, 1, [[2, "two"]])),
  ];
}

/** The digest after every entry. */
function digests(entries: readonly Entry[]): string[] {
  const node = new TallyNode();
  return entries.map((each) => {
    node.apply(each);
    return hex(node);
  });
}

t.test(
  "nodes that applied the same entries have the same digest at every index, and the digest changes with each entry",
  async (t) => {
    const one = digests(history());
    t.same(digests(history()), one);
    t.equal(new Set(one).size, 5);
    const node = new TallyNode();
    t.equal(node.replicated.digest.index, 0);
    t.equal(node.replicated.digest.hash.length, 16);
  },
);

t.test("a digest is the same after a restart, and on a node that installed a snapshot", async (t) => {
  const straight = digests(history());
  for (let flushAt = 1; flushAt <= 5; flushAt++) {
    const first = new TallyNode();
    for (const each of history().slice(0, flushAt)) first.apply(each);
    first.flush();
    const newcomer = new TallyNode();
    newcomer.install(first);
    const restarted = first.reopened();
    for (const node of [restarted, newcomer]) {
      t.equal(hex(node), straight[flushAt - 1]);
      for (const each of history().slice(flushAt)) node.apply(each);
      t.equal(hex(node), straight[4]);
    }
  }
});

t.test("a single difference between two nodes' states changes every later digest", async (t) => {
  const straight = digests(history());
  const elsewhere = { ...MEMBER, address: "elsewhere:1" };
  // Each case replaces the entry at this index with one that differs in a single detail.
  const others: readonly (readonly [number, Entry])[] = [
    [1, { index: 1, term: 1, body: { kind: "configuration", configuration: { clusterId: "d", members: [MEMBER] } } }],
    [
      1,
      { index: 1, term: 1, body: { kind: "configuration", configuration: { clusterId: "c", members: [elsewhere] } } },
    ],
    [3, entry(3, 200, group(2, 1, [[1, "another"]]))],
    [3, entry(3, 201, group(2, 1, [[1, "one"]]))],
    [3, entry(3, 200, group(2, 1, [[2, "one"]]))],
  ];
  for (const [at, other] of others) {
    const entries = history();
    entries[at - 1] = other;
    const diverged = digests(entries);
    t.same(diverged.slice(0, at - 1), straight.slice(0, at - 1));
    for (let index = at; index <= 5; index++) t.not(diverged[index - 1], straight[index - 1], `entry ${index}`);
  }
});

t.test("a different result for the same command changes the digest", async (t) => {
  const diverged = new TallyNode();
  for (const each of history().slice(0, 2)) diverged.apply(each);
  // Simulates undetected damage that changes a count.
  diverged.state.put("m7/count", new TextEncoder().encode("41"));
  diverged.tally.reload();
  diverged.apply(history()[2] as Entry);
  t.not(hex(diverged), digests(history())[2]);
});

t.test(
  "at feature level 9 and above, the digest covers the formatted number, even though no record stores it",
  async (t) => {
    for (const level of [8, 9]) {
      const [right, wrong] = [new SequenceNode(), new SequenceNode()];
      const { renderers } = wrong.machine.history;
      const renderer = renderers.renderer.bind(renderers);
      renderers.renderer =
        (...place) =>
        (counter) =>
          `${renderer(...place)(counter)}?`;
      const log = new LogWriter();
      const entries = [
        log.register(1),
        log.raise(levelRaise(level)),
        log.one(1, 1, draw("A")),
        log.append({ kind: "noop" }),
      ];
      for (const each of entries) for (const node of [right, wrong]) node.apply(each);
      t.equal(
        Buffer.compare(right.replicated.digest.hash, wrong.replicated.digest.hash) === 0,
        level === 8,
        `level ${level}`,
      );
      right.flush();
      t.same(nodeFromSnapshot(right).replicated.digest, right.replicated.digest, "a snapshot preserves the digest");
    }
  },
);
