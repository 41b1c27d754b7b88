import t from "tap";
import { entry, group, registrationOf, TallyNode } from "./tally-node.js";

// `recall(session, request)` looks up a command: it has "acted" (executed), is "finished" (below the low-water mark),
// is still "open", or its session is "closed".

/** A node whose session 1 has executed requests 1 to 4, and has a low-water mark of 3. */
function nodeWithHistory(): TallyNode {
  const node = new TallyNode();
  node.apply(entry(1, 100, registrationOf(1, "this life")));
  node.apply(entry(2, 100, registrationOf(2, "another node's")));
  node.apply(
    entry(
      3,
      100,
      group(2, 1, [[1, "theirs"]]),
      group(1, 1, [
        [1, "one"],
        [2, "two"],
      ]),
    ),
  );
  node.apply(entry(4, 100, group(1, 1, [[3, "three"]])));
  node.apply(entry(5, 100, group(1, 3, [[4, "four"]])));
  return node;
}

t.test("looking up an executed command returns its original result", async (t) => {
  const node = nodeWithHistory();
  for (const [request, result] of node.completed.filter(([request]) => request >= 3)) {
    t.same(node.replicated.recall(1, request), { kind: "acted", result });
  }
  t.same(node.replicated.recall(2, 1), { kind: "acted", result: 1 });
});

t.test(
  "a result lookup reports whether a command was already acknowledged, is still pending or belongs to a closed session",
  async (t) => {
    const { replicated } = nodeWithHistory();
    t.same(replicated.recall(1, 2), { kind: "finished" });
    t.same(replicated.recall(1, 9), { kind: "open" });
    t.same(replicated.recall(99, 1), { kind: "closed" });
  },
);

t.test("looking up past results gives the same results after a restart or a reload", async (t) => {
  const node = nodeWithHistory();
  node.flush();
  const again = node.reopened();
  const recalled = () =>
    [
      [1, 1],
      [1, 3],
      [1, 4],
      [1, 5],
      [2, 1],
      [3, 1],
    ].map(([session = 0, request = 0]) => again.replicated.recall(session, request));
  const before = recalled();
  t.same(before, [
    { kind: "finished" },
    { kind: "acted", result: 4 },
    { kind: "acted", result: 5 },
    { kind: "open" },
    { kind: "acted", result: 1 },
    { kind: "closed" },
  ]);
  again.replicated.reload();
  t.same(recalled(), before);
});

t.test("a cached journal block isn't returned after a snapshot has replaced that block", async (t) => {
  const node = nodeWithHistory();
  node.flush();
  t.same(node.replicated.recall(1, 4), { kind: "acted", result: 5 });
  const other = new TallyNode();
  other.apply(entry(1, 100, registrationOf(1, "this life")));
  for (let index = 2; index < 5; index++) other.apply({ index, term: 1, body: { kind: "noop" } });
  other.apply(entry(5, 100, group(1, 1, [[4, "the only one"]])));
  other.flush();
  node.install(other);
  t.same(node.replicated.recall(1, 4), { kind: "acted", result: 1 });
});
