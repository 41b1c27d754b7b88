import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { Draw } from "../../../src/sequence/command.js";
import { holds } from "../holds.js";
import { batch, DAY_MS, draw, fullNumbers, NOBODY, NOWHERE, NumberingWorld, release, reserve, seed } from "../world.js";

// A replay returns an earlier draw's response instead of drawing again. A message id such as "1-0" names the original
// command: log entry 1, position 0.

const HOUR_MS = 3_600_000;

t.test("a retry with the same idempotency key returns the same response and consumes no number", (t) => {
  const world = new NumberingWorld();
  const first = world.drawn(draw("SG", { idempotencyKey: "order 1" }));
  world.time += HOUR_MS;
  const again = world.drawn(draw("SG", { idempotencyKey: "order 1" }));
  t.same(again, { ...first, replayed: true, created: false });
  t.equal(world.number("SG"), "SG000002");
  t.end();
});

t.test("a replay is byte-identical, even after the definition changed", (t) => {
  const world = new NumberingWorld();
  world.apply(seed({ retentionMs: 366 * DAY_MS }));
  world.configured("INV", { template: "%s%d-%04d", resetRule: "yearly" });
  const request = batch("INV", 3, { idempotencyKey: "k" });
  const first = world.drawn(request);
  world.configured("INV", { template: "X{YY}-{SEQ}", step: 7, isActive: false });
  world.time = Date.UTC(2027, 5, 1);
  world.configured("INV", { timeZone: "Pacific/Kiritimati", zoneTransitions: [{ from: 0, offsetSeconds: 50_400 }] });
  const again = world.drawn(request);
  t.same(again, { ...first, replayed: true });
  t.same(fullNumbers(again), fullNumbers(first));
  t.end();
});

t.test(
  "reusing an idempotency key for a different request is rejected, unless only the client id or request id differs",
  (t) => {
    const world = new NumberingWorld();
    const key = { idempotencyKey: "k" };
    world.number("SG", key);
    t.match(world.apply(draw("SG", { ...key, provenance: { ...NOBODY, clientId: "c", requestId: "r" } })), {
      replayed: true,
    });
    t.match(
      world.apply(draw("SG", { ...key, contiguous: true })),
      { replayed: true },
      "the contiguous flag is ignored for a single number",
    );
    const others: Partial<Draw>[] = [
      { documentDate: "2026-11-20" },
      { documentRef: "d" },
      { scope: { ...NOWHERE, site: "HQ" } },
      { scope: { ...NOWHERE, partition: "HQ" } },
      { scope: { ...NOWHERE, documentType: "HQ" } },
    ];
    for (const other of others) {
      t.match(world.refused(draw("SG", { ...key, ...other })), {
        code: "IDEMPOTENCY_MISMATCH",
        field: "idempotencyKey",
      });
    }
    const other = { idempotencyKey: "l" };
    world.drawn(batch("SG", 3, other));
    t.match(world.refused(batch("SG", 4, other)), { code: "IDEMPOTENCY_MISMATCH" });
    t.match(world.refused(batch("SG", 3, { ...other, contiguous: false })), { code: "IDEMPOTENCY_MISMATCH" });
    t.end();
  },
);

t.test(
  "an idempotency key is scoped to a caller and a sequence, and can't be reused for a different operation",
  (t) => {
    const world = new NumberingWorld();
    const key = { idempotencyKey: "k" };
    const mismatch = { code: "IDEMPOTENCY_MISMATCH", field: "idempotencyKey" };
    t.equal(world.number("A", key), "A000001");
    t.equal(world.number("B", key), "B000001", "the same key draws a new number from another sequence");
    t.match(world.refused(batch("A", 1, key)), mismatch);
    t.match(world.refused(reserve("A", HOUR_MS, key)), mismatch);
    t.match(world.apply(release({ ...key, prefix: "A", counter: 1 })), mismatch);
    t.equal(world.number("B", { ...key, provenance: { ...NOBODY, principal: "bob" } }), "B000002");
    t.match(world.drawn(draw("A", key)), { replayed: true });
    t.end();
  },
);

t.test("an idempotency key can be reused after its numbers are released", (t) => {
  const world = new NumberingWorld();
  const key = { idempotencyKey: "k" };
  world.number("A", key);
  world.apply(release({ prefix: "A", counter: 1 }));
  t.match(world.drawn(batch("A", 1, key)), { replayed: false });
  t.match(world.refused(draw("A", key)), { code: "IDEMPOTENCY_MISMATCH" });
  t.end();
});

t.test(
  "idempotency keys stored before feature level 4 are scoped by operation and prefix, and still work after the upgrade",
  (t) => {
    const world = new NumberingWorld();
    const key = { idempotencyKey: "k" };
    world.level = 3;
    t.equal(world.number("A", key), "A000001");
    t.equal(world.number("B", key), "B000001");
    t.match(world.drawn(batch("A", 1, key)), { replayed: false, ranges: [{ first: 2, last: 2 }] });
    world.number("C", { idempotencyKey: "c" });
    world.level = NEWEST_LEVEL;
    for (const [prefix, number] of [
      ["A", "A000001"],
      ["B", "B000001"],
    ] as const) {
      t.equal(world.number(prefix, key), number);
    }
    t.match(world.drawn(batch("A", 1, key)), { replayed: true, ranges: [{ first: 2, last: 2 }] });
    t.match(world.refused(batch("C", 1, { idempotencyKey: "c" })), { code: "IDEMPOTENCY_MISMATCH" });
    t.equal(world.number("C", { idempotencyKey: "new" }), "C000002");
    t.match(world.refused(batch("C", 1, { idempotencyKey: "new" })), { code: "IDEMPOTENCY_MISMATCH" });
    world.time += 2 * DAY_MS;
    t.equal(world.number("A", key), "A000003", "the old key expires as usual");
    t.end();
  },
);

t.test("a reservation with an idempotency key is replayed for as long as the reservation is active", (t) => {
  const world = new NumberingWorld();
  const asked = reserve("A", HOUR_MS, { idempotencyKey: "k" });
  const first = world.apply(asked);
  t.match(first, { kind: "reserved", replayed: false, ranges: [{ first: 1, last: 1 }] });
  t.same(world.apply(asked), { ...first, replayed: true, created: false });
  t.match(world.apply({ ...asked, count: 2 }), { code: "IDEMPOTENCY_MISMATCH" });
  t.match(world.apply({ ...asked, late: true }), { code: "IDEMPOTENCY_MISMATCH" });
  world.time += HOUR_MS;
  t.match(
    world.apply(asked),
    { replayed: false, ranges: [{ first: 2, last: 2 }] },
    "after expiry, the key reserves a new number and 1 stays a gap",
  );
  // A late reservation holds no number until it is confirmed.
  const ticket = reserve("A", HOUR_MS, { idempotencyKey: "t", late: true });
  const given = world.apply(ticket);
  t.same(world.apply(ticket), { ...given, replayed: true });
  t.end();
});

t.test(
  "retrying a release with the same idempotency key doesn't release a number that has since been drawn again",
  (t) => {
    const world = new NumberingWorld();
    world.configured("A", { gapPolicy: "reuse" });
    world.number("A");
    const asked = release({ prefix: "A", counter: 1, idempotencyKey: "k" });
    t.match(world.apply(asked), { kind: "released", repeated: false });
    t.equal(world.number("A"), "A000001");
    t.match(world.apply(asked), { kind: "released", repeated: true, ranges: [{ first: 1, last: 1 }] });
    t.equal(world.number("A"), "A000002", "number 1 still belongs to the caller that redrew it");
    t.match(world.apply({ ...asked, counter: 2 }), { code: "IDEMPOTENCY_MISMATCH" });
    t.match(world.refused(draw("A", { idempotencyKey: "k" })), { code: "IDEMPOTENCY_MISMATCH" });
    t.match(world.apply({ ...asked, idempotencyKey: "l" }), { kind: "released", repeated: false });
    t.end();
  },
);

t.test("idempotency keys can contain any characters without colliding", (t) => {
  const keys = [
    "a",
    "a/b",
    "a%2fb",
    "a b",
    "ä",
    "%",
    "#",
    "a".repeat(255),
    `${"a".repeat(254)}b`,
    "😀",
    "m1/k",
    "\u0000",
  ];
  const world = new NumberingWorld();
  for (const [index, idempotencyKey] of keys.entries()) {
    t.match(world.drawn(draw("A", { idempotencyKey })), { replayed: false, ranges: [{ first: index + 1 }] });
  }
  for (const [position, idempotencyKey] of keys.entries()) {
    t.match(world.drawn(draw("A", { idempotencyKey })), { replayed: true, ranges: [{ first: position + 1 }] });
  }
  t.end();
});

t.test("an idempotency key quoted as an HTTP structured field is equivalent to the unquoted key", (t) => {
  const world = new NumberingWorld();
  const number = (idempotencyKey: string) => world.number("A", { idempotencyKey });
  const spellings = [
    ["order-1", '"order-1"'],
    ['"order-2"', "order-2"],
    ['say "yes"', '"say \\"yes\\""'],
    ["C:\\1", '"C:\\\\1"'],
  ] as const;
  for (const [index, [first, again]] of spellings.entries()) {
    const drawn = `A00000${index + 1}`;
    for (const key of [first, again, first]) t.equal(number(key), drawn, key);
  }
  for (const [position, key] of ['"', '"order-1', '"a"b"', '"\\"order-1\\""'].entries()) {
    t.equal(number(key), `A00000${position + 5}`, `${key} is a distinct key`);
  }
  t.end();
});

t.test(
  "before feature level 2, quoted and unquoted idempotency keys are distinct, and both still replay after the upgrade",
  (t) => {
    const world = new NumberingWorld();
    const number = (idempotencyKey: string) => world.number("A", { idempotencyKey });
    world.level = 1;
    t.equal(number("order-1"), "A000001");
    t.equal(number('"order-1"'), "A000002");
    t.equal(number('"order-2"'), "A000003");
    world.level = NEWEST_LEVEL;
    t.equal(number("order-1"), "A000001");
    t.equal(number('"order-1"'), "A000002");
    for (const key of ['"order-2"', "order-2"]) t.equal(number(key), "A000003", key);
    t.equal(number('"order-3"'), "A000004");
    t.end();
  },
);

t.test(
  "an idempotency key expires when its retention period ends, whether or not its row has been deleted",
  async (t) => {
    const world = new NumberingWorld();
    world.apply(seed({ retentionMs: 1000 }));
    const key = { idempotencyKey: "k" };
    world.number("A", key);
    world.time += 999;
    t.match(world.drawn(draw("A", key)), { replayed: true });
    world.time += 1;
    t.match(world.drawn(draw("A", key)), { replayed: false, ranges: [{ first: 2 }] });
    world.time += 2000;
    world.number("B");
    // A sweep deletes expired keys' rows. `wrapped` means that it reached the end of the table.
    t.same(await world.machine.sweep(10), { examined: 1, deleted: 1, wrapped: true });
    t.match(world.drawn(draw("A", key)), { replayed: false, ranges: [{ first: 3 }] });
  },
);

t.test("a rejection isn't stored, so the request can be retried with the same idempotency key", (t) => {
  const world = new NumberingWorld();
  world.configured("A", { isActive: false });
  t.match(world.refused(draw("A", { idempotencyKey: "k" })), { code: "CONFLICT" });
  world.configured("A", { isActive: true });
  t.match(world.drawn(draw("A", { idempotencyKey: "k" })), { replayed: false });
  t.end();
});

t.test(
  "at the idempotency key limit, new keys are rejected until older ones expire, but retries still succeed",
  (t) => {
    const world = new NumberingWorld();
    world.apply(seed({ keysMax: 2, retentionMs: HOUR_MS }));
    world.number("A", { idempotencyKey: "1" });
    world.number("A", { idempotencyKey: "2" });
    t.match(world.refused(draw("A", { idempotencyKey: "3" })), { code: "NOT_EXECUTED", field: "idempotencyKey" });
    t.match(world.refused(draw("NEW", { idempotencyKey: "3" })), { code: "NOT_EXECUTED" });
    t.match(world.drawn(draw("A", { idempotencyKey: "1" })), { replayed: true });
    t.equal(world.number("A"), "A000003", "a draw without a key still succeeds");
    t.match(world.drawn(draw("NEW")), { created: true }, "the rejected draw didn't create the sequence");
    world.time += HOUR_MS;
    t.match(
      world.refused(draw("A", { idempotencyKey: "3" })),
      { code: "NOT_EXECUTED" },
      "keys that expired within the current hour still count",
    );
    world.time += HOUR_MS;
    t.match(world.drawn(draw("A", { idempotencyKey: "3" })), { replayed: false });
    t.end();
  },
);

t.test("a document reference always returns the same number, regardless of the caller or the operation", (t) => {
  const world = new NumberingWorld();
  const first = world.drawn(draw("INV", { documentRef: "SO-1" }));
  world.time += 1000 * DAY_MS;
  t.same(world.drawn(draw("INV", { documentRef: "SO-1" })), { ...first, replayed: true, created: false });
  const other = { ...NOBODY, principal: "bob" };
  t.match(world.drawn(batch("INV", 1, { documentRef: "SO-1", provenance: other })), {
    replayed: true,
    messageId: "1-0",
  });
  t.equal(world.number("PO", { documentRef: "SO-1" }), "PO000001");
  t.match(world.refused(batch("INV", 2, { documentRef: "SO-1" })), {
    code: "IDEMPOTENCY_MISMATCH",
    field: "documentRef",
  });
  t.match(world.drawn(draw("INV", { documentRef: "SO-1", documentDate: "2026-01-01" })), { messageId: "1-0" });
  t.match(world.refused(draw("INV", { documentRef: "SO-1", scope: { ...NOWHERE, site: "HQ" } })), {
    field: "documentRef",
  });
  t.end();
});

t.test("an idempotency key sent with an already numbered document can't be reused for another document", (t) => {
  const world = new NumberingWorld();
  world.number("INV", { documentRef: "SO-1" });
  t.match(world.drawn(draw("INV", { documentRef: "SO-1", idempotencyKey: "k" })), { replayed: true });
  t.match(world.refused(draw("INV", { documentRef: "SO-2", idempotencyKey: "k" })), { code: "IDEMPOTENCY_MISMATCH" });
  t.match(world.drawn(draw("INV", { documentRef: "SO-1", idempotencyKey: "k" })), { replayed: true });
  t.end();
});

t.test("a document's number is still replayed when the idempotency key table is full", (t) => {
  const world = new NumberingWorld();
  world.apply(seed({ keysMax: 1 }));
  world.number("INV", { documentRef: "SO-1", idempotencyKey: "a" });
  t.match(world.drawn(draw("INV", { documentRef: "SO-1", idempotencyKey: "b" })), { replayed: true });
  t.match(world.refused(draw("INV", { documentRef: "SO-2", idempotencyKey: "b" })), { code: "NOT_EXECUTED" });
  t.end();
});

t.test("an idempotency key returns the same response throughout its retention period, in any order of retries", (t) => {
  const request = fc.record({
    idempotencyKey: fc.constantFrom("", "a", "b", "c"),
    documentRef: fc.constantFrom("", "", "d"),
    count: fc.integer({ min: 1, max: 3 }),
    batch: fc.boolean(),
    wait: fc.constantFrom(0, 1, 30, 50),
    prefix: fc.constantFrom("P", "Q"),
  });
  holds(
    t,
    fc.property(fc.array(request, { maxLength: 60, size: "max" }), (requests) => {
      const world = new NumberingWorld();
      const retentionMs = 100;
      world.apply(seed({ retentionMs }));
      const answers = new Map<string, { readonly answer: string; readonly request: string; readonly until: number }>();
      for (const { wait, prefix, ...asked } of requests) {
        world.time += wait;
        const command = draw(prefix, { ...asked, count: asked.batch ? asked.count : 1 });
        const result = world.apply(command);
        const name = JSON.stringify([prefix, asked.idempotencyKey]);
        const known = answers.get(name);
        const same = JSON.stringify([asked.batch, command.count, command.documentRef]);
        if (asked.idempotencyKey === "") continue;
        if (known !== undefined && world.time < known.until) {
          if (known.request !== same) {
            if (result.kind !== "refused" || result.code !== "IDEMPOTENCY_MISMATCH")
              throw new Error("a different request was accepted under the same key");
          } else if (result.kind !== "drawn" || fullNumbers(result).join() !== known.answer || !result.replayed) {
            throw new Error("another answer");
          }
        } else if (result.kind === "drawn") {
          answers.set(name, { answer: fullNumbers(result).join(), request: same, until: world.time + retentionMs });
        }
      }
    }),
    { numRuns: 500 },
  );
  t.end();
});

t.test("after a caller is renamed, its idempotency keys still replay its earlier draws", (t) => {
  const world = new NumberingWorld();
  const key = { idempotencyKey: "k" };
  const by = (principal: string, ...earlierPrincipals: string[]): Partial<Draw> => ({
    ...key,
    provenance: { ...NOBODY, principal },
    ...(earlierPrincipals.length === 0 ? {} : { earlierPrincipals }),
  });
  world.number("SG", key);
  world.number("SG", by("key:1"));
  t.equal(
    world.number("SG", by("erp", "key:1", "anonymous")),
    "SG000002",
    "the caller's own earlier draw takes precedence over an anonymous one",
  );
  t.equal(world.number("SG", by("shop", "key:2", "anonymous")), "SG000001");
  const other = { ...by("shop", "key:2", "anonymous"), documentDate: "2026-11-20" };
  t.equal(world.number("SG", other), "SG000003", "a different request doesn't conflict with an anonymous draw's key");
  t.match(
    world.refused(draw("SG", by("shop", "key:2"))),
    { code: "IDEMPOTENCY_MISMATCH" },
    "a different request conflicts with the caller's own key",
  );
  t.equal(world.number("SG", by("till", "key:3")), "SG000004");
  t.end();
});
