import { compareGenerated } from "../../scripts/generate.mjs";
import { atLeast, CheckFailure } from "./outcome.mjs";

export const name = "generated";
export const about =
  "generated code and copies of the version match proto/, the endpoints, clients/surface.yaml and package.json";

export function run() {
  const { wanted, changed, stale } = compareGenerated();
  if (changed.length + stale.length > 0) {
    const lines = [...changed.map((path) => `differs: ${path}`), ...stale.map((path) => `has no source: ${path}`)];
    throw new CheckFailure(`${lines.join("\n")}\nRun \`npm run build\` and commit what it writes.`);
  }
  return atLeast(wanted.length, 4, "files");
}
