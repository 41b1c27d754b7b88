import { writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { typescriptSources } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure, runTool, withSeededCopy } from "./outcome.mjs";

export const name = "dead-code";
export const about = "there are no unused files, exports or dependencies (.ci/knip.json)";

function knip(folder) {
  const args = ["--config", ".ci/knip.json", "--no-progress", "--reporter", "./.ci/checks/knip-counts.mjs"];
  const { stdout, output } = runTool("knip/bin/knip.js", args, { cwd: folder });
  try {
    return JSON.parse(stdout.trim().split("\n").at(-1));
  } catch (error) {
    throw new CheckFailure(`knip printed no valid JSON: ${output.slice(0, 2000)}`, { cause: error });
  }
}

export function run() {
  return withSeededCopy((folder) => {
    writeFileSync(join(folder, "src/seeded.ts"), "export const unused = 1;\n");
    const { found, processed, hints } = knip(folder);
    const real = found.filter(({ path }) => !path.endsWith("src/seeded.ts"));
    const lines = real.map(({ type, path, symbol }) => `${type}: ${relative(folder, path)} ${symbol}`.trim());
    if (lines.length + hints.length > 0) throw new CheckFailure([...lines, ...hints].join("\n"));
    if (found.length === 0) {
      throw new CheckFailure("knip did not find a seeded file that nothing imports: the check is not working.");
    }
    return `${atLeast(processed, typescriptSources().length, "files")}, a seeded dead file was found`;
  });
}
