import type { Rule } from "../checks.js";
import type { Violation } from "../history.js";

interface LogLine {
  readonly msg?: string;
  readonly divergence?: object;
  /** That of a storage failure. */
  readonly code?: string;
  readonly err?: { readonly name?: string; readonly message?: string };
}

const ERROR_LINE = /^\{.*"level":"(?:error|fatal)".*\}$/gm;

function parseLine(line: string): LogLine {
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    // A kill can cut a line short, and the next process then continues it.
    return {};
  }
}

function brokenRule({ divergence, code, err }: LogLine): Rule | undefined {
  if (divergence !== undefined) return "same state";
  // No fault touches synced data, so a node that finds its data damaged has lost or corrupted it.
  return err?.name === "InvariantViolation" || code === "DAMAGED" ? "no broken invariant" : undefined;
}

/** The first report of each kind in a node's log that its data may be wrong. */
export function alarmsInLog(node: number, log: string): Violation[] {
  const alarms = new Map<Rule, Violation>();
  for (const line of (log.match(ERROR_LINE) ?? []).map(parseLine)) {
    const rule = brokenRule(line);
    if (rule === undefined || alarms.has(rule)) continue;
    alarms.set(rule, { rule, message: `node ${node} logged "${line.err?.message ?? line.msg}"`, calls: [] });
  }
  return [...alarms.values()];
}
