// In a chronological sequence, one draw with a mistyped year blocks all draws until that date.

import { OperatingFailure } from "../../lib/errors.js";
import { folioCommand } from "../../lib/shell-word.js";
import type { Command, CommandResult, Query } from "../../sequence/public/requests.js";
import type { Backend } from "../backend.js";

export function describeFutureDate(prefix: string, date: string, fullNumber: string | undefined) {
  const correct = folioCommand("correct-date", [prefix, fullNumber ?? "NUMBER", "DATE"], '--reason "mistyped date"');
  const search = fullNumber === undefined ? "find the number in the audit trail, and " : "";
  return {
    problem: `${fullNumber ?? "one of its numbers"} is dated ${date}, which is in the future, so draws for today fail`,
    remedy: `if that is a typo, ${search}void it or correct its date: ${correct}`,
  };
}

/**
 * Adds the blocking number and the remedy to a rejection. Apply can't, because a rejection's values are hashed. A
 * caller that may draw from a sequence may also read its numbers.
 */
export class FutureDateAdvice {
  readonly #backend: Pick<Backend, "query">;
  /** The lookups in progress. A blocked series rejects all its draws, and they share one. */
  readonly #pending = new Map<string, Promise<string>>();

  constructor(backend: Pick<Backend, "query">) {
    this.#backend = backend;
  }

  addTo(command: Command, result: CommandResult): CommandResult | Promise<CommandResult> {
    if (result.kind !== "refused" || result.code !== "CONFLICT" || result.field !== "documentDate") return result;
    if (command.kind !== "draw" && command.kind !== "reserve" && command.kind !== "confirm") return result;
    const series = command.kind === "confirm" ? { reservation: command.reservation } : { scope: command.scope };
    const query = { kind: "futureDate", prefix: command.prefix, ...series } as const;
    const key = JSON.stringify(query);
    const advice = this.#pending.get(key) ?? this.#lookUp(query).finally(() => this.#pending.delete(key));
    this.#pending.set(key, advice);
    return advice.then((text) => ({ ...result, detail: result.detail + text }));
  }

  async #lookUp(query: Query<"futureDate">): Promise<string> {
    try {
      const { answer } = await this.#backend.query(query, "local");
      if (answer.kind === "absent" || answer.date === undefined) return "";
      const { problem, remedy } = describeFutureDate(query.prefix, answer.date, answer.fullNumber);
      return `; ${problem}; ${remedy}`;
    } catch (error) {
      // The rejection is certain, even if this node is stopping and can't explain it.
      if (error instanceof OperatingFailure) return "";
      throw error;
    }
  }
}
