import { execFile } from "node:child_process";
import { promisify } from "node:util";
import t from "tap";

const HEAP_GROWTH = new URL("../../../../src/tools/cli/serve/heap-growth.js", import.meta.url);

/**
 * A program that allocates memory, and prints the old generation's peak size before each full collection. It runs in
 * its own process, because the V8 flags that it sets affect the whole process.
 *
 * It allocates nothing while V8 is marking. Whatever is allocated then survives the collection, so the peaks would
 * depend on how much CPU time the marking gets.
 */
const PROGRAM = `
  import { constants, PerformanceObserver } from "node:perf_hooks";
  import { setImmediate } from "node:timers/promises";
  import { getHeapSpaceStatistics } from "node:v8";
  import { collectLessOften } from "${HEAP_GROWTH}";
  const [liveMebibytes, collections] = process.argv.slice(1).map(Number);
  const mebibyte = () => Array.from({ length: 1024 }, () => new Array(122).fill(0));
  const peaks = [];
  let peak = 0;
  let isMarking = false;
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) {
      if (detail.kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) isMarking = true;
      if (detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      peaks.push(Math.round(peak / 2 ** 20));
      peak = 0;
      isMarking = false;
    }
  }).observe({ entryTypes: ["gc"] });
  collectLessOften();
  // Each mebibyte lives long enough to reach the old generation, and is then replaced.
  const live = [];
  for (let turn = 0; peaks.length < collections; turn++) {
    live[turn % liveMebibytes] = mebibyte();
    peak = Math.max(peak, getHeapSpaceStatistics().find((space) => space.space_name === "old_space").space_used_size);
    do await setImmediate();
    while (isMarking);
  }
  console.log(JSON.stringify(peaks));`;

async function peakMebibytes(liveMebibytes: number, collections: number): Promise<number[]> {
  const flags = ["--max-semi-space-size=4", "--max-old-space-size=2048", "--input-type=module"];
  const parameters = [...flags, "-e", PROGRAM, ...[liveMebibytes, collections].map(String)];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, parameters, { timeout: 120_000 });
  if (stderr !== "") throw new Error(stderr);
  return JSON.parse(stdout);
}

t.test("a heap with a steady 50 MiB of live data keeps growing to about 192 MiB between collections", async (t) => {
  const peaks = (await peakMebibytes(50, 16)).slice(6);
  // V8 also has its own reasons for a collection, especially on a busy machine. Its own limit is near 216 MiB.
  const usual = peaks.filter((peak) => peak > 140 && peak < 210);
  t.ok(usual.length >= 8, `nearly all of ten collections start near 192 MiB: ${peaks}`);
});

t.test("a heap that has just become large doesn't grow fourfold", async (t) => {
  const peaks = await peakMebibytes(170, 8);
  t.ok(Math.max(...peaks) > 170 && Math.max(...peaks) < 340, `the heap stays under twice its live size: ${peaks}`);
});
