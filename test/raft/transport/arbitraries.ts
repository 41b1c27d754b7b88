import fc from "fast-check";
import type { Configuration, Entry, EntryBody } from "../../../src/raft/core/types.js";
import type { PeerMessage } from "../../../src/raft/transport/transport.js";

/** The sender and recipient of all generated messages. */

export const ENDS = { from: 3, to: 1 } as const;

/** Like `fc.record`, but never generates objects without a prototype, which wouldn't equal the decoder's output. */
function record<T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<T> {
  return fc.record<T>(model, { noNullPrototype: true });
}

const count = fc.oneof(fc.nat(300), fc.maxSafeNat(), fc.constantFrom(0, 0x7f, 0x80, 2 ** 31 - 1, 2 ** 31, 2 ** 53 - 1));
const positive = count.map((value) => Math.max(1, value));
const nodeId = fc.integer({ min: 1, max: 2 ** 31 - 1 });
const text = fc.string({ unit: "grapheme", maxLength: 40 });
const bytes = fc.uint8Array({ maxLength: 300 });
const hash = fc.uint8Array({ minLength: 16, maxLength: 16 });
const digest = fc.option(record({ index: count, hash }), { nil: undefined });
const confirmation = record({ confirmedIndex: count, ruling: fc.nat() });
const ms = fc.double({ min: 0, max: 1e12, noNaN: true });
const maybeMs = fc.option(ms, { nil: undefined });
const link = record({ nodeId, isUp: fc.boolean(), silenceMs: maybeMs, roundTripMs: maybeMs, streamsReplaced: count });
const links = fc.array(link, { maxLength: 4 });
const vitals = record({ sentAtMs: ms, echoMs: maybeMs, links, syncMs: maybeMs, isStopping: fc.boolean() });
const stateReport = record({
  applied: record({ index: count, hash }),
  entries: confirmation,
  rows: confirmation,
  copiedIndex: count,
  out: fc.boolean(),
});
const term = { from: fc.constant(ENDS.from), to: fc.constant(ENDS.to), term: count };

const configuration: fc.Arbitrary<Configuration> = record({
  clusterId: text,
  members: fc.array(record({ id: nodeId, kind: fc.constantFrom("voter", "learner"), storeId: text, address: text }), {
    maxLength: 5,
  }),
});

const body: fc.Arbitrary<EntryBody> = fc.oneof(
  fc.constant({ kind: "noop" } as const),
  record({ kind: fc.constant("command" as const), payload: bytes }),
  record({ kind: fc.constant("configuration" as const), configuration }),
);

const append = record({
  type: fc.constant("appendRequest" as const),
  ...term,
  // The entries' indices must stay safe integers.
  prevLogIndex: fc.oneof(
    fc.nat(300),
    fc.maxSafeNat().map((value) => Math.max(0, value - 10)),
  ),
  prevLogTerm: count,
  leaderCommit: count,
  round: count,
  bodies: fc.array(record({ term: positive, body }), { maxLength: 5 }),
}).map(({ bodies, ...message }) => ({
  ...message,
  entries: bodies.map((entry, offset): Entry => ({ index: message.prevLogIndex + 1 + offset, ...entry })),
}));

const type = <T extends PeerMessage["type"]>(name: T) => ({ type: fc.constant(name) });

/** Generates every kind of peer message, including extreme values of each field. */
export const peerMessage: fc.Arbitrary<PeerMessage> = fc.oneof(
  append,
  record({
    ...type("appendReply"),
    ...term,
    round: count,
    outcome: fc.oneof(
      record({ kind: fc.constant("match" as const), matchIndex: count }),
      record({ kind: fc.constant("conflict" as const), rejectedIndex: count, hintIndex: count, hintTerm: count }),
      fc.constant({ kind: "installing" } as const),
    ),
  }),
  record({
    ...type("voteRequest"),
    ...term,
    preVote: fc.boolean(),
    lastLogIndex: count,
    lastLogTerm: count,
    leadershipTransfer: fc.boolean(),
  }),
  record({ ...type("voteReply"), ...term, preVote: fc.boolean(), granted: fc.boolean() }),
  record({ ...type("installSnapshot"), ...term, lastIncludedIndex: count, lastIncludedTerm: count, round: count }),
  record({ ...type("timeoutNow"), ...term }),
  record({ ...type("readRequest"), ...term, readId: count }),
  record({ ...type("readReply"), ...term, readId: count, readIndex: count }),
  record({
    ...type("forward"),
    forwardId: count,
    group: bytes,
    commandCount: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
  }),
  record({ ...type("piece"), messageId: count, offset: count, bytes: fc.uint8Array(), isLast: fc.boolean() }),
  record({ ...type("receiptRequest"), offset: count, hasBacklog: fc.boolean() }),
  record({ ...type("receipt"), offset: count, isForSnapshot: fc.boolean(), turnMs: fc.nat() }),
  record({
    ...type("forwardRejected"),
    forwardId: count,
    reason: fc.constantFrom("notLeader", "overloaded", "clockSkew", "stopped"),
    leaderId: fc.option(nodeId, { nil: undefined }),
  }),
  record({
    ...type("hello"),
    nodeId,
    storeId: text,
    clusterId: text,
    empty: fc.boolean(),
    seen: fc.array(record({ nodeId, storeId: text }), { maxLength: 5 }),
    configuration: fc.option(configuration, { nil: undefined }),
    address: text,
    version: text,
    level: fc.integer({ min: 1, max: 1000 }),
    sequencesHash: fc.option(text, { nil: undefined }),
    timeZone: fc.option(text, { nil: undefined }),
    olderCluster: fc.option(
      fc.record({ clusterId: fc.string(), address: fc.string(), isDismissed: fc.boolean() }, { noNullPrototype: true }),
      { nil: undefined },
    ),
    heldAt: fc.option(fc.integer({ min: 1, max: 2 ** 32 - 1 }), { nil: undefined }),
  }),
  record({
    ...type("status"),
    role: fc.constantFrom("follower", "preCandidate", "candidate", "leader"),
    term: count,
    lastIndex: count,
    lastTerm: count,
    commitIndex: count,
    appliedIndex: count,
    matches: fc.array(record({ nodeId, matchIndex: count }), { maxLength: 5 }),
    restAddress: text,
    grpcAddress: text,
    name: fc.option(text, { nil: undefined }),
    ready: fc.boolean(),
    digests: record({ stateDigest: digest, rowsDigest: digest }),
    stateReport,
    vitals,
    witness: record({ name: text, end: count, finding: fc.constantFrom("none", "agrees", "overtaken", "withdrawn") }),
  }).map(({ digests: { stateDigest, rowsDigest }, name, ...status }) => ({
    ...status,
    ...(name === undefined ? {} : { name }),
    ...(stateDigest === undefined ? {} : { stateDigest }),
    ...(rowsDigest === undefined ? {} : { rowsDigest }),
  })),
);
