import t from "tap";
import { programOfVersion } from "../cluster/harness/earlier-version.js";
import { commit, compare, intended, skip } from "../released/behaviour/baseline.js";
import { unlisted } from "../released/behaviour/differences.js";
import { EVERYDAY } from "../released/behaviour/everyday.js";
import { protocolOf } from "../released/behaviour/grpc-caller.js";
import { buildPlanted, PLANTED } from "../released/behaviour/planted.js";
import { play } from "../released/behaviour/play.js";

t.test("the comparison with the last release catches each planted change", { skip }, async (t) => {
  const protocol = protocolOf(commit);
  const before = await play(t, programOfVersion(commit), protocol, EVERYDAY);
  // To prove that the comparison works, run it on a build with deliberate changes of behaviour (`PLANTED`).
  const changed = await play(t, buildPlanted(t), protocol, EVERYDAY);
  const reported = unlisted(compare(EVERYDAY, before, changed), intended);
  for (const planted of PLANTED) {
    const first = reported.find((difference) => planted.reported.test(difference));
    t.ok(first, `${planted.name} is reported: ${first}`);
  }
  t.same(
    reported.filter((difference) => PLANTED.filter((planted) => planted.reported.test(difference)).length !== 1),
    [],
    "each reported difference belongs to exactly one planted change",
  );
});
