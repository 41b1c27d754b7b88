// Keeps the nodes' logs of a failed test. Any text file named *.log in one of the test's folders counts.
import { appendFileSync, copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { sourceOf } from "./files.js";

export const FIXTURES = resolve(".tap/fixtures");
const KEPT = resolve("test-logs");
/** LevelDB and the archive also name files *.log. */
const BINARY_LOG = /(^\d{6,}|-\d+-\d+)\.log$/;
const LINE_CHARACTERS_MAX = 500;

const ownFolderOf = (pid: number) => join(FIXTURES, `${pid}-logs`);

/** Appends to the log of a node that has no log file, such as one that runs in this process or in a container. */
export function appendLog(name: string, text: string): void {
  const folder = ownFolderOf(process.pid);
  mkdirSync(folder, { recursive: true });
  appendFileSync(join(folder, `${name}.log`), text);
}

/** Deletes what a worker wrote with `appendLog`. */
export function deleteAppendedLogs(pid: number): void {
  rmSync(ownFolderOf(pid), { recursive: true, force: true, maxRetries: 3 });
}

/** Where this run of a test file keeps its logs. The time keeps a later run from overwriting them. */
export function destinationFor(file: string): string {
  const name = sourceOf(file)
    .replace(/(\.test)?\.\w+$/, "")
    .replace(/\W+/g, "-");
  return join(KEPT, `${name}-${new Date().toISOString().replace(/[-:.]/g, "")}`);
}

/** Copies the logs from a worker's fixtures and from its temporary folders. */
export function keepLogs(pid: number, temporaryFolders: readonly string[], destination: string): void {
  const fixtures = existsSync(FIXTURES) ? readdirSync(FIXTURES) : [];
  const own = fixtures.filter((name) => Number.parseInt(name, 10) === pid).map((name) => join(FIXTURES, name));
  for (const folder of [...own, ...temporaryFolders]) {
    for (const log of logsIn(folder)) {
      const copy = join(destination, basename(folder), relative(folder, log));
      mkdirSync(dirname(copy), { recursive: true });
      ifReadable(() => copyFileSync(log, copy));
    }
  }
}

/** @returns where the logs are, and the last lines of each; nothing if there are none */
export function describeLogs(destination: string, linesOfEach: number): string[] {
  const tails = logsIn(destination).flatMap((log) => {
    const lines = readFileSync(log, "utf8").trimEnd().split("\n").slice(-linesOfEach);
    return [`last lines of ${relative(destination, log)}:`, ...lines.map((line) => `  ${shortened(line)}`)];
  });
  return tails.length === 0 ? [] : [`The nodes' logs are kept in ${destination}`, ...tails];
}

export function shortened(line: string): string {
  return line.length > LINE_CHARACTERS_MAX ? `${line.slice(0, LINE_CHARACTERS_MAX)}…` : line;
}

function logsIn(folder: string): string[] {
  const entries = ifReadable(() => readdirSync(folder, { withFileTypes: true })) ?? [];
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === "node_modules" ? [] : logsIn(path);
    return entry.isFile() && entry.name.endsWith(".log") && !BINARY_LOG.test(entry.name) ? [path] : [];
  });
}

/** Nodes and teardowns delete files meanwhile, and containers create folders that only root can read. */
function ifReadable<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ENOTDIR", "EACCES"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}
