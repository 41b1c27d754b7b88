/** Generates lives (random histories) of a chronological sequence whose numbers are released, expire and are reused. */
import fc from "fast-check";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { commandSteps, type Life, restore, SEQUENCE_STEPS, type Step } from "./generator.js";
import { addDays, DAY_MS } from "./reference/calendar.js";
import { REUSE_IN_ORDER_LEVEL } from "./reference/date-order.js";
import { type Fields, pick } from "./values.js";

const KEEPING = { template: "{PREFIX}-{SEQ}", resetRule: "never", chronological: true } as const;
const REUSING = { ...KEEPING, gapPolicy: "reuse" } as const;

const FIELDS = {
  prefix: pick(0),
  key: pick(""),
  document: pick(""),
  count: pick(1, 1, 1, 2, 3),
  date: pick("", "", "0-01-05", "0-11-30", "0-11-30", "0-12-31", "1-01-01"),
};

const { draw, release, reserve, settleReservation, reset, configure, correctDate } = SEQUENCE_STEPS;

const changes = (weight: number, ...all: DefinitionChange[]) => ({
  ...configure,
  weight,
  parameters: fc.record({ change: pick(...all), ifAbsent: pick(false), version: pick("any") }),
});

/** Steps after which the numbers must still be in date order. */
const ORDERLY = [
  ...commandSteps(
    {
      draw,
      release: { ...release, weight: 30 },
      void: { ...SEQUENCE_STEPS.void, weight: 3 },
      reserve,
      settleReservation: { ...settleReservation, weight: 3 },
      reset: { ...reset, weight: 1 },
      configure: changes(3, REUSING, REUSING, REUSING, { gapPolicy: "keep" }, { step: 2 }, { profile: "gapless" }),
    },
    FIELDS,
  ),
  { weight: 3, arbitrary: fc.record({ does: pick("raiseLevel" as const) }) },
  { weight: 2, arbitrary: fc.record({ does: pick("restart" as const, "backUp" as const) }) },
  { weight: 4, arbitrary: fc.record({ does: pick("wait" as const), ms: pick(1000, 1000, DAY_MS) }) },
  { weight: 1, arbitrary: restore },
];

/** Steps that can break the order. */
const DISORDERLY = commandSteps(
  {
    void: SEQUENCE_STEPS.void,
    correctDate: { ...correctDate, weight: 14 },
    import: { ...SEQUENCE_STEPS.import, weight: 2 },
    configure: changes(3, { chronological: false }, REUSING),
  },
  FIELDS,
);

/** @param levels only the newest is used, and the one before chronological sequences could reuse numbers */
export function orderLives(levels: readonly number[]): fc.Arbitrary<Life> {
  const life = (level: number, definition: DefinitionChange, steps: fc.Arbitrary<Step>) =>
    fc.record({
      level: pick(level),
      usesRest: pick(false, false, true),
      definition: pick(definition),
      skipped: fc.constant([]),
      steps: fc.array(steps, { minLength: 20, maxLength: 60, size: "max" }),
    });
  const [orderly, any] = [fc.oneof<typeof ORDERLY>(...ORDERLY), fc.oneof(...ORDERLY, ...DISORDERLY)];
  const newest = Math.max(...levels);
  return fc.oneof(
    life(newest, REUSING, orderly),
    life(newest, REUSING, any),
    life(REUSE_IN_ORDER_LEVEL - 1, KEEPING, orderly),
    life(REUSE_IN_ORDER_LEVEL - 1, KEEPING, any),
  );
}

/** Lives that number about as many dates as a series remembers, release most or all of them, and start again. */
export function billingLives(levels: readonly number[]): fc.Arbitrary<Life> {
  const single = { ...FIELDS, count: pick(1) };
  const drawOn = (day: number): fc.Arbitrary<Step> => {
    const date = fc.constant(addDays("2020-10-01", day) as Fields["date"]);
    return fc.oneof(...commandSteps({ draw }, { ...single, date }));
  };
  const releaseOf = (back: number): fc.Arbitrary<Step> => {
    const parameters = fc.constant({ back, namesDraw: true });
    return fc.oneof(...commandSteps({ release: { ...release, parameters } }, single));
  };
  const run = ([dates, kept, upgradeAt]: readonly [number, number, number]) => {
    const days = [...Array(dates).keys()];
    const steps = [...days.map(drawOn), ...days.slice(0, dates - kept).map(releaseOf), ...[0, 1, 2, 3].map(drawOn)];
    return fc.tuple(...steps.toSpliced(upgradeAt, 0, fc.constant({ does: "raiseLevel" })));
  };
  return fc.record({
    level: pick(Math.max(...levels), REUSE_IN_ORDER_LEVEL),
    usesRest: pick(false),
    definition: pick<DefinitionChange>(REUSING, REUSING, KEEPING),
    skipped: fc.constant([]),
    steps: fc.tuple(pick(10, 31, 63, 64), pick(0, 0, 1), pick(5, 10, 30)).chain(run),
  });
}
