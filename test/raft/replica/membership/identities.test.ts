import t from "tap";
import type { Configuration, Member } from "../../../../src/raft/core/types.js";
import { Identities } from "../../../../src/raft/replica/membership/identities.js";
import type { Hello, PeerMessage } from "../../../../src/raft/transport/transport.js";

// Which messages are accepted from which peers (src/raft/replica/membership/README.md, Identity).

/** Message types that don't count towards a quorum. */
const ASKS: readonly PeerMessage["type"][] = [
  "appendRequest",
  "installSnapshot",
  "voteRequest",
  "timeoutNow",
  "readRequest",
  "readReply",
  "forward",
  "forwardRejected",
  "status",
];
/** Message types that count towards a quorum. */
const COUNTS: readonly PeerMessage["type"][] = ["voteReply", "appendReply"];

function member(id: number, storeId = `store-${id}`): Member {
  return { id, kind: "voter", storeId, address: `node-${id}:7070` };
}

function configuration(members: readonly Member[], clusterId = "c1"): Configuration {
  return { clusterId, members };
}

const THREE = configuration([member(1), member(2), member(3)]);

function hello(nodeId: number, over: Partial<Hello> = {}): Hello {
  return {
    type: "hello",
    nodeId,
    storeId: `store-${nodeId}`,
    clusterId: "c1",
    empty: false,
    seen: [],
    configuration: THREE,
    address: `node-${nodeId}:7070`,
    version: "test",
    level: 1,
    ...over,
  };
}

/** Creates node 1's record of its peers' identities. `isIdCommitted` says whether its cluster id has committed. */
function identitiesOf(
  own: Configuration | undefined,
  { isIdCommitted = true, storeId = "store-1", empty = false } = {},
): Identities {
  const self = { nodeId: 1, storeId, address: "node-1:7070", version: "test", level: 1 };
  const identities = new Identities({
    self,
    requiredLevel: () => 1,
    wall: () => 0,
    founders: [],
    configuration: own,
    empty,
  });
  if (isIdCommitted && own !== undefined) identities.commitClusterId();
  return identities;
}

/**
 * Receives a peer's hello. Returns whether its messages of the types in ASKS, and of those in COUNTS, are now accepted.
 */
function acceptedFrom(identities: Identities, from: Hello): { readonly asks: boolean; readonly counts: boolean } {
  identities.received(from);
  const asks = new Set(ASKS.map((type) => identities.admits(from.nodeId, type)));
  const counts = new Set(COUNTS.map((type) => identities.admits(from.nodeId, type)));
  if (asks.size !== 1 || counts.size !== 1) throw new Error("messages of the same kind were treated differently");
  return { asks: asks.has(true), counts: counts.has(true) };
}

t.test("all messages from a member with the expected storage id are accepted", async (t) => {
  t.same(acceptedFrom(identitiesOf(THREE), hello(2)), { asks: true, counts: true });
  t.equal(
    identitiesOf(THREE).admits(2, "appendRequest"),
    false,
    "a peer's messages are ignored until it identifies itself",
  );
});

t.test("a wiped voter never counts towards a quorum, and is ignored until it has rejoined", async (t) => {
  const wiped = hello(2, { storeId: "empty", clusterId: "", empty: true, configuration: undefined });
  t.same(acceptedFrom(identitiesOf(THREE), wiped), { asks: false, counts: false });
  t.match(identitiesOf(THREE).rejection(2), undefined);
  const identities = identitiesOf(THREE);
  identities.received(wiped);
  t.match(identities.rejection(2), /has storage id empty, which is not a member/);
});

t.test("a node that uses a member's id with a different storage id never counts towards a quorum", async (t) => {
  const replaced = configuration([member(1), member(2, "new"), member(3)]);
  t.same(acceptedFrom(identitiesOf(THREE), hello(2, { storeId: "new", configuration: replaced })), {
    asks: true,
    counts: false,
  });
});

t.test(
  "messages from a leader that isn't in this node's configuration are accepted, but don't count towards a quorum (§4.1)",
  async (t) => {
    const grown = configuration([...THREE.members, member(4)]);
    t.same(acceptedFrom(identitiesOf(THREE), hello(4, { configuration: grown })), { asks: true, counts: false });
  },
);

t.test("messages from a leader that is removing itself are accepted until it steps down", async (t) => {
  const shrunk = configuration([member(1), member(3)]);
  t.same(acceptedFrom(identitiesOf(shrunk), hello(2, { configuration: shrunk })), { asks: true, counts: false });
});

t.test("a node is ignored if it knows that its node id is registered to a different storage id", async (t) => {
  const replaced = configuration([member(1), member(2, "new"), member(3)]);
  t.same(acceptedFrom(identitiesOf(replaced), hello(2, { configuration: replaced })), { asks: false, counts: false });
});

t.test(
  "two clusters never accept each other's messages, even if the same storage id is a member of both",
  async (t) => {
    const other = configuration(THREE.members, "c2");
    t.same(acceptedFrom(identitiesOf(THREE), hello(2, { clusterId: "c2", configuration: other })), {
      asks: false,
      counts: false,
    });
    const identities = identitiesOf(THREE);
    identities.received(hello(2, { clusterId: "c2" }));
    t.match(identities.rejection(2), /belongs to cluster c2, but this node belongs to c1/);
  },
);

t.test(
  "until the cluster id commits, peers are accepted by storage id alone, so that two bootstraps can merge",
  async (t) => {
    const founding = configuration(THREE.members, "mine, uncommitted");
    const identities = identitiesOf(founding, { isIdCommitted: false });
    t.equal(identities.hello().clusterId, "", "an uncommitted cluster id isn't announced");
    t.same(acceptedFrom(identities, hello(2, { clusterId: "" })), { asks: true, counts: true });
    t.same(acceptedFrom(identities, hello(4, { clusterId: "theirs" })), { asks: false, counts: false });
    t.same(acceptedFrom(identities, hello(2, { clusterId: "theirs" })), { asks: true, counts: true });
  },
);

t.test(
  "a node that doesn't yet know that its cluster id has committed still accepts a leader that joined later",
  async (t) => {
    const grown = configuration([...THREE.members, member(4)]);
    const leader = hello(4, { configuration: grown });
    t.same(
      acceptedFrom(identitiesOf(THREE, { isIdCommitted: false }), leader),
      { asks: true, counts: false },
      "the leader is accepted if its cluster id is in this node's log",
    );
    const late = identitiesOf(configuration(THREE.members, ""), { isIdCommitted: false });
    t.same(acceptedFrom(late, leader), { asks: false, counts: false }, "the leader's own claim isn't enough");
    late.received(hello(2));
    t.same(
      acceptedFrom(late, leader),
      { asks: true, counts: false },
      "the leader is accepted once an initial member confirms its cluster id",
    );
    late.received(hello(3, { clusterId: "c2" }));
    t.same(
      acceptedFrom(late, leader),
      { asks: false, counts: false },
      "the leader is rejected if the initial members disagree",
    );
  },
);

t.test("a cluster recovered under a new id ignores the original cluster from the moment it starts", async (t) => {
  const identities = identitiesOf(configuration([member(1)], "new name"));
  t.same(acceptedFrom(identities, hello(2)), { asks: false, counts: false });
});

t.test("messages for a member are never sent to a node with a different storage id", async (t) => {
  const replaced = configuration([member(1), member(2, "new"), member(3)]);
  const identities = identitiesOf(replaced);
  t.equal(identities.maySendTo(2), true, "a peer that hasn't identified itself yet can be sent messages");
  identities.received(hello(2));
  t.equal(identities.maySendTo(2), false);
  identities.received(hello(2, { storeId: "new" }));
  t.equal(identities.maySendTo(2), true);
  identities.received(hello(4));
  t.equal(identities.maySendTo(4), true, "a departing member can still be sent messages");
});

t.test("a joining node waits until any peer's handshake lists it as a member", async (t) => {
  const joining = identitiesOf(undefined, { storeId: "joins", empty: true });
  t.same(joining.membershipState(), { kind: "joining" });
  joining.received(hello(2));
  t.same(joining.membershipState(), { kind: "joining" });
  const grown = configuration([...THREE.members, member(1, "joins")]);
  joining.received(hello(3, { configuration: grown }));
  t.same(joining.membershipState(), { kind: "member", configuration: grown });
});

t.test("a node that was removed is distinguished from a node whose id was reassigned", async (t) => {
  const without = configuration([member(2), member(3)]);
  t.same(identitiesOf(without).membershipState(), { kind: "removed" });
  t.equal(identitiesOf(without).isMember, false);
  t.match(identitiesOf(configuration([member(1, "new"), member(2)])).membershipState(), {
    kind: "foreign",
    why: /node 1 is registered with storage id new/,
  });
  t.equal(identitiesOf(THREE).isMember, true);
});

t.test("a node counts towards a peer's quorum only if the peer's configuration lists its storage id", async (t) => {
  const identities = identitiesOf(THREE);
  t.equal(identities.isCountedBy(2), false);
  identities.received(hello(2));
  t.equal(identities.isCountedBy(2), true);
  identities.received(hello(2, { configuration: configuration([member(1, "the store before"), member(2)]) }));
  t.equal(identities.isCountedBy(2), false);
});

t.test(
  "a former member's replies never count towards a quorum, and are ignored entirely if its storage id doesn't match",
  async (t) => {
    const identities = new Identities({
      self: { nodeId: 1, storeId: "store-1", address: "node-1:7070", version: "test", level: 1 },
      requiredLevel: () => 1,
      wall: () => 0,
      founders: [],
      configuration: THREE,
      empty: false,
    });
    identities.commitClusterId();
    identities.received(hello(3));
    t.ok(identities.counts(3));
    identities.adopt(configuration([member(1), member(2)]));
    t.ok(
      COUNTS.every((type) => identities.admits(3, type)),
      "a removed member's replies still reach the leader",
    );
    t.notOk(identities.counts(3));
    identities.received(hello(3, { storeId: "other" }));
    t.notOk(COUNTS.some((type) => identities.admits(3, type)));
    identities.adopt(configuration([member(1), member(2), member(3, "other")]));
    t.ok(identities.counts(3), "the new store counts once the configuration lists it");
    identities.received(hello(3));
    t.notOk(
      COUNTS.some((type) => identities.admits(3, type)),
      "the previous store's replies are ignored",
    );
  },
);

t.test("founders that have seen different stores of a node disagree, and create no cluster", async (t) => {
  const founders = [1, 2, 3].map((id) => ({ id, address: `node-${id}:7070` }));
  const identities = new Identities({
    self: { nodeId: 1, storeId: "a", address: "node-1:7070", version: "1", level: 1 },
    requiredLevel: () => 1,
    wall: () => 0,
    founders,
    configuration: undefined,
    empty: true,
  });
  const greet = (nodeId: number, stores: string) => {
    const seen = [...stores].map((storeId, index) => ({ nodeId: index + 1, storeId }));
    identities.received(
      hello(nodeId, { storeId: stores.charAt(nodeId - 1), empty: true, seen, configuration: undefined }),
    );
    return identities.membershipState();
  };
  const disagreement = "node 2 and this node disagree about the initial members' storage ids";
  const silence = "node 3 has not responded yet";
  t.strictSame(greet(2, "xbc"), { kind: "founding", waitingFor: [disagreement, silence] });
  t.strictSame(greet(2, "abc"), { kind: "founding", waitingFor: [silence] });
  t.strictSame(greet(3, "abd"), { kind: "founding", waitingFor: [disagreement] });
  t.match(greet(2, "abd"), { kind: "member" });
});
