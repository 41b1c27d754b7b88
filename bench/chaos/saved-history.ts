import { createHash } from "node:crypto";
import { appendFileSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { errorText } from "../../src/lib/thrown.js";
import { decodeText } from "../../src/tools/lists/spreadsheet/encoding.js";
import { UsageError } from "../lib/usage.js";
import { type Rule, unchecked } from "./checks.js";
import { type Call, OPS } from "./history.js";
import type { Run } from "./run.js";

const LINES_PER_WRITE = 10_000;
const NEWLINE = 0x0a;
/** The checker visits each number of a call. */
const CALL_NUMBERS_MAX = 10_000;

/** A history only has calls, for other checkers. The rest of its runs, such as faults and events, is saved beside it. */
interface RunFile {
  readonly runs: readonly (Omit<Run, "calls"> & { readonly callCount: number })[];
  readonly sha256: string;
}

function runFileOf(history: string): string {
  return `${history}.run.json`;
}

function checksum(runs: RunFile["runs"]): string {
  return createHash("sha256").update(JSON.stringify(runs)).digest("hex");
}

export function saveHistory(path: string, all: readonly Run[]): void {
  writeFileSync(path, "");
  for (const { system, calls } of all) {
    for (let first = 0; first < calls.length; first += LINES_PER_WRITE) {
      const lines = calls.slice(first, first + LINES_PER_WRITE).map((call) => JSON.stringify({ system, ...call }));
      appendFileSync(path, `${lines.join("\n")}\n`);
    }
  }
  // The history may go to a pipe or a device.
  if (!statSync(path).isFile()) return;
  const runs = all.map(({ calls, ...run }) => ({ ...run, callCount: calls.length }));
  writeFileSync(runFileOf(path), `${JSON.stringify({ runs, sha256: checksum(runs) } satisfies RunFile)}\n`);
}

function parseCall(line: string): Call & { readonly system: string } {
  const call = JSON.parse(line);
  const expect = (names: readonly string[], what: string, isValid: (value: unknown) => boolean) => {
    const invalid = names.find((name) => !isValid(call?.[name]));
    if (invalid !== undefined) throw new Error(`${invalid} must be ${what}`);
  };
  const expectWord = (name: string, words: readonly unknown[]) =>
    expect([name], `one of ${words.join(", ")}`, (value) => words.includes(value));
  expect(["system", "sequence", "document"], "a string", (value) => typeof value === "string");
  expect(["id", "count", "start_us", "end_us"], "a whole number", Number.isSafeInteger);
  expectWord("op", OPS);
  expectWord("outcome", ["ok", "failed", "unknown", "unexpected"]);
  expect(["number", "node"], "a whole number", (value) => value === undefined || Number.isSafeInteger(value));
  if (call.outcome !== "ok") return call;
  expect(["first", "last"], "a whole number", Number.isSafeInteger);
  expect(["last"], `at most ${CALL_NUMBERS_MAX} above first`, () => call.last - call.first <= CALL_NUMBERS_MAX);
  return call;
}

/** @returns the calls by system. A long history doesn't fit into one string, so it is split as bytes. */
function parseCalls(bytes: Buffer): Map<string, Call[]> {
  const systems = new Map<string, Call[]>();
  for (let start = 0, line = 1; start < bytes.length; line++) {
    const end = bytes.indexOf(NEWLINE, start) + 1 || bytes.length;
    const text = bytes.toString("utf8", start, end).trim();
    start = end;
    if (text === "") continue;
    try {
      const { system, ...call } = parseCall(text);
      if (!systems.has(system)) systems.set(system, []);
      systems.get(system)?.push(call);
    } catch (error) {
      throw new Error(`line ${line}: ${errorText(error)}`);
    }
  }
  if (systems.size === 0) throw new Error("it has no calls");
  for (const calls of systems.values()) calls.sort((one, other) => one.id - other.id);
  return systems;
}

function parseRuns(bytes: Buffer, systems: ReadonlyMap<string, readonly Call[]>): Run[] {
  const { runs = [], sha256 } = JSON.parse(bytes.toString()) as Partial<RunFile>;
  const advice = "Remove this file to check only the calls";
  if (sha256 !== checksum(runs)) throw new Error(`it has changed since the run. ${advice}`);
  if (runs.length !== systems.size) throw new Error(`the history has other systems than the run. ${advice}`);
  return runs.map(({ callCount, ...run }) => {
    const calls = systems.get(run.system) ?? [];
    if (calls.length === callCount) return { ...run, calls };
    throw new Error(`${run.system} made ${callCount} calls, but the history has ${calls.length}. ${advice}`);
  });
}

function readFile<Content>(path: string, parse: (bytes: Buffer) => Content): Content {
  try {
    return parse(decodeText(readFileSync(path)).bytes);
  } catch (error) {
    throw new UsageError(`--check can't use ${path}: ${errorText(error)}`);
  }
}

const NEED_RUN_FILE: readonly Rule[] = [
  "old documents",
  "changes hold",
  "events",
  "power cut",
  "same state",
  "no broken invariant",
  "majority serves",
  "no exit",
  "recovery",
];

/** A run of which only the calls are known. */
export function runOfCalls(system: string, calls: readonly Call[]): Run {
  return {
    system,
    description: "",
    startedAt: 0,
    durationMs: 0,
    isInterrupted: false,
    load: 0,
    pauseMaxMs: 0,
    calls,
    missingCalls: [],
    events: [],
    states: [],
    unasked: [],
    faults: [],
    notRun: [],
    leaders: [],
    stalls: [],
    violations: [],
    unchecked: unchecked(NEED_RUN_FILE, "left out", "the history has no .run.json file beside it"),
  };
}

/** @throws UsageError */
export function loadHistory(path: string): Run[] {
  const systems = readFile(path, parseCalls);
  if (existsSync(runFileOf(path))) return readFile(runFileOf(path), (bytes) => parseRuns(bytes, systems));
  return [...systems].map(([system, calls]) => runOfCalls(system, calls));
}
