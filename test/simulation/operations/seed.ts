import type { CommandKind } from "./operation-kind.js";

/**
 * The settings that each node proposes at startup. Only the first that is applied counts (planned in
 * engine/plan/plan-run.ts).
 */
export const SEED: CommandKind = {
  name: "seed",
  weight: 0,
  prefix: () => "",
  isKeyed: false,
  plan: () => ({}),
  command: ({ settings }, provenance) => ({
    kind: "seedSettings",
    provenance,
    autoCreate: settings["autoCreate"] === true,
    idempotencyRetentionMs: Number(settings["idempotencyRetentionMs"]),
    idempotencyKeysMax: Number(settings["idempotencyKeysMax"]),
  }),
};
