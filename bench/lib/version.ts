import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

const ROOT = new URL("../../../", import.meta.url);

/** Folio's version, with the commit if this is a git checkout. */
export function folioVersion(): string {
  const { version } = JSON.parse(readFileSync(new URL("package.json", ROOT), "utf8")) as { readonly version: string };
  // Without this check, git would report the commit of any repository that the files were unpacked into.
  if (!existsSync(new URL(".git", ROOT))) return version;
  const git = spawnSync("git", ["rev-parse", "--short", "HEAD"], { cwd: ROOT, encoding: "utf8" });
  return git.status === 0 ? `${version}, commit ${git.stdout.trim()}` : version;
}
