import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT, sourceOf, testsAt } from "./files.js";
import type { FileResult } from "./worker-process.js";

/** Seconds by source file. Files that are not listed, including new ones, count as quick. */
export type SlowFiles = Readonly<Record<string, number>>;

const PATH = join(ROOT, "test/runner/slow-files.json");
const QUICK_SECONDS_MAX = 2;
const QUICK_CPU_SECONDS_MAX = 0.5;

export function readSlowFiles(): SlowFiles {
  return JSON.parse(readFileSync(PATH, "utf8")) as SlowFiles;
}

/** Starts slow files first, so that the run doesn't end with one slow file while the other workers are idle. */
export function slowestFirst(files: readonly string[], slow: SlowFiles): string[] {
  return files.toSorted((one, other) => (slow[other] ?? 0) - (slow[one] ?? 0));
}

/** Updates the files that passed, and drops those that no longer exist. */
export function recordSlowFiles(results: readonly FileResult[]): void {
  const slow = { ...readSlowFiles() };
  for (const { file, seconds, cpuSeconds } of results.filter(({ ok }) => ok)) {
    if (seconds <= QUICK_SECONDS_MAX && cpuSeconds <= QUICK_CPU_SECONDS_MAX) delete slow[sourceOf(file)];
    else slow[sourceOf(file)] = Math.ceil(seconds);
  }
  const existing = Object.keys(slow).filter((file) => testsAt(file).length > 0);
  writeFileSync(PATH, `${JSON.stringify(slow, existing.sort(), 2)}\n`);
}
