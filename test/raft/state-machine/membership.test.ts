import t from "tap";
import type { Entry, Member } from "../../../src/raft/core/types.js";
import { entry, group, registrationOf, TallyNode } from "./tally-node.js";

/** The store id matches the default of `registrationOf`, so that the member can register a session. */
function member(id: number, more: Partial<Member> = {}): Member {
  return { id, kind: "voter", storeId: `store-${id}`, address: `node-${id}:7070`, ...more };
}

function configuration(index: number, members: readonly Member[]): Entry {
  return { index, term: 1, body: { kind: "configuration", configuration: { clusterId: "c", members } } };
}

const FOUNDERS = [member(1), member(2), member(3)];

/**
 * A node that has applied the founders' configuration and their registrations. Nodes 1, 2 and 3 have sessions 2, 3 and
 * 4.
 */
function founded(): TallyNode {
  const node = new TallyNode();
  t.equal(node.replicated.configuration, undefined);
  node.apply(configuration(1, FOUNDERS));
  for (const id of [1, 2, 3]) node.apply(entry(1 + id, 100, registrationOf(id, "this life")));
  return node;
}

t.test("the newest applied configuration survives a restart", async (t) => {
  const node = founded();
  t.same(node.replicated.configuration, { clusterId: "c", members: FOUNDERS });
  node.flush();
  t.same(node.reopened().replicated.configuration, { clusterId: "c", members: FOUNDERS });
});

t.test("a removed node loses its session, and its commands have no effect", async (t) => {
  const node = founded();
  node.apply(configuration(5, [member(1), member(3)]));
  t.same(
    [2, 3, 4].map((session) => node.replicated.isSessionOpen(session)),
    [true, false, true],
  );
  node.apply(entry(6, 100, group(3, 1, [[1, "late"]]), group(4, 1, [[1, "in time"]])));
  t.same(node.tally.lines, ["in time"]);
});

t.test("reassigning a node id to a new storage id closes the previous node's session", async (t) => {
  const node = founded();
  node.apply(configuration(5, [member(1), member(2, { storeId: "a new disk" }), member(3)]));
  t.equal(node.replicated.isSessionOpen(3), false);
});

t.test("an address change, a promotion or a new learner doesn't affect sessions", async (t) => {
  const node = founded();
  node.apply(configuration(5, [member(1, { address: "elsewhere:1" }), member(2), member(3, { kind: "learner" })]));
  node.apply(configuration(6, [member(1), member(2), member(3), member(4, { kind: "learner" })]));
  t.same(
    [2, 3, 4].map((session) => node.replicated.isSessionOpen(session)),
    [true, true, true],
  );
});

t.test("a non-member can't open or close a session, and isn't told that its registration succeeded", async (t) => {
  const node = founded();
  t.same(node.registered, [2, 3, 4], "all three members' registrations are reported");
  node.apply(entry(5, 100, registrationOf(9, "this life")));
  t.equal(node.replicated.isSessionOpen(5), false);
  node.apply(configuration(6, [member(1), member(2, { storeId: "a new disk" }), member(3)]));
  // The replaced node 2 tries to register with its old store id.
  node.apply(entry(7, 100, registrationOf(2, "this life")));
  t.equal(node.replicated.isSessionOpen(7), false);
  t.same(node.registered, [2, 3, 4]);
});

t.test("an added member registers a session like any other", async (t) => {
  const node = founded();
  node.apply(configuration(5, [...FOUNDERS, member(4, { kind: "learner" })]));
  node.apply(entry(6, 100, registrationOf(4, "a first life")));
  node.apply(entry(7, 100, group(6, 1, [[1, "mine"]])));
  t.same(node.tally.lines, ["mine"]);
});

t.test("the sessions of removed nodes stay closed after a restart", async (t) => {
  const node = founded();
  node.apply(configuration(5, [member(1)]));
  node.flush();
  const again = node.reopened();
  t.same(
    [2, 3, 4].map((session) => again.replicated.isSessionOpen(session)),
    [true, false, false],
  );
});
