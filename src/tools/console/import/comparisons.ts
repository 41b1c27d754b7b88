import type { Body } from "../../api-calls/responses.js";
import { tabList } from "../writes/tab-storage.js";

type PeriodReport = Body<"reportPeriod">;

export interface Verdict {
  readonly verdict: string;
  readonly agrees: boolean;
}

/** The result of comparing a list with one period of a sequence. */
interface PeriodComparison extends Verdict {
  readonly prefix: string;
  readonly period: string;
  /** The period's figures at that time, from `stampOf`. */
  readonly stamp: string;
}

const KEPT_MAX = 1000;
// The user leaves the Month-end page to settle numbers, and may close the period from its report.
const SAVED = tabList<PeriodComparison>("folio-comparisons");
let known = SAVED.read();

/**
 * Sums up the figures that a verdict depends on. Confirmations, explanations and closings don't change it, and neither
 * do other periods' draws. The totals can stay equal while numbers swap places, so corrected dates count, and so does
 * the newest gap: if 2 is reused and 3 is released, there is still one gap.
 */
function stampOf(figures: PeriodReport): string {
  const { total, in_use, void: voided, released, reserved, skipped, gaps, changes, after_close } = figures;
  const corrections = [...changes, ...after_close].filter(({ kind }) => kind === "dateCorrected").length;
  // The record of a skipped gap changes with each explanation, so its time stands in for it.
  const ofDrawn = gaps.filter(({ state }) => state !== "skipped");
  const newestGap = ofDrawn.reduce((newest, { record }) => Math.max(newest, record), 0);
  const lastSkip = gaps.reduce((last, { state, time }) => (state === "skipped" && time > last ? time : last), "");
  return [total, in_use, voided, released, reserved, skipped, corrections, newestGap, lastSkip].join(" ");
}

function saved({ prefix, period }: PeriodReport): PeriodComparison | undefined {
  return known.find((one) => one.prefix === prefix && one.period === period);
}

/**
 * The verdict of the period's last comparison in this tab. An agreement is "outdated" once the figures have changed. A
 * difference stays until a list agrees, because the change may have nothing to do with it.
 */
export function lastComparison(figures: PeriodReport): Verdict | "outdated" | undefined {
  const comparison = saved(figures);
  return comparison?.agrees && comparison.stamp !== stampOf(figures) ? "outdated" : comparison;
}

export function forgetComparisons(): void {
  known = [];
  SAVED.write(known);
}

/** @param figures read before the comparison, so that a draw during it makes the verdict outdated */
export function rememberComparison(figures: PeriodReport, { verdict, agrees }: Verdict): void {
  const replaced = saved(figures);
  const comparison = { prefix: figures.prefix, period: figures.period, stamp: stampOf(figures), verdict, agrees };
  known = [...known.filter((one) => one !== replaced), comparison].slice(-KEPT_MAX);
  SAVED.write(known);
}

/** What to say before the period is closed. */
export function comparisonWarnings(figures: PeriodReport): readonly string[] {
  const comparison = lastComparison(figures);
  if (comparison === "outdated") return ["The numbers have changed since you compared a list. Compare it again."];
  return comparison?.agrees === false
    ? ["The last list that you compared didn't agree with Folio. Settle the differences, and compare it again."]
    : [];
}
