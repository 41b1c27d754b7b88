import type { Rule } from "../checks.js";
import type { Violation } from "../history.js";
import type { Settings } from "../settings.js";
import type { Logged, System } from "../system.js";

interface LogLine {
  readonly time?: string | number;
  readonly msg?: string;
  /** A snapshot's transfer. One that was fetched without a failure is installed. */
  readonly moved?: { readonly direction: string; readonly failure?: string };
  readonly divergence?: object;
  /** That of a storage failure. */
  readonly code?: string;
  readonly err?: { readonly name?: string; readonly message?: string };
}

const ERROR_LINE = /^\{.*"level":"(?:error|fatal)".*\}$/gm;
const SNAPSHOT_LINE = /^\{.*"moved":.*\}$/gm;

function parseLine(line: string): LogLine {
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    // A kill can cut a line short, and the next process then continues it.
    return {};
  }
}

function timeOf({ time }: LogLine): Logged {
  return time === undefined ? {} : { loggedAt: new Date(time).getTime() };
}

function brokenRule({ divergence, code, err }: LogLine): Rule | undefined {
  if (divergence !== undefined) return "same state";
  // No fault touches synced data, so a node that finds its data damaged has lost or corrupted it.
  return err?.name === "InvariantViolation" || code === "DAMAGED" ? "no broken invariant" : undefined;
}

/** The first report of each kind in a node's log that its data may be wrong. */
export function alarmsInLog(node: number, log: string): (Violation & Logged)[] {
  const alarms = new Map<Rule, Violation & Logged>();
  for (const line of (log.match(ERROR_LINE) ?? []).map(parseLine)) {
    const rule = brokenRule(line);
    if (rule === undefined || alarms.has(rule)) continue;
    alarms.set(rule, {
      rule,
      message: `node ${node} logged "${line.err?.message ?? line.msg}"`,
      calls: [],
      ...timeOf(line),
    });
  }
  return [...alarms.values()];
}

/** Finds the installed snapshots in the nodes' logs, unless LOG_LEVEL keeps them out. */
export function snapshotsInLogs(
  nodes: readonly number[],
  settings: Settings,
  readLog: (node: number) => string | Promise<string>,
): System["snapshots"] {
  if (/warn|error/i.test(settings["LOG_LEVEL"] ?? "")) return undefined;
  const installedBy = async (node: number) =>
    ((await readLog(node)).match(SNAPSHOT_LINE) ?? [])
      .map(parseLine)
      .filter(({ moved }) => moved?.direction === "fetched" && moved.failure === undefined)
      .map((line) => ({ node, ...timeOf(line) }));
  return async () => (await Promise.all(nodes.map(installedBy))).flat();
}
