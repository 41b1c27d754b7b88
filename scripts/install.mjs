import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { root } from "./paths.mjs";
import { PrepareError, run, say } from "./step.mjs";

/** npm's codes for a registry that it can't reach, can't trust, or that fails or turns it away. */
const NETWORK_FAILURE =
  /\bcode (ENOTFOUND|EAI_\w+|ECONN\w+|E(NET|HOST)\w+|\w*TIMED?OUT|EPROTO|ENOTCACHED|FETCH_ERROR|E[45]\d\d|\w*(CERT|SIGNATURE)\w*)\b/;

function readPackages(path) {
  try {
    return JSON.parse(readFileSync(join(root, path), "utf8")).packages;
  } catch (error) {
    if (error.code === "ENOENT" || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/**
 * Whether node_modules matches the lockfile, going by npm's record of what it installed. Running `npm install` to find
 * that out would take seconds.
 */
function isUpToDate(projects, locked, installed) {
  const has = (project, name) => [project, ""].some((folder) => posix.join(folder, "node_modules", name) in installed);
  const needs = (project) => Object.keys({ ...locked[project].dependencies, ...locked[project].devDependencies });
  return (
    projects.every((project) => needs(project).every((name) => has(project, name))) &&
    Object.entries(installed).every(
      ([folder, { version }]) => !(folder in locked) || locked[folder].version === version,
    )
  );
}

/**
 * Installs Folio's dependencies and those of the `wanted` workspaces. It avoids `npm ci`, which deletes node_modules
 * first, because a running local cluster may still be using that folder.
 */
export async function install(wanted) {
  const locked = readPackages("package-lock.json");
  if (locked === undefined) throw new PrepareError("package-lock.json is missing or corrupt.");
  const installed = readPackages("node_modules/.package-lock.json") ?? {};
  const isInstalled = (folder) => `node_modules/${locked[folder].name}` in installed;
  const workspaces = locked[""].workspaces.filter((folder) => wanted.includes(folder) || isInstalled(folder));
  if (isUpToDate(["", ...workspaces], locked, installed)) return;
  say("installing packages");
  const scope = workspaces.map((folder) => `--workspace=${folder}`);
  if (scope.length > 0) scope.push("--workspaces", "--include-workspace-root");
  // npm passes on the options of the command that runs this script, and `npm pack --dry-run` still has to install.
  // Some packages list only the versions of Node that existed when they were published, and run on later ones too.
  const settings = "--include=dev --no-save --no-dry-run --no-global --no-engine-strict";
  let errors = "";
  const npmInstall = (options) =>
    run(`npm install ${scope.join(" ")} ${settings} ${options}`, [], {
      env: { ...process.env, FOLIO_PREPARING: "1" },
      // On Windows, npm is a .cmd file, which needs a shell.
      shell: true,
      onErrorOutput: (text) => {
        errors += text;
      },
    });
  // Try npm's cache first: versions are locked, so there is no need to ask the registry about each package. That fails
  // if the cache predates a locked version, and we then retry online.
  if ((await npmInstall("--prefer-offline --fetch-retries=0 --loglevel=silent")) === 0) return;
  const outcome = await npmInstall("--loglevel=error");
  if (outcome === 0) return;
  const advice = NETWORK_FAILURE.test(stripVTControlCharacters(errors))
    ? " The first run needs network access, or a registry mirror configured in npm."
    : "";
  throw new PrepareError(`npm could not install the packages (${outcome}); its message is above.${advice}`);
}
