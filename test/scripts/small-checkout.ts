import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Test } from "tap";
import { BUILD_MS } from "../cluster/harness/wait.js";
import { ROOT } from "../runner/files.js";
import { temporaryFolder } from "../support/temporary-folder.js";

/** A checkout with the real scripts and packages, but only these sources. */
export function smallCheckout(t: Test, files: Readonly<Record<string, string>>) {
  const folder = temporaryFolder(t);
  const pathOf = (name: string) => join(folder, name);
  const write = (name: string, text: string) => {
    mkdirSync(dirname(pathOf(name)), { recursive: true });
    writeFileSync(pathOf(name), text);
  };
  const node = (...args: string[]) =>
    spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8", timeout: BUILD_MS });
  const packages = ["package.json", "package-lock.json", "test/package.json", "bench/package.json"];
  for (const name of ["scripts", "tsconfig.json", ...packages]) {
    cpSync(join(ROOT, name), pathOf(name), { recursive: true });
  }
  symlinkSync(join(ROOT, "node_modules"), pathOf("node_modules"), "junction");
  for (const [name, text] of Object.entries(files)) write(name, text);
  return { pathOf, write, node };
}
