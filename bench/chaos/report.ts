import { machine, plainTable } from "../load/report.js";
import { type CheckResult, checkResults, concernsSafety, headline, overloadWarning } from "./checks.js";
import { type Call, checkHistory, isSuccessful, issuing, type Violation } from "./history.js";
import { electionsBetween } from "./leaders.js";
import type { InjectedFault, Run } from "./run.js";
import { FAULT_KINDS, type FaultKind, hitsAllNodes } from "./schedule.js";

export const BUCKET_MS = 250;

interface Errors {
  /** Calls that were certainly not executed. */
  readonly failed: number;
  readonly unknown: number;
}

/** What callers saw from a fault's start until the next fault. */
interface Impact {
  readonly withRetries: Errors;
  readonly withoutRetries: Errors;
}

export interface FaultSummary extends Impact {
  readonly kind: FaultKind;
  readonly hitsLeader: boolean;
  readonly count: number;
  readonly medianPauseMs: number;
  readonly longestPauseMs: number;
  /** From a fault's start until its nodes served again, or until a burst had all its numbers. */
  readonly medianDurationMs: number;
  readonly elections: number;
}

/** One system's results, as the page shows them and `--json` holds them. */
export interface SystemReport extends Omit<Run, "calls" | "faults"> {
  readonly verdict: "correct" | "wrong";
  readonly checks: readonly CheckResult[];
  readonly checked: { readonly calls: number; readonly numbers: number; readonly reads: number };
  /** `pauseMs` is the longest time in which no caller got a new number. */
  readonly faults: readonly (InjectedFault & { readonly pauseMs: number })[];
  readonly byKind: readonly FaultSummary[];
  /** One value for each BUCKET_MS. Latency is that of the successful calls that started in the bucket, retries included. */
  readonly timeline: {
    readonly numbersPerSecond: readonly number[];
    readonly medianLatencyMs: readonly (number | null)[];
    readonly longestLatencyMs: readonly (number | null)[];
  };
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other);
  return ((sorted[(sorted.length - 1) >> 1] ?? 0) + (sorted[sorted.length >> 1] ?? 0)) / 2;
}

/** The longest stretch between `fromMs` and `toMs` that contains none of the times. */
export function longestGapMs(ascendingMs: readonly number[], fromMs: number, toMs: number): number {
  let longest = 0;
  let previous = fromMs;
  for (const timeMs of [...ascendingMs.filter((time) => time > fromMs && time < toMs), toMs]) {
    longest = Math.max(longest, timeMs - previous);
    previous = timeMs;
  }
  return Math.round(longest);
}

function countErrors(calls: readonly Call[], retries: boolean): Errors {
  const errors = calls.filter((call) => call.retries === retries && call.outcome !== "ok");
  // A read changes nothing, so it has no outcome that could be unknown.
  const failed = errors.filter(({ outcome, op }) => outcome === "failed" || op === "read").length;
  return { failed, unknown: errors.length - failed };
}

function timelineOf({ calls, durationMs }: Run): SystemReport["timeline"] {
  const length = Math.floor(durationMs / BUCKET_MS);
  const bucket = (timeUs: number) => Math.floor(timeUs / 1000 / BUCKET_MS);
  const buckets = Array.from({ length }, () => ({ numbers: 0, latenciesMs: [] as number[] }));
  for (const { end_us, count } of issuing(calls)) {
    const counted = buckets[bucket(end_us)];
    if (counted !== undefined) counted.numbers += count;
  }
  for (const { start_us, end_us } of calls.filter(isSuccessful)) {
    buckets[bucket(start_us)]?.latenciesMs.push((end_us - start_us) / 1000);
  }
  const latency = (pick: (values: number[]) => number) =>
    buckets.map(({ latenciesMs }) => (latenciesMs.length === 0 ? null : Number(pick(latenciesMs).toFixed(2))));
  return {
    numbersPerSecond: buckets.map(({ numbers }) => (numbers * 1000) / BUCKET_MS),
    medianLatencyMs: latency(median),
    longestLatencyMs: latency((values) => Math.max(...values)),
  };
}

/** A cluster that has issued no number for this long is down. Faults are further apart. */
const OUTAGE_MS = 1000;

/** When each fault begins to count. An outage that is still running counts in full for the fault before it. */
function chargedFromMs({ faults, durationMs }: Run, issuedAtMs: readonly number[]): number[] {
  return faults.map(({ fromMs }, position) => {
    if (position === 0) return fromMs;
    const servedAtMs = issuedAtMs.find((atMs) => atMs >= fromMs - OUTAGE_MS) ?? durationMs;
    return Math.max(fromMs, Math.min(servedAtMs, durationMs));
  });
}

/** Checks a run's history and measures its faults. */
export function summarize(run: Run): SystemReport {
  const { calls, faults: injected, ...rest } = run;
  const issued = issuing(calls);
  const issuedAtMs = issued.map(({ end_us }) => end_us / 1000);
  const startsMs = chargedFromMs(run, issuedAtMs);
  const windows = injected.map((fault, position) => {
    const [fromMs = 0, untilMs = run.durationMs] = startsMs.slice(position);
    const during = calls.filter(({ start_us }) => start_us >= fromMs * 1000 && start_us < untilMs * 1000);
    const elections = electionsBetween(run.leaders, fromMs, untilMs);
    return { elections, fault: { ...fault, pauseMs: longestGapMs(issuedAtMs, fromMs, untilMs) }, during };
  });
  const byKind = FAULT_KINDS.flatMap((kind) =>
    [true, false].flatMap((hitsLeader) => {
      const alike = windows.filter(({ fault }) => fault.kind === kind && fault.hitsLeader === hitsLeader);
      if (alike.length === 0) return [];
      const pauses = alike.map(({ fault }) => fault.pauseMs);
      const during = alike.flatMap((window) => window.during);
      const times = { medianPauseMs: Math.round(median(pauses)), longestPauseMs: Math.max(...pauses) };
      const errors = { withRetries: countErrors(during, true), withoutRetries: countErrors(during, false) };
      const medianDurationMs = Math.round(median(alike.map(({ fault }) => fault.toMs - fault.fromMs)));
      const elections = alike.reduce((sum, window) => sum + window.elections, 0);
      return { kind, hitsLeader, count: alike.length, medianDurationMs, elections, ...times, ...errors };
    }),
  );
  const violations = [...checkHistory(calls), ...run.violations];
  return {
    ...rest,
    verdict: violations.length === 0 ? "correct" : "wrong",
    violations,
    checks: checkResults(violations),
    checked: {
      calls: calls.length,
      numbers: issued.reduce((sum, { count }) => sum + count, 0),
      reads: calls.filter(({ op, outcome }) => op === "read" && outcome === "ok").length,
    },
    faults: windows.map(({ fault }) => fault),
    byKind,
    timeline: timelineOf(run),
  };
}

export function targetName({ kind, hitsLeader }: Pick<FaultSummary, "kind" | "hitsLeader">): string {
  if (hitsAllNodes(kind)) return "all nodes";
  return hitsLeader ? "leader" : "follower";
}

export function describeResult(call: Call): string {
  if (call.outcome !== "ok") return `${call.outcome}: ${call.error}`;
  return call.first === call.last ? String(call.last) : `${call.first} to ${call.last}`;
}

export function violationLines(violation: Violation): string[] {
  const { rule, message, calls } = violation;
  const seconds = (timeUs: number) => (timeUs / 1e6).toFixed(6);
  const lines = calls.map(
    (call) =>
      `  #${call.id} ${call.op} ${call.document || call.sequence}, ${seconds(call.start_us)} to ${seconds(call.end_us)} s: ${describeResult(call)}`,
  );
  return [`${concernsSafety(violation) ? "WRONG" : "FAILED"}: ${rule}: ${message}`, ...lines];
}

/** A system's table and verdict for the terminal. */
export function reportText({ system, byKind, checked, violations, load }: SystemReport): string {
  const errors = ({ failed, unknown }: Errors) => `${failed} / ${unknown}`;
  const table = plainTable(
    [
      system,
      "times",
      "lasted\nms",
      "elections",
      "median\npause ms",
      "longest\npause ms",
      "failed / unknown\nwith retries",
      "failed / unknown\nwithout",
    ],
    byKind.map((row) => [
      `${row.kind}, ${targetName(row)}`,
      row.count,
      row.medianDurationMs,
      row.elections,
      row.medianPauseMs,
      row.longestPauseMs,
      errors(row.withRetries),
      errors(row.withoutRetries),
    ]),
  );
  const verdict =
    violations.length === 0
      ? ["every history is linearizable, and all nodes agree"]
      : [headline(violations), ...violations.flatMap(violationLines)];
  const warning = overloadWarning(load, machine().processors);
  if (warning !== "") verdict.push(warning);
  return [table, `${checked.calls} calls, ${checked.numbers} numbers, ${checked.reads} reads`, ...verdict].join("\n");
}
