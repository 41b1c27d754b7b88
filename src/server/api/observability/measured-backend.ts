import type { Consistency } from "../../../lib/administration.js";
import type { Definition } from "../../../sequence/public/definitions.js";
import { tenantOf } from "../../../sequence/public/names.js";
import { isAbsent, type Query, readDefinition } from "../../../sequence/public/queries.js";
import type { Command, CommandResult, Confirm, Draw, Drawn, Reset } from "../../../sequence/public/requests.js";
import type { Backend, ClusterView, ProposeOptions, QueryResult } from "../backend.js";
import { type DrawMetrics, type DrawOutcome, statusOfFailure, statusOfRefusal } from "./draw-metrics.js";
import { type DrawOrigins, drawOrigin } from "./draw-origins.js";

export type NumberedDocument = Pick<Draw | Confirm, "kind" | "prefix" | "documentRef">;

export interface DrawListeners {
  /** Called for each new draw and reservation. */
  readonly onDrawn?: readonly ((drawn: Drawn) => void)[];
  /** Called for each draw or confirmation that gets a number, including retries. */
  readonly onAnswered?: (call: NumberedDocument) => void;
  /** Called for each command other than a draw, as soon as it is proposed. */
  readonly onProposed?: (command: Command, result: Promise<CommandResult>) => void;
  /** Called when an import or a reset has created a tenant's sequence. */
  readonly onCopied?: (definition: Definition) => void;
}

/** A Backend that counts and times the draws that pass through it, for REST and gRPC alike. */
export class MeasuredBackend implements Backend {
  readonly #inner: Backend;
  readonly #draws: DrawMetrics;
  readonly #origins: DrawOrigins | undefined;
  readonly #listeners: DrawListeners;

  constructor(inner: Backend, draws: DrawMetrics, origins?: DrawOrigins, listeners: DrawListeners = {}) {
    this.#inner = inner;
    this.#draws = draws;
    this.#origins = origins;
    this.#listeners = listeners;
  }

  propose(command: Command, options?: ProposeOptions): Promise<CommandResult> {
    if (command.kind === "draw") return this.#draw(command, options);
    const result = this.#proposeOther(command, options);
    this.#listeners.onProposed?.(command, result);
    return result;
  }

  #proposeOther(command: Command, options: ProposeOptions | undefined): Promise<CommandResult> {
    if (command.kind === "reserve") return this.#reserve(command, options);
    if (command.kind === "confirm" && command.documentRef !== "") return this.#confirm(command, options);
    if (command.kind === "reset" && tenantOf(command.prefix) !== "") return this.#reset(command, options);
    const result = this.#inner.propose(command, options);
    // An import creates a tenant's sequence only if it read the shared definition (`sharedVersion`), and only with the
    // first command of a series, which follows no earlier number (`behind`).
    const mayCopy = command.kind === "takeOver" && command.sharedVersion !== undefined && command.behind === undefined;
    const report = (done: CommandResult) => done.kind === "takenOver" && this.#listeners.onCopied?.(done.definition);
    if (mayCopy) result.then(report, () => undefined);
    return result;
  }

  query<Fields, Answer>(
    query: Query<Fields, Answer>,
    fields: NoInfer<Fields>,
    consistency: Consistency,
    options?: ProposeOptions,
  ): Promise<QueryResult<Awaited<Answer>>> {
    return this.#inner.query(query, fields, consistency, options);
  }

  get isLeader(): boolean | undefined {
    return this.#inner.isLeader;
  }

  cluster(): ClusterView {
    return this.#inner.cluster();
  }

  #drawn(drawn: Drawn): void {
    for (const listener of this.#listeners.onDrawn ?? []) listener(drawn);
  }

  async #reserve(command: Command, options: ProposeOptions | undefined): Promise<CommandResult> {
    const result = await this.#inner.propose(command, options);
    if (result.kind === "reserved" && !result.replayed) this.#drawn({ ...result, kind: "drawn" });
    return result;
  }

  async #confirm(command: Confirm, options: ProposeOptions | undefined): Promise<CommandResult> {
    const result = await this.#inner.propose(command, options);
    if (result.kind === "confirmed") this.#listeners.onAnswered?.(command);
    return result;
  }

  /**
   * Proposes a reset, and calls `onCopied` if it created a tenant's sequence. The result doesn't say so, so this looks
   * the sequence up first. A failed lookup is ignored, since `onCopied` only logs warnings.
   */
  async #reset(command: Reset, options: ProposeOptions | undefined): Promise<CommandResult> {
    const before = await this.query(readDefinition, { prefix: command.prefix }, "local").catch(() => undefined);
    const copy = isAbsent(before?.answer) ? before.answer.copy : undefined;
    const result = await this.#inner.propose(command, options);
    if (result.kind === "reset" && copy !== undefined) this.#listeners.onCopied?.(copy);
    return result;
  }

  #draw(command: Draw, options: ProposeOptions | undefined): Promise<CommandResult> {
    const startedMs = performance.now();
    this.#draws.began();
    const proposed = this.#inner.propose(command, options);
    // Observe the promise without chaining, so that metrics don't delay the response.
    proposed.then(
      (result) => {
        this.#draws.record(drawOutcome(command, result, secondsSince(startedMs)));
        if (result.kind !== "drawn") return;
        this.#listeners.onAnswered?.(command);
        if (result.replayed) return;
        this.#origins?.record(drawOrigin(command), result.count);
        this.#drawn(result);
      },
      (error: unknown) => {
        const status = statusOfFailure(error);
        const { prefix } = command;
        const durationSeconds = secondsSince(startedMs);
        this.#draws.record({ prefix, explicit: undefined, status, count: 1, durationSeconds });
      },
    );
    return proposed;
  }
}

function drawOutcome(command: Draw, result: CommandResult, durationSeconds: number): DrawOutcome {
  const { prefix } = command;
  if (result.kind === "drawn") {
    const status = result.replayed ? "replayed" : "success";
    return { prefix, explicit: result.definition.explicit, status, count: result.count, durationSeconds };
  }
  const status = statusOfRefusal(result);
  return { prefix, explicit: undefined, status, count: 1, durationSeconds };
}

function secondsSince(startedMs: number): number {
  return (performance.now() - startedMs) / 1000;
}
