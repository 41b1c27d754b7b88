import { isAbsolute } from "node:path";
import { consoleFolder, typescriptSources } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure, runTool } from "./outcome.mjs";

export const name = "types";
export const about = "the whole tree compiles under the strict settings of tsconfig.json";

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

export function run() {
  const seen = check(".");
  check(consoleFolder);
  return atLeast(seen, typescriptSources().length, "files");
}
