import type { Logger } from "pino";
import { Problem } from "../../api/schema/problem.js";
import { type ExpandedZone, expandZone } from "../../api/sequences/zone-transitions.js";
import type { SeedSettings } from "../../sequence/command.js";
import { RETENTION_MS_MAX } from "../../sequence/state/settings.js";
import type { NodeConfig } from "../config/config.js";
import { ConfigError, quoted } from "../config/parsers.js";

const HOUR_MS = 3_600_000;

type Seeds = Pick<NodeConfig, "autoCreate" | "idempotencyRetentionHours" | "idempotencyKeysMax" | "timeZone">;

/**
 * Builds the command that seeds the replicated settings from the environment. Only a cluster's first seed takes effect.
 * @param isSeeded if true the result is unused, so an unknown time zone doesn't stop the node
 * @throws ConfigError
 */
export function seedCommand(config: Seeds, isSeeded: boolean): SeedSettings {
  return {
    kind: "seedSettings",
    provenance: { principal: "node", clientId: "", generatedBy: "", correlationId: "", requestId: "" },
    autoCreate: config.autoCreate,
    // Apply would refuse a longer retention, and the cluster would never get its settings.
    idempotencyRetentionMs: Math.min(config.idempotencyRetentionHours * HOUR_MS, RETENTION_MS_MAX),
    idempotencyKeysMax: config.idempotencyKeysMax,
    ...(config.timeZone === "" || isSeeded ? {} : zoneOf(config.timeZone)),
  };
}

function zoneOf(name: string): ExpandedZone {
  try {
    return expandZone(name);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    const expected = "expected the name of a time zone, such as Europe/Berlin";
    throw new ConfigError("TIME_ZONE", `TIME_ZONE is ${quoted(name)}; ${expected}.`);
  }
}

/**
 * Logs the cluster's default time zone, which was fixed when the cluster was created.
 * @param configured this node's TIME_ZONE, which only applies to a new cluster
 */
export function logZone(configured: string, cluster: { readonly timeZone: string }, logger: Logger): void {
  const { timeZone } = cluster;
  const sentence = `the default time zone is ${timeZone === "" ? "UTC" : timeZone}`;
  if (configured === "" || configured.toLowerCase() === timeZone.toLowerCase()) logger.info(sentence);
  else logger.warn(`${sentence}: TIME_ZONE is ${configured}, but only applies when a cluster is created`);
}
