import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../scripts/paths.mjs";
import { readVersions } from "../../scripts/releases.mjs";
import { CheckFailure } from "./outcome.mjs";

export const name = "version";
export const about = "a new level has a new minor version, and the changelog and version notes cover it";

/** Ignores the patch version. */
function compareMinor(a, b) {
  const [left, right] = [a, b].map((version) => version.split(".").map(Number));
  return left[0] - right[0] || left[1] - right[1];
}

/** @param last the last release */
function findProblem(version, level, last) {
  if (!/^\d+\.\d+\.\d+(-[\w.]+)?$/.test(version)) return `"${version}" is not a version such as 1.2.3`;
  if (level !== last.level && level !== last.level + 1) {
    return `NEWEST_LEVEL is ${level}; expected ${last.level} or ${last.level + 1}, because a release adds at most one level`;
  }
  const order = compareMinor(version, last.version);
  if (order < 0) return `version ${version} is older than the released ${last.version}`;
  if (order > 0 || level === last.level) return undefined;
  return `level ${level} needs a new minor version, because ${last.version} was released with level ${last.level}`;
}

/** The check's self-test: a version, its level, and whether that pair may follow release 0.9.0 with level 9. */
const samples = [
  ["0.9.1", 9, true],
  ["0.10.0", 9, true],
  ["0.10.0", 10, true],
  ["1.0.0-rc.1", 10, true],
  ["0.9.0", 10, false],
  ["0.9.1", 10, false],
  ["0.10.0", 11, false],
  ["0.8.0", 9, false],
  ["0.10", 10, false],
];

export function run() {
  for (const [version, level, isValid] of samples) {
    if ((findProblem(version, level, { version: "0.9.0", level: 9 }) === undefined) === isValid) continue;
    throw new CheckFailure(`the check ${isValid ? "rejects" : "accepts"} version ${version} with level ${level}`);
  }
  const { version, level, releases } = readVersions();
  const problem = findProblem(version, level, releases.at(-1));
  if (problem !== undefined) throw new CheckFailure(`${problem}. See docs/releasing.md.`);
  for (const [path, heading] of [
    ["CHANGELOG.md", `## ${version}`],
    ["docs/reference/versions.md", `## Version ${version}`],
  ]) {
    const lines = readFileSync(join(root, path), "utf8").split(/\r?\n/);
    if (!lines.includes(heading)) throw new CheckFailure(`${path} needs the heading "${heading}"`);
  }
  return `version ${version}, level ${level}`;
}
