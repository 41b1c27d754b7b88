import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { root } from "./paths.mjs";
import { PrepareError, run, say } from "./step.mjs";

const progressMs = 250;

function readPackages(path) {
  try {
    return JSON.parse(readFileSync(join(root, path), "utf8")).packages;
  } catch (error) {
    if (error.code === "ENOENT" || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Where Node finds `name` from the package in `folder`. @returns undefined if it is not locked: an optional one */
function locate(packages, folder, name) {
  const path = posix.join(folder, "node_modules", name);
  if (path in packages) return path;
  if (folder === "") return undefined;
  return locate(packages, folder.slice(0, Math.max(0, folder.lastIndexOf("node_modules/") - 1)), name);
}

function neededBy(packages, folder) {
  const { dependencies, optionalDependencies, devDependencies, peerDependencies, peerDependenciesMeta } =
    packages[folder];
  const ofProject = folder.includes("node_modules/") ? {} : devDependencies;
  const peers = Object.keys(peerDependencies ?? {}).filter((name) => peerDependenciesMeta?.[name]?.optional !== true);
  const names = [...Object.keys({ ...dependencies, ...optionalDependencies, ...ofProject }), ...peers];
  return names.flatMap((name) => locate(packages, folder, name) ?? []);
}

/** @returns the folders of all packages that these projects need */
function closure(packages, projects) {
  const found = new Set(projects);
  for (const folder of found) for (const needed of neededBy(packages, folder)) found.add(needed);
  return [...found].filter((folder) => !projects.includes(folder));
}

/** npm writes down what it installed when it has finished: compare that with what is locked. */
function isInstalled({ version, integrity, optional }, found) {
  if (found === undefined) return optional === true;
  return found.version === version && (integrity === undefined || found.integrity === integrity);
}

/** Says on one line of a terminal how far npm is. @returns what ends it */
function showProgress(folders) {
  if (!process.stderr.isTTY) return () => undefined;
  const timer = setInterval(() => {
    const count = folders.filter((folder) => existsSync(join(root, folder, "package.json"))).length;
    process.stderr.write(`\r${count} of ${folders.length}`);
  }, progressMs);
  return () => {
    clearInterval(timer);
    process.stderr.write("\r\x1b[K");
  };
}

/**
 * Adds what is missing to node_modules. What is there stays as it is: a cluster may be running on it.
 *
 * @param everything also what tests, benchmarks and checks need. Once installed, that is kept up to date with the rest.
 */
export async function install({ everything }) {
  const locked = readPackages("package-lock.json");
  if (locked === undefined) throw new PrepareError("package-lock.json is missing or damaged.");
  const installed = readPackages("node_modules/.package-lock.json") ?? {};
  const own = closure(locked, [""]);
  const all = closure(locked, ["", ...locked[""].workspaces]);
  const isWhole = everything || all.some((folder) => folder in installed && !own.includes(folder));
  const folders = isWhole ? all : own;
  if (folders.every((folder) => isInstalled(locked[folder], installed[folder]))) return;
  const wanted = folders.filter((folder) => locked[folder].optional !== true);
  say(`installing ${wanted.length} packages`);
  const endProgress = showProgress(wanted);
  const outcome = await npmInstall(isWhole ? "--workspaces --include-workspace-root" : "--no-workspaces");
  endProgress();
  if (outcome === 0) return;
  throw new PrepareError(
    `npm could not install them (${outcome}); its message is above. ` +
      "A first start needs the network, or a registry mirror that npm is configured for.",
  );
}

function npmInstall(scope) {
  // What npm was told about the command that runs this script it passes on: `npm pack --dry-run` still has to install.
  const settings = "--include=dev --no-save --no-dry-run --no-global --no-progress --loglevel=error";
  return run(`npm install ${scope} ${settings}`, [], {
    env: { ...process.env, FOLIO_PREPARING: "1" },
    stdio: ["ignore", "ignore", 2],
    // On Windows npm is a script.
    shell: true,
  });
}
