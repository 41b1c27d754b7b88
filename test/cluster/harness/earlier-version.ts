import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { NO_CHOSEN_ZONE } from "../../support/node-config.js";
import { BUILD_MS, WAIT_MS } from "./wait.js";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
/** What a version is built from. */
export const SOURCES = ["package.json", "src", "cluster"];
/** The bundle looks for its package.json three folders up, so it needs the usual depth. */
const BUNDLE = "dist/bin/folio";

/** Every release, oldest first. Consecutive releases may have the same level. `npm run freeze` adds the next one. */
export const RELEASES: readonly { readonly level: number; readonly version: string; readonly commit: string }[] =
  JSON.parse(readFileSync(join(ROOT, "test/released/releases.json"), "utf8"));

export const LAST_RELEASE = RELEASES.reduce((_earlier, later) => later);

/** The first release of each level, which fixed that level's rules. */
export const RELEASED_LEVELS = RELEASES.filter(({ level }, at) => level !== RELEASES[at - 1]?.level);

function inRoot(command: string, parameters: readonly string[]): void {
  execFileSync(command, parameters, { cwd: ROOT, stdio: ["ignore", "ignore", "pipe"], timeout: BUILD_MS });
}

/** Whether the checkout has this commit. A shallow clone or an archive doesn't. */
export function hasCommit(commit: string): boolean {
  // Otherwise git would look in any repository that the files were unpacked into.
  if (!existsSync(join(ROOT, ".git"))) return false;
  try {
    inRoot("git", ["cat-file", "-e", `${commit}^{commit}`]);
    return true;
  } catch {
    return false;
  }
}

/** Reads a file as it was in a commit. */
export function readAt(commit: string, path: string): string {
  return execFileSync("git", ["show", `${commit}:${path}`], { cwd: ROOT, encoding: "utf8", timeout: WAIT_MS });
}

/** The folder that has an earlier version's SOURCES, and its build in dist/bin. */
export function folderOfVersion(commit: string): string {
  return join(programOfVersion(commit), "../../../..");
}

/** The command that runs a node of an earlier version. */
export function commandOfVersion(commit: string): readonly string[] {
  return [programOfVersion(commit), "node"];
}

/** The settings with which this command creates a cluster without a chosen time zone. Before 0.25.0, it needs none. */
export function noChosenZone(command: readonly string[]): NodeJS.ProcessEnv {
  const runs = (commit: string) => command.some((part) => part.includes(join("dist/earlier", commit)));
  const later = RELEASES.slice(RELEASES.findIndex(({ version }) => version === "0.24.0") + 1);
  return runs("") && !later.some(({ commit }) => runs(commit)) ? {} : NO_CHOSEN_ZONE;
}

/** The path of an earlier version's `folio`. It is built once, from this checkout's history. */
export function programOfVersion(commit: string): string {
  const folder = `dist/earlier/${commit}`;
  const program = join(ROOT, folder, BUNDLE, "main.js");
  if (existsSync(program)) return program;
  // Other processes may need the same version now. Each builds in its own folder, so none can run half a build.
  const partial = `${folder}.${randomUUID()}.partial`;
  mkdirSync(join(ROOT, partial), { recursive: true });
  try {
    inRoot("git", ["archive", "--output", `${partial}/source.tar`, commit, ...SOURCES]);
    inRoot("tar", ["-xf", `${partial}/source.tar`, "-C", partial]);
    bundleSources(partial);
    renameSync(join(ROOT, partial), join(ROOT, folder));
  } catch (error) {
    // The rename fails if another process finished first.
    if (!existsSync(program)) throw error;
  } finally {
    rmSync(join(ROOT, partial), { recursive: true, force: true });
  }
  return program;
}

/**
 * Unpacks 0.24.0's scripts into a folder. Its bundler knows the entry points and dependencies of all earlier versions.
 * @returns the path of that bundler, which takes paths relative to the folder
 */
function bundlerOf024(folder: string): string {
  inRoot("git", ["archive", "--output", `${folder}/scripts.tar`, "918096df", "scripts"]);
  inRoot("tar", ["-xf", `${folder}/scripts.tar`, "-C", folder]);
  return `${folder}/scripts/bundle.mjs`;
}

/** Builds the copy of SOURCES in a folder, given relative to the checkout. @returns the path of its `folio` */
export function bundleSources(folder: string): string {
  // The node reads the console's files at startup. Their content doesn't matter here.
  cpSync(join(ROOT, "dist/bin/console"), join(ROOT, folder, "dist/bin/console"), { recursive: true });
  // Up to 0.24.0, the command line wasn't in src/tools.
  const parameters = existsSync(join(ROOT, folder, "src/tools"))
    ? ["scripts/bundle.mjs", `${folder}/src/tools/cli/main.ts`, `${folder}/${BUNDLE}`]
    : [bundlerOf024(folder), "src/cli/main.ts", BUNDLE];
  inRoot(process.execPath, parameters);
  return join(ROOT, folder, BUNDLE, "main.js");
}
