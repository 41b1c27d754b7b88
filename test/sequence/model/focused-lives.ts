/**
 * Generates lives (random histories of a sequence) that concentrate on UUIDs as document ids, unfinished imports, check
 * digits and small maximums. The general lives in generator.ts would rarely combine these.
 */
import fc from "fast-check";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import {
  step as anyStep,
  CLUSTER_STEPS,
  commandSteps,
  FOCUSED_STEPS,
  type Life,
  restore,
  SEQUENCE_STEPS,
  type Step,
} from "./generator.js";
import { FORMATS, PROFILED, pick, rarely } from "./values.js";

const UUID = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
const UUIDS = [UUID, UUID, UUID.toUpperCase(), UUID.toUpperCase(), UUID.replace("b", "B")];
const TEMPLATES = [
  "RE-{SEQ:4}",
  "RE-{SEQ:3}{CHECK:gs1}",
  "RE-{SEQ:3}{CHECK:qr}",
  "QR-{SEQ:2}{CHECK:ogm}",
  "RF{CHECK:rf}{PREFIX}{SEQ:2}",
];
const CHECKED: readonly DefinitionChange[] = TEMPLATES.map((template) => ({
  template,
  resetRule: "never",
  scope: "global",
}));
const PLAIN = FORMATS.slice(0, 4);

const { draw, retry, reserve, settleReservation, release, correctDate, explain, reset, close } = SEQUENCE_STEPS;
const { limit, giveUpImport, importForDrawn } = FOCUSED_STEPS;
const plain = (does: "raiseLevel" | "restart" | "backUp", weight: number) => ({
  weight,
  arbitrary: fc.record({ does: pick(does) }),
});
const configure = (weight: number, changes: readonly DefinitionChange[]) => ({
  ...SEQUENCE_STEPS.configure,
  weight,
  parameters: fc.record({ change: pick(...changes), ifAbsent: pick(false), version: pick("any" as const) }),
});

const documentStep: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    {
      retry,
      reserve,
      settleReservation,
      release,
      explain,
      draw: { ...draw, weight: 20 },
      void: { ...SEQUENCE_STEPS.void, weight: 8 },
      correctDate: { ...correctDate, weight: 8 },
      import: { ...SEQUENCE_STEPS.import, weight: 2 },
    },
    { prefix: pick(0), key: rarely("", "k"), document: pick("x", "X", ...UUIDS) },
  ),
  plain("raiseLevel", 4),
  plain("restart", 1),
);

const listStep: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    {
      giveUpImport,
      limit,
      draw: { ...draw, weight: 8 },
      importForDrawn: { ...importForDrawn, weight: 5 },
      import: { ...SEQUENCE_STEPS.import, weight: 3 },
      configure: configure(2, [{ maximum: 12 }, { maximum: 60 }, { step: 2 }]),
      reset: { ...reset, weight: 1 },
      close: { ...close, weight: 1 },
      delete: SEQUENCE_STEPS.delete,
    },
    { prefix: pick(0), key: pick(""), document: pick("", "x", "y", "z", UUID), date: pick("", "", "", "1-01-01") },
  ),
  plain("raiseLevel", 4),
  plain("backUp", 2),
  { weight: 2, arbitrary: restore },
);

const seriesStep: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    {
      draw: { ...draw, weight: 12 },
      configure: configure(6, CHECKED),
      startOver: { ...CLUSTER_STEPS.startOver, weight: 6 },
      limit: { ...limit, weight: 6 },
      importAgain: CLUSTER_STEPS.importAgain,
      void: { ...SEQUENCE_STEPS.void, weight: 2 },
    },
    { prefix: rarely(0, 1), key: pick(""), document: pick(""), date: pick("") },
  ),
  plain("raiseLevel", 4),
);

/** Changes of settings that leave few or no numbers, so a draw soon hits the profile's limit or the maximum. */
const LIMITING = [...PROFILED.filter(({ profile }) => profile === "granted"), { start: 30 }, { maximum: 60 }];
const limitStep: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    { draw: { ...draw, weight: 10 }, configure: configure(6, LIMITING), giveUpImport: { ...giveUpImport, weight: 3 } },
    { prefix: pick(0), key: pick(""), document: pick(""), date: pick("") },
  ),
  plain("raiseLevel", 4),
);

/** @param levels the levels that a life may start at */
export function focusedLives(levels: readonly number[]): fc.Arbitrary<Life> {
  const life = (definitions: readonly DefinitionChange[], step: fc.Arbitrary<Step>) =>
    fc.record({
      level: pick(...levels),
      usesRest: pick(false, false, true),
      definition: pick(...definitions),
      skipped: fc.constant([]),
      steps: fc.array(step, { minLength: 10, maxLength: 50, size: "max" }),
    });
  return fc.oneof(
    life(PLAIN, documentStep),
    life(PLAIN, listStep),
    life(PLAIN, seriesStep),
    life([...PLAIN, ...PROFILED.filter(({ profile }) => profile === "india")], limitStep),
    life(FORMATS, fc.oneof(anyStep, anyStep, documentStep, listStep, seriesStep)),
  );
}
