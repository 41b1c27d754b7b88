// The runner prints TAP with one test point for each file.
import { sourceOf } from "./files.js";
import { describeLogs, shortened } from "./node-logs.js";
import type { FileResult } from "./worker-process.js";

const ROUTINE = /^\s*(ok \d+|# Subtest|1\.\.\d+|TAP version|$)/;
const LOG_LINES = 15;
/** The run's end repeats less of each failure, so that several fit into the last lines of a long log. */
const AT_THE_END = { errorLines: 20, logLines: 5 };

function comments(lines: readonly string[]): string {
  return lines.map((line) => `${line.replace(/^/gm, "# ")}\n`).join("");
}

function unusualLines({ output, problem = "" }: FileResult): string[] {
  return `${output}\n${problem}`.split("\n").filter((line) => !ROUTINE.test(line));
}

function logLines({ keptLogs }: FileResult, linesOfEach: number): string[] {
  return keptLogs === undefined ? [] : describeLogs(keptLogs, linesOfEach);
}

function details(result: FileResult): string[] {
  return result.ok ? [] : [...unusualLines(result), ...logLines(result, LOG_LINES)];
}

/** Names each skipped test with its reason, except those that --grep left out. */
function skipped({ file, output }: FileResult): string[] {
  return [...output.matchAll(/^\s*(?:not )?ok \d+ - (.+) # SKIP(?! filter:) ?(.*)$/gm)].map(
    ([, title, reason]) => `SKIPPED ${sourceOf(file)}: ${title}${reason && ` (${reason})`}`,
  );
}

function cause({ output, problem }: FileResult): string {
  return problem?.split("\n")[0] ?? /^\s*not ok \d+ - (.+)/m.exec(output)?.[1] ?? "see above";
}

/** Shows the first failed assertion, or else the last output, for readers who see only the end of a long log. */
function summarizeFailure(result: FileResult): string[] {
  const lines = unusualLines(result);
  const first = lines.findIndex((line) => /^\s*not ok \d/.test(line));
  const { errorLines, logLines: linesOfEach } = AT_THE_END;
  const error = first === -1 ? lines.slice(-errorLines) : lines.slice(first, first + errorLines);
  const indented = [...error.map(shortened), ...logLines(result, linesOfEach)].map((line) => `  ${line}`);
  return [`FAILED ${sourceOf(result.file)}: ${shortened(cause(result))}`, ...indented];
}

export function describeFile(result: FileResult, number: number, isVerbose: boolean): string {
  const { ok, file, pass, seconds, cpuSeconds, output } = result;
  const figures = `${pass} passed, ${seconds.toFixed(1)} s, CPU ${cpuSeconds.toFixed(1)} s`;
  const line = `${ok ? "ok" : "not ok"} ${number} - ${sourceOf(file)} (${figures})\n`;
  return `${comments(isVerbose ? [output.trimEnd()] : [])}${line}${comments(details(result))}`;
}

export function describeRun(results: readonly FileResult[], seconds: number, notes: readonly string[]): string {
  const sum = (figure: "pass" | "fail" | "skip" | "cpuSeconds") => results.reduce((all, one) => all + one[figure], 0);
  const [pass, fail, skip] = [sum("pass"), sum("fail"), sum("skip")];
  const failed = results.filter(({ ok }) => !ok);
  const time = `${seconds.toFixed(0)} s (CPU ${sum("cpuSeconds").toFixed(0)} s)`;
  return `1..${results.length}\n${comments([
    ...notes,
    `{ total: ${pass + fail + skip}, pass: ${pass}, fail: ${fail}, skip: ${skip} }`,
    `${results.length - failed.length} of ${results.length} files passed in ${time}`,
    ...results.flatMap(skipped),
    ...failed.flatMap(summarizeFailure),
  ])}`;
}
