import { setImmediate as nextTurn } from "node:timers/promises";
import t from "tap";
import { ClusterAdministration } from "../../../src/raft/host/administration.js";
import {
  type ChangeMembersReply,
  type ChangeMembersRequest,
  type Description,
  PeerCallFailure,
  type PeerCalls,
  type SnapshotResponse,
} from "../../../src/raft/transport/transport.js";

const OWN = "10.0.0.1:7070";
const LEADER = "10.0.0.2:7070";
const members = [
  { id: 1, kind: "voter", storeId: "s1", address: OWN },
  { id: 2, kind: "voter", storeId: "s2", address: LEADER },
] as const;
const newcomer: Description = { nodeId: 4, storeId: "s4", clusterId: "", empty: true, version: "1", level: 1 };

function reply(outcome: ChangeMembersReply["outcome"], extra: Partial<ChangeMembersReply> = {}): ChangeMembersReply {
  const configuration = { clusterId: "c", members };
  return { outcome, reason: "", leaderAddress: LEADER, leaderId: 2, nodeId: 4, configuration, ...extra };
}

const unreachable = new PeerCallFailure("unreachable", "10.0.0.4:7070 cannot be reached");

/** Creates the administration API of node 1, a follower, with fake peers. Node 2 is the leader. */
function administration(
  options: {
    readonly found?: Description | PeerCallFailure;
    /** How many calls to the new node fail as unreachable before it responds. */
    readonly silences?: number;
    readonly answers?: readonly ChangeMembersReply[];
    readonly snapshot?: SnapshotResponse;
    readonly caughtUp?: () => Promise<void>;
    readonly deadlineMs?: number;
    readonly members?: () => readonly { readonly id: number; readonly address: string }[];
  } = {},
) {
  // `asked` records the requests to the leader, which gives `answers` in turn and repeats the last. `described` records
  // the deadline (rounded up to 100 ms) of each call that asks the new node to describe itself, which returns `found`.
  const asked: ChangeMembersRequest[] = [];
  const described: number[] = [];
  const answers = [...(options.answers ?? [reply("done")])];
  const calls: PeerCalls = {
    describe: async (_address, deadlineMs) => {
      described.push(Math.ceil(deadlineMs / 100) * 100);
      if (described.length <= (options.silences ?? 0)) throw unreachable;
      const found = options.found ?? newcomer;
      if (found instanceof PeerCallFailure) throw found;
      return found;
    },
    changeMembers: async (address, request) => {
      t.equal(address, LEADER);
      asked.push(request);
      return (answers.length > 1 ? answers.shift() : answers[0]) ?? reply("done");
    },
  };
  const subject = new ClusterAdministration({
    node: {
      address: OWN,
      clusterId: () => "c",
      members: options.members ?? (() => members),
      changeMembers: (_request, done) => setImmediate(() => done(reply("notLeader"))),
      caughtUp: options.caughtUp ?? (async () => {}),
      openSnapshot: (done) => done(options.snapshot ?? { refusal: "this node is not a member of a cluster yet" }),
    },
    calls,
    deadlineMs: options.deadlineMs ?? 5000,
  });
  return { asked, described, subject };
}

const add = { kind: "add", id: 4, address: "10.0.0.4:7070", voter: false } as const;

t.test(
  "a follower forwards a membership change to the leader, along with the storage id of the node being added",
  async (t) => {
    const known = [...members, { id: 4, address: "10.0.0.4:7070" }];
    const { asked, subject } = administration({ members: () => known });
    t.match(await subject.changeMembers(add), { kind: "done", leaderId: 2, members: [{ id: 1 }, { id: 2 }] });
    await subject.changeMembers({ kind: "promote", id: 4 });
    const by = { principal: "ops", requestId: "r-1" };
    await subject.changeMembers({ kind: "remove", id: 4 }, undefined, by);
    await subject.changeMembers({ kind: "transfer", id: undefined });
    t.same(asked, [
      { kind: "add", nodeId: 4, storeId: "s4", address: "10.0.0.4:7070", level: 1 },
      { kind: "promote", nodeId: 4 },
      { kind: "remove", nodeId: 4, by },
      { kind: "transfer", nodeId: undefined },
    ]);
  },
);

t.test("adding an unreachable or misconfigured node fails before the leader is contacted", async (t) => {
  const cases: [Description | PeerCallFailure, RegExp][] = [
    [unreachable, /cannot be reached; a node started with JOIN joins/],
    [{ ...newcomer, nodeId: 5 }, /at 10\.0\.0\.4:7070 is node 5, not node 4/],
    [{ ...newcomer, clusterId: "d", empty: false }, /node 4 at 10\.0\.0\.4:7070 belongs to another cluster, d/],
    [{ ...newcomer, empty: false }, /is not empty: its data may belong to another cluster/],
    // Found by the simulator (seed 7001135).
    [
      {
        ...newcomer,
        clusterId: "c",
        empty: false,
        configuration: {
          clusterId: "c",
          members: [{ id: 4, kind: "voter", storeId: "s9", address: "10.0.0.4:7070" }],
        },
      },
      /node 4 at 10\.0\.0\.4:7070 has storage id s4, and reports that its node id now belongs to another data directory: .*folio repair --rejoin/,
    ],
  ];
  for (const [found, sentence] of cases) {
    const { asked, subject } = administration({ found, deadlineMs: 300 });
    const outcome = await subject.changeMembers(add);
    t.match(outcome, { kind: "refused", detail: sentence });
    t.same(asked, []);
  }
});

t.test("adding a node may exceed the usual time limit, because the node may still be starting", async (t) => {
  const { described, subject } = administration({ silences: 2, deadlineMs: 300 });
  t.match(await subject.changeMembers(add, 60_000), { kind: "done" });
  t.equal(described.length, 3);
});

t.test("a probe that the deadline cuts short doesn't hide why the earlier ones failed", async (t) => {
  const late = new PeerCallFailure("unanswered", "10.0.0.4:7070 did not respond in time");
  const { described, subject } = administration({ silences: 1, found: late, deadlineMs: 1500 });
  t.match(await subject.changeMembers(add), { kind: "refused", detail: /cannot be reached/ });
  t.ok(described.length > 1, "the node was probed again");

  const silent = administration({ found: late, deadlineMs: 300 });
  t.match(await silent.subject.changeMembers(add), { kind: "refused", detail: /did not respond in time/ });
});

t.test("an existing member can be added again, because its storage id is already known", async (t) => {
  const { asked, subject } = administration({ found: { ...newcomer, clusterId: "c", empty: false } });
  t.match(await subject.changeMembers(add), { kind: "done" });
  t.equal(asked.length, 1);
});

t.test("a new voter is promoted once it catches up, and stays a learner if catching up times out", async (t) => {
  const behind = reply("refused", { reason: "it has not caught up" });
  const patient = administration({ answers: [reply("done"), behind, behind, reply("done")] });
  t.match(await patient.subject.changeMembers({ ...add, voter: true }), { kind: "done" });
  t.same(
    patient.asked.map(({ kind }) => kind),
    ["add", "promote", "promote", "promote"],
  );
  const late = administration({ answers: [reply("done"), behind], deadlineMs: 300 });
  t.match(await late.subject.changeMembers({ ...add, voter: true }), { kind: "done" });
});

t.test("adding a node is reported as successful even if its promotion times out", async (t) => {
  const lost = reply("notLeader", { leaderAddress: "" });
  const doubtful = reply("unknown", { reason: "not committed yet" });
  for (const fate of [lost, doubtful]) {
    const { subject, asked } = administration({ answers: [reply("done"), fate], deadlineMs: 300 });
    t.match(await subject.changeMembers({ ...add, voter: true }), { kind: "done", members: [{ id: 1 }, { id: 2 }] });
    t.equal(asked[1]?.kind, "promote");
  }
});

t.test(
  "promoting, removing or transferring leadership to a non-member fails without contacting the leader",
  async (t) => {
    const { subject, asked } = administration();
    for (const kind of ["promote", "remove", "transfer"] as const) {
      const outcome = await subject.changeMembers({ kind, id: 99 });
      t.same(outcome, { kind: "absent", detail: "node 99 is not a member; members are 1, 2" });
    }
    t.same(asked, []);
  },
);

t.test("removing a recently added member succeeds, even if the request has to be retried", async (t) => {
  const seen: { readonly id: number; readonly address: string }[] = [...members];
  const { subject } = administration({ members: () => seen, answers: [reply("unknown"), reply("done")] });
  const removal = subject.changeMembers({ kind: "remove", id: 4 });
  setImmediate(() => seen.push({ id: 4, address: "10.0.0.4:7070" }));
  t.match(await removal, { kind: "done" });
});

t.test(
  "a failed membership change tells the caller whether it was rejected, found no leader or has an unknown outcome",
  async (t) => {
    const refused = administration({ answers: [reply("refused", { reason: "the last voter" })] });
    t.match(await refused.subject.changeMembers({ kind: "remove", id: 2 }), {
      kind: "refused",
      detail: "the last voter",
    });
    const leaderless = administration({ answers: [reply("notLeader", { leaderAddress: "" })], deadlineMs: 300 });
    await t.rejects(leaderless.subject.changeMembers({ kind: "remove", id: 2 }), { code: "NOT_EXECUTED" });
    const doubtful = administration({ answers: [reply("unknown", { reason: "not committed yet" })], deadlineMs: 300 });
    await t.rejects(doubtful.subject.changeMembers({ kind: "remove", id: 2 }), {
      code: "OUTCOME_UNKNOWN",
      message: /not committed yet/,
    });
  },
);

t.test("a caller's shorter deadline is honoured, and a longer one is capped", async (t) => {
  const unreachable = new PeerCallFailure("unreachable", "10.0.0.4:7070 cannot be reached");
  const short = administration({ answers: [reply("notLeader", { leaderAddress: "" })], deadlineMs: 60_000 });
  await t.rejects(short.subject.changeMembers({ kind: "remove", id: 2 }, 200), { code: "NOT_EXECUTED" });
  const long = administration({ answers: [reply("notLeader", { leaderAddress: "" })], deadlineMs: 200 });
  await t.rejects(long.subject.changeMembers({ kind: "remove", id: 2 }, 60_000), { code: "NOT_EXECUTED" });
  const describing = administration({ found: unreachable, deadlineMs: 60_000 });
  await describing.subject.changeMembers(add, 200);
  t.same(describing.described, [200]);
});

/** A snapshot source with these chunks, which counts how often it is closed. */
function source(chunks: readonly string[], failure?: Error) {
  const left = chunks.map((text) => Buffer.from(text));
  const seen = { closed: 0 };
  const answer: SnapshotResponse = {
    source: {
      next: (done) => {
        const chunk = left.shift();
        done(chunk === undefined ? failure : undefined, chunk);
      },
      close: () => {
        seen.closed++;
      },
    },
  };
  return { seen, answer };
}

t.test(
  "a backup streams the node's local state, and its stream is closed exactly once on success or failure",
  async (t) => {
    const whole = source(["one", "two"]);
    const pieces: Uint8Array[] = [];
    for await (const piece of administration({ snapshot: whole.answer }).subject.backup()) pieces.push(piece);
    t.equal(Buffer.concat(pieces).toString("latin1"), "folio snapshot 1\n\0\0\0\u0003one\0\0\0\u0003two");
    t.equal(whole.seen.closed, 1);

    const left = source(["one", "two"]);
    for await (const _ of administration({ snapshot: left.answer }).subject.backup()) break;
    t.equal(left.seen.closed, 1, "the stream is closed if the reader stops after the first chunk");

    const broken = source(["one"], new Error("a row is damaged"));
    const read = async () => {
      for await (const _ of administration({ snapshot: broken.answer }).subject.backup());
    };
    await t.rejects(read(), { message: "a row is damaged" });
    t.equal(broken.seen.closed, 1);

    const refused = async () => {
      for await (const _ of administration().subject.backup());
    };
    await t.rejects(refused(), {
      code: "NOT_EXECUTED",
      message: /Cannot take a backup now: this node is not a member/,
    });
  },
);

t.test("a backup waits until the node has caught up, and goes ahead if there is no leader", async (t) => {
  for (const hasLeader of [true, false]) {
    // The refusal's text changes during the wait, so the error shows whether the snapshot was opened before or after.
    const snapshot = { refusal: "asked too early" };
    const caughtUp = async () => {
      await nextTurn();
      snapshot.refusal = "asked after the wait";
      if (!hasLeader) throw new Error("no leader");
    };
    const chunks = administration({ snapshot, caughtUp }).subject.backup();
    await t.rejects(chunks[Symbol.asyncIterator]().next(), { message: /asked after the wait/ });
  }
});
