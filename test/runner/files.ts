import { existsSync, readdirSync, statSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** @returns the source of a test file, relative to the checkout: test/raft/core/log.test.ts */
export function sourceOf(path: string): string {
  const name = relative(ROOT, resolve(ROOT, path)).split(sep).join("/");
  return name.startsWith("dist/") ? name.slice("dist/".length).replace(/\.js$/, ".ts") : name;
}

/** A slow file says so in its name. `npm test` leaves it out, unless its path is given. */
export const isSlow = (file: string) => file.endsWith(".slow.test.ts");

/** The quick files come last, so that the run doesn't end with one slow file while the other workers are idle. */
export function slowFirst(files: readonly string[]): string[] {
  return files.toSorted((one, other) => Number(isSlow(other)) - Number(isSlow(one)));
}

export function compiledOf(source: string): string {
  return resolve(ROOT, source.replace(/^(.+)\.ts$/, "dist/$1.js"));
}

/** @returns the sources of the tests in a folder, or of one file; none if the path does not exist */
export function testsAt(path: string): string[] {
  const source = resolve(ROOT, sourceOf(path));
  if (!existsSync(source)) return [];
  if (statSync(source).isFile()) return [sourceOf(source)];
  return readdirSync(source, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".test.ts") && !name.includes("node_modules"))
    .map((name) => sourceOf(join(source, name)))
    .sort();
}
