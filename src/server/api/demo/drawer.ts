import { setTimeout as pause } from "node:timers/promises";
import { OperatingFailure } from "../../../lib/errors.js";
import { type ScopeValues, SITES_SEQUENCE } from "../../../sequence/public/definitions.js";
import { isAbsent, readDefinition } from "../../../sequence/public/queries.js";
import { compareMessageIds } from "../../../sequence/public/reports.js";
import type { Command, CommandResult, Draw, Provenance } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { afterCommit } from "../endpoint/after-commit.js";
import { ownEvents } from "../endpoint/results.js";
import { noSitesSequence } from "../schema/sites.js";
import { NumberCheck, type Receipt, type Verdict } from "./verdict.js";

const RETRY_MS = 50;
const EVENTS_PER_READ = 1000;

/** The sample sites that the demos draw for. Their document types are those of the older multi-site service. */
export const SCOPES = [
  { site: "site-1", partition: "partition-a", documentType: "on-cycle" },
  { site: "site-1", partition: "partition-b", documentType: "off-cycle" },
  { site: "site-2", partition: "partition-a", documentType: "simulated" },
  { site: "site-2", partition: "partition-b", documentType: "on-cycle" },
] as const satisfies readonly ScopeValues[];

/** Draws as a caller would, one number at a time, and checks the numbers afterwards. */
export class DemoNumbers {
  readonly #backend: Backend;
  readonly #provenance: Provenance;
  readonly #receipts: Receipt[] = [];
  #step = 1;
  /** The end of the audit trail before the first draw. */
  #start = "latest";

  constructor(backend: Backend, provenance: Provenance) {
    this.#backend = backend;
    this.#provenance = provenance;
  }

  /**
   * Creates the sequence if needed, with reuse of released numbers.
   * @throws OperatingFailure, or Problem NOT_FOUND if the sequence is missing and AUTO_CREATE is off
   */
  async open(): Promise<void> {
    const { answer } = await this.#backend.query(readDefinition, { prefix: SITES_SEQUENCE }, "linearizable");
    if (isAbsent(answer) && answer.needsDefinition === true) throw noSitesSequence();
    await this.#propose({
      kind: "configure",
      provenance: this.#provenance,
      prefix: SITES_SEQUENCE,
      change: { gapPolicy: "reuse" },
      ifAbsent: true,
    });
    this.#start = (await this.#eventsAfter("latest")).next;
  }

  /** @throws OperatingFailure, or Error if the draw is rejected */
  async next(scope: ScopeValues): Promise<number> {
    return this.#receive(await this.#propose(this.#draw(scope, "")));
  }

  /** Retries until there is a result. The document reference guarantees that only one number is drawn. */
  async nextFor(documentRef: string, scope: ScopeValues, signal: AbortSignal): Promise<number> {
    for (;;) {
      try {
        return this.#receive(await this.#propose(this.#draw(scope, documentRef)));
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

  /** Compares the numbers so far with the audit trail, up to the last of them. */
  async check(): Promise<Verdict> {
    const check = new NumberCheck(this.#receipts, this.#step);
    const ids = this.#receipts.map(({ messageId }) => messageId);
    const lastId = ids.sort(compareMessageIds).at(-1);
    if (lastId === undefined) return check.verdict();
    for (let after = this.#start; ; ) {
      const { records, next, isMore } = await afterCommit(this.#eventsAfter(after));
      const inTime = records.filter(({ messageId }) => compareMessageIds(messageId, lastId) <= 0);
      for (const record of inTime) check.add(record);
      if (!isMore || inTime.length < records.length) return check.verdict();
      after = next;
    }
  }

  /** This node has applied every draw that it has answered, so its own state is recent enough. */
  #eventsAfter(after: string) {
    const query = { prefix: SITES_SEQUENCE, after, limit: EVENTS_PER_READ, filter: {} } as const;
    return ownEvents(this.#backend, query);
  }

  #receive(result: CommandResult): number {
    const counter = result.kind === "drawn" ? result.ranges[0]?.first : undefined;
    if (result.kind !== "drawn" || counter === undefined)
      throw new Error(`unexpected result ${result.kind} for a draw`);
    this.#receipts.push({ messageId: result.messageId, counter, isReused: result.reused !== undefined });
    this.#step = result.definition.step;
    return counter;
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
