import type { NumberFormat } from "../../definition/definition-template.js";
import type { SharedNumber } from "../../definition/overlap-index.js";
import { formatPattern, isSameFormat, NumbersInUse } from "../../definition/overlap-index.js";
import type { Cell } from "../../definition/template/overlap.js";
import { commonText, mayBegin } from "../../definition/template/overlap.js";
import { issuedPatterns } from "../../definition-checks/uniqueness.js";
import type { Overlap, OverlapsAnswer, OverlapsQuery, SharedNumbersAnswer, SharedNumbersQuery } from "../../query.js";
import type { Pause } from "../audit/reader.js";
import type { SequenceMachine } from "../sequence-machine.js";

/** Work between two pauses, a few milliseconds' worth: this many heads, or fewer patterns. */
const HEADS_PER_SLICE = 20_000;
const HEADS_PER_PATTERN = 100;
/** Sequences that start alike are compared in pairs, so the search for all overlaps needs a limit. */
const PAIRS_MAX = 1_000_000;

/** Finds texts that two sequences could both produce: in their formats now, or in any that they have issued numbers in. */
export class OverlapSearch {
  readonly #machine: SequenceMachine;
  readonly #pause: Pause;
  #work = 0;

  constructor(machine: SequenceMachine, pause: Pause) {
    this.#machine = machine;
    this.#pause = pause;
  }

  /** Checks new definitions against the existing sequences, and each against those before it. */
  async check({ definitions }: SharedNumbersQuery): Promise<SharedNumbersAnswer> {
    const { knownNumbers, tables } = this.#machine;
    // Read first: apply compares the definition with every format after this count.
    const formatChanges = tables.formatChanges();
    const numbers = new NumbersInUse(await knownNumbers.read(this.#pause));
    const shared: (SharedNumber | undefined)[] = [];
    for (const definition of definitions) {
      const before = numbers.formatOf(definition.prefix);
      const isNew = before === undefined || !isSameFormat(before, definition);
      const found = await numbers.sharedBy(definition, this.#pause);
      shared.push(found ?? (isNew ? await this.#issuedElsewhere(definition, numbers.prefixes()) : undefined));
      numbers.add(definition);
      // Comparing each definition with all others takes a while, so yield in between.
      if (definitions.length > 1) await this.#pause();
    }
    return { kind: "sharedNumbers", shared, formatChanges };
  }

  /** @param redefined sequences whose format in force is about to become an earlier one */
  async #issuedElsewhere(format: NumberFormat, redefined: Iterable<string>): Promise<SharedNumber | undefined> {
    const own = formatPattern(format);
    const candidates = new Set(redefined);
    for (const [prefix, heads] of this.#machine.knownNumbers.formerHeads) {
      if (heads.some((head) => mayBegin(own, head))) candidates.add(prefix);
      if (this.#isSliceOver(heads.length)) await this.#pause();
    }
    candidates.delete(format.prefix);
    for (const prefix of candidates) {
      const fullNumber = firstCommonText([own], this.#issuedPatterns(prefix));
      if (fullNumber !== undefined) return { prefix, fullNumber };
      if (this.#isSliceOver(HEADS_PER_PATTERN)) await this.#pause();
    }
    return undefined;
  }

  /** Lists the overlaps that no caller has allowed. */
  async unallowed({ limit }: OverlapsQuery): Promise<OverlapsAnswer> {
    const numbers = await this.#machine.knownNumbers.read(this.#pause);
    const overlaps = new Map<string, Overlap>();
    let pairs = 0;
    for await (const [prefix, others] of this.#startingAlike(numbers)) {
      const own = this.#patterns(numbers, prefix);
      for (const other of others) {
        if (this.#isSliceOver(HEADS_PER_PATTERN)) await this.#pause();
        const prefixes = [prefix, other].sort() as [string, string];
        const fullNumber = firstCommonText(own, this.#patterns(numbers, other));
        if (fullNumber !== undefined && !this.#isAllowed(prefixes))
          overlaps.set(prefixes.join(), { prefixes, fullNumber });
        if (overlaps.size > limit || ++pairs > PAIRS_MAX) {
          return { kind: "overlaps", overlaps: [...overlaps.values()].slice(0, limit), isComplete: false };
        }
      }
    }
    return { kind: "overlaps", overlaps: [...overlaps.values()], isComplete: true };
  }

  /** Two formats can only overlap if the head of one starts with that of the other. Yields each sequence with those others. */
  async *#startingAlike(numbers: NumbersInUse): AsyncGenerator<[string, readonly string[]]> {
    const byHead = new Map<string, string[]>();
    for (const prefix of numbers.prefixes()) {
      const former = this.#machine.knownNumbers.formerHeads.get(prefix) ?? [];
      for (const head of new Set([numbers.headOf(prefix) ?? "", ...former])) {
        if (byHead.get(head)?.push(prefix) === undefined) byHead.set(head, [prefix]);
      }
      if (this.#isSliceOver(10)) await this.#pause();
    }
    for (const [head, prefixes] of byHead) {
      const shorter = Array.from({ length: head.length }, (_, end) => byHead.get(head.slice(0, end)) ?? []).flat();
      for (const [offset, prefix] of prefixes.entries()) {
        const others = [...shorter, ...prefixes.slice(0, offset)].filter((other) => other !== prefix);
        if (others.length > 0) yield [prefix, others];
      }
      if (this.#isSliceOver(head.length + 1)) await this.#pause();
    }
  }

  /** Every change of a format is checked, so an allowance covers all sequences that existed when it was given. */
  #isAllowed(prefixes: readonly string[]): boolean {
    const [a, b] = prefixes.map((prefix) => this.#machine.tables.sequence(prefix)?.ledger);
    // One of them was deleted during the search.
    if (a === undefined || b === undefined) return true;
    return a.overlapAllowedIndex >= Math.max(1, b.createdIndex) || b.overlapAllowedIndex >= Math.max(1, a.createdIndex);
  }

  #patterns(numbers: NumbersInUse, prefix: string): Patterns {
    const format = numbers.formatOf(prefix);
    const issued = this.#machine.knownNumbers.formerHeads.has(prefix) ? this.#issuedPatterns(prefix) : [];
    return format === undefined ? [] : [formatPattern(format), ...issued];
  }

  #issuedPatterns(prefix: string): Patterns {
    const { tables } = this.#machine;
    const ledger = tables.sequence(prefix)?.ledger;
    return ledger === undefined ? [] : issuedPatterns(ledger, (version) => tables.definitionVersion(prefix, version));
  }

  #isSliceOver(work: number): boolean {
    this.#work += work;
    if (this.#work < HEADS_PER_SLICE) return false;
    this.#work = 0;
    return true;
  }
}

type Patterns = readonly (readonly Cell[])[];

function firstCommonText(left: Patterns, right: Patterns): string | undefined {
  return left.flatMap((a) => right.flatMap((b) => commonText(a, b) ?? []))[0];
}
