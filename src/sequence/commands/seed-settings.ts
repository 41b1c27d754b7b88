import type { CommandKind } from "../command-kind.js";
import type { ZoneTransition } from "../definition/definition.js";
import { transitionsRefusal } from "../definition/time-zone.js";
import { invalid, type Refused, refusedWith } from "../refusal.js";
import type { Provenance } from "../state/provenance.js";
import { KEYS_MAX, RETENTION_MS_MAX } from "../state/settings.js";
import type { SequenceState } from "../state/state.js";

/** Initializes the replicated settings from the environment. Only the first such command has an effect. */
export interface SeedSettings {
  readonly kind: "seedSettings";
  readonly provenance: Provenance;
  /** Whether a draw from an unknown prefix creates its sequence. */
  readonly autoCreate: boolean;
  readonly idempotencyRetentionMs: number;
  readonly idempotencyKeysMax: number;
  /** The default for sequences without a time zone; absent: UTC. */
  readonly timeZone?: string | undefined;
  readonly zoneTransitions?: readonly ZoneTransition[] | undefined;
}

export interface Seeded {
  readonly kind: "seeded";
}

function applySeed(state: SequenceState, seed: SeedSettings): Seeded | Refused {
  const { autoCreate, idempotencyRetentionMs, idempotencyKeysMax, timeZone = "", zoneTransitions = [] } = seed;
  if (!isWithin(idempotencyRetentionMs, 1, RETENTION_MS_MAX)) {
    return invalid("idempotencyRetentionMs", "invalidRetention");
  }
  if (!isWithin(idempotencyKeysMax, 0, KEYS_MAX)) {
    return invalid("idempotencyKeysMax", "invalidKeysMax", { max: KEYS_MAX });
  }
  const reason = transitionsRefusal(zoneTransitions);
  if (reason !== undefined) return refusedWith("VALIDATION_ERROR", "timeZone", reason);
  if (state.settings() === undefined) {
    state.putSettings({ autoCreate, idempotencyRetentionMs, idempotencyKeysMax, timeZone, zoneTransitions });
  }
  return { kind: "seeded" };
}

function isWithin(value: number, min: number, max: number): boolean {
  return Number.isSafeInteger(value) && value >= min && value <= max;
}

export const SEED_SETTINGS: CommandKind<SeedSettings, Seeded, never> = {
  result: "seeded",
  toMessage: ({ timeZone = "", zoneTransitions = [], ...seed }) => ({
    ...seed,
    timeZone,
    zoneTransitions: [...zoneTransitions],
  }),
  fromMessage: ({ timeZone, zoneTransitions, ...message }, provenance) => ({
    kind: "seedSettings",
    provenance,
    ...message,
    timeZone: timeZone === "" ? undefined : timeZone,
    zoneTransitions: timeZone === "" ? undefined : zoneTransitions,
  }),
  apply: applySeed,
  toRecord: () => ({}),
  fromRecord: () => ({ kind: "seeded" }),
  audit: undefined,
};
