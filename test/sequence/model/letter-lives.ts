/** Generates lives (random histories) of sequences that change between decimal counters and counters with letters. */
import fc from "fast-check";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { CLUSTER_STEPS, commandSteps, type Life, restore, SEQUENCE_STEPS, type Step } from "./generator.js";
import { pick, rarely } from "./values.js";

/** The last level without letters. */
const DECIMAL_LEVEL = 13;

/** Small alphabets soon roll over and run out, and many of these formats share texts. */
const TEMPLATES = [
  "D-{SEQ:2}",
  "D-{SEQ:00..FF}",
  "D-{SEQ:00..ZZ:-IO}",
  "D-{SEQ:A1..Z9}",
  "D-A{SEQ}",
  "D-{SEQ:AAA..ZCC}",
  "D-{SEQ:AA0..ZB2}",
  "D-AB{SEQ}",
  "{PREFIX}/{SEQ:A..Z}",
  "{PREFIX}/{SEQ:A01..C99}",
  "{SEQ:AA..ZD:-B}",
  "RF{CHECK:rf}{SEQ:A0..Z3}",
];
const FORMATS: readonly DefinitionChange[] = [
  ...TEMPLATES.map((template) => ({ template, resetRule: "never", scope: "global" })),
  { template: "{PREFIX}{YYYY}{SEQ:AA..ZC}", resetRule: "yearly", scope: "global" },
  { template: "{SITE}-{SEQ:0A..9F}", resetRule: "never", scope: "site" },
];
const CHANGES: readonly DefinitionChange[] = [
  ...[0, 1, 9].map((start) => ({ start })),
  ...[20, 300, Number.MAX_SAFE_INTEGER].map((maximum) => ({ maximum })),
  ...[2, 3].map((padding) => ({ padding })),
  { step: 3 },
  { gapPolicy: "reuse" },
  { resetRule: "never" },
  { perTenant: true },
  { profile: "ordered" },
  { template: "D-{SEQ:AA..ZZ}{CHECK:gs1}" },
];

const change = (weight: number, changes: readonly DefinitionChange[]) => ({
  ...SEQUENCE_STEPS.configure,
  weight,
  parameters: fc.record({ change: pick(...changes), ifAbsent: pick(false), version: pick("any" as const) }),
});
const { draw, reserve, settleReservation, release, reset, close, correctDate } = SEQUENCE_STEPS;

const step: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    {
      draw,
      reserve,
      settleReservation,
      release,
      reset,
      close,
      correctDate,
      reformat: change(16, FORMATS),
      configure: change(7, CHANGES),
      import: SEQUENCE_STEPS.import,
      importAgain: { ...CLUSTER_STEPS.importAgain, weight: 3 },
      startOver: { ...CLUSTER_STEPS.startOver, weight: 4 },
      void: { ...SEQUENCE_STEPS.void, weight: 4 },
      retry: { ...SEQUENCE_STEPS.retry, weight: 3 },
      delete: SEQUENCE_STEPS.delete,
    },
    { prefix: pick(0, 0, 0, 0, 1, 3), key: rarely("", "k"), document: rarely("", "x", "y") },
  ),
  { weight: 6, arbitrary: fc.record({ does: pick("raiseLevel" as const) }) },
  { weight: 1, arbitrary: fc.record({ does: pick("restart" as const) }) },
  { weight: 4, arbitrary: fc.record({ does: pick("backUp" as const) }) },
  { weight: 4, arbitrary: restore },
  { weight: 2, arbitrary: fc.record({ does: pick("read" as const), which: fc.nat(999) }) },
);

export function letterLives(levels: readonly number[]): fc.Arbitrary<Life> {
  const newest = Math.max(...levels);
  return fc.record({
    level: pick(newest, newest, newest, DECIMAL_LEVEL),
    usesRest: pick(false, true),
    definition: fc
      .tuple(pick(...FORMATS), pick("keep", "reuse"), rarely(1, 0))
      .map(([format, gapPolicy, start]) => ({ ...format, gapPolicy, start })),
    skipped: fc.subarray(["reset", "import", "close", "delete", "configure"]),
    steps: fc.array(step, { minLength: 10, maxLength: 60, size: "max" }),
  });
}
