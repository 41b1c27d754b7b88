#!/usr/bin/env node
// Records what a release commits us to: its APIs, and the rules of its level. See docs/releasing.md.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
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

const { version, level, releases } = readVersions();
const last = releases.at(-1);
const isListed = last.version === version && last.level === level;
const checkVersion = () => step([".ci/check.mjs", "version"], "fix the version first.");
const tests = ["released.slow.test.ts", "listed-breaks.test.ts", "commands", "logs"].map(
  (name) => `test/released/${name}`,
);
const testRelease = (mode, advice) => step(["dist/test/main.js", ...tests], advice, { FOLIO_RELEASE: mode });

async function freeze() {
  if (git("status", "--porcelain", "src", "proto", "package.json") !== "") {
    fail("commit your changes to src, proto and package.json first: the logs are recorded from the last commit.");
  }
  await checkVersion();
  await testRelease("1", "this version breaks an earlier release.");
  if (!isListed) writeReleases([...releases, { level, version, commit: git("rev-parse", "--short=8", "HEAD") }]);
  // For a version without a new level, the recorder finds the logs complete and adds none.
  await step(
    ["dist/test/released/logs/record.js", String(level)],
    `the logs of level ${level} are incomplete. See "Coverage" in test/released/logs/README.md, then run this again.`,
  );
  process.stdout.write(`Version ${version} and level ${level} are frozen. Commit test/released.\n`);
}

/** The last day of security fixes for each Node version: https://github.com/nodejs/release#release-schedule */
const fixedUntil = { 24: "2028-04-30" };

/** This depends on today's date, so it holds back a release instead of failing a test. */
function checkImageNode() {
  const [, major] = /^FROM node:(\d+)-/m.exec(readFileSync(join(root, "Dockerfile"), "utf8")) ?? [];
  const lastDay = fixedUntil[major];
  if (lastDay === undefined) fail(`add the last day of Node ${major}'s security fixes to scripts/freeze.mjs.`);
  if (Date.parse(lastDay) > Date.now()) return;
  fail(`security fixes for the image's Node ${major} ended on ${lastDay}. Upgrade it in the Dockerfile.`);
}

async function check() {
  checkImageNode();
  const notFrozen = (reason) => `version ${version} is not frozen: ${reason}. See docs/releasing.md.`;
  if (!isListed) fail(notFrozen(`releases.json doesn't list it with level ${level}`));
  await checkVersion();
  await testRelease("check", notFrozen("it differs from test/released"));
  process.stdout.write(`Version ${version} and level ${level} are frozen.\n`);
}

const option = process.argv.slice(2).join(" ");
if (option === "") await freeze();
else if (option === "--check") await check();
else fail("the only option is --check. See docs/releasing.md.");
