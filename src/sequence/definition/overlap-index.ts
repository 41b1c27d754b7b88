import { type NumberLook, numberHead, templateOf } from "./definition-template.js";
import { type Cell, cellsOf, commonText, mayBegin } from "./template/overlap.js";
import { PADDING_MAX } from "./template/parser.js";

/** What another sequence could write as well. */
export interface SharedNumber {
  /** The other one. */
  readonly prefix: string;
  readonly fullNumber: string;
}

/** What sequences may have in common. */
type Style = Omit<NumberLook, "prefix">;

/** Most sequences have one of a few styles: those that were used last are shared, which leaves little more than a name for each. */
const STYLES_SHARED = 1000;

/** Compared without a pause, a few milliseconds: so many heads, or fewer numbers that begin alike. */
const HEADS_PER_SLICE = 20_000;
const HEADS_PER_NUMBER = 40;

/**
 * What the numbers of many sequences look like, to check a new definition against: `1{SEQ:8}` and `10{SEQ:7}` both
 * write 100000001. Counters beyond their written width do not count: INV's two-millionth number looks like INV2's
 * first.
 */
export class NumbersInUse {
  /** By prefix. */
  readonly #writers = new Map<string, Style>();
  readonly #styles = new Map<string, Style>();
  readonly #others: NumbersInUse | undefined;

  /** @param others sequences that are there as well, save those that are added here anew */
  constructor(others?: NumbersInUse) {
    this.#others = others;
  }

  get size(): number {
    return this.#writers.size;
  }

  has(prefix: string): boolean {
    return this.#writers.has(prefix);
  }

  add({ prefix, template, padding, separator }: NumberLook): void {
    const name = `${padding} ${separator} ${template}`;
    let style = this.#styles.get(name);
    if (style === undefined) {
      style = { template, padding, separator };
      if (this.#styles.size >= STYLES_SHARED) this.#styles.clear();
      this.#styles.set(name, style);
    }
    this.#writers.set(prefix, style);
  }

  /** With what the numbers of the sequence begin; undefined if there is none. */
  headOf(prefix: string): string | undefined {
    const style = this.#writers.get(prefix);
    return style && numberHead({ prefix, ...style });
  }

  prefixes(): Iterable<string> {
    return this.#writers.keys();
  }

  remove(prefix: string): void {
    this.#writers.delete(prefix);
  }

  /**
   * A number that another sequence could write, too; undefined if there is none, or the definition looks as before.
   * @param pause lets the process do whatever else is due: there may be hundreds of thousands to compare with
   */
  async sharedBy(definition: NumberLook, pause: () => Promise<void>): Promise<SharedNumber | undefined> {
    const { prefix } = definition;
    const before =
      this.#writers.get(prefix) ?? (this.#others === undefined ? undefined : this.#others.#writers.get(prefix));
    if (before !== undefined && looksAs(before, definition)) return undefined;
    const own = cellsOfAll(definition);
    const isOther = (other: string) => other !== prefix;
    const shared = await this.#sharedBy(own, isOther, pause);
    if (shared !== undefined || this.#others === undefined) return shared;
    return this.#others.#sharedBy(own, (other) => isOther(other) && !this.has(other), pause);
  }

  async #sharedBy(
    own: readonly Cell[],
    counts: (prefix: string) => boolean,
    pause: () => Promise<void>,
  ): Promise<SharedNumber | undefined> {
    let compared = 0;
    for (const [prefix, style] of this.#writers) {
      if (compared >= HEADS_PER_SLICE) {
        await pause();
        compared = 0;
      }
      compared++;
      const look = { prefix, ...style };
      if (!mayBegin(own, numberHead(look)) || !counts(prefix)) continue;
      compared += HEADS_PER_NUMBER;
      const fullNumber = commonText(own, cellsOfAll(look));
      if (fullNumber !== undefined) return { prefix, fullNumber };
    }
    return undefined;
  }
}

function looksAs(one: Style, other: Style): boolean {
  return one.template === other.template && one.padding === other.padding && one.separator === other.separator;
}

/** What its numbers may be, with counters of any width that they are written in on purpose. */
function cellsOfAll(definition: NumberLook): readonly Cell[] {
  const { items, width } = templateOf(definition);
  // A counter without leading zeros has no width that it would stay within.
  return cellsOf({ items, digits: width > 1 ? { least: width, most: width } : { least: 1, most: PADDING_MAX } });
}
