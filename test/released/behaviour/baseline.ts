import { hasCommit, RELEASES } from "../../cluster/harness/earlier-version.js";
import { differences } from "./differences.js";
import { INTENDED } from "./intended.js";
import type { Observation } from "./observation.js";
import type { Scenario } from "./scenario.js";

// The last release, with which today's build is compared.

const release = RELEASES.at(-1);
if (release === undefined) throw new Error("releases.json is empty");
export const { commit, level } = release;
export const intended = INTENDED[commit] ?? [];
export const skip = !hasCommit(commit) && `this checkout has no history: git fetch --unshallow brings ${commit}`;

export function compare({ calls }: Scenario, before: readonly Observation[], after: readonly Observation[]): string[] {
  return calls.flatMap(({ title }, at) => differences(title, before[at] ?? {}, after[at] ?? {}));
}
