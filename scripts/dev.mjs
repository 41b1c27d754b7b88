#!/usr/bin/env node
// Builds and starts a local cluster; `npm run dev` restarts it whenever a source changes.
import { spawn, spawnSync } from "node:child_process";
import { join } from "node:path";
import { root } from "./paths.mjs";

const run = (script, ...args) => [process.execPath, [join(root, script), ...args], { stdio: "inherit" }];

// After a compile error, wait for the next change.
if (spawnSync(...run("scripts/prepare.mjs", "--folio")).status === 0) {
  const cluster = spawn(...run("dist/bin/folio/main.js", "cluster", ...process.argv.slice(2)));
  // The next run needs the ports, so this process must outlive the cluster.
  cluster.once("exit", (code) => process.exit(code ?? 0));
  for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => cluster.kill(signal));
}
