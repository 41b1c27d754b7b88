import { type Days, dayText } from "../../../sequence/public/definitions.js";
import type { NumberPlace } from "../../../sequence/public/formats.js";
import { seriesName } from "../importing/plan.js";
import { abridge } from "../spreadsheet/rows.js";

type Series = Pick<NumberPlace, "period" | "scopeKey">;

/**
 * Why an issued number may be absent from a list without being a finding: it is from a later period, from a site that
 * the list doesn't cover, from an earlier period, or has no date. They are reported in this order, because an invoice
 * that is really missing is most likely among the first two. Only `folio finish-restore` has excused numbers.
 */
const REASONS = ["later", "other_scope", "earlier", "undated", "excused"] as const;
type Reason = (typeof REASONS)[number];

/** The issued numbers of one series that a comparison left out for one reason. */
export interface Omission extends Series {
  readonly reason: Reason;
  readonly count: number;
  /** Set if several sequences were compared. */
  readonly prefix?: string;
}

interface Dated {
  readonly date?: string;
  readonly isUndated?: boolean;
  readonly documentRef?: string;
}

/** The numbers that a list should have, according to the user's options. */
export interface Extent {
  /** The list should have the numbers of these days, and needs no others. */
  readonly days?: Days | undefined;
  /** The list should also have the numbers of the sites and periods for which it has no rows. */
  readonly isComplete?: boolean;
  /** The numbers that even a complete list may lack. */
  readonly isExcused?: (series: Series & Pick<Dated, "date">, issue: Dated) => boolean;
}

/**
 * Decides which issued numbers a list should have, and counts the others. A list of one year or site need not have them
 * all, unless the user says that it is complete.
 */
export class Coverage {
  readonly #extent: Extent;
  readonly #days: { readonly first: string; readonly last: string } | undefined;
  /** The list's first and last period. "\uffff" sorts after any period, so the first one added replaces it. */
  readonly #periods = { first: "\uffff", last: "" };
  readonly #scopeKeys = new Set<string>();
  readonly #omissions = new Map<string, Omission & { count: number }>();

  /** Without `days` or `isComplete`, the list covers its first to its last period. */
  constructor(extent: Extent) {
    const { days } = extent;
    this.#extent = extent;
    this.#days = days && { first: dayText(days.first), last: dayText(days.last) };
    // With --period, a sequence without sites (scope key "") is always covered, even if the list has none of its
    // numbers.
    if (days !== undefined) this.#scopeKeys.add("");
  }

  get omissions(): readonly Omission[] {
    return sortOmissions([...this.#omissions.values()]);
  }

  addListed({ period, scopeKey }: Series): void {
    if (period < this.#periods.first) this.#periods.first = period;
    if (period > this.#periods.last) this.#periods.last = period;
    this.#scopeKeys.add(scopeKey);
  }

  /** Whether the user named a period, and it has this date. */
  isInPeriod(date: string): boolean {
    return this.#days !== undefined && date >= this.#days.first && date <= this.#days.last;
  }

  /** Why the list doesn't need to have a number of this series and date; undefined if it does. */
  exemption(series: Series, issue: Dated): Reason | undefined {
    const { isComplete, isExcused } = this.#extent;
    if (isExcused?.(series, issue)) return "excused";
    if (isComplete && this.#days === undefined) return undefined;
    if (this.#days !== undefined && issue.isUndated) return "undated";
    const { first, last } = this.#days ?? this.#periods;
    const at = this.#days === undefined ? series.period : (issue.date ?? "");
    if (at > last) return "later";
    if (at < first) return "earlier";
    return isComplete || this.#scopeKeys.has(series.scopeKey) ? undefined : "other_scope";
  }

  omit({ period, scopeKey }: Series, reason: Reason): void {
    const key = `${reason}/${period}/${scopeKey}`;
    const known = this.#omissions.get(key);
    if (known === undefined) this.#omissions.set(key, { period, scopeKey, reason, count: 1 });
    else known.count += 1;
  }
}

/** Stands in for the counts that `--period-only` omits. */
export const UNCOUNTED = "undated numbers and those of other periods (not counted)";

/** By reason, then with the newest period first. */
export function sortOmissions(omissions: readonly Omission[]): readonly Omission[] {
  return omissions.toSorted(
    (a, b) => REASONS.indexOf(a.reason) - REASONS.indexOf(b.reason) || b.period.localeCompare(a.period, "en"),
  );
}

/** "5 numbers in 2 series: 2 later (2026-12 SIN), 3 of other sites (2026-11 MUC)"; "" if there are none. */
export function describeOmissions(omissions: readonly Omission[]): string {
  if (omissions.length === 0) return "";
  const total = (some: readonly Omission[]) => some.reduce((sum, { count }) => sum + count, 0);
  const nameOf = (one: Omission) => `${one.prefix ?? ""} ${seriesName(one, " ")}`.trim();
  const phrases = REASONS.flatMap((reason) => {
    const group = omissions.filter((one) => one.reason === reason);
    if (group[0] === undefined) return [];
    const what = reason === "other_scope" ? `of other ${scopeNoun(group[0])}` : reason;
    const names = abridge(group.map(nameOf).filter((name) => name !== ""));
    return `${total(group)} ${what}${names && ` (${names})`}`;
  });
  const [numbers, series] = [total(omissions), new Set(omissions.map(nameOf)).size];
  return `${numbers} ${numbers === 1 ? "number" : "numbers"} in ${series} series: ${phrases.join(", ")}`;
}

function scopeNoun({ scopeKey }: Series): string {
  const [scope] = scopeKey.split("=");
  return scope === "site" || scope === "partition" ? `${scope}s` : scope ? "document types" : "counters";
}
