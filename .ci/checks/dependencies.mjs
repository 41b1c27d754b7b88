import { readFileSync } from "node:fs";
import { join } from "node:path";
import semver from "semver";
import { root } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure } from "./outcome.mjs";

export const name = "dependencies";
export const about =
  "versions are pinned and support our oldest Node, and the lockfile matches them and has no registry URLs";

function checkProject(folder, locked) {
  const manifest = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8"));
  const lines = [];
  for (const kind of ["dependencies", "devDependencies"]) {
    for (const [dependency, version] of Object.entries(manifest[kind] ?? {})) {
      if (!/^(npm:.+@)?\d+\.\d+\.\d+(-[\w.]+)?$/.test(version)) lines.push(`${dependency} is not pinned: ${version}`);
      if (locked.packages[folder]?.[kind]?.[dependency] !== version)
        lines.push(`package-lock.json lacks ${dependency} ${version}`);
    }
  }
  return lines;
}

function checkPackage(path, entry, oldestNode) {
  // Skips this repository's own workspaces.
  if (!path.includes("node_modules/") || entry.link === true) return [];
  const lines = [];
  if (entry.resolved !== undefined) lines.push(`package-lock.json contains a registry URL: ${path} ${entry.resolved}`);
  // Optional binaries for other platforms have no checksum if the registry used for locking didn't carry them.
  if (entry.integrity === undefined && entry.optional !== true)
    lines.push(`package-lock.json has no checksum: ${path}`);
  // The install ignores these lists, so nothing else would notice an update that drops our oldest Node.
  if (!semver.satisfies(oldestNode, entry.engines?.node ?? "*"))
    lines.push(`${path} ${entry.version} needs Node ${entry.engines.node}, but Folio runs on ${oldestNode}`);
  return lines;
}

export function run() {
  const locked = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  const projects = ["", ...locked.packages[""].workspaces];
  const oldestNode = semver.minVersion(locked.packages[""].engines.node);
  if (checkPackage("node_modules/seeded", { integrity: "", engines: { node: ">=999" } }, oldestNode).length === 0)
    throw new CheckFailure("a package that needs Node 999 was accepted: the check is not working.");
  const found = [
    ...projects.flatMap((folder) => checkProject(folder, locked)),
    ...Object.entries(locked.packages).flatMap(([path, entry]) => checkPackage(path, entry, oldestNode)),
  ];
  if (found.length > 0) throw new CheckFailure(found.join("\n"));
  return atLeast(Object.keys(locked.packages).length - 1, 20, "locked packages");
}
