import { isDeepStrictEqual } from "node:util";
import type { TakeOver } from "../../../../src/sequence/command.js";
import { isImported } from "../../operations/prefixes.js";
import type { Effect } from "../effect.js";
import type { ReportViolation } from "../violation.js";
import { numbersOf } from "./slot.js";

const TAKE_OVER_LEVEL = 3;
const FILL_LEVEL = 6;

/** Numbers of an old system are taken over once (in order before level 6), and the series counts on behind them: told again as plainly as can be. */
export class ImportModel {
  readonly #report: ReportViolation;
  readonly #series = new Map<string, OldSeries>();

  constructor(report: ReportViolation) {
    this.#report = report;
  }

  applied({ command, result, attempt, level }: Effect): void {
    if ((command.kind !== "draw" && command.kind !== "takeOver") || !isImported(command.prefix)) return;
    if (command.kind === "takeOver" && level < TAKE_OVER_LEVEL) {
      const isRefused = result.kind === "refused" && result.code === "NOT_EXECUTED";
      if (!isRefused) this.#report("import", `${attempt} was taken before every member knew its command`);
      return;
    }
    const { prefix } = command;
    const series = this.#series.get(prefix) ?? new OldSeries();
    this.#series.set(prefix, series);
    const expected = command.kind === "draw" ? series.draw(command.count) : series.takeOver(command, level);
    const numbers = numbersOf(result);
    if (isDeepStrictEqual(numbers, expected)) return;
    const said = result.kind === "refused" ? `, and was told: ${result.detail}` : "";
    this.#report("import", `${attempt} (${command.kind}) on ${prefix} got ${numbers}, not ${expected}${said}`);
  }
}

class OldSeries {
  #current = 0;
  #firstDrawn = Number.POSITIVE_INFINITY;
  readonly #taken = new Set<number>();
  readonly #documents = new Map<string, readonly number[]>();

  draw(count: number): readonly number[] {
    this.#firstDrawn = Math.min(this.#firstDrawn, this.#current + 1);
    const numbers = rowOf(this.#current + 1, count);
    this.#current += count;
    return numbers;
  }

  /** undefined: refused. */
  takeOver({ first, count, documentRef, behind }: TakeOver, level: number): readonly number[] | undefined {
    const numbers = rowOf(first, count);
    const ofDocument = this.#documents.get(documentRef);
    if (numbers.every((number) => this.#taken.has(number))) {
      return documentRef === "" || isDeepStrictEqual(ofDocument, numbers) ? numbers : undefined;
    }
    const added = numbers.filter((number) => !this.#taken.has(number));
    if (ofDocument !== undefined || (documentRef !== "" && added.length < count)) return undefined;
    if (!this.#fits(first, first + count - 1, behind, level)) return undefined;
    for (const number of added) this.#taken.add(number);
    if (documentRef !== "") this.#documents.set(documentRef, numbers);
    this.#current = Math.max(this.#current, first + count - 1);
    return added;
  }

  #fits(first: number, last: number, behind: number | undefined, level: number): boolean {
    if (last >= this.#firstDrawn) return false;
    if (level < FILL_LEVEL) return first > this.#current && (behind === undefined || behind === this.#current);
    return behind === undefined || (behind < first && this.#taken.has(behind));
  }
}

function rowOf(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, place) => first + place);
}
