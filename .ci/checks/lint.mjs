import { typescriptSources } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure, runTool } from "./outcome.mjs";

export const name = "lint";
export const about = "format and lint rules of biome.json; `npm run lint -- --fix` repairs what is safe to repair";

/** @param fix rewrite files instead of only checking them */
export function run({ fix = false } = {}) {
  const args = ["check", "--error-on-warnings", "--max-diagnostics=100", "--colors=off", ...(fix ? ["--write"] : [])];
  const { status, output } = runTool("@biomejs/biome/bin/biome", args);
  if (status !== 0) throw new CheckFailure(output);
  const minimum = typescriptSources().filter((path) => !path.startsWith("src/generated/")).length;
  return atLeast(Number(/Checked (\d+) files?/.exec(output)?.[1]), minimum, "files");
}
