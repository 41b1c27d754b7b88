/**
 * Generates lives (random histories) that end in a restore by 0.24.0, at level 17, which loses arbitrary commands. The
 * safety distance only just covers the lost draws. An operator then finishes the restore, mostly after an upgrade.
 */
import fc from "fast-check";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { LAST_SKIPPING_LEVEL } from "../restores.js";
import { CLUSTER_STEPS, commandSteps, type Life, SEQUENCE_STEPS, type Step, TENANT_STEPS } from "./generator.js";
import type { PauseStep } from "./pause-procedure.js";
import { DAY_MS } from "./reference/calendar.js";
import { FORM_CHANGES, FORMAT } from "./reset-lives.js";
import type { Disaster } from "./restore-procedure.js";
import { FORMATS, LOST_CHANGES, pick, RANGE_CHANGES, RANGE_LISTS, rarely, SHORT_RANGES } from "./values.js";

export interface RestoreLife extends Omit<Life, "steps"> {
  readonly steps: readonly (Step | Disaster | PauseStep)[];
}

const RAISE_LEVEL: Step = { does: "raiseLevel", to: LAST_SKIPPING_LEVEL };

const configure = (weight: number, changes: readonly DefinitionChange[]) => ({
  ...SEQUENCE_STEPS.configure,
  weight,
  parameters: fc.record({ change: pick(...changes), ifAbsent: pick(false), version: pick("any" as const) }),
});
const upTo = (maxLength: number, step: fc.Arbitrary<Step>, minLength = 0) =>
  fc.array(step, { minLength, maxLength, size: "max" });

const disaster = fc.record({
  does: pick("disaster" as const),
  margin: pick(1, 1, 3, 20),
  retries: pick(0, 0, 1, 2),
  draws: pick(0, 1, 6),
});

/** @param prefix the index of the sequence that most steps use */
function history(prefix: number): fc.Arbitrary<RestoreLife["steps"]> {
  const fields = { prefix: rarely(prefix, 0), key: pick(""), date: rarely<"" | "1-01-01">("", "1-01-01") };
  const draw = fc.oneof(...commandSteps({ draw: SEQUENCE_STEPS.draw }, fields));
  const ranges = { configure: configure(1, [...RANGE_LISTS, ...SHORT_RANGES, ...SHORT_RANGES, ...SHORT_RANGES]) };
  const setRanges = fc.oneof(...commandSteps(ranges, fields));
  const firstRanges = fc.oneof(...commandSteps(ranges, { prefix: pick(0, 0, prefix) }));
  const changes = configure(50, [...RANGE_LISTS, ...RANGE_CHANGES, ...LOST_CHANGES, ...FORMATS.slice(0, 4)]);
  const any: fc.Arbitrary<Step> = fc.oneof(
    ...commandSteps({ ...SEQUENCE_STEPS, ...CLUSTER_STEPS, ...TENANT_STEPS }, fields),
    ...commandSteps({ configure: changes, draw: { ...SEQUENCE_STEPS.draw, weight: 70 } }, fields),
    { weight: 6, arbitrary: fc.record({ does: pick("wait" as const), ms: pick(1000, DAY_MS) }) },
  );
  const ofRanges = fc.tuple(upTo(2, draw), setRanges, upTo(5, draw, 1)).map((steps) => steps.flat());
  return fc
    .tuple(upTo(2, firstRanges), fc.oneof(upTo(2, draw), upTo(6, any)), fc.oneof(ofRanges, upTo(14, any, 3)), disaster)
    .map(([first, kept, lost, end]) => [...first, ...kept, RAISE_LEVEL, { does: "backUp" }, ...lost, end]);
}

export function restoreLives(levels: readonly number[]): fc.Arbitrary<RestoreLife> {
  return fc.record({
    level: pick(...levels.filter((level) => level >= 12).map((level) => Math.min(level, LAST_SKIPPING_LEVEL))),
    usesRest: pick(false),
    definition: fc.record({
      template: pick("{PREFIX}-{SEQ}"),
      gapPolicy: pick("keep", "reuse"),
      start: pick(1, 1, 0, 11),
      perTenant: pick(true),
    }),
    skipped: fc.constant([]),
    steps: fc.oneof(history(0), history(0), history(3)),
  });
}

/** Lives that lose up to three changes of the format, reset rule or scope, and the draws around them. */
export function redoneLives(): fc.Arbitrary<RestoreLife> {
  const fields = { prefix: pick(0), key: pick(""), document: pick(""), count: pick(1, 2), date: pick("" as const) };
  const { draw, reset } = SEQUENCE_STEPS;
  const withFormat = FORM_CHANGES.map((change) => ({ template: "{SITE}/{YYYY}{MM}_{SEQ:3}", ...change }));
  const onlyFormats = [..."-._-._-._"].map((mark) => ({ template: `{SITE}/{YYYY}{MM}${mark}{SEQ:3}` }));
  const change = configure(10, [...FORM_CHANGES, ...withFormat, ...onlyFormats]);
  const kept = commandSteps(
    { draw: { ...draw, weight: 8 }, reset: { ...reset, weight: 14 }, configure: change },
    { ...fields, count: pick(1, 2, 12), date: pick("", "", "0-11-30") },
  );
  const lostDraw = fc.oneof(...commandSteps({ draw }, fields));
  const drawsAndChange = fc.tuple(upTo(2, lostDraw), fc.oneof(...commandSteps({ configure: change }, fields)));
  const anyChanges = fc.tuple(
    upTo(6, fc.oneof(...kept), 1),
    fc.array(drawsAndChange, { minLength: 1, maxLength: 3 }).map((rounds) => rounds.flat(2)),
    upTo(5, lostDraw, 1),
    disaster,
  );
  // A new format starts again at 1, and the return to the old one is lost. Redoing it raises a counter that has skipped.
  const one = (kinds: Parameters<typeof commandSteps>[0]) =>
    fc.oneof(...commandSteps(kinds, { ...fields, count: pick(12) }));
  const setFormat = (format: DefinitionChange) => one({ configure: configure(1, [format]) });
  const { startOver } = CLUSTER_STEPS;
  const lostReturn = fc.tuple(
    fc.tuple(one({ draw }), setFormat({ template: "{SITE}/{YYYY}{MM}_{SEQ:3}" }), one({ startOver }), lostDraw),
    fc.tuple(setFormat(FORMAT)),
    upTo(5, lostDraw, 1),
    fc.tuple(disaster, pick(0, 2)).map(([end, resetBy]) => ({ ...end, resetBy })),
  );
  // An import only moves a counter as a draw does if it hasn't drawn since it started again, so drop that draw.
  const partlyImported = lostReturn.map(
    ([before, changes, draws, { resetBy, ...end }]) =>
      [before.slice(0, -1), changes, draws, { ...end, importsOne: true }] as const,
  );
  const steps = fc.oneof(anyChanges, anyChanges, lostReturn, partlyImported);
  return fc.record({
    level: pick(LAST_SKIPPING_LEVEL, LAST_SKIPPING_LEVEL, 16, 15),
    usesRest: pick(false),
    definition: pick<DefinitionChange>(FORMAT, { ...FORMAT, scope: "site" }),
    skipped: fc.constant([]),
    steps: steps.map(([before, changes, draws, end]) => [
      ...before,
      RAISE_LEVEL,
      { does: "backUp" },
      // The API prepares each change by itself, so none shares an entry with another.
      ...changes.map((step) => ({ ...step, isJoined: false })),
      ...draws,
      { ...end, draws: 12 },
    ]),
  });
}
