#!/usr/bin/env node
// Records what a release commits us to: its APIs, and the rules of its level. See "Releasing" in CONTRIBUTING.md.
import { execFileSync } from "node:child_process";
import { root } from "./paths.mjs";
import { readVersions, writeReleases } from "./releases.mjs";
import { run } from "./step.mjs";

const git = (...args) => execFileSync("git", args, { cwd: root, encoding: "utf8" }).trim();

function fail(message) {
  process.stderr.write(`freeze: ${message}\n`);
  process.exit(1);
}

async function step(args, advice, env = {}) {
  if ((await run(process.execPath, args, { env: { ...process.env, ...env } })) !== 0) fail(advice);
}

if (process.argv.length > 2) fail('this command takes no arguments. See "Releasing" in CONTRIBUTING.md.');
if (git("status", "--porcelain", "src", "proto", "package.json") !== "") {
  fail("commit your changes to src, proto and package.json first: the logs are recorded from the last commit.");
}
await step([".ci/check.mjs", "version"], "fix the version first.");
await step(["dist/test/main.js", "test/released"], "this version breaks an earlier release.", { FOLIO_RELEASE: "1" });

const { version, level, releases } = readVersions();
if (releases.at(-1).level < level) {
  writeReleases([...releases, { level, version, commit: git("rev-parse", "--short=8", "HEAD") }]);
}
await step(
  ["dist/test/released/logs/record.js", String(level)],
  `the logs of level ${level} are incomplete. See "Coverage" in test/released/logs/README.md, then run this again.`,
);
process.stdout.write(`Version ${version} and level ${level} are frozen. Commit test/released.\n`);
