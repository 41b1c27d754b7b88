import fc from "fast-check";
import { type CommandStep, sequenceStep } from "../../sequence/model/generator.js";
import type { Fields } from "../../sequence/model/values.js";
import type { CommandKind } from "./operation-kind.js";
import { LIVING } from "./prefixes.js";

/**
 * Any sequence command, from the generator in test/sequence/model. Its weight is 0 because engine/plan/plan-run.ts
 * plans these calls separately.
 */
export const LIFE: CommandKind = {
  name: "life",
  weight: 0,
  prefix: (random) => random.pick(LIVING),
  isKeyed: false,
  plan: (random) => ({ step: fc.sample(sequenceStep, { seed: random.uint32(), numRuns: 1, unbiased: true })[0] }),
  command: ({ prefix, settings }, provenance, lives) =>
    lives.command(settings["step"] as CommandStep, prefix, provenance),
};

const HOUR_MS = 3_600_000;

/** Almost every definition accepts a request with these fields. */
const PLAIN_FIELDS: Fields = {
  prefix: 0,
  naming: "text",
  allowsOverlap: false,
  principal: "erp",
  isAdministrator: true,
  count: 1,
  contiguous: false,
  place: "HQ",
  date: "",
  document: "reserved",
  key: "",
};

/** Reserves a number, and confirms the reservation. */
export const RESERVE_AND_CONFIRM: readonly CommandStep[] = [
  { does: "reserve", parameters: { limitMs: HOUR_MS, late: false }, fields: PLAIN_FIELDS, isJoined: false },
  { does: "settleReservation", parameters: { back: 0, isConfirmed: true }, fields: PLAIN_FIELDS, isJoined: false },
];
