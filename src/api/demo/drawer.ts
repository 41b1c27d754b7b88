import { setTimeout as pause } from "node:timers/promises";
import { OperatingFailure } from "../../lib/errors.js";
import type { ScopeValues } from "../../sequence/public/definitions.js";
import type { Command, CommandResult, Draw, Provenance } from "../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { SITES_SEQUENCE } from "../schema/sites.js";

const RETRY_MS = 50;

/** The sample sites that the demos draw for. Their document types are those of the older multi-site service. */
export const SCOPES = [
  { site: "site-1", partition: "partition-a", documentType: "on-cycle" },
  { site: "site-1", partition: "partition-b", documentType: "off-cycle" },
  { site: "site-2", partition: "partition-a", documentType: "simulated" },
  { site: "site-2", partition: "partition-b", documentType: "on-cycle" },
] as const satisfies readonly ScopeValues[];

/** Draws as a caller would, one number at a time. */
export class DemoNumbers {
  readonly #backend: Backend;
  readonly #provenance: Provenance;

  constructor(backend: Backend, provenance: Provenance) {
    this.#backend = backend;
    this.#provenance = provenance;
  }

  /** Creates the sequence if needed, with reuse of released numbers. @throws OperatingFailure */
  async open(): Promise<void> {
    await this.#propose({
      kind: "configure",
      provenance: this.#provenance,
      prefix: SITES_SEQUENCE,
      change: { gapPolicy: "reuse" },
      ifAbsent: true,
    });
  }

  /** @throws OperatingFailure, or Error if the draw is rejected */
  async next(scope: ScopeValues): Promise<number> {
    return firstCounter(await this.#propose(this.#draw(scope, "")));
  }

  /** Retries until there is a result. The document reference guarantees that only one number is drawn. */
  async nextFor(documentRef: string, scope: ScopeValues, signal: AbortSignal): Promise<number> {
    for (;;) {
      try {
        return firstCounter(await this.#propose(this.#draw(scope, documentRef)));
      } catch (error) {
        if (!(error instanceof OperatingFailure) || signal.aborted) throw error;
        await pause(RETRY_MS);
      }
    }
  }

  async release(counter: number, reason: string): Promise<void> {
    const provenance = this.#provenance;
    const number = { prefix: SITES_SEQUENCE, counter, period: "", scopeKey: "", fullNumber: "", messageId: "" };
    await this.#propose({ kind: "release", provenance, reservation: "", reason, ...number });
  }

  async #propose(command: Command): Promise<CommandResult> {
    const result = await this.#backend.propose(command);
    if (result.kind === "refused") throw new Error(result.detail);
    return result;
  }

  #draw(scope: ScopeValues, documentRef: string): Draw {
    return {
      kind: "draw",
      provenance: this.#provenance,
      prefix: SITES_SEQUENCE,
      count: 1,
      batch: false,
      contiguous: false,
      scope,
      documentDate: "",
      documentRef,
      idempotencyKey: "",
    };
  }
}

function firstCounter(result: CommandResult): number {
  const counter = result.kind === "drawn" ? result.ranges[0]?.first : undefined;
  if (counter === undefined) throw new Error(`unexpected result ${result.kind} for a draw`);
  return counter;
}
