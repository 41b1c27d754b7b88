import type { AbsentSeries } from "../reconciling/collect-findings.js";
import type { Finding } from "../reconciling/findings.js";

/** Of each kind, this many differences are kept. The others are only counted. */
export const EXAMPLES_MAX = 100;

/** The differences of one sequence that no import repairs. */
export class Differences {
  /** Why the sequence can't be compared or repaired, such as a node's reason for rejecting its import. */
  readonly problems: string[] = [];
  readonly #byKind = new Map<Finding["kind"], { count: number; readonly examples: Finding[] }>();
  readonly #absent = new Map<string, AbsentSeries>();

  get isEmpty(): boolean {
    return this.problems.length === 0 && this.#byKind.size === 0;
  }

  /** How many numbers differ. */
  get count(): number {
    return this.kinds.reduce((sum, { count }) => sum + count, 0);
  }

  get kinds() {
    const byNumber = (a: Finding, b: Finding) =>
      a.firstFullNumber.localeCompare(b.firstFullNumber, "en", { numeric: true });
    return [...this.#byKind].map(([kind, { count, examples }]) => ({
      kind,
      count,
      examples: examples.toSorted(byNumber),
    }));
  }

  /** The series that have numbers in no list. */
  get absentSeries(): readonly AbsentSeries[] {
    return [...this.#absent.keys()].sort().flatMap((key) => this.#absent.get(key) ?? []);
  }

  add(finding: Finding): void {
    const known = this.#ofKind(finding.kind);
    if (known.examples.length < EXAMPLES_MAX) known.examples.push(finding);
    // Only the first absent numbers have findings, so `addAbsent` counts them.
    if (finding.kind !== "absent") known.count += finding.count;
  }

  addAbsent(series: AbsentSeries): void {
    const key = `${series.period}/${series.scopeKey}`;
    this.#absent.set(key, { ...series, count: series.count + (this.#absent.get(key)?.count ?? 0) });
    this.#ofKind("absent").count += series.count;
  }

  #ofKind(kind: Finding["kind"]) {
    const known = this.#byKind.get(kind) ?? { count: 0, examples: [] };
    this.#byKind.set(kind, known);
    return known;
  }
}
