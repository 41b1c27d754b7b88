import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import { OperatingFailure } from "../../../lib/errors.js";
import { HOUR_MS } from "../../../lib/time.js";
import { type CommandResult, RETENTION_MS_MAX, type SeedSettings } from "../../../sequence/public/requests.js";
import { Problem } from "../../api/schema/problem.js";
import { type ExpandedZone, expandZone } from "../../api/sequences/zone-transitions.js";
import type { NodeConfig } from "../../config/config.js";
import { ConfigError, quoted } from "../../config/parsers.js";
import type { NodeBackend } from "../backend.js";
import type { InitialSequences } from "./initial-sequences.js";

/** This many definitions are proposed at a time. */
const DEFINITIONS_AT_ONCE = 100;
const RETRY_MS = 500;

interface SeederOptions {
  /** The sequences from SEQUENCES_FILE. */
  readonly initial: InitialSequences;
  readonly seed: { readonly command: SeedSettings; readonly isApplied: () => boolean };
  readonly backend: Pick<NodeBackend, "caughtUp" | "proposeInternal">;
  readonly logger: Logger;
}

/**
 * Seeds a new cluster, which means proposing its initial sequences and then its settings. The settings go last, because
 * they mark the seeding as complete. Every initial member does this, and the duplicate commands change nothing.
 */
export class Seeder {
  readonly #options: SeederOptions;
  readonly #stopping = new AbortController();
  /** The last obstacle that was logged, so that retries don't log it again. */
  #reported = "";

  constructor(options: SeederOptions) {
    this.#options = options;
  }

  /** Resolves when the cluster is seeded, by whichever node, or when the seeder is stopped. */
  async run(): Promise<void> {
    const { initial, logger } = this.#options;
    for (const warning of initial.warnings) logger.warn(`SEQUENCES_FILE, ${warning}.`);
    while (!this.#isDone) {
      const obstacle = await this.#attempt();
      if (this.#isDone) return;
      if (obstacle !== undefined && obstacle !== this.#reported) logger.info(obstacle);
      this.#reported = obstacle ?? this.#reported;
      await pause(RETRY_MS, undefined, { ref: false, signal: this.#stopping.signal }).catch(() => undefined);
    }
  }

  stop(): void {
    this.#stopping.abort();
  }

  get #isDone(): boolean {
    return this.#stopping.signal.aborted || this.#options.seed.isApplied();
  }

  /** Makes one attempt. @returns why it failed; undefined on success */
  async #attempt(): Promise<string | undefined> {
    const { initial, backend, seed } = this.#options;
    const { definitions } = initial;
    try {
      // Catch up first. The cluster may have been seeded long ago, which this node only sees once it has applied the
      // log.
      await backend.caughtUp();
      for (let start = 0; start < definitions.length && !this.#isDone; start += DEFINITIONS_AT_ONCE) {
        const batch = definitions.slice(start, start + DEFINITIONS_AT_ONCE);
        const results = await Promise.all(batch.map((definition) => backend.proposeInternal(definition)));
        const rejected = results.findIndex(({ kind }) => kind === "refused");
        if (rejected >= 0) return describeRejection(`the sequence ${batch[rejected]?.prefix}`, results[rejected]);
      }
      if (this.#isDone) return undefined;
      return describeRejection("the settings", await backend.proposeInternal(seed.command));
    } catch (error) {
      // There is no leader yet, or the cluster's level is too low. Trying again is safe.
      if (error instanceof OperatingFailure) return `The cluster cannot be initialized yet: ${error.message}`;
      throw error;
    }
  }
}

function describeRejection(what: string, result: CommandResult | undefined): string | undefined {
  if (result?.kind !== "refused") return undefined;
  return `The cluster cannot be initialized: it rejected ${what} in this node's configuration: ${result.detail}`;
}

export type Seeds = Pick<NodeConfig, "autoCreate" | "idempotencyRetentionHours" | "idempotencyKeysMax" | "timeZone">;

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
    // Apply would reject a longer retention, and the cluster would never get its settings.
    idempotencyRetentionMs: Math.min(config.idempotencyRetentionHours * HOUR_MS, RETENTION_MS_MAX),
    idempotencyKeysMax: config.idempotencyKeysMax,
    ...(config.timeZone === "" || isSeeded ? {} : zoneOf(config.timeZone)),
  };
}

/** Looks up a time zone's offset changes. They go into the command, so that all nodes use the same rules. */
function zoneOf(name: string): ExpandedZone {
  try {
    return expandZone(name);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    const expected = "expected the name of a time zone, such as Europe/Berlin";
    throw new ConfigError("TIME_ZONE", `TIME_ZONE is ${quoted(name)}; ${expected}.`);
  }
}
