// Builds every release into dist/earlier. Otherwise the first test that needs one builds it, which takes the processor
// from the nodes of other tests. Run it after `node scripts/prepare.mjs --tests`.
import { hasCommit, programOfVersion, RELEASES } from "../cluster/harness/earlier-version.js";

for (const { commit } of RELEASES) {
  const outcome = hasCommit(commit) ? programOfVersion(commit) : "not in this checkout's history";
  process.stdout.write(`${commit}: ${outcome}\n`);
}
