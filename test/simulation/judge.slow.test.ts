import fc from "fast-check";
import t from "tap";
import type { UnknownDraw } from "../../bench/history/collapse.js";
import type { DrawAttempt, Operation } from "../../bench/history/history.js";
import { fillHoles, type Hole } from "../../bench/history/holes.js";
import { judge } from "../../bench/history/judge.js";
import { isLinearizableByBruteForce } from "./history/brute-force.js";
import { HISTORY, STEPPED_HISTORY } from "./history/random-history.js";

// `judge` decides whether a history of calls is linearizable, and otherwise names the broken rule. `invoked` and
// `returned` are the times at which a call started and ended.

t.test("the history checker agrees with an exhaustive search on small histories", async (t) => {
  for (const [histories, numRuns] of [
    [HISTORY, 20_000],
    [STEPPED_HISTORY, 5000],
  ] as const) {
    const seen = { linearizable: 0, broken: 0 };
    fc.assert(
      fc.property(histories, (history) => {
        const verdict = judge(history);
        const expected = isLinearizableByBruteForce(history) ? "linearizable" : "broken";
        seen[expected]++;
        return verdict.kind === expected;
      }),
      { numRuns, seed: 3 },
    );
    const least = numRuns / 10;
    t.ok(seen.linearizable > least && seen.broken > least, `both were common: ${JSON.stringify(seen)}`);
  }
});

const draw = (id: string, first: number, times: { invoked: number; returned: number }, last = first): DrawAttempt => ({
  kind: "draw",
  id,
  count: last - first + 1,
  ...times,
  outcome: { kind: "drawn", epoch: 0, first, last },
});

/** A draw of `count` numbers that never got a response, so it may or may not have happened. */
const unknown = (id: string, count: number, invoked: number): DrawAttempt => ({
  kind: "draw",
  id,
  count,
  invoked,
  returned: Number.POSITIVE_INFINITY,
  outcome: { kind: "unknown" },
});

const ruleOf = (operations: readonly Operation[], step = 1) => {
  const verdict = judge({ start: 1, step, operations });
  return verdict.kind === "broken" ? verdict.rule : "linearizable";
};

t.test("each history checker rule catches the smallest history that violates it", async (t) => {
  const early = { invoked: 0, returned: 1 };
  const late = { invoked: 2, returned: 3 };
  t.equal(ruleOf([draw("a", 1, early), draw("b", 1, late)]), "no number twice");
  t.equal(
    ruleOf([draw("a", 1, early, 3), draw("b", 3, late)]),
    "no number twice",
    "ranges that share a number are duplicates",
  );
  t.equal(ruleOf([draw("a", 1, early), draw("b", 3, late)]), "no unexplained gap");
  t.equal(ruleOf([draw("a", 2, early), draw("b", 1, late)]), "real time");
  t.equal(ruleOf([draw("a", 1, early), draw("a", 2, late)]), "one key, one answer");
  t.equal(ruleOf([draw("a", 1, early), draw("a", 1, late)]), "linearizable", "a replay isn't a duplicate");
});

t.test(
  "the history checker accepts a gap only if an earlier draw of the same size has an unknown outcome",
  async (t) => {
    const around = [draw("a", 1, { invoked: 0, returned: 1 }), draw("b", 3, { invoked: 2, returned: 5 })];
    t.equal(ruleOf([...around, unknown("u", 1, 4)]), "linearizable");
    t.equal(
      ruleOf([...around, unknown("u", 2, 4)]),
      "no unexplained gap",
      "an unknown draw that is too large doesn't explain the gap",
    );
    t.equal(
      ruleOf([...around, unknown("u", 1, 6)]),
      "no unexplained gap",
      "an unknown draw that started too late doesn't explain the gap",
    );
    const refused: DrawAttempt = { ...unknown("u", 1, 4), outcome: { kind: "notExecuted" } };
    t.equal(ruleOf([...around, refused]), "no unexplained gap", "a draw that wasn't executed doesn't explain the gap");
    const wide = [draw("a", 1, { invoked: 0, returned: 1 }), draw("b", 6, { invoked: 2, returned: 5 })];
    t.equal(
      ruleOf([...wide, unknown("u", 3, 0), unknown("v", 1, 0)]),
      "linearizable",
      "two unknown draws can explain one gap",
    );
    t.equal(ruleOf([...wide, unknown("u", 3, 0), unknown("v", 2, 0)]), "no unexplained gap");
  },
);

t.test(
  "after a sequence's step changes, a gap can be explained by any step that could have been in effect",
  async (t) => {
    const stepped = (id: string, first: number, last: number, step: number, invoked: number): DrawAttempt => ({
      kind: "draw",
      id,
      count: (last - first) / step + 1,
      invoked,
      returned: invoked + 1,
      outcome: { kind: "drawn", epoch: 0, first, last, step },
    });
    const rule = (operations: readonly Operation[]) => {
      const verdict = judge({ start: 2, step: 1, otherSteps: [3, 5], operations });
      return verdict.kind === "broken" ? verdict.rule : "linearizable";
    };
    const known = [stepped("a", 2, 2, 1, 0), stepped("b", 5, 11, 3, 2)];
    t.equal(rule(known), "linearizable", "consecutive draws can use different steps");
    t.equal(
      rule([...known, stepped("c", 17, 17, 5, 6)]),
      "no unexplained gap",
      "a step of 5 after 11 gives 16, not 17",
    );
    t.equal(
      rule([...known, stepped("c", 17, 17, 5, 6), unknown("u", 1, 3)]),
      "linearizable",
      "an unknown draw of 12 explains 17",
    );
    t.equal(
      rule([...known, stepped("c", 18, 18, 5, 6), unknown("u", 1, 3)]),
      "no unexplained gap",
      "18 would need a step of 2, which was never in effect",
    );
    t.equal(
      rule([...known, stepped("c", 19, 19, 5, 6), unknown("u", 1, 3)]),
      "linearizable",
      "an unknown draw of 14 explains 19",
    );
    t.equal(
      rule([...known, stepped("c", 13, 13, 3, 6)]),
      "no number twice",
      "13 with a step of 3 follows 10, so it overlaps the draw of 11",
    );
  },
);

t.test("the history checker accepts a linearizable read and rejects a stale one", async (t) => {
  const read = (current: number, invoked: number, returned: number): Operation => ({
    kind: "read",
    id: "r",
    invoked,
    returned,
    epoch: 0,
    current,
  });
  const draws = [draw("a", 1, { invoked: 0, returned: 1 }), draw("b", 2, { invoked: 2, returned: 3 })];
  t.equal(ruleOf([...draws, read(2, 4, 5)]), "linearizable");
  t.equal(ruleOf([...draws, read(1, 2, 5)]), "linearizable", "a read that overlaps the second draw may miss it");
  t.equal(ruleOf([...draws, read(1, 4, 5)]), "real time", "a read that starts after the second draw must see it");
  t.equal(
    ruleOf([draw("a", 1, { invoked: 0, returned: 1 }, 4), read(2, 0, 5)]),
    "no number twice",
    "a read can't see part of a batch",
  );
});

t.test(
  "a counter reset must be ordered after all draws from the previous epoch and before all draws from the next",
  async (t) => {
    const inEpoch = (id: string, epoch: number, first: number, invoked: number): Operation => ({
      kind: "draw",
      id,
      count: 1,
      invoked,
      returned: invoked + 1,
      outcome: { kind: "drawn", epoch, first, last: first },
    });
    const reset = (oldValue: number, invoked: number): Operation => ({
      kind: "reset",
      id: "reset",
      newValue: 0,
      force: true,
      invoked,
      returned: invoked + 1,
      outcome: { kind: "reset", epoch: 1, oldValue },
    });
    t.equal(ruleOf([inEpoch("a", 0, 1, 0), reset(1, 2), inEpoch("b", 1, 1, 4)]), "linearizable");
    t.equal(ruleOf([inEpoch("a", 0, 1, 6), reset(1, 2), inEpoch("b", 1, 1, 4)]), "real time");
    t.equal(ruleOf([inEpoch("a", 0, 1, 0), reset(2, 2), inEpoch("b", 1, 1, 4)]), "no unexplained gap");
    t.equal(ruleOf([inEpoch("a", 0, 1, 0), inEpoch("b", 1, 1, 4)]), "resets explained");
  },
);

t.test("local reads within a session are monotonic", async (t) => {
  const local = (id: string, appliedIndex: number, current: number, invoked: number): Operation => ({
    kind: "localRead",
    id,
    session: "c1 at n1",
    appliedIndex,
    epoch: 0,
    current,
    invoked,
    returned: invoked + 1,
  });
  t.equal(ruleOf([local("a", 5, 0, 0), local("b", 6, 0, 2)]), "linearizable");
  t.equal(ruleOf([local("a", 5, 0, 0), local("b", 4, 0, 2)]), "local reads monotonic");
  t.equal(ruleOf([local("a", 5, 2, 0), local("b", 6, 1, 2)]), "local reads monotonic");
});

t.test("the history checker handles 50,000 draws, 1,000 of them with unknown outcomes", async (t) => {
  const operations: Operation[] = [];
  for (let place = 0; place < 50_000; place++) {
    const times = { invoked: 3 * place, returned: 3 * place + 5 };
    operations.push(place % 50 === 7 ? unknown(`d${place}`, 1, 3 * place) : draw(`d${place}`, place + 1, times));
  }
  t.equal(ruleOf(operations), "linearizable");
});

t.test(
  "the history checker matches large draws with unknown outcomes only to gaps that nothing else explains (seed 200523)",
  (t) => {
    const draws: UnknownDraw[] = [];
    // Adds draws with unknown outcomes. `sizes` maps a batch size to how many draws had that size.
    const invoke = (invoked: number, sizes: Readonly<Record<number, number>>): void => {
      for (const [size, times] of Object.entries(sizes)) {
        for (let time = 0; time < times; time++) draws.push({ id: `u${draws.length}`, count: Number(size), invoked });
      }
    };
    invoke(1, { 1: 17, 2: 1, 3: 1, 4: 1, 6: 1, 234: 1 });
    invoke(3, { 1: 2 });
    invoke(5, { 1: 157, 2: 2, 3: 1, 4: 4, 5: 6, 6: 3, 7: 2, 8: 1, 9: 1, 234: 3, 333: 2, 1132: 3, 2632: 1, 3341: 1 });
    const holes: Hole[] = [];
    // Adds gaps of these lengths. Only draws that started before `deadline` can explain them.
    const need = (deadline: number, ...lengths: readonly number[]): void => {
      for (const to of lengths) holes.push({ epoch: 0, isAtLeast: false, from: 0, to, deadline });
    };
    need(2, 1, 1, 1, 263);
    need(4, 1, 1);
    need(6, 3836, 4, 2, 1, 234, 1, 1, 2, 1, 3, 333, 1, 1, 2);
    need(7, 3341, 1, 1);
    // "filled" means that the unknown draws explain all gaps at once. [1] lists the steps that the sequence may have
    // had.
    t.equal(fillHoles(holes, [1], { draws, jumps: [] }), "filled");
    t.end();
  },
);

t.test(
  "the history checker skips small draws when matching gaps that only large draws can explain (seed 40019533)",
  (t) => {
    const draws: UnknownDraw[] = [];
    // Maps a batch size to how many draws of that size have an unknown outcome.
    const sizes: Readonly<Record<number, number>> = {
      1: 340,
      2: 6,
      3: 11,
      4: 3,
      5: 4,
      6: 3,
      7: 7,
      8: 3,
      9: 5,
      1694: 1,
      2078: 1,
      2256: 1,
      3609: 2,
      4513: 3,
      4619: 4,
      4730: 2,
    };
    for (const [size, times] of Object.entries(sizes)) {
      for (let time = 0; time < times; time++) draws.push({ id: `u${draws.length}`, count: Number(size), invoked: 1 });
    }
    const lengths = [1, 10, 1, 4, 1, 5, 1, 9, 1, 2, 2, 4636, 8185, 17, 2, 15, 1, 1, 2, 9, 4620, 7, 1, 4734, 1, 1, 7];
    const holes: Hole[] = lengths.map((length, place) => {
      return { epoch: 0, isAtLeast: false, from: 10_000 * place, to: 10_000 * place + length, deadline: 10 + place };
    });
    t.equal(fillHoles(holes, [1], { draws, jumps: [] }), "filled");
    const tooLong: Hole = { epoch: 0, isAtLeast: false, from: 900_000, to: 950_000, deadline: 1 };
    t.not(fillHoles([...holes, tooLong], [1], { draws, jumps: [] }), "filled");
    t.end();
  },
);

t.test("the history checker keeps a large draw for a shorter gap that comes later (seed 675850)", (t) => {
  const sizes = { 1: 390, 2: 8, 3: 3, 4: 7, 5: 6, 6: 3, 7: 13, 9: 17, 1619: 4, 2832: 1, 3561: 5, 3594: 3, 4173: 3 };
  const draws: UnknownDraw[] = Object.entries(sizes).flatMap(([size, times]) =>
    Array.from({ length: times }, (_, time) => ({ id: `${size}.${time}`, count: Number(size), invoked: 1 })),
  );
  const lengths = [7, 13_054, 1, 3, 4189, 4, 2, 14, 3601, 3564, 1, 2, 1, 10, 2, 9];
  const holes: Hole[] = lengths.map((length, place) => {
    return { epoch: 0, isAtLeast: false, from: 20_000 * place, to: 20_000 * place + length, deadline: 10 + place };
  });
  t.equal(fillHoles(holes, [1], { draws, jumps: [] }), "filled");
  const early: Hole = { epoch: 0, isAtLeast: false, from: 900_000, to: 950_000, deadline: 2 };
  const late: UnknownDraw = { id: "late", count: 50_000, invoked: 3 };
  t.not(fillHoles([...holes, early], [1], { draws: [...draws, late], jumps: [] }), "filled");
  t.end();
});
