import assert from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { Frame } from "../../../src/generated/folio/peer/v1/peer.js";
import type { AppendRequest } from "../../../src/raft/core/types.js";
import { MalformedFrame } from "../../../src/raft/transport/codec/bytes.js";
import { decodeFrame, encodeFrames } from "../../../src/raft/transport/codec/frames.js";
import type { Forward, PeerMessage } from "../../../src/raft/transport/transport.js";
import { ENDS, peerMessage } from "./arbitraries.js";

// A frame is a protobuf message with a list of peer messages (tag 0x0a) and the sender's clock (tag 0x10). Within a
// peer message, 0x22 is an append request and 0x2a an append reply. ENDS gives the sender's and receiver's ids.

const LIMIT_BYTES = 4 * 1024 * 1024;
const CLOCK = 1_760_000_000_000;

function encodeOne(messages: readonly PeerMessage[], clock = CLOCK): Buffer {
  const frames = encodeFrames(messages, clock, LIMIT_BYTES);
  assert.equal(frames.length, 1, "a small frame is not split");
  return frames[0] ?? Buffer.alloc(0);
}

function forwardOf(size: number, forwardId = 1): Forward {
  return { type: "forward", forwardId, group: new Uint8Array(size).fill(forwardId), commandCount: 1 };
}

function appendOf(payload: Uint8Array): AppendRequest {
  const entries = [{ index: 8, term: 2, body: { kind: "command", payload } as const }];
  const terms = { term: 2, prevLogIndex: 7, prevLogTerm: 2, leaderCommit: 7, round: 1 };
  return { type: "appendRequest", ...ENDS, ...terms, entries };
}

t.test("encoding and decoding preserves messages and their order", async (t) => {
  const property = fc.property(fc.array(peerMessage, { maxLength: 6 }), fc.maxSafeNat(), (messages, clock) => {
    const decoded = decodeFrame(encodeOne(messages, clock), ENDS);
    assert.deepEqual(decoded, { messages, clock, unknownCount: 0 });
  });
  t.doesNotThrow(() => fc.assert(property, { numRuns: 500 }));
});

t.test("encoded frames are byte-identical to those sent by earlier versions", async (t) => {
  const reply = { type: "appendReply", ...ENDS, term: 2, round: 1, outcome: { kind: "match", matchIndex: 0 } } as const;
  const bytes = encodeOne([appendOf(Uint8Array.of(9, 9)), reply, forwardOf(2)]);
  t.equal(
    bytes.toString("hex"),
    "0a162214080210071802200728013208080210021a0209090a082a060802100118000a0a4a080801120201011801108080b3c19c33",
  );
});

t.test("a status from a version that is too old is skipped, and the frame's other messages arrive", async (t) => {
  const [status] = fc.sample(
    peerMessage.filter(({ type }) => type === "status"),
    1,
  ) as [PeerMessage];
  for (const field of ["lastTerm", "stateReport", "witness", "vitals"]) {
    const frame = Frame.decode(encodeOne([status, forwardOf(2)]));
    Object.assign(frame.messages[0]?.body?.value ?? {}, { [field]: undefined });
    t.match(decodeFrame(Frame.encode(frame).finish(), ENDS).messages, [{ type: "forward" }], `without ${field}`);
  }
});

t.test("decoding arbitrary bytes never fails with anything other than a malformed-frame error", async (t) => {
  const refused = (bytes: Uint8Array): void => {
    try {
      decodeFrame(bytes, ENDS);
    } catch (error) {
      assert.ok(error instanceof MalformedFrame, String(error));
    }
  };
  const random = fc.property(fc.uint8Array({ maxLength: 200 }), refused);
  t.doesNotThrow(() => fc.assert(random, { numRuns: 1_000 }));
  const damaged = fc.property(peerMessage, fc.nat(), fc.nat(255), (message, place, value) => {
    const bytes = encodeOne([message], 1);
    bytes[place % bytes.byteLength] = value;
    refused(bytes);
    refused(bytes.subarray(0, place % bytes.byteLength));
  });
  t.doesNotThrow(() => fc.assert(damaged, { numRuns: 1_000 }));
});

t.test("a nested field whose length extends past the end of its parent is rejected as malformed", async (t) => {
  t.throws(() => decodeFrame(Buffer.from([0x0a, 0x7f, 0x22]), ENDS), MalformedFrame);
  t.throws(() => decodeFrame(Buffer.from([0x0a, 0x02, 0x22, 0x7f]), ENDS), MalformedFrame);
  t.throws(() => decodeFrame(Buffer.from([0x10, ...new Array<number>(8).fill(0xff), 0x01]), ENDS), /MAX_SAFE_INTEGER/);
  t.throws(() => decodeFrame(Buffer.from([0x10, ...new Array<number>(12).fill(0xff)]), ENDS), MalformedFrame);
  t.throws(() => decodeFrame(Buffer.from([0x00, 0x00]), ENDS), /number 0/);
  // The following frames are complete, but have a malformed field inside an append request.
  const append = (...fields: number[]) =>
    Buffer.from([0x0a, fields.length + 2, 0x22, fields.length, ...fields, 0x10, 0x01]);
  t.throws(() => decodeFrame(append(0x08, 0x01, 0x00, 0x00), ENDS), /number 0/);
  t.throws(() => decodeFrame(append(0x08, 0x01, 0x0c), ENDS), /group/);
  t.throws(() => decodeFrame(append(0x88, 0x80, 0x80, 0x80, 0x10, 0x01), ENDS), /too large/);
  t.throws(() => decodeFrame(append(0x32, 0x06, 0x08, 0x01, 0x10, 0x02, 0x1a, 0x02), ENDS), /extends past the end/);
});

t.test("an entry type that this version can't store is rejected as malformed instead of being skipped", async (t) => {
  const wire = (kind: number, term = 1): Uint8Array => {
    const append = { term: 1, prevLogIndex: 0, prevLogTerm: 0, leaderCommit: 0, round: 0 };
    const entries = [{ term, kind, payload: new Uint8Array(0) }];
    return Frame.encode({
      messages: [{ body: { $case: "appendRequest", value: { ...append, entries } } }],
      clock: 0,
    }).finish();
  };
  t.throws(() => decodeFrame(wire(9), ENDS), /unknown type 9/);
  t.throws(() => decodeFrame(wire(0), ENDS), /unknown type 0/);
  t.throws(() => decodeFrame(wire(1, 0), ENDS), /no term/);
  t.equal(decodeFrame(wire(1), ENDS).messages.length, 1);
});

t.test("unknown messages and fields from a newer version are skipped and counted", async (t) => {
  const known = encodeOne([{ type: "timeoutNow", ...ENDS, term: 4 }]);
  // A peer message with the unknown field 31, and then four unknown fields of the frame, one of each wire type.
  const newMessage = Buffer.from([0x0a, 0x05, 0xfa, 0x01, 0x02, 0x08, 0x01]);
  const newFields = Buffer.concat([
    Buffer.from([0x18, ...new Array<number>(9).fill(0xff), 0x01]),
    Buffer.from([0x25, 1, 2, 3, 4]),
    Buffer.from([0x29, 1, 2, 3, 4, 5, 6, 7, 8]),
    Buffer.from([0x32, 2, 1, 2]),
  ]);
  const decoded = decodeFrame(Buffer.concat([newMessage, known, newFields]), ENDS);
  t.strictSame(decoded.messages, [{ type: "timeoutNow", ...ENDS, term: 4 }]);
  t.equal(decoded.unknownCount, 1);
  const replyWithoutOutcome = Buffer.from([0x0a, 0x04, 0x2a, 0x02, 0x08, 0x01]);
  t.strictSame(decodeFrame(replyWithoutOutcome, ENDS), { messages: [], clock: 0, unknownCount: 1 });
});

t.test("a forwarded command that is rejected with an unrecognised reason is still treated as rejected", async (t) => {
  const value = { forwardId: 5, reason: 17, leaderId: 0 };
  const bytes = Frame.encode({ messages: [{ body: { $case: "forwardRejected", value } }], clock: 0 }).finish();
  const [message] = decodeFrame(bytes, ENDS).messages;
  t.strictSame(message, { type: "forwardRejected", forwardId: 5, reason: "overloaded", leaderId: undefined });
});

t.test("frames are filled up to the limit, and a larger message gets its own frame", async (t) => {
  const messages = [forwardOf(40, 1), forwardOf(40, 2), forwardOf(500, 3), forwardOf(10, 4), forwardOf(10, 5)];
  const frames = encodeFrames(messages, CLOCK, 120);
  const split = frames.map((frame) => decodeFrame(frame, ENDS).messages.length);
  t.strictSame(split, [2, 1, 2]);
  t.strictSame(
    frames.flatMap((frame) => decodeFrame(frame, ENDS).messages),
    messages,
  );
});

t.test("concatenated frames decode as one frame with all the messages and the last clock reading", async (t) => {
  const joined = Buffer.concat([encodeOne([forwardOf(3, 1)], 10), encodeOne([forwardOf(3, 2)], 20)]);
  const messages = [forwardOf(3, 1), forwardOf(3, 2)];
  t.strictSame(decodeFrame(joined, ENDS), { messages, clock: 20, unknownCount: 0 });
});

t.test("a frame with no messages still carries the sender's clock reading", async (t) => {
  t.strictSame(decodeFrame(encodeOne([]), ENDS), { messages: [], clock: CLOCK, unknownCount: 0 });
});

t.test("a decoded payload retains at most twice its own size in memory", async (t) => {
  for (const size of [0, 1, 100, 5_000, 100_000]) {
    const payload = new Uint8Array(size).fill(7);
    const [message] = decodeFrame(encodeOne([appendOf(payload), forwardOf(300)]), ENDS).messages;
    const entry = message?.type === "appendRequest" ? message.entries[0] : undefined;
    const kept = entry?.body.kind === "command" ? entry.body.payload : undefined;
    t.strictSame(kept, payload);
    t.ok((kept?.buffer.byteLength ?? Number.POSITIVE_INFINITY) <= 2 * size, `${size} bytes`);
  }
});

t.test("encoding an out-of-range number raises an invariant violation instead of writing wrong bytes", async (t) => {
  for (const forwardId of [-1, 0.5, Number.NaN, 2 ** 53]) {
    t.throws(() => encodeFrames([forwardOf(1, forwardId)], CLOCK, LIMIT_BYTES), /cannot be encoded/);
  }
  const append = appendOf(new Uint8Array(1));
  const gap = { ...append, entries: [...append.entries, ...append.entries] };
  t.throws(() => encodeFrames([gap], CLOCK, LIMIT_BYTES), /consecutive/);
});
