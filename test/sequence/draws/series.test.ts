import fc from "fast-check";
import t from "tap";
import { isRefused } from "../../../src/sequence/refusal.js";
import { runOf } from "../../../src/sequence/slots/slots.js";
import {
  appendRange,
  applyFloor,
  currentCounter,
  moveCounter,
  NO_FLOOR,
  newSeries,
  nextCounter,
  planReset,
  type Run,
  roomFrom,
  type Series,
} from "../../../src/sequence/state/series.js";
import { holds } from "../holds.js";

const LAST = Number.MAX_SAFE_INTEGER;

t.test(
  "the next counter value is the first step-aligned value above the series' floor, or undefined beyond the maximum",
  (t) => {
    const small = fc.nat(60);
    holds(
      t,
      fc.property(
        small,
        fc.integer({ min: 1, max: 9 }),
        small,
        fc.option(small, { nil: undefined }),
        fc.integer({ min: -1, max: 60 }),
        (start, step, more, current, floor) => {
          const slots = { start, step, maximum: start + more };
          let next = current === undefined ? start : current + step;
          while (next <= floor) next += step;
          return nextCounter(slots, current, floor) === (next > slots.maximum ? undefined : next);
        },
      ),
      { numRuns: 3000 },
    );
    t.end();
  },
);

t.test("the remaining capacity equals the number of counter values left up to the maximum", (t) => {
  holds(
    t,
    fc.property(fc.nat(100), fc.integer({ min: 1, max: 9 }), fc.nat(100), (next, step, more) => {
      let slots = 0;
      for (let counter = next; counter <= next + more; counter += step) slots++;
      return roomFrom({ start: 0, step, maximum: next + more }, next) === slots;
    }),
  );
  t.end();
});

t.test("counter arithmetic doesn't overflow near the maximum safe integer", (t) => {
  const slots = { start: 1, step: LAST, maximum: LAST };
  t.equal(nextCounter(slots, undefined, NO_FLOOR), 1);
  t.equal(roomFrom(slots, 1), 1);
  t.equal(nextCounter(slots, 1, NO_FLOOR), undefined);
  t.equal(nextCounter({ ...slots, start: 0 }, 0, NO_FLOOR), LAST);
  t.equal(nextCounter({ start: 1, step: 1, maximum: LAST }, LAST - 1, NO_FLOOR), LAST);
  t.equal(nextCounter({ start: 1, step: 1, maximum: LAST }, LAST, NO_FLOOR), undefined);
  t.equal(nextCounter({ start: 1, step: 2, maximum: LAST }, undefined, LAST - 2), LAST);
  t.equal(nextCounter({ start: 1, step: 2, maximum: LAST }, undefined, LAST), undefined);
  t.equal(roomFrom({ start: 0, step: 3, maximum: LAST }, 0), (LAST - 1) / 3 + 1);
  t.end();
});

t.test("before the first draw, a series' current counter is one step below its start value", (t) => {
  t.equal(currentCounter({ start: 1, step: 1, maximum: LAST }, undefined, NO_FLOOR), 0);
  t.equal(currentCounter({ start: 1, step: 10, maximum: LAST }, undefined, NO_FLOOR), -9);
  t.equal(currentCounter({ start: 1, step: 10, maximum: LAST }, undefined, 25), 21);
  t.end();
});

/** One series and its completed runs, stored as the state machine would store them. */
class StoredSeries {
  readonly slots = { start: 1, step: 1, maximum: 10_000 };
  readonly series: Series = newSeries("P", "", "");
  sealed: Run[] = [];
  #exists = false;

  draw(count: number): number[] {
    const first = nextCounter(this.slots, this.#exists ? this.series.current : undefined, NO_FLOOR);
    if (first === undefined) return [];
    const { step } = this.slots;
    const range = { first, last: first + (count - 1) * step };
    appendRange(this.series, { range, count, step, time: 0 }, (run) => this.sealed.push(run));
    this.#exists = true;
    return Array.from({ length: count }, (_, index) => first + index * step);
  }

  /** Resets the counter. Returns the reset's plan, or the rejection. */
  reset(newValue: number, force: boolean) {
    const plan = planReset(this.slots, this.#exists ? this.series : undefined, NO_FLOOR, {
      newValue,
      force,
    });
    if (isRefused(plan)) return plan;
    moveCounter(this.series, newValue, plan.newEpoch, (run) => this.sealed.push(run));
    if (plan.newEpoch) this.sealed = [];
    this.#exists = true;
    return plan;
  }
}

/** Whether a counter was issued (it lies in a run), was skipped, or hasn't been reached yet. */
function stateIn({ series, sealed }: StoredSeries, counter: number): string {
  if (counter > series.current) return "unreached";
  // `runOf` reads a series' completed ("sealed") runs through this function. These tests import nothing, so there are
  // no fills.
  const sealedRun = (_: Series, ordinal: number) => sealed[ordinal] as Run;
  return runOf({ sealedRun, fills: { of: () => [] } }, series, counter) === undefined ? "skipped" : "issued";
}

t.test("a forward reset skips the numbers in between and reports them", (t) => {
  const stored = new StoredSeries();
  stored.draw(3);
  t.same(stored.reset(10, false), { oldValue: 3, newEpoch: false, skipped: { first: 4, last: 10 } });
  t.same(stored.draw(1), [11]);
  t.equal(stateIn(stored, 3), "issued");
  t.equal(stateIn(stored, 10), "skipped");
  t.equal(stateIn(stored, 11), "issued");
  t.equal(stateIn(stored, 12), "unreached");
  t.end();
});

t.test("a reset to the current value skips no numbers and doesn't split the issued range", (t) => {
  const stored = new StoredSeries();
  stored.draw(3);
  t.same(stored.reset(3, false), { oldValue: 3, newEpoch: false, skipped: undefined });
  t.same(stored.draw(1), [4]);
  t.same(stored.sealed, []);
  t.end();
});

t.test("a reset that jumped too far ahead can be undone if no number has been drawn since", (t) => {
  const stored = new StoredSeries();
  stored.draw(3);
  stored.reset(1000, false);
  t.match(stored.reset(5, false), { oldValue: 1000, newEpoch: false, skipped: { first: 4, last: 5 } });
  t.same(stored.draw(1), [6]);
  t.match(stored.reset(5, false), { code: "CONFLICT", field: "newValue" });
  t.end();
});

t.test("resetting a counter below an issued number requires force, and starts a new numbering epoch", (t) => {
  const stored = new StoredSeries();
  stored.draw(10);
  t.match(stored.reset(9, false), { code: "CONFLICT" });
  t.match(stored.reset(4, true), { oldValue: 10, newEpoch: true, skipped: undefined });
  t.equal(stored.series.epoch, 1);
  t.same(stored.draw(2), [5, 6]);
  t.match(stored.reset(3, false), { code: "CONFLICT" });
  t.end();
});

t.test("a forced reset doesn't start a new epoch if force wasn't needed", (t) => {
  const stored = new StoredSeries();
  stored.draw(2);
  t.match(stored.reset(2, true), { newEpoch: false });
  t.equal(stored.series.epoch, 0);
  t.end();
});

t.test("after a sequence's step changes, the next number is the last issued number plus the new step", (t) => {
  const stored = new StoredSeries();
  stored.draw(2);
  stored.slots.step = 10;
  t.same(stored.draw(2), [12, 22]);
  t.same(stored.sealed, [{ first: 1, last: 2, step: 1 }]);
  t.same(stored.series.run, { first: 12, last: 22, step: 10 });
  t.end();
});

t.test("an unforced reset can't move a series below its floor", (t) => {
  const series = newSeries("P", "", "");
  applyFloor(series, 100, 1);
  t.match(
    planReset({ start: 1, step: 1, maximum: LAST }, series, NO_FLOOR, {
      newValue: 50,
      force: false,
    }),
    {
      code: "CONFLICT",
    },
  );
  t.end();
});

t.test("every counter value in an epoch has exactly one state: issued, skipped or not yet reached", (t) => {
  const operation = fc.oneof(
    fc.record({ draw: fc.integer({ min: 1, max: 5 }) }),
    fc.record({ to: fc.nat(60), force: fc.boolean() }),
    fc.record({ step: fc.integer({ min: 1, max: 4 }) }),
  );
  holds(
    t,
    fc.property(fc.array(operation, { maxLength: 30 }), (operations) => {
      const stored = new StoredSeries();
      let issued = new Set<number>();
      for (const operation of operations) {
        if ("step" in operation) stored.slots.step = operation.step;
        else if ("to" in operation) {
          const plan = stored.reset(operation.to, operation.force);
          if (!isRefused(plan) && plan.newEpoch) issued = new Set();
        } else {
          for (const counter of stored.draw(operation.draw)) {
            if (issued.has(counter)) throw new Error(`${counter} was issued twice in an epoch`);
            issued.add(counter);
          }
        }
        for (let counter = 1; counter <= 300; counter++) {
          const expected = issued.has(counter) ? "issued" : counter <= stored.series.current ? "skipped" : "unreached";
          if (stateIn(stored, counter) !== expected) throw new Error(`${counter} is not ${expected}`);
        }
      }
    }),
    { numRuns: 500 },
  );
  t.end();
});
