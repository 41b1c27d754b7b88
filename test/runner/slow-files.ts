import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT, sourceOf, testsAt } from "./files.js";
import type { FileResult } from "./worker-process.js";

/** Times by source file. Files that are not listed, including new ones, count as quick. */
export type SlowFiles = Readonly<Record<string, { readonly seconds: number; readonly cpuSeconds: number }>>;

const PATH = join(ROOT, "test/runner/slow-files.json");
const QUICK_SECONDS_MAX = 2;
const QUICK_CPU_SECONDS_MAX = 0.5;

export function readSlowFiles(): SlowFiles {
  return JSON.parse(readFileSync(PATH, "utf8")) as SlowFiles;
}

/** Starts slow files first, so that the run doesn't end with one slow file while the other workers are idle. */
export function slowestFirst(files: readonly string[], slow: SlowFiles): string[] {
  return files.toSorted((one, other) => (slow[other]?.seconds ?? 0) - (slow[one]?.seconds ?? 0));
}

/** Updates the files that passed, and drops those that no longer exist. */
export function recordSlowFiles(results: readonly FileResult[]): void {
  const slow = { ...readSlowFiles() };
  for (const { file, seconds, cpuSeconds } of results.filter(({ ok }) => ok)) {
    if (seconds <= QUICK_SECONDS_MAX && cpuSeconds <= QUICK_CPU_SECONDS_MAX) delete slow[sourceOf(file)];
    else slow[sourceOf(file)] = { seconds: Math.ceil(seconds), cpuSeconds: Number(cpuSeconds.toFixed(1)) };
  }
  const lines = Object.entries(slow)
    .filter(([file]) => testsAt(file).length > 0)
    .map(([file, { seconds, cpuSeconds }]) => `  "${file}": { "seconds": ${seconds}, "cpuSeconds": ${cpuSeconds} }`);
  writeFileSync(PATH, `{\n${lines.sort().join(",\n")}\n}\n`);
}
