import type { ZoneTransition } from "../definition/definition.js";

/** What apply reads beside the sequences: replicated, seeded once (SeedSettings). */
export interface Settings {
  /** A draw creates an unknown sequence with the defaults. */
  readonly autoCreate: boolean;
  readonly idempotencyRetentionMs: number;
  /** Keys that are remembered at one time, over all sequences. */
  readonly idempotencyKeysMax: number;
  /** The default for sequences without a time zone; "": none was chosen, so UTC. */
  readonly timeZone: string;
  readonly zoneTransitions: readonly ZoneTransition[];
}

const HOUR_MS = 3_600_000;
export const RETENTION_MS_MAX = 366 * 24 * HOUR_MS;
export const KEYS_MAX = 1_000_000_000;

/** In force until the settings are seeded; the defaults of the environment variables, too. */
export const DEFAULT_SETTINGS: Settings = {
  autoCreate: true,
  idempotencyRetentionMs: 24 * HOUR_MS,
  idempotencyKeysMax: 5_000_000,
  timeZone: "",
  zoneTransitions: [],
};
