/** Generates lives (random histories) that skip numbers in every way, explain them, fill them and go back over them. */
import fc from "fast-check";
import type { Command } from "../../../src/sequence/command.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import {
  CLUSTER_STEPS,
  type CommandStep,
  commandSteps,
  type Life,
  restore,
  type Scene,
  SEQUENCE_STEPS,
  type Step,
} from "./generator.js";
import { isValid } from "./reference/books.js";
import { DAY_MS } from "./reference/calendar.js";
import { GAP_REASONS_LEVEL } from "./reference/gap-reasons.js";
import { LATE_RANGES, pick, RANGE_LISTS, rarely } from "./values.js";

const { draw, reset, explain, close, configure } = SEQUENCE_STEPS;
const FIELDS = { prefix: pick(0), key: pick(""), document: pick(""), count: pick(1, 1, 2) };
/** Each picks one of the series with gaps, or one of its skipped counters. */
const choices = fc.record({ series: fc.nat(9), first: fc.nat(99), length: pick(0, 0, 1, 2, 5, 20) });
type Choices = typeof choices extends fc.Arbitrary<infer Value> ? Value : never;

const moves = fc.record({
  halfSteps: pick(-12, -8, -6, -4, -2, 6, 9, 12, 20, 40),
  force: rarely(false, true),
  isRestore: pick(false),
  version: pick("any"),
});
const step: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    {
      draw: { ...draw, weight: 6 },
      reset: { ...reset, weight: 14, parameters: moves },
      explain: { ...explain, weight: 16, parameters: choices },
      close: { ...close, weight: 1 },
      startOver: CLUSTER_STEPS.startOver,
    },
    FIELDS,
  ),
  // An import's key decides whether it stays unfinished.
  ...commandSteps({ import: SEQUENCE_STEPS.import }, { ...FIELDS, key: rarely("", "k") }),
  { weight: 4, arbitrary: fc.record({ does: pick("raiseLevel" as const, "restart" as const, "backUp" as const) }) },
  { weight: 2, arbitrary: fc.record({ does: pick("wait" as const), ms: pick(DAY_MS, 30 * DAY_MS) }) },
  { weight: 1, arbitrary: restore },
);
const ranges = fc.record({ change: pick(...RANGE_LISTS, ...LATE_RANGES), ifAbsent: pick(false), version: pick("any") });
const setRanges = fc.oneof(...commandSteps({ configure: { ...configure, parameters: ranges } }, FIELDS));

export function gapLives(levels: readonly number[]): fc.Arbitrary<Life> {
  const steps = (one: fc.Arbitrary<Step>) => fc.array(one, { minLength: 15, maxLength: 45, size: "max" });
  return fc.record({
    level: pick(Math.max(...levels), Math.max(...levels), GAP_REASONS_LEVEL - 1),
    usesRest: pick(false, true),
    definition: pick<DefinitionChange>(
      { template: "{PREFIX}-{SEQ}" },
      { template: "{PREFIX}-{SEQ}", start: 10, step: 5 },
      { template: "{SITE}/{YYYY}-{SEQ}", resetRule: "yearly", scope: "site" },
    ),
    skipped: fc.constant([]),
    steps: fc.oneof(steps(step), steps(fc.oneof({ weight: 8, arbitrary: step }, { weight: 1, arbitrary: setRanges }))),
  });
}

/** Points an explanation of these lives at skipped numbers. Issued ones may lie between them. */
export function withGap({ parameters }: CommandStep, command: Command | undefined, { books }: Scene) {
  if (command?.kind !== "explain" || !Object.hasOwn(Object(parameters), "series")) return command;
  const { series: which, first: place, length } = parameters as Choices;
  const epochs = books.sequence(command.prefix)?.epochs ?? [];
  const withGaps = epochs.filter((one) => isValid(one) && one.hasKnownGaps && one.skipped.size > 0);
  const series = withGaps[which % withGaps.length];
  if (series === undefined || books.level < GAP_REASONS_LEVEL) return undefined;
  const skipped = [...series.skipped].sort((a, b) => a - b);
  const counters = skipped.slice(place % skipped.length).slice(0, length + 1);
  const { period, scopeKey, epoch } = series;
  return { ...command, gap: { period, scopeKey, epoch, first: Math.min(...counters), last: Math.max(...counters) } };
}
