import t from "tap";
import { findDocument } from "../../../src/sequence/public/queries.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import { poolCounts } from "../../../src/sequence/slots/pool.js";
import {
  batch,
  confirm,
  counters,
  draw,
  fullNumbers,
  NOBODY,
  NumberingWorld,
  release,
  reserve,
  reset,
  voided,
} from "../world.js";

function reusing(): NumberingWorld {
  const world = new NumberingWorld();
  world.configured("INV", { gapPolicy: "reuse" });
  return world;
}

/** Makes a reservation that must succeed, and returns its result. */
function reserved(world: NumberingWorld, limitMs = 1000, more: Parameters<typeof reserve>[2] = {}) {
  const result = world.apply(reserve("INV", limitMs, more));
  if (result.kind !== "reserved") throw new Error(JSON.stringify(result));
  return result;
}

const rangesOf = (result: CommandResult) => ("ranges" in result ? result.ranges : result);

t.test("released numbers are reissued lowest first under the `reuse` gap policy, and remain gaps under `keep`", (t) => {
  for (const gapPolicy of ["reuse", "keep"]) {
    const world = new NumberingWorld();
    world.configured("INV", { gapPolicy });
    world.drawn(batch("INV", 5));
    for (const counter of [4, 2]) world.apply(release({ prefix: "INV", counter }));
    const next = [world.number("INV"), world.number("INV"), world.number("INV")];
    t.same(
      next,
      gapPolicy === "reuse" ? ["INV000002", "INV000004", "INV000006"] : ["INV000006", "INV000007", "INV000008"],
    );
  }
  t.end();
});

t.test("a contiguous batch skips released numbers, while a non-contiguous batch reuses them first", (t) => {
  const world = reusing();
  world.drawn(batch("INV", 3));
  world.apply(release({ prefix: "INV", counter: 2 }));
  t.same(counters(world.drawn(batch("INV", 2, { contiguous: true }))), [4, 5]);
  t.same(counters(world.drawn(batch("INV", 3, { contiguous: false }))), [2, 6, 7]);
  t.end();
});

t.test("after a number is released, a request with the same document and idempotency key draws a new number", (t) => {
  const world = reusing();
  const request = draw("INV", { documentRef: "SO-1", idempotencyKey: "k" });
  t.same(fullNumbers(world.drawn(request)), ["INV000001"]);
  world.apply(release({ prefix: "INV", counter: 1 }));
  t.equal(world.number("INV", { documentRef: "SO-2" }), "INV000001");
  const again = world.drawn(request);
  t.same([again.replayed, fullNumbers(again)], [false, ["INV000002"]]);
  t.match(world.drawn(request), { replayed: true, messageId: again.messageId });
  t.end();
});

t.test("retrying a partly voided batch says how to look it up, and never advises a release", async (t) => {
  const world = reusing();
  const request = batch("INV", 3, { documentRef: "SO-1" });
  world.drawn(request);
  world.apply(voided("INV", 2));
  const { detail } = world.refused(request);
  t.match(detail, /look the batch up by its document/);
  t.notMatch(detail, /release/);
  const found = await world.query(findDocument, { prefix: "INV", documentRef: "SO-1" });
  t.match(found, { drawn: { ranges: [{ first: 1, last: 3 }] } });
});

t.test("retrying a partly released batch is rejected, and the error lists the released numbers", (t) => {
  const world = reusing();
  const request = batch("INV", 3, { documentRef: "SO-1", idempotencyKey: "k", contiguous: false });
  world.drawn(request);
  world.apply(release({ prefix: "INV", counter: 2 }));
  t.match(world.refused(request), {
    code: "CONFLICT",
    field: "idempotencyKey",
    detail: /no longer in use \(INV000002\)/,
  });
  t.match(world.refused(batch("INV", 3, { documentRef: "SO-1" })), { code: "CONFLICT", field: "documentRef" });
  for (const counter of [1, 3]) world.apply(release({ prefix: "INV", counter }));
  t.match(world.drawn(request), { replayed: false, ranges: [{ first: 1, last: 3 }] });
  t.end();
});

t.test("releasing a number on behalf of its original draw has no effect once the number has been reissued", (t) => {
  const world = reusing();
  const first = world.drawn(draw("INV"));
  const mine = release({ prefix: "INV", counter: 1, messageId: first.messageId });
  t.match(world.apply(mine), { kind: "released", repeated: false });
  t.match(world.apply(mine), { kind: "released", repeated: true });
  const second = world.drawn(draw("INV"));
  t.match(world.refused(mine), { code: "CONFLICT", detail: new RegExp(second.messageId) });
  t.end();
});

t.test("a voided number can't be released or confirmed, and a confirmed number can't be released", (t) => {
  const world = reusing();
  world.drawn(batch("INV", 2));
  world.apply(voided("INV", 1));
  world.apply(confirm({ prefix: "INV", counter: 2 }));
  for (const command of [release({ prefix: "INV", counter: 1 }), confirm({ prefix: "INV", counter: 1 })]) {
    t.match(world.refused(command), { code: "CONFLICT", detail: /void/ });
  }
  t.match(world.refused(release({ prefix: "INV", counter: 2 })), { code: "CONFLICT", detail: /confirmed/ });
  t.equal(world.number("INV"), "INV000003");
  t.match(world.apply(voided("INV", 2)), { kind: "voided" }, "a confirmed number can be voided");
  t.end();
});

t.test("numbers that were skipped or never drawn can't be released", (t) => {
  const world = reusing();
  world.drawn(draw("INV"));
  world.reset("INV", 5);
  t.match(world.refused(release({ prefix: "INV", counter: 3 })), { code: "NOT_FOUND", detail: /was skipped/ });
  t.match(world.refused(release({ prefix: "INV", counter: 9 })), { code: "NOT_FOUND", detail: /never drawn/ });
  t.match(world.refused(release({ prefix: "PO", counter: 1 })), { code: "NOT_FOUND", field: "prefix" });
  t.match(world.refused(release({ prefix: "INV" })), { code: "VALIDATION_ERROR", field: "counter" });
  t.end();
});

t.test("an expired reservation's numbers are available to the next draw without waiting for a sweep", (t) => {
  const world = reusing();
  const { messageId, expiresAt } = reserved(world, 1000, { count: 2 });
  t.equal(expiresAt, world.time + 1000);
  world.time += 999;
  t.equal(world.number("INV"), "INV000003");
  world.time += 1;
  t.match(world.refused(confirm({ prefix: "INV", reservation: messageId })), { code: "CONFLICT", detail: /expired/ });
  t.equal(world.number("INV"), "INV000001");
  t.match(world.refused(confirm({ prefix: "INV", reservation: messageId })), {
    detail: /INV000001 was drawn again/,
  });
  t.match(world.apply(release({ prefix: "INV", reservation: messageId })), { kind: "released", repeated: true });
  t.equal(world.number("INV"), "INV000002");
  t.end();
});

t.test("setting the cluster's clock back doesn't revive an expired reservation", (t) => {
  const world = reusing();
  const { messageId } = reserved(world, 60_000);
  world.time += 60_000;
  // The leader's clock turns out to have been a minute fast, so the cluster's time goes back by that minute.
  world.aheadMs = 60_000;
  const back = world.apply({ kind: "setClockBack", provenance: NOBODY, reason: "ahead" });
  t.equal(back.kind, "clockSetBack");
  t.match(world.refused(confirm({ prefix: "INV", reservation: messageId })), { code: "CONFLICT" });
  t.end();
});

t.test("confirming a reservation for a document assigns the reserved numbers to that document", (t) => {
  const world = reusing();
  const { messageId } = reserved(world);
  const request = confirm({ prefix: "INV", reservation: messageId, documentRef: "SO-1" });
  t.match(world.apply(request), { kind: "confirmed", repeated: false, ranges: [{ first: 1, last: 1 }] });
  t.match(world.apply(request), { kind: "confirmed", repeated: true, ranges: [{ first: 1, last: 1 }] });
  t.match(world.refused(confirm({ prefix: "INV", reservation: messageId, documentRef: "SO-2" })), { code: "CONFLICT" });
  t.match(world.drawn(draw("INV", { documentRef: "SO-1" })), { replayed: true, messageId });
  const other = reserved(world).messageId;
  t.match(world.refused(confirm({ prefix: "INV", reservation: other, documentRef: "SO-1" })), { detail: /INV000001/ });
  t.end();
});

t.test("numbers in a reserved batch can be confirmed or released individually, by counter or by full number", (t) => {
  const world = reusing();
  const { messageId: reservation } = reserved(world, 1000, { count: 4 });
  t.same(rangesOf(world.apply(confirm({ prefix: "INV", reservation, counter: 1, documentRef: "SO-1" }))), [
    { first: 1, last: 1 },
  ]);
  t.same(rangesOf(world.apply(release({ prefix: "INV", reservation, fullNumber: "INV000003" }))), [
    { first: 3, last: 3 },
  ]);
  t.match(world.refused(confirm({ prefix: "INV", reservation, counter: 9 })), { code: "NOT_FOUND", field: "counter" });
  const rest = [
    { first: 2, last: 2 },
    { first: 4, last: 4 },
  ];
  t.same(rangesOf(world.apply(confirm({ prefix: "INV", reservation }))), rest);
  t.equal(world.number("INV"), "INV000003");
  t.end();
});

t.test(
  "numbers assigned at confirmation are gap-free and chronological, even if some reservations are abandoned",
  (t) => {
    const world = reusing();
    // Late reservations hold no number until they are confirmed. Confirm three out of order, and abandon the fourth.
    const tickets = Array.from({ length: 4 }, () => reserved(world, 60_000, { late: true }));
    t.ok(tickets.every(({ ranges }) => ranges.length === 0));
    const numbers = [2, 0, 3].map((place) => {
      world.time += 1000;
      return rangesOf(world.apply(confirm({ prefix: "INV", reservation: tickets[place]?.messageId ?? "" })));
    });
    t.same(numbers, [[{ first: 1, last: 1 }], [{ first: 2, last: 2 }], [{ first: 3, last: 3 }]]);
    const abandoned = tickets[1]?.messageId ?? "";
    t.match(world.apply(release({ prefix: "INV", reservation: abandoned })), { kind: "released", ranges: [] });
    t.match(world.refused(confirm({ prefix: "INV", reservation: abandoned })), { code: "CONFLICT" });
    t.equal(world.number("INV"), "INV000004");
    t.end();
  },
);

t.test("a released number is reused only within its own period", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", gapPolicy: "reuse" });
  world.drawn(batch("INV", 3, { documentDate: "2026-05-01" }));
  world.drawn(batch("INV", 3, { documentDate: "2025-05-01" }));
  world.apply(release({ prefix: "INV", period: "2025", counter: 2 }));
  t.equal(world.number("INV", { documentDate: "2026-06-01" }), "INV2026-0004");
  t.equal(world.number("INV", { documentDate: "2025-06-01" }), "INV2025-0002");
  t.end();
});

t.test("released numbers aren't reused after a recovery, because lost log entries may have reissued them", (t) => {
  const world = reusing();
  world.drawn(batch("INV", 5));
  t.same(reserved(world, 1000).ranges, [{ first: 6, last: 6 }]);
  world.apply(release({ prefix: "INV", counter: 2 }));
  // A recovery moves the counter with this flag, because lost draws may have issued the numbers in between.
  world.reset("INV", 100, { mayBeIssued: true });
  world.time += 2000;
  t.equal(world.number("INV"), "INV000101");
  const series = world.machine.tables.series("INV", "", "");
  t.same(series && poolCounts(world.machine.tables, series, world.time), { released: 2, reserved: 0 });
  t.end();
});

t.test("a forced reset cancels reservations for the numbers that will be reissued", (t) => {
  const world = reusing();
  const { messageId } = reserved(world);
  world.apply(reset("INV", 0, { force: true }));
  t.match(world.refused(confirm({ prefix: "INV", reservation: messageId })), { code: "CONFLICT", detail: /reset/ });
  t.equal(world.number("INV"), "INV000001");
  t.end();
});

t.test("an invalid reservation request is rejected with the name of the invalid field", (t) => {
  const world = reusing();
  const bad = [
    [reserve("INV", 0), "limitMs"],
    [reserve("INV", 400 * 86_400_000), "limitMs"],
    [reserve("INV", 1000, { count: 10_001 }), "count"],
    [reserve("INV", 1000, { documentDate: "2026-02-30" }), "documentDate"],
    [reserve("INV", 1000, { late: true, documentDate: "2026-02-03" }), "documentDate"],
    [confirm({ prefix: "INV", counter: 1, documentRef: "SO-1" }), "documentRef"],
  ] as const;
  for (const [command, field] of bad) t.match(world.refused(command), { code: "VALIDATION_ERROR", field });
  t.match(world.refused(confirm({ prefix: "INV", reservation: "no-such" })), {
    code: "NOT_FOUND",
    field: "reservation",
  });
  t.match(world.refused(reserve(".x", 1000)), { code: "VALIDATION_ERROR" });
  t.end();
});
