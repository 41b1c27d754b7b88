import { readdirSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { ROOT, testsAt } from "./files.js";
import { ESSENTIAL, isHeavy, readSlowFiles } from "./slow-files.js";

t.test("a file is heavy if it is in test/long, or is known to compute or wait for long", async (t) => {
  const slow = {
    computes: { seconds: 3, cpuSeconds: 3 },
    waits: { seconds: 30, cpuSeconds: 1 },
    light: { seconds: 3, cpuSeconds: 1 },
  };
  const heavy = ["computes", "waits", "light", "new", "test/long/new"].filter((file) => isHeavy(file, slow));
  t.same(heavy, ["computes", "waits", "test/long/new"]);
});

t.test("npm test runs the essential files, and some tests of every part of the source", async (t) => {
  const slow = readSlowFiles();
  const parts = readdirSync(join(ROOT, "src"), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name !== "generated")
    .map(({ name }) => `test/${name}`);
  const untested = [...ESSENTIAL, ...parts].filter((path) => testsAt(path).every((file) => isHeavy(file, slow)));
  t.same(untested, []);
});
