import { spawnSync } from "node:child_process";
import t from "tap";
import { BUILD_MS } from "../cluster/harness/wait.js";
import { ROOT } from "../runner/files.js";

t.test("tap's own runner compares array lengths, as ours does", async (t) => {
  const command = ["node_modules/tap/dist/esm/run.mjs", "--reporter=tap", "dist/test/runner/exact-lengths.test.js"];
  // tap reads its settings from variables too, and only .taprc should count.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^_?TAP/.test(name)));
  const { status, stdout } = spawnSync(process.execPath, command, {
    cwd: ROOT,
    env,
    encoding: "utf8",
    timeout: BUILD_MS,
  });
  t.equal(status, 0);
  t.match(stdout, /^ +ok \d+ - an empty pattern rejects items$/m);
});
