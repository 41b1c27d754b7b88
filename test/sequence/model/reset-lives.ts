/** Generates lives (random histories) that mix resets and their resends with changes of the reset rule and scope. */
import fc from "fast-check";
import type { Command } from "../../../src/sequence/command.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import {
  type CommandStep,
  commandSteps,
  type Life,
  restore,
  type Scene,
  SEQUENCE_STEPS,
  type Step,
} from "./generator.js";
import { DAY_MS } from "./reference/calendar.js";
import { pick } from "./values.js";

/** From this level on, resets have keys and are carried over. */
export const RESETS_LEVEL = 15;

const [NEW_KEY, RESENT, USED_KEY] = ["new reset", "resent reset", "reset with a used key"];

/** Fits every reset rule and scope below. */
export const FORMAT = { template: "{SITE}/{YYYY}{MM}-{SEQ:3}" };
export const FORM_CHANGES: readonly DefinitionChange[] = [
  ...(["never", "yearly", "monthly"] as const).flatMap((resetRule) => [
    { resetRule },
    { resetRule, scope: "site" as const },
    { resetRule, scope: "global" as const },
  ]),
  { scope: "site" },
  { scope: "global" },
  { fiscalYearStart: 4 },
  { fiscalYearStart: 1 },
  { template: "{SITE}/{YYYY}{MM}.{SEQ:3}" },
  FORMAT,
];

const { draw, reset, configure, release } = SEQUENCE_STEPS;
const FIELDS = {
  prefix: pick(0),
  key: pick(""),
  document: pick(""),
  count: pick(1, 1, 2),
  date: pick("", "", "", "", "0-11-30", "1-01-01"),
};
const parameters = fc.record({ change: pick(...FORM_CHANGES), ifAbsent: pick(false), version: pick("any") });

const step: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    {
      draw: { ...draw, weight: 14 },
      configure: { ...configure, weight: 14, parameters },
      release: { ...release, weight: 2 },
      import: { ...SEQUENCE_STEPS.import, weight: 3 },
    },
    FIELDS,
  ),
  ...commandSteps(
    { reset: { ...reset, weight: 14 } },
    { ...FIELDS, key: pick("", "", NEW_KEY, NEW_KEY, RESENT, USED_KEY) },
  ),
  { weight: 5, arbitrary: fc.record({ does: pick("raiseLevel" as const) }) },
  { weight: 2, arbitrary: fc.record({ does: pick("restart" as const, "backUp" as const) }) },
  { weight: 1, arbitrary: fc.record({ does: pick("wait" as const), ms: pick(DAY_MS, 30 * DAY_MS) }) },
  { weight: 1, arbitrary: restore },
);

/** Gives a reset the key that its step asks for, or sends the last reset with a key again. */
export function withResetKey({ fields: { key } }: CommandStep, command: Command | undefined, { sent }: Scene) {
  if (command?.kind !== "reset") return command;
  const last = sent.filter((one) => one.kind === "reset").findLast(({ resetKey }) => resetKey !== undefined);
  if (key === NEW_KEY) return { ...command, resetKey: `reset-${sent.length}` };
  if (key === USED_KEY) return { ...command, resetKey: last?.resetKey };
  return key === RESENT ? last : command;
}

/** @param levels only the newest is used, besides the first that carried resets over and the one before it */
export function resetLives(levels: readonly number[]): fc.Arbitrary<Life> {
  return fc.record({
    level: pick(Math.max(...levels), RESETS_LEVEL, RESETS_LEVEL - 1),
    usesRest: pick(false, true),
    definition: pick<DefinitionChange>(FORMAT, { ...FORMAT, gapPolicy: "reuse" }, { ...FORMAT, start: 10, step: 5 }),
    skipped: fc.constant([]),
    steps: fc.array(step, { minLength: 10, maxLength: 35, size: "max" }),
  });
}
