import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { compareGenerated } from "../../scripts/generate.mjs";
import { FROZEN_RULES, root } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure } from "./outcome.mjs";

export const name = "generated";
export const about =
  "generated code and copies of the version match proto/, the endpoints, clients/surface.yaml and package.json";

export function run() {
  if (hash("sha256", readFileSync(join(root, FROZEN_RULES.path))) !== FROZEN_RULES.sha256) {
    throw new CheckFailure(`${FROZEN_RULES.path} has changed, but released rules must not. Restore it from git.`);
  }
  const { wanted, changed, stale } = compareGenerated();
  if (changed.length + stale.length > 0) {
    const lines = [...changed.map((path) => `differs: ${path}`), ...stale.map((path) => `has no source: ${path}`)];
    throw new CheckFailure(`${lines.join("\n")}\nRun \`npm run build\` and commit what it writes.`);
  }
  return atLeast(wanted.length, 4, "files");
}
