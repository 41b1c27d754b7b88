import { join } from "node:path";
import { filesUnder, root } from "../../scripts/paths.mjs";
import { atLeast, CheckFailure, runTool } from "./outcome.mjs";

export const name = "protocols";
export const about = "proto/ follows buf's standard rules, except where existing clients depend on a deviation";

export function run() {
  const { status, output } = runTool("@bufbuild/buf/bin/buf", ["lint", "proto"]);
  if (status !== 0) throw new CheckFailure(output);
  const listed = runTool("@bufbuild/buf/bin/buf", ["ls-files", "proto"])
    .stdout.split("\n")
    .filter((path) => path.endsWith(".proto"));
  const minimum = filesUnder(join(root, "proto")).filter((path) => path.endsWith(".proto")).length;
  return atLeast(listed.length, Math.max(1, minimum), "protocols");
}
