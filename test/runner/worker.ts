// A process that runs one test file after another. Loading the libraries takes longer than most files do.
import "./untracked-promises.js";
import "./uncounted-filters.js";
import "./exact-lengths.js";
import "./late-cleanup.js";
import "../support/raft-wording.js";
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import fs, { existsSync, readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join, resolve } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import t, { type Test, TestBase } from "tap";
import { cancelTimeouts } from "../cluster/harness/wait.js";
import { FIXTURES, keepLogs } from "./node-logs.js";

export interface Assignment {
  readonly file: string;
  /** Where to keep the nodes' logs if a test fails. */
  readonly keptLogs: string;
}

export interface FileReport {
  readonly ok: boolean;
  /** Numbers of assertions. */
  readonly pass: number;
  readonly fail: number;
  readonly skip: number;
  readonly cpuSeconds: number;
}

export interface WorkerMessage {
  readonly report?: FileReport;
  /** The name of a test that has started, after those of its parents. */
  readonly test?: string;
  /** The ids of the child processes that are running now. */
  readonly children?: readonly number[];
  /** A temporary folder that a test has created. */
  readonly folder?: string;
}

const STAT = "/proc/self/stat";
const TICKS_PER_SECOND = 100;
const directory = process.cwd();
const environment = { ...process.env };

/** On Linux this includes child processes that have exited. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  const children = existsSync(STAT)
    ? readFileSync(STAT, "utf8")
        .replace(/^.*\) /, "")
        .split(" ")
        .slice(13, 15)
    : [];
  return children.reduce((sum, ticks) => sum + Number(ticks) / TICKS_PER_SECOND, (user + system) / 1e6);
}

function restoreProcess(): void {
  process.chdir(directory);
  for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
  Object.assign(process.env, environment);
}

async function run(file: string): Promise<FileReport> {
  const before = { ...t.counts, tests: t.count, cpuSeconds: cpuSeconds() };
  await import(pathToFileURL(file).href).catch((error) => t.error(error, "the file loads"));
  do {
    if (!t.idle) await once(t, "idle");
    // An unhandled rejection is reported at the end of the turn, and belongs to this file.
    await nextTurn();
  } while (!t.idle);
  if (t.count === before.tests) t.fail("the file has no tests");
  restoreProcess();
  cancelTimeouts();
  return {
    ok: t.passing(),
    pass: t.counts.pass - before.pass,
    fail: Math.max(t.counts.fail - before.fail, t.passing() ? 0 : 1),
    skip: t.counts.skip - before.skip,
    cpuSeconds: cpuSeconds() - before.cpuSeconds,
  };
}

function send(message: WorkerMessage): void {
  // The runner may have disconnected unnoticed. Without a callback, that would throw.
  if (process.connected) process.send?.(message, () => undefined);
}

// Nodes have their own process groups. The runner needs their ids to stop them if this process crashes or hangs.
const running = new Set<ChildProcess>();
subscribe("child_process", (message) => {
  const { process: child } = message as { readonly process: ChildProcess };
  const sendChildren = () => send({ children: [...running].flatMap(({ pid }) => pid ?? []) });
  running.add(child);
  child.once("spawn", sendChildren).once("exit", () => {
    running.delete(child);
    sendChildren();
  });
});

// Nodes write their logs to temporary folders. The runner needs those too, if this process crashes or hangs.
let folders: string[] = [];
function noteFolder<Path>(path: Path): Path {
  const folder = resolve(String(path));
  folders.push(folder);
  send({ folder });
  return path;
}
const { mkdtempSync } = fs;
const { mkdtemp } = fs.promises;
Object.assign(fs, { mkdtempSync: (...all: Parameters<typeof mkdtempSync>) => noteFolder(mkdtempSync(...all)) });
Object.assign(fs.promises, { mkdtemp: (...all: Parameters<typeof mkdtemp>) => mkdtemp(...all).then(noteFolder) });
syncBuiltinESMExports();

// Logs are copied at a test's first failure. tap's events can come after the teardown has deleted them.
let keptLogs = "";
const failed = new WeakSet<TestBase>();
const { fail } = TestBase.prototype;
TestBase.prototype.fail = function (this: TestBase, ...parameters: Parameters<typeof fail>): boolean {
  if (!failed.has(this)) keepLogs(process.pid, folders, keptLogs);
  failed.add(this);
  return fail.apply(this, parameters);
};

function reportSubtests(parent: Pick<Test, "on">, path: readonly string[]): void {
  parent.on("subtestStart", (test) => {
    const names = [...path, test.name];
    send({ test: names.join(" > ") });
    reportSubtests(test as Test, names);
  });
}

reportSubtests(t, []);
process.setSourceMapsEnabled(true);
// Tests in different workers may have the same name.
t.testdirName = join(FIXTURES, String(process.pid));

process.on("message", async (assignment: Assignment) => {
  keptLogs = assignment.keptLogs;
  folders = [];
  // Don't let the IPC channel keep the process alive. If a test waits for something that can no longer happen, the
  // event loop empties and the file fails at once, not at the time limit.
  process.channel?.unref();
  const report = await run(assignment.file);
  process.channel?.ref();
  send({ report });
});
