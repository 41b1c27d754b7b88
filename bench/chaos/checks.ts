import type { Violation } from "./history.js";

export interface CheckResult {
  readonly rule: Rule;
  readonly text: string;
  /** Safety is about the numbers, and availability about whether the cluster kept running. */
  readonly kind: "safety" | "availability";
  /** "undecided": the check couldn't finish. "left out": it doesn't apply to this run. */
  readonly result: "passed" | "failed" | "undecided" | "left out";
  /** Why the check is undecided or was left out. */
  readonly reason?: string;
}

/** What `checkHistory` and the end of a run check, by the rule that a violation names. */
const RULES = [
  { rule: "no number twice", kind: "safety", text: "No number went to two documents." },
  { rule: "one key, one answer", kind: "safety", text: "A retry or a change returned its document's number." },
  { rule: "no unexplained gap", kind: "safety", text: "Every gap matches a call whose outcome is unknown." },
  {
    rule: "real time",
    kind: "safety",
    text: "Draws and reads at all nodes fit one order that respects real time (linearizability).",
  },
  {
    rule: "old documents",
    kind: "safety",
    text: "After all faults, every node gave old documents their numbers again.",
  },
  {
    rule: "changes hold",
    kind: "safety",
    text: "After all faults, every node had each acknowledged confirm, release and void, and each expired reservation.",
  },
  {
    rule: "events",
    kind: "safety",
    text: "A reader of events got every acknowledged draw and change once, in order, and no call reserved twice.",
  },
  { rule: "power cut", kind: "safety", text: "A power cut lost no acknowledged number." },
  { rule: "same state", kind: "safety", text: "No node reported that its state differs from another's." },
  { rule: "no broken invariant", kind: "safety", text: "No node reported a broken invariant or damaged data." },
  {
    rule: "majority serves",
    kind: "availability",
    text: "A healthy majority issued numbers during each fault, and no pause exceeded the limit.",
  },
  { rule: "expected errors only", kind: "availability", text: "No response was an error that a fault can't explain." },
  { rule: "no exit", kind: "availability", text: "No node exited by itself." },
  { rule: "recovery", kind: "availability", text: "After each fault, the nodes served again." },
] as const;

export type Rule = (typeof RULES)[number]["rule"];

/** The checks that can't count as passed, even without a violation. */
export type Unchecked = Partial<Record<Rule, Pick<CheckResult, "result" | "reason">>>;

export function unchecked(rules: readonly Rule[], result: "undecided" | "left out", reason: string): Unchecked {
  return Object.fromEntries(rules.map((rule) => [rule, { result, reason }]));
}

export const CHECKS = RULES.map(({ text }) => text);

export function concernsSafety(violation: Violation): boolean {
  return !RULES.some(({ rule, kind }) => rule === violation.rule && kind === "availability");
}

export function checkResults(violations: readonly Violation[], open: Unchecked): CheckResult[] {
  return RULES.map((check) => {
    if (violations.some(({ rule }) => rule === check.rule)) return { ...check, result: "failed" };
    // The checker stops at a sequence's first violation, so it may have missed others.
    const isInDoubt = check.kind === "safety" && violations.some(concernsSafety);
    return { ...check, result: isInDoubt ? "undecided" : "passed", ...open[check.rule] };
  });
}

interface Outcome {
  readonly violations: readonly Violation[];
  readonly checks: readonly CheckResult[];
  readonly isInterrupted: boolean;
  readonly notRun: readonly unknown[];
}

export function headline(report: Outcome): string {
  const { length } = report.notRun;
  return `${checksText(report)}${length === 0 ? "" : `; ${length} ${length === 1 ? "fault" : "faults"} didn't run`}`;
}

function checksText(report: Outcome): string {
  const { violations, checks, isInterrupted } = report;
  if (violations.some(concernsSafety)) return "a safety check failed";
  if (violations.length > 0) {
    return checks.some(({ kind, result }) => kind === "safety" && result === "undecided")
      ? "an availability check failed, and not all safety checks could finish"
      : "every number was right, but an availability check failed";
  }
  if (isInterrupted) return "interrupted, and no check has failed so far";
  return checks.every(({ result }) => result === "passed") ? "every check passed" : "every check that applies passed";
}

/** The nodes and callers of a run stay below this load by themselves. */
const LOAD_PER_PROCESSOR_MAX = 3;

/** @returns "" unless the machine was overloaded */
export function overloadWarning(load: number, processors: number): string {
  if (load <= LOAD_PER_PROCESSOR_MAX * processors) return "";
  return `The machine was overloaded, with a load average of ${load.toFixed(1)} on ${processors} processors. That can explain long pauses and timeouts, but never a wrong number.`;
}
