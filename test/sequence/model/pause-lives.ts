/**
 * Generates lives (random histories) with one or two disasters. They lose draws and changes of two years, two sites and
 * two tenants, and an operator then follows docs/operations/disasters.md (pause-procedure.ts).
 */
import fc from "fast-check";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { LAST_SKIPPING_LEVEL } from "../restores.js";
import { CLUSTER_STEPS, commandSteps, SEQUENCE_STEPS, type Step } from "./generator.js";
import type { PauseStep } from "./pause-procedure.js";
import { DAY_MS } from "./reference/calendar.js";
import { FORM_CHANGES, FORMAT } from "./reset-lives.js";
import type { RestoreLife } from "./restore-lives.js";
import { pick, RANGE_LISTS, rarely, recent, SHORT_RANGES } from "./values.js";

const FORMATS = [..."-._-._"].map((mark) => ({ template: `{SITE}/{YYYY}{MM}${mark}{SEQ:3}` }));
const FIELDS = {
  // The shared sequence, and a tenant's copy of it.
  prefix: pick(0, 0, 0, 3),
  key: pick(""),
  document: pick(""),
  count: pick(1, 1, 2, 5),
  date: pick("", "", "", "0-11-30"),
};

const disaster: fc.Arbitrary<PauseStep> = fc.record({
  does: pick("pause" as const),
  margin: pick(1, 1, 3, 20),
  cut: pick(0, 0, 0, 1, 3, 100, 100),
  isComplete: pick(true, true, false),
  again: pick(undefined, undefined, "a new backup" as const, "the backup again" as const),
  againAfter: pick(0, 1, 3, 100),
  drawsAtOnce: pick(true, false),
});

function history(changes: readonly DefinitionChange[]): fc.Arbitrary<RestoreLife["steps"]> {
  const { draw, reset, configure, close } = SEQUENCE_STEPS;
  const change = fc.record({ change: pick(...changes), ifAbsent: pick(false), version: pick("any") });
  const move = fc.record({
    halfSteps: pick(-4, 0, 6, 20, 80),
    force: pick(false),
    isRestore: pick(false),
    version: pick("any"),
  });
  const changing = {
    configure: { ...configure, weight: 10, parameters: change },
    reset: { ...reset, weight: 4, parameters: move },
    startOver: { ...CLUSTER_STEPS.startOver, weight: 3, parameters: fc.record({ back: recent, force: pick(false) }) },
  };
  // The API prepares each change by itself, so none shares an entry with another.
  const alone = (kinds: Parameters<typeof commandSteps>[0]) =>
    fc.oneof(...commandSteps(kinds, FIELDS)).map((step): Step => ({ ...step, isJoined: false }));
  const wait = fc.record({ does: pick("wait" as const), ms: pick(DAY_MS) });
  const any = fc.oneof({ weight: 12, arbitrary: alone({ ...changing, draw, close: { ...close, weight: 1 } }) }, wait);
  const upTo = (maxLength: number, step: fc.Arbitrary<Step>) => fc.array(step, { maxLength, size: "max" });
  const changeAndDraw = fc.tuple(alone({ configure: changing.configure }), alone({ draw }));
  const lost = fc.oneof(upTo(6, any), upTo(4, alone({ draw })), changeAndDraw);
  const round = fc
    .tuple(upTo(5, any), lost, pick(false, true), lost, disaster, upTo(3, alone(changing)))
    .map(([kept, early, isArchived, late, end, afterwards]): RestoreLife["steps"] => [
      ...kept,
      { does: "backUp" },
      ...early,
      ...(isArchived ? [{ does: "archive" } as const] : []),
      ...late,
      end,
      ...afterwards,
    ]);
  return fc.array(round, { minLength: 1, maxLength: 2 }).map((rounds) => [...rounds.flat(), LAST_DRAWS]);
}

const LAST_DRAWS: PauseStep = { does: "drawEverywhere" };

export function pauseLives(levels: readonly number[]): fc.Arbitrary<RestoreLife> {
  const newest = Math.max(...levels);
  const life = (definitions: readonly DefinitionChange[], changes: readonly DefinitionChange[]) =>
    fc.record({
      level: rarely(newest, LAST_SKIPPING_LEVEL),
      usesRest: pick(false),
      definition: pick(...definitions).map((definition) => ({ ...definition, perTenant: true })),
      skipped: fc.constant([]),
      steps: history(changes),
    });
  const bySite = { ...FORMAT, resetRule: "yearly", scope: "site" } as const;
  const ranges = [...RANGE_LISTS, ...SHORT_RANGES];
  return fc.oneof(
    { weight: 3, arbitrary: life([FORMAT, bySite, bySite], [...FORM_CHANGES, ...FORMATS]) },
    { weight: 1, arbitrary: life([bySite], [{ description: "Invoices" }]) },
    { weight: 2, arbitrary: life([{ template: "{PREFIX}-{SEQ}" }], ranges) },
  );
}
