import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import { OperatingFailure } from "../../lib/errors.js";
import type { SeedSettings } from "../../sequence/command.js";
import type { CommandResult } from "../../sequence/result.js";
import type { NodeBackend } from "../backend.js";
import type { InitialSequences } from "./initial-sequences.js";

/** This many definitions are proposed at a time. */
const DEFINITIONS_AT_ONCE = 100;
const RETRY_MS = 500;

interface SeederOptions {
  readonly beginning: InitialSequences;
  readonly seed: { readonly command: SeedSettings; readonly isApplied: () => boolean };
  readonly backend: Pick<NodeBackend, "caughtUp" | "proposeInternal">;
  readonly logger: Logger;
}

/**
 * Seeds a new cluster: definitions first, then the settings, which mark the seeding as complete. Every initial member
 * does this, and repeats change nothing.
 */
export class Seeder {
  readonly #options: SeederOptions;
  readonly #stopping = new AbortController();
  #reported = "";

  constructor(options: SeederOptions) {
    this.#options = options;
  }

  /** Resolves when the cluster is seeded, by whichever node, or when the seeder is stopped. */
  async run(): Promise<void> {
    while (!this.#isOver) {
      const obstacle = await this.#attempt();
      if (this.#isOver) return;
      if (obstacle !== undefined && obstacle !== this.#reported) this.#options.logger.info(obstacle);
      this.#reported = obstacle ?? this.#reported;
      await pause(RETRY_MS, undefined, { ref: false, signal: this.#stopping.signal }).catch(() => undefined);
    }
  }

  stop(): void {
    this.#stopping.abort();
  }

  get #isOver(): boolean {
    return this.#stopping.signal.aborted || this.#options.seed.isApplied();
  }

  /** Makes one attempt. @returns why it failed; undefined on success */
  async #attempt(): Promise<string | undefined> {
    const { beginning, backend, seed } = this.#options;
    const { definitions } = beginning;
    try {
      // An initial member that joined an existing cluster must not mistake it for an empty one.
      await backend.caughtUp();
      for (let place = 0; place < definitions.length && !this.#isOver; place += DEFINITIONS_AT_ONCE) {
        const some = definitions.slice(place, place + DEFINITIONS_AT_ONCE);
        const results = await Promise.all(some.map((definition) => backend.proposeInternal(definition)));
        const refusal = results.findIndex(({ kind }) => kind === "refused");
        if (refusal >= 0) return refusedSentence(`the sequence ${some[refusal]?.prefix}`, results[refusal]);
      }
      if (this.#isOver) return undefined;
      return refusedSentence("the settings", await backend.proposeInternal(seed.command));
    } catch (error) {
      // There is no leader yet, or a member runs an older version. Trying again is safe.
      if (error instanceof OperatingFailure) return `The cluster cannot begin yet: ${error.message}`;
      throw error;
    }
  }
}

function refusedSentence(what: string, result: CommandResult | undefined): string | undefined {
  if (result?.kind !== "refused") return undefined;
  return `The cluster cannot begin: it refuses ${what} of this node's configuration: ${result.detail}`;
}
