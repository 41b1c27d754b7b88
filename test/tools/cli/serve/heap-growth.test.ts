import { test } from "tap";
import { growthPercent, HeapGrowth } from "../../../../src/tools/cli/serve/heap-growth.js";

const MEBIBYTE = 1024 * 1024;

test("a small heap may grow fourfold between full collections, and a large one by a fifth", async (t) => {
  const percents = [0, 30, 48, 96, 160, 2000].map((mebibytes) => growthPercent(mebibytes * MEBIBYTE));
  t.same(percents, [300, 300, 300, 100, 20, 20]);
});

test("a heap that is large for only one collection doesn't lower the allowed growth", async (t) => {
  const growth = new HeapGrowth(48 * MEBIBYTE);
  // Reports a full collection that left this many MiB, and returns two percentages. The first says how far towards V8's
  // limit the heap may grow before we start the next collection (0 leaves that to V8). The second is the growth that V8
  // will allow when it sets its next limit.
  const after = (mebibytes: number) => [growth.collected(mebibytes * MEBIBYTE), growth.percent];
  t.same([48, 96, 48].map(after), [
    [0, 300],
    [33, 300],
    [0, 300],
  ]);
  t.same(
    [96, 96, 96, 96].map(after),
    [
      [33, 300],
      [33, 300],
      [33, 100],
      [0, 100],
    ],
    "a lasting size does",
  );
});
