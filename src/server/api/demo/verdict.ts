import { type AuditRecord, isDraw } from "../../../sequence/public/reports.js";
import { type NumberRange, sizeOf } from "../../../sequence/public/requests.js";
import { pluralize } from "./report.js";

// Other callers draw and release numbers while a demo runs. So the demo's own numbers can have holes and repeats
// although nothing is wrong, and only the audit trail of that time can tell.

/** A number as a demo received it. */
export interface Receipt {
  readonly messageId: string;
  readonly counter: number;
  /** It had been released, so it may lie far below the demo's new numbers. */
  readonly isReused: boolean;
}

export interface Verdict {
  /** How often a number was issued again without a release. */
  readonly duplicates: number;
  /** How many numbers the audit trail lacks: those that the demo received, and those between its new ones. */
  readonly lost: number;
  /** The gaps between the demo's first and last new number. Explained ones were released, voided or reserved. */
  readonly gaps: "none" | "explained" | "unchecked";
  /** The demo's numbers that were released, and not drawn again. */
  readonly stillReleased: readonly number[];
  /** How many numbers other callers drew meanwhile. */
  readonly drawnByOthers: number;
}

type State = "issued" | "reserved" | "released" | "void";

const STATE_AFTER: Partial<Record<AuditRecord["kind"], State>> = {
  drawn: "issued",
  confirmed: "issued",
  reserved: "reserved",
  released: "released",
  voided: "void",
};
/** These records can make the counter jump for a good reason, so gaps aren't judged after them. */
const MOVES_COUNTER: readonly AuditRecord["kind"][] = ["reset", "takenOver", "importGivenUp", "configured", "deleted"];
/** How many numbers of other callers are followed. Beyond that, gaps aren't judged either. */
const FOLLOWED_MAX = 500_000;

interface Series {
  readonly states: Map<number, State>;
  readonly receipts: Receipt[];
}

/** Replays the audit trail from before a demo's first draw, with the numbers that the demo really received. */
export class NumberCheck {
  /** The receipts whose records haven't been seen yet, by message id. */
  readonly #awaited = new Map<string, Receipt[]>();
  readonly #series = new Map<string, Series>();
  readonly #step: number;
  #duplicates = 0;
  #misrecorded = 0;
  #drawnByOthers = 0;
  #followed = 0;
  #judgesGaps = true;

  /** @param step the distance between the sequence's numbers */
  constructor(receipts: readonly Receipt[], step: number) {
    this.#step = step;
    for (const receipt of receipts) {
      this.#awaited.set(receipt.messageId, [...(this.#awaited.get(receipt.messageId) ?? []), receipt]);
    }
  }

  add(record: AuditRecord): void {
    if (MOVES_COUNTER.includes(record.kind) || record.skipped !== undefined) this.#judgesGaps = false;
    const state = STATE_AFTER[record.kind];
    if (state === undefined) return;
    const series = this.#seriesOf(record);
    const own = this.#awaited.get(record.messageId);
    if (own === undefined) {
      for (const range of record.ranges ?? []) this.#addOthers(series, range, state, isDraw({ ...record }));
      return;
    }
    this.#awaited.delete(record.messageId);
    for (const receipt of own) {
      if (receipt.counter !== record.ranges?.[0]?.first) this.#misrecorded++;
      series.receipts.push(receipt);
      this.#change(series, receipt.counter, "issued", true);
    }
  }

  #seriesOf({ period, epoch, scopeKey }: AuditRecord): Series {
    const id = [period, epoch, scopeKey].join("/");
    const series = this.#series.get(id) ?? { states: new Map(), receipts: [] };
    this.#series.set(id, series);
    return series;
  }

  #addOthers(series: Series, { first, last }: NumberRange, state: State, isDrawn: boolean): void {
    const size = sizeOf({ first, last, step: this.#step });
    if (isDrawn) this.#drawnByOthers += size;
    this.#followed += size;
    if (this.#followed > FOLLOWED_MAX) {
      this.#judgesGaps = false;
      // The demo's own numbers are single ones, and their releases still count.
      if (size > 1 || !series.states.has(first)) return;
    }
    for (let counter = first; counter <= last; counter += this.#step) this.#change(series, counter, state, isDrawn);
  }

  #change({ states }: Series, counter: number, state: State, isDrawn: boolean): void {
    const before = states.get(counter);
    // A reservation expires without a record, so its number may be drawn again.
    if (isDrawn && (before === "issued" || before === "void")) this.#duplicates++;
    states.set(counter, state);
  }

  verdict(): Verdict {
    const all = [...this.#series.values()];
    const ranges = all.map((series) => rangeOfNew(series, this.#step));
    const missing = this.#judgesGaps ? ranges.reduce((sum, range) => sum + range.missing, 0) : 0;
    const explained = ranges.some(({ hasUnused }) => hasUnused) ? "explained" : "none";
    return {
      duplicates: this.#duplicates,
      // A misrecorded number also leaves a hole where it should have been, which must not count twice.
      lost: Math.max(missing, this.#misrecorded + [...this.#awaited.values()].flat().length),
      gaps: this.#judgesGaps ? explained : "unchecked",
      stillReleased: all.flatMap(({ states, receipts }) =>
        receipts.map(({ counter }) => counter).filter((counter) => states.get(counter) === "released"),
      ),
      drawnByOthers: this.#drawnByOthers,
    };
  }
}

/** Looks at the numbers from the demo's first new one to its last. */
function rangeOfNew({ states, receipts }: Series, step: number) {
  const counters = receipts.flatMap(({ counter, isReused }) => (isReused ? [] : counter)).sort((a, b) => a - b);
  const [first, last] = [counters.at(0), counters.at(-1)];
  if (first === undefined || last === undefined) return { missing: 0, hasUnused: false };
  const known = [...states].filter(([counter]) => first <= counter && counter <= last);
  return {
    missing: sizeOf({ first, last, step }) - known.length,
    hasUnused: known.some(([, state]) => state !== "issued"),
  };
}

export function isCorrect({ duplicates, lost }: Verdict): boolean {
  return duplicates === 0 && lost === 0;
}

const GAPS_TEXT: Readonly<Record<Verdict["gaps"], string>> = {
  none: "no gaps",
  explained: "no unexplained gaps",
  unchecked: "gaps not checked, because others changed too much meanwhile",
};

/** For example, "no duplicates, no gaps". */
export function verdictText({ duplicates, lost, gaps }: Verdict): string {
  const repeats = duplicates === 0 ? "no duplicates" : `ERROR: ${pluralize(duplicates, "duplicate")}`;
  return `${repeats}, ${lost === 0 ? GAPS_TEXT[gaps] : `ERROR: ${pluralize(lost, "number")} lost`}`;
}

/** The step of a report that gives the verdict. */
export function verdictStep(verdict: Verdict): string {
  const { drawnByOthers: others } = verdict;
  const beside = others === 0 ? "" : ` Other callers drew ${pluralize(others, "number")} meanwhile.`;
  return `Compared with the audit trail: ${verdictText(verdict)}.${beside}`;
}
