import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./paths.mjs";

const releasesPath = join(root, "test/released/releases.json");

/** @returns this checkout's version and newest level, and every release, oldest first */
export function readVersions() {
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const levels = readFileSync(join(root, "src/raft/state-machine/feature-levels.ts"), "utf8");
  const level = Number(/^export const NEWEST_LEVEL = (\d+);$/m.exec(levels)?.[1]);
  return { version, level, releases: JSON.parse(readFileSync(releasesPath, "utf8")) };
}

export function writeReleases(releases) {
  writeFileSync(releasesPath, `${JSON.stringify(releases, undefined, 2)}\n`);
}
