import { compareMessageIds } from "../../../sequence/public/reports.js";
import type { Ended, Issue } from "./findings.js";

/** A draw of released counters. */
export interface Reuse {
  readonly issue: Issue;
  readonly step: number;
}

/** A document's corrected date, and the record that set it. */
export interface Correction {
  readonly date: string;
  readonly messageId: string;
}

interface Events {
  readonly ended?: readonly Ended[];
  /** The latest corrected date of each number, by `slotId`. */
  readonly corrections?: ReadonlyMap<string, Correction>;
  readonly reuses?: readonly Reuse[];
}

/** What happened to numbers after they were issued: releases, voids, reuses and corrected dates. */
export class LaterEvents {
  /** The released, void and reserved numbers, by series and ascending. */
  readonly #ended = new Map<string, Ended[]>();
  /** The latest draw of each counter that was reused, by series and counter. */
  readonly #reuses = new Map<string, Pick<Issue, "messageId" | "time">>();
  readonly #corrections: ReadonlyMap<string, Correction>;

  constructor({ ended = [], corrections = new Map(), reuses = [] }: Events = {}) {
    this.#corrections = corrections;
    for (const range of ended.toSorted((a, b) => a.first - b.first)) this.#addEnded(range);
    for (const reuse of reuses) this.#addReuse(reuse);
  }

  #addEnded(ended: Ended): void {
    const series = `${ended.period}/${ended.epoch}/${ended.scopeKey}`;
    const known = this.#ended.get(series);
    if (known === undefined) this.#ended.set(series, [ended]);
    else known.push(ended);
  }

  #addReuse({ issue, step }: Reuse): void {
    const { messageId, time } = issue;
    for (const { first, last } of issue.ranges) {
      for (let counter = first; counter <= last; counter += step) {
        if (this.laterReuse(issue, counter) === undefined)
          this.#reuses.set(slotId(issue, counter), { messageId, time });
      }
    }
  }

  laterReuse(issue: Issue, counter: number): Pick<Issue, "time"> | undefined {
    const reuse = this.#reuses.size === 0 ? undefined : this.#reuses.get(slotId(issue, counter));
    return reuse !== undefined && isLater(reuse, issue) ? reuse : undefined;
  }

  /** The released, void and reserved numbers of the issue's series, ascending. */
  endedInSeries(issue: Issue): readonly Ended[] {
    return this.#ended.get(`${issue.period}/${issue.epoch}/${issue.scopeKey}`) ?? [];
  }

  withCorrectedDate(drawn: Issue, counter: number): Issue {
    const correction = this.#corrections.size === 0 ? undefined : this.#corrections.get(slotId(drawn, counter));
    // Ignore a correction from before this draw. It concerned another document, which had the number and released it.
    const isCorrected = correction !== undefined && isLater(correction, drawn);
    return isCorrected ? { ...drawn, date: correction.date, isUndated: false } : drawn;
  }
}

export function slotId(
  { period, epoch, scopeKey }: Pick<Issue, "period" | "epoch" | "scopeKey">,
  counter: number,
): string {
  return `${period}/${epoch}/${counter}/${scopeKey}`;
}

export function isLater(record: Pick<Issue, "messageId">, other: Pick<Issue, "messageId"> | undefined): boolean {
  return other === undefined || compareMessageIds(record.messageId, other.messageId) > 0;
}

export function endedAt(ranges: readonly Ended[], counter: number): Ended | undefined {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ranges[middle]?.last ?? counter) < counter) low = middle + 1;
    else high = middle;
  }
  const found = ranges[low];
  return found !== undefined && found.first <= counter ? found : undefined;
}
