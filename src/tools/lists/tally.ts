import type { ListedNumber, NumberList } from "./number-lists/number-list.js";
import { abridge, type Line } from "./spreadsheet/rows.js";

/** What a command may leave out of a list, and why. The keys appear in JSON, and the texts in the verdict. */
const REASONS = {
  rows: {
    beyond_maximum: "in the sequence's format, but above its maximum",
    near_miss: "near misses of the sequence's numbers",
    other_format: "not numbers of this sequence",
    failed: "their tenant failed",
    above_header: "above the header",
    filtered: "excluded by a filter",
    other_series: "of another series",
    no_number: "no number",
    row_count: "only counts the rows",
    ending: "records of a release or void",
  },
  documents: {
    option: "ignored as requested",
    no_column: "no column was recognised",
    not_unique: "their column isn't unique",
    empty: "none in the list",
    rounded: "their ids are rounded",
    not_in_folio: "Folio has none",
  },
  dates: {
    option: "ignored as requested",
    no_column: "no column was recognised",
    unreadable: "empty or unreadable",
    outside_period: "outside the number's period",
    event: "dates of cancellations or audit records",
  },
  columns: { other_column: "another column matches Folio's documents better" },
  sheets: { not_read: "not read" },
} as const;

type Part = keyof typeof REASONS;
export type Reason<Of extends Part> = keyof (typeof REASONS)[Of] & string;

/** What became of a row that wasn't left out. An import accepts rows, and a comparison finds them equal or different. */
type Outcome = "accepted" | "compared" | "different";

interface LeftOut {
  count: number;
  /** The first lines, or the names of the first columns or sheets. */
  readonly places: Line[];
}

/** One more than `abridge` shows, so that it appends "…" if there are more. */
const PLACES_MAX = 11;

/**
 * Counts each row of a list as used or left out, and checks that the counts add up, so that no row is dropped silently.
 */
export class Tally {
  #total = 0;
  readonly #outcomes: Map<Outcome, number>;
  /** By "part/reason". */
  readonly #leftOut = new Map<string, LeftOut>();

  constructor(...outcomes: readonly Outcome[]) {
    this.#outcomes = new Map(outcomes.map((outcome) => [outcome, 0]));
  }

  /** Streams the list. The caller must then `count` or `leaveOut` each row that it was given. */
  read(list: Pick<NumberList, "each">, visit: (row: ListedNumber) => void): void {
    list.each(
      (row) => {
        this.#total += 1;
        visit(row);
      },
      (reason, place) => {
        if (reason === "sheet") return this.leaveOut("sheets", "not_read", place);
        this.#total += 1;
        this.leaveOut("rows", reason, place);
      },
    );
  }

  count(outcome: Outcome, rows = 1): void {
    this.#outcomes.set(outcome, (this.#outcomes.get(outcome) ?? 0) + rows);
  }

  /** @param place the line of a row, or the name of a column or sheet */
  leaveOut<Of extends Part>(part: Of, reason: Reason<Of>, place: Line): void {
    this.#add(`${part}/${reason}`, { count: 1, places: [place] });
  }

  countOf<Of extends Part>(part: Of, reason: Reason<Of>): number {
    return this.#leftOut.get(`${part}/${reason}`)?.count ?? 0;
  }

  /** Merges in the tally of a subset of this tally's rows, such as one tenant's. The total stays the same. */
  include(some: Tally): void {
    for (const [outcome, rows] of some.#outcomes) this.count(outcome, rows);
    for (const [key, leftOut] of some.#leftOut) this.#add(key, leftOut);
  }

  /** One phrase for each reason, such as "the dates of 2 rows (empty or unreadable: lines 3, 4)". */
  describe(): readonly string[] {
    return this.#settle().entries.map(({ part, text, count, places }) => {
      if (isNamed(part)) return `${count === 1 ? part.slice(0, -1) : part} ${abridge(places)} (${text})`;
      const [rows, lines] = count === 1 ? ["1 row", "line"] : [`${count} rows`, "lines"];
      return `${part === "rows" ? "" : `the ${part} of `}${rows} (${text}: ${lines} ${abridge(places)})`;
    });
  }

  toJson(): object {
    const { entries, rows } = this.#settle();
    const leftOut = entries.map(({ part, reason, count, places }) => {
      return { what: part, reason, count, [isNamed(part) ? "first_names" : "first_lines"]: places };
    });
    return { rows, left_out: leftOut };
  }

  #add(key: string, { count, places }: LeftOut): void {
    const known = this.#leftOut.get(key) ?? { count: 0, places: [] };
    this.#leftOut.set(key, known);
    // Every sheet and tenant may name the same column.
    const added = key.startsWith("columns/") ? places.filter((name) => !known.places.includes(name)) : undefined;
    known.count += added?.length ?? count;
    known.places.push(...(added ?? places).slice(0, PLACES_MAX - known.places.length));
  }

  /** Lists what was left out in the order of `REASONS`, and asserts that the rows add up. */
  #settle() {
    const entries = Object.entries(REASONS).flatMap(([part, reasons]) =>
      Object.entries(reasons).flatMap(([reason, text]) => {
        const leftOut = this.#leftOut.get(`${part}/${reason}`);
        return leftOut === undefined ? [] : { part, reason, text, ...leftOut };
      }),
    );
    const leftOut = entries.reduce((sum, { part, count }) => sum + (part === "rows" ? count : 0), 0);
    const counted = [...this.#outcomes.values()].reduce((sum, rows) => sum + rows, leftOut);
    if (counted !== this.#total) throw new Error(`each of ${this.#total} rows must be counted once, not ${counted}`);
    return { entries, rows: { total: this.#total, ...Object.fromEntries(this.#outcomes), left_out: leftOut } };
  }
}

function isNamed(part: string): boolean {
  return part === "columns" || part === "sheets";
}

/** Why a row of a list may lack its document or its date. undefined if the list doesn't seem to have any. */
export interface Lacking {
  readonly documents?: Reason<"documents"> | undefined;
  readonly dates?: Reason<"dates"> | undefined;
}

/**
 * Appends what was left out to the verdict. It goes on the same line, because that may be the only one that the user
 * reads.
 * @param verdict a sentence
 */
export function withLeftOut(verdict: string, label: "Not compared" | "Left out", phrases: readonly string[]): string {
  const text = phrases.filter((one) => one !== "").join("; ");
  return text === "" ? verdict : `${verdict} ${label}: ${text}.`.trimStart();
}
