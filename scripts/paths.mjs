import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";

/** The top of the checkout that these scripts belong to. */
export const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");

/** The TypeScript compiler, once the dependencies are installed. */
export const compiler = join(root, "node_modules/@typescript/native/bin/tsc");

/** The rules of old levels, which freeze-rules.mjs has built from this commit. The file must never change. */
export const FROZEN_RULES = {
  path: "src/generated/frozen-rules.cjs",
  commit: "918096dff9a00e2a48b05849544e7875a710a847",
  sha256: "b5f48b8cc68bdc8377a1d2b5ee33fa4eb9b9d160cac46f41645a616e7587a42d",
};

/** Every file under a folder, as paths relative to `from` with forward slashes, sorted; [] if there is no such folder. */
export function filesUnder(folder, from = root) {
  let entries;
  try {
    entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  } catch (error) {
    if (error.code === "ENOENT") return [];
    throw error;
  }
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => relative(from, join(entry.parentPath, entry.name)).split(sep).join("/"))
    .sort();
}

/** SHA-256 over names and contents: equal only if nothing was added, removed, renamed or changed. */
export function hashFiles(paths) {
  const hash = createHash("sha256");
  for (const path of paths) {
    hash.update(`${path}\0`);
    hash.update(
      createHash("sha256")
        .update(readFileSync(join(root, path)))
        .digest(),
    );
  }
  return hash.digest("hex");
}

/** Where each part of the build records what it was built from. */
export const stamps = join(root, "dist/.built");

/** The files that can change the output of any source. */
export function buildSettings() {
  const workspaces = ["test/package.json", "bench/package.json"].filter((path) => existsSync(join(root, path)));
  return [...filesUnder(join(root, "scripts")), "tsconfig.json", "package.json", "package-lock.json", ...workspaces];
}

/** Where TypeScript sources live: what tsconfig.json includes. */
export const sourceFolders = ["src", "cluster", "bench", "test"];

/** The browser code, which is a separate TypeScript project. */
export const consoleFolder = "src/tools/console";

export function typescriptSources() {
  return sourceFolders
    .flatMap((folder) => filesUnder(join(root, folder)))
    .filter((path) => path.endsWith(".ts") && !/^src\/(tools|shop)\/console\//.test(path));
}
