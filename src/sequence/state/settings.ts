import { HOUR_MS } from "../../lib/time.js";
import type { ZoneTransition } from "../definition/definition.js";

/** The cluster-wide settings that apply reads. Replicated, and initialized once by SeedSettings. */
export interface Settings {
  /** A draw creates an unknown sequence with the defaults. */
  readonly autoCreate: boolean;
  readonly idempotencyRetentionMs: number;
  /** The most idempotency keys stored at once, over all sequences. */
  readonly idempotencyKeysMax: number;
  /** The default for sequences without a time zone; "": none was chosen, so UTC. */
  readonly timeZone: string;
  readonly zoneTransitions: readonly ZoneTransition[];
  /** When a ChangeSettings command last set each value, ms; absent if it still has the value from SeedSettings. */
  readonly autoCreateChangedAt?: number | undefined;
  readonly idempotencyKeysMaxChangedAt?: number | undefined;
  readonly timeZoneChangedAt?: number | undefined;
}

export const RETENTION_MS_MAX = 366 * 24 * HOUR_MS;
export const KEYS_MAX = 1_000_000_000;

/**
 * These apply until SeedSettings has run, so they must never change. They are also the defaults of the environment
 * variables, except that AUTO_CREATE is false.
 */
export const DEFAULT_SETTINGS: Settings = {
  autoCreate: true,
  idempotencyRetentionMs: 24 * HOUR_MS,
  idempotencyKeysMax: 5_000_000,
  timeZone: "",
  zoneTransitions: [],
};
