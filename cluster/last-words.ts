/** The line of a stack trace that names the error. */
const ERROR_LINE = /^(?:Uncaught )?[\w.]*(?:Error|Exception)\b.*: \S/;
/** The last line of an uncaught error's output. */
const RUNTIME_LINE = /^Node\.js v\d/;

interface LogLine {
  readonly level?: unknown;
  readonly msg?: unknown;
  readonly err?: { readonly message?: unknown };
}

/**
 * Finds why a process exited in its last lines of output, which may be JSON or a stack trace.
 * @returns a sentence; undefined if there is no reason
 */
export function findExitReason(lines: readonly string[]): string | undefined {
  return sentenceIn(lines)?.replace(/\.$/, "");
}

function sentenceIn(lines: readonly string[]): string | undefined {
  const entries = lines.map((line) => entryOf(line));
  const fatal = entries.findLast((entry) => entry?.level === "fatal");
  if (fatal !== undefined) return sentenceOf(fatal);
  const plain = lines.filter((line, place) => entries[place] === undefined && line.trim() !== "");
  return plain.findLast((line) => ERROR_LINE.test(line)) ?? plain.findLast((line) => !RUNTIME_LINE.test(line));
}

/** @returns undefined if it is not a JSON log line */
function entryOf(line: string): LogLine | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    return undefined;
  }
}

function sentenceOf({ msg, err }: LogLine): string {
  const sentence = String(msg);
  const cause = err?.message === undefined ? "" : String(err.message);
  return cause === "" || sentence.includes(cause) ? sentence : `${sentence}: ${cause}`;
}
