import { test } from "tap";
import { growthPercent } from "../../../src/cli/serve/heap-growth.js";

const MEBIBYTE = 1024 * 1024;

test("a small heap may grow fourfold between full collections, and a large one by a fifth", async (t) => {
  const percents = [0, 30, 48, 96, 160, 2000].map((mebibytes) => growthPercent(mebibytes * MEBIBYTE));
  t.same(percents, [300, 300, 300, 100, 20, 20]);
});
