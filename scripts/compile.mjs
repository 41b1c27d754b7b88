#!/usr/bin/env node
// Compiles each source to its own file in dist, for tests and benchmarks. Types are left to `npm run check`.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { root, sourceFolders } from "./paths.mjs";
import { emit } from "./step.mjs";

// A deleted source must not leave a module behind.
for (const folder of sourceFolders) rmSync(join(root, "dist", folder), { recursive: true, force: true });
if (!(await emit("-p", ".", "--noResolve", "--incremental", "false", "--tsBuildInfoFile", "null")))
  process.exitCode = 1;
