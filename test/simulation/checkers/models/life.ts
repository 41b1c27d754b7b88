import { isLiveLevel } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Command, Provenance } from "../../../../src/sequence/command.js";
import type { SequenceQueries } from "../../../../src/sequence/machine/queries/queries.js";
import type { Gap } from "../../../../src/sequence/public/queries.js";
import { firstLevelOf } from "../../../sequence/model/first-level.js";
import { type CommandStep, toCommand } from "../../../sequence/model/generator.js";
import { describe, numbersIn } from "../../../sequence/model/observe.js";
import { Books, isValid, type Series } from "../../../sequence/model/reference/books.js";
import { judge } from "../../../sequence/model/reference/commands.js";
import { countersFrom } from "../../../sequence/model/reference/numbers.js";
import { allGaps, type Folio } from "../../../sequence/model/reference/reader.js";
import { isLiving } from "../../operations/prefixes.js";
import type { Effect } from "../effect.js";
import { SteadyClock } from "../steady-clock.js";
import type { ReportViolation } from "../violation.js";

/** The base year for generated dates, which lie near its end. Runs begin in 2027 (engine/plan/plan-run.ts). */
const YEAR = 2026;
/**
 * Commands only get idempotency keys if the cluster's key limit is above this. The reference doesn't see other clients'
 * keys, so it couldn't predict when a low limit is reached.
 */
const AMPLE_KEYS = 1_000_000;

export function isOfLife({ command }: Effect): boolean {
  return "prefix" in command && isLiving(command.prefix);
}

/** The states of a series' numbers, as far as these gaps list them. */
function listedStates(gaps: readonly Gap[], { period, scopeKey, epoch }: Series): Map<number, string> {
  const own = gaps.filter((gap) => gap.period === period && gap.scopeKey === scopeKey && gap.epoch === epoch);
  return new Map(
    own.flatMap(({ first, last, count, state }) =>
      countersFrom(first, count, count === 1 ? 1 : (last - first) / (count - 1)).map(
        (counter) => [counter, state] as const,
      ),
    ),
  );
}

/**
 * Runs the model-based test of test/sequence/model inside the simulated cluster: builds commands from its generator's
 * steps, and checks their results against its reference.
 */
export class LifeModel {
  readonly #report: ReportViolation;
  readonly #clock = new SteadyClock();
  readonly #books = new Books();
  readonly #applied: Command[] = [];
  #isAbandoned = false;
  /** The times of the newest command, of any sequence. */
  #newest = { time: 0, steadyTime: 0 };

  constructor(report: ReportViolation) {
    this.#report = report;
  }

  /**
   * Builds a step's command. Returns undefined if the step has nothing to refer to, or before the cluster has
   * applied its first command.
   */
  command(step: CommandStep, prefix: string, { clientId, correlationId }: Provenance): Command | undefined {
    const books = this.#books;
    if (!isLiveLevel(books.level)) return undefined;
    const hasRoom = books.cluster.isSeeded && books.cluster.keysMax > AMPLE_KEYS;
    const fields = hasRoom ? step.fields : { ...step.fields, key: "" as const };
    const sent = this.#applied.filter((command) => "prefix" in command && command.prefix === prefix);
    const command = toCommand(
      { ...step, fields, isJoined: true },
      { books, sent, prefixes: [prefix, prefix], year: YEAR },
    );
    if (command === undefined || firstLevelOf(command) > books.level) return undefined;
    return { ...command, provenance: { ...command.provenance, clientId, correlationId } };
  }

  applied(effect: Effect): void {
    const { command, result, place: id, time, level, attempt } = effect;
    const steadyTime = this.#clock.at(effect);
    this.#newest = { time, steadyTime };
    this.#books.level = level;
    if (this.#isAbandoned || !(isOfLife(effect) || command.kind === "seedSettings")) return;
    this.#applied.push(command);
    try {
      judge(this.#books, { command, result, numbers: numbersIn(result), id, time, steadyTime, level });
    } catch (error) {
      // After a mismatch, the reference's state is no longer reliable, so stop checking.
      this.#isAbandoned = true;
      this.#report("reference", `${attempt} ${describe(command, result)}: ${error}`);
    }
  }

  /**
   * Compares the state of each number at a node that has applied all commands. A confirm, release or void that returns
   * the right result but changes nothing would otherwise only show if a later command named the same number.
   */
  async compareStates(name: string, queries: SequenceQueries): Promise<void> {
    const books = Object.assign(this.#books, this.#newest);
    const folio: Pick<Folio, "query"> = {
      query: (query, fields) => queries.run(query, fields, books.time, books.level),
    };
    for (const { prefix, epochs } of books.living) {
      const unconfirmed = { since: 0, before: Number.MAX_SAFE_INTEGER };
      const gaps = [
        ...(await allGaps(folio as Folio, { prefix, states: ["reserved", "released", "void"] })),
        ...(await allGaps(folio as Folio, { prefix, states: [], unconfirmed })),
      ];
      for (const series of epochs.filter(isValid)) {
        const listed = listedStates(gaps, series);
        for (const holding of series.slots.values()) {
          const expected = books.stateOf(holding);
          // Imported numbers are never listed as unconfirmed.
          const unlisted = holding.issuedBy === "takeOver" && expected === "issued" ? "issued" : "confirmed";
          const state = listed.get(holding.counter) ?? unlisted;
          if (state === expected) continue;
          return this.#report("changes hold", `${holding.text} of ${prefix} is ${state} at ${name}, not ${expected}`);
        }
      }
    }
  }
}
