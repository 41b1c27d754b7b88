import { isAbsolute, posix } from "node:path";
import { consoleFolder, typescriptSources } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure, projectFiles, runTool } from "./outcome.mjs";

export const name = "types";
export const about =
  "the whole tree compiles under the strict settings of tsconfig.json, and editors find each file's project";

/** @returns how many of Folio's files the compiler checked */
function check(project) {
  const args = ["-p", project, "--noEmit", "--listFiles", "--singleThreaded"];
  const { status, output } = runTool("@typescript/native/bin/tsc", args, {
    env: { ...process.env, GOGC: "400" },
  });
  const lines = output.split("\n");
  if (status !== 0) throw new CheckFailure(lines.filter((line) => !isAbsolute(line)).join("\n"));
  return lines.filter((path) => path.endsWith(".ts") && !path.includes("node_modules")).length;
}

/** An editor opens a file with the nearest tsconfig.json above it, so that one must include it. */
function requireProjects() {
  const files = projectFiles();
  const included = new Map();
  for (const folder of files.filter((path) => posix.basename(path) === "tsconfig.json").map(posix.dirname)) {
    const { status, stdout, output } = runTool("@typescript/native/bin/tsc", ["-p", folder, "--showConfig"]);
    if (status !== 0) throw new CheckFailure(output);
    included.set(folder, new Set(JSON.parse(stdout).files.map((path) => posix.join(folder, path))));
  }
  const nearest = (path) => included.get(path) ?? nearest(posix.dirname(path));
  const strays = files.filter((path) => /\.[cm]?tsx?$/.test(path) && !nearest(path).has(path));
  if (strays.length > 0) throw new CheckFailure(`the nearest tsconfig.json doesn't include:\n${strays.join("\n")}`);
}

export function run() {
  requireProjects();
  const seen = check(".");
  check(consoleFolder);
  check("docs/examples");
  return atLeast(seen, typescriptSources().length, "files");
}
