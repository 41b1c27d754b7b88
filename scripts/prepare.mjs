#!/usr/bin/env node
// Every npm script starts here. npm also runs it as `prepare`: after `npm ci`, before `npm pack`, and when Folio is
// installed from git.
// It only checks Node's version, in syntax that Node 12 can parse, because an old Node would fail to load the build
// with an error that doesn't name the cause.
import { readFileSync } from "node:fs";

const { engines } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
const oldest = engines.node.replace(">=", "");
const [oldestMajor, oldestMinor] = oldest.split(".").map(Number);
const [major, minor] = process.versions.node.split(".").map(Number);

if (major > oldestMajor || (major === oldestMajor && minor >= oldestMinor)) {
  void import("./build.mjs");
} else {
  process.stderr.write(
    `prepare: Folio needs Node.js ${oldest} or later, but this is ${process.versions.node}. Get it from https://nodejs.org.\n`,
  );
  process.exitCode = 1;
}
