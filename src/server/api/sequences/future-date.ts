// In a chronological sequence, one draw with a mistyped year blocks all draws until that date. A date that the
// series no longer counts does so even after its numbers were released or corrected.

import { OperatingFailure } from "../../../lib/errors.js";
import { folioCommand } from "../../../lib/shell-word.js";
import { type FutureDate, type FutureDateSearch, findFutureDate, isAbsent } from "../../../sequence/public/queries.js";
import type { Command, CommandResult } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";

export function describeBlockingDate(prefix: string, { date, fullNumber, fixedLimit }: FutureDate) {
  if (fixedLimit !== undefined) return describeFixedLimit(prefix, fixedLimit);
  const correct = folioCommand("correct-date", [prefix, fullNumber ?? "NUMBER", "DATE"], '--reason "mistyped date"');
  const search = fullNumber === undefined ? "find the number in the audit trail, and " : "";
  return {
    problem: `${fullNumber ?? "one of its numbers"} is dated ${date}, which is in the future, so draws for today fail`,
    remedy: `if that is a typo, ${search}void it or correct its date: ${correct}`,
  };
}

function describeFixedLimit(prefix: string, { date, profile }: NonNullable<FutureDate["fixedLimit"]>) {
  const off = folioCommand("config set", [prefix], `--no-chronological${profile && ' --profile ""'}`);
  const on = folioCommand("config set", [prefix], `--chronological${profile && ` --profile ${profile}`}`);
  return {
    problem:
      `draws dated before ${date} fail even if no number has that date any more, because a series only remembers ` +
      "its last 62 dates, and none from before an import",
    remedy:
      "check that no number in use is dated after your next document, stop other callers, and void any released " +
      `number below the last one in use. Then switch the order off: ${off}. ` +
      `Draw that document's number, and switch the order on again: ${on}`,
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
    const series =
      command.kind === "confirm"
        ? { reservation: command.reservation }
        : { scope: command.scope, documentDate: command.documentDate };
    const query = { prefix: command.prefix, ...series };
    const key = JSON.stringify(query);
    const advice = this.#pending.get(key) ?? this.#lookUp(query).finally(() => this.#pending.delete(key));
    this.#pending.set(key, advice);
    return advice.then((text) => ({ ...result, detail: result.detail + text }));
  }

  async #lookUp(query: FutureDateSearch): Promise<string> {
    try {
      const { answer } = await this.#backend.query(findFutureDate, query, "local");
      if (isAbsent(answer) || (answer.date ?? answer.fixedLimit) === undefined) return "";
      const { problem, remedy } = describeBlockingDate(query.prefix, answer);
      return `; ${problem}; ${remedy}`;
    } catch (error) {
      // The rejection is certain, even if this node is stopping and can't explain it.
      if (error instanceof OperatingFailure) return "";
      throw error;
    }
  }
}
