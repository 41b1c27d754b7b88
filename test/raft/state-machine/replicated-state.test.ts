import t from "tap";
import type { Entry } from "../../../src/raft/core/types.js";
import { readJournal } from "../../../src/raft/state-machine/journal.js";
import type { Machine } from "../../../src/raft/state-machine/state-machine.js";
import { entry, group, registrationOf, TallyNode } from "./tally-node.js";

const CONFIGURATION = {
  clusterId: "c",
  members: [{ id: 1, kind: "voter", storeId: "store-1", address: "node-1:7070" }],
} as const;

t.test("when an entry is applied, a node gets results only for the commands that it submitted", async (t) => {
  const node = new TallyNode();
  node.apply(entry(1, 100, registrationOf(1, "this life")));
  node.apply(entry(2, 100, registrationOf(2, "another node's")));
  t.equal(
    node.apply(
      entry(
        3,
        100,
        group(2, 1, [[1, "theirs"]]),
        group(1, 1, [
          [1, "ours"],
          [2, "too"],
        ]),
      ),
    ),
    3,
  );
  t.same(node.registered, [1]);
  t.same(node.completed, [
    [1, 2],
    [2, 3],
  ]);
  t.same(node.tally.lines, ["theirs", "ours", "too"]);
});

t.test(
  "a command has no effect if it is a duplicate, is below its session's low-water mark or has no session",
  async (t) => {
    const node = new TallyNode();
    node.apply(entry(1, 100, registrationOf(1, "this life")));
    node.apply(
      entry(
        2,
        100,
        group(1, 1, [
          [1, "one"],
          [2, "two"],
        ]),
        group(1, 2, [
          [2, "two again"],
          [3, "three"],
        ]),
        group(1, 1, [
          [1, "one, late"],
          [4, "four"],
        ]),
        group(99, 1, [[1, "nobody's"]]),
      ),
    );
    t.same(node.tally.lines, ["one", "two", "three", "four"]);
    t.same(
      node.completed.map(([request]) => request),
      [1, 2, 3, 4],
    );
  },
);

t.test("a session closed by another registration accepts no more commands, even in the next entry", async (t) => {
  const node = new TallyNode();
  node.apply(entry(1, 100, registrationOf(1, "a life before")));
  node.apply(entry(2, 100, group(1, 1, [[1, "before"]])));
  node.apply(entry(3, 100, registrationOf(1, "this life")));
  node.apply(entry(4, 100, group(1, 1, [[2, "late"]]), group(3, 1, [[2, "in time"]])));
  t.same(node.tally.lines, ["before", "in time"]);
  t.equal(node.replicated.isSessionOpen(1), false);
  t.equal(node.replicated.isSessionOpen(3), true);
});

t.test("cluster time never goes backwards, regardless of the timestamp that a leader assigns", async (t) => {
  const times: number[] = [];
  const node = new TallyNode();
  for (const [index, stamp] of [
    [1, 500],
    [2, 300],
    [3, 501],
  ] as const) {
    node.apply(entry(index, stamp, registrationOf(1, `life ${index}`)));
    times.push(node.replicated.time);
  }
  t.same(times, [500, 500, 501]);
  t.equal(readJournal(node.state, 2)?.time, 500);
});

t.test("two state machines cannot share an id", async (t) => {
  const second: Machine = {
    id: 7,
    name: "a second tally",
    apply: () => ({ result: undefined, record: Uint8Array.of(1) }),
    writeBack: () => undefined,
    reload: () => undefined,
    outcomeOf: () => undefined,
    localRanges: [],
  };
  t.throws(() => new TallyNode({ machines: [second] }), { name: "InvariantViolation" });
});

t.test("applying an entry out of order, twice, or for an unknown state machine is a fatal error", async (t) => {
  const node = new TallyNode();
  node.apply({ index: 1, term: 1, body: { kind: "noop" } });
  const violation = { name: "InvariantViolation" };
  t.throws(() => node.apply({ index: 1, term: 1, body: { kind: "noop" } }), violation);
  t.throws(() => node.apply({ index: 3, term: 1, body: { kind: "noop" } }), violation);
  t.throws(() => node.apply({ index: 2, term: 0, body: { kind: "noop" } }), violation);
});

/** A log with two nodes, retries, low-water marks, a closed session, and entries of every kind. */
function history(): Entry[] {
  const entries: Entry[] = [
    { index: 1, term: 1, body: { kind: "configuration", configuration: CONFIGURATION } },
    entry(2, 100, registrationOf(1, "one")),
    entry(3, 100, registrationOf(2, "two")),
  ];
  for (let index = 4; index < 60; index++) {
    const request = index * 2;
    const session = index < 40 ? 2 : 40;
    if (index === 40) entries.push(entry(index, 400, registrationOf(1, "one again")));
    else if (index % 7 === 0) entries.push({ index, term: 1, body: { kind: "noop" } });
    else {
      entries.push(
        entry(
          index,
          index * 10,
          group(session, request - 6, [
            [request - 4, "again"],
            [request, `own ${index}`],
            [request + 1, "more"],
          ]),
          group(3, 1, [[index % 5, `theirs ${index}`]]),
        ),
      );
    }
  }
  return entries;
}

/** A node's whole state, as bytes. */
function contentOf(node: TallyNode): unknown {
  node.flush();
  return node.disk.rows({ gte: '"', lt: "\x7f" }).map(([key, value]) => [key, value.toString("hex")]);
}

t.test("after a crash at any point, replay from the flush reaches the same state", async (t) => {
  const entries = history();
  const straight = new TallyNode();
  for (const each of entries) straight.apply(each);
  const expected = contentOf(straight);
  for (let flushAt = 0; flushAt < entries.length; flushAt += 3) {
    const first = new TallyNode();
    for (const each of entries.slice(0, flushAt)) first.apply(each);
    if (flushAt > 0) first.flush();
    // These entries are applied but not flushed, so the crash loses them all.
    for (const each of entries.slice(flushAt, flushAt + 5)) first.apply(each);
    const second = first.reopened();
    t.equal(second.replicated.applied.index, flushAt);
    for (const each of entries.slice(flushAt)) second.apply(each);
    t.same(second.tally.lines, straight.tally.lines);
    t.same(contentOf(second), expected, `flush at ${flushAt}`);
  }
});
