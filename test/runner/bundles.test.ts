import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { bundlesNeededBy } from "./bundles.js";
import { compiledOf } from "./files.js";

// To save time, the test runner only builds the bundles that the selected tests can reach through their imports.

t.test(
  "logic tests need no bundle, REST tests need the console's, and tests that start processes need all",
  async (t) => {
    const neededBy = (...names: string[]) => bundlesNeededBy(names.map((name) => compiledOf(`test/${name}.test.ts`)));
    t.equal(neededBy("sequence/draws/draws", "sequence/readme", "raft/core/random-run.slow"), "none");
    t.equal(neededBy("sequence/draws/draws", "server/api/sequences/ranges.slow"), "console");
    for (const name of ["cluster/draws.slow", "tools/cli/startup.slow", "client/exported-types.slow"]) {
      t.equal(neededBy("sequence/draws/draws", name), "all", name);
    }
  },
);

t.test("all bundles are built if any imported module could reach one", async (t) => {
  const folder = t.testdir({
    "test.js": 'import "./first.js";',
    "first.js": 'export * from "./second.js";',
    "second.js": 'await import("./last.js");',
    "bundle.js": "",
    ...Object.fromEntries(["first", "second", "last"].map((name) => [`${name}.js.map`, ""])),
  });
  const neededWith = (code: string) => {
    writeFileSync(join(folder, "last.js"), code);
    return bundlesNeededBy([join(folder, "test.js")]);
  };
  t.equal(neededWith('import t from "tap"; import "./first.js";'), "none");
  for (const code of [
    'import { spawn } from "node:child_process";',
    "import { Worker } from 'worker_threads';",
    'import { createRequire } from "node:module";',
    'import { FolioClient } from "folio-numbers/fetch";',
    'import "./bundle.js";',
    'import "./missing.js";',
    'await import("#folio");',
    "await import(name);",
    'await import("folio-" + name);',
    'new URL("../bin/folio/main.js", import.meta.url);',
    'readFileSync(join("dist", "package"));',
    't.spawn("npx", ["folio"]);',
  ]) {
    t.equal(neededWith(code), "all", code);
  }
});
