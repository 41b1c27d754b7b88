import t, { type Test } from "tap";
import { programOfVersion } from "../cluster/harness/earlier-version.js";
import { cliEntry } from "../cluster/harness/folio-cluster.js";
import { commit, compare, intended, level, skip } from "../released/behaviour/baseline.js";
import { objections, unlisted } from "../released/behaviour/differences.js";
import { UNREACHABLE } from "../released/behaviour/everyday/grpc.js";
import { EVERYDAY, SUCCEEDS } from "../released/behaviour/everyday.js";
import { protocolOf } from "../released/behaviour/grpc-caller.js";
import { isSuccess, type Observation } from "../released/behaviour/observation.js";
import { play } from "../released/behaviour/play.js";
import type { Scenario } from "../released/behaviour/scenario.js";
import { seededScenario } from "../released/behaviour/seeded.js";
import { notesSince } from "../released/listed-breaks.js";
import { runsFurtherCases } from "../support/further-cases.js";

/** The seeded calls that must each be accepted and rejected at least once. */
const SEEDED_KINDS = [
  ...["next", "batch", "confirm", "release", "void", "reservations"].map((name) => `POST /api/v1/${name} `),
  ...["confirm", "release"].map((name) => `POST /api/v1/reservations/.*/${name} `),
  ...["sequences", "import", "reset", "dates", "periods"].map((name) => `POST /api/v1/${name}/`),
  ...["sequences", "status", "preview", "summary", "gaps", "unconfirmed"].map((name) => `GET /api/v1/${name}/`),
  "DELETE /api/v1/sequences/",
  "GET /api/v1/periods/.*/report",
  "GET /api/v1/numbers",
];

/** Lists the kinds of call that never succeeded or never failed, which means that the scenario covers too little. */
function missingOutcomes(
  kinds: readonly string[],
  { calls }: Scenario,
  observations: readonly Observation[],
): string[] {
  return kinds.flatMap((kind) => {
    const pattern = new RegExp(`^${kind}`);
    const outcomes = observations.filter((_, at) => pattern.test(calls[at]?.title ?? "")).map(isSuccess);
    return [true, false].flatMap((one) =>
      outcomes.includes(one) ? [] : `${kind.trim()} never ${one ? "succeeded" : "failed"}`,
    );
  });
}

const EXPLAINED =
  "the only differences are those that test/released/behaviour/intended.ts lists and the release notes explain";

/** Gives both builds the same calls. @returns what the release gave, and what today's build gave */
async function playBoth(t: Test, scenario: Scenario) {
  const playOn = (program: string) => play(t, program, protocolOf(commit), scenario);
  const [before, after] = await Promise.all([playOn(programOfVersion(commit)), playOn(cliEntry)]);
  return { before, after, differences: compare(scenario, before, after) };
}

t.test(`today's build behaves like release ${commit}`, { skip }, async (t) => {
  const protocol = protocolOf(commit);
  const { before, after, differences } = await playBoth(t, EVERYDAY);
  if (runsFurtherCases) {
    const seeded = await seededScenario(level);
    const random = await playBoth(t, seeded);
    differences.push(...random.differences);
    const missing = missingOutcomes(SEEDED_KINDS, seeded, random.before);
    t.same(missing, [], "every kind of seeded call was both accepted and rejected");

    const previous = programOfVersion(commit);
    const [oldCommands, oldNode] = await Promise.all([
      play(t, cliEntry, protocol, EVERYDAY, previous),
      play(t, previous, protocol, EVERYDAY, cliEntry),
    ]);
    const unlistedIn = (mixed: readonly Observation[]) => unlisted(compare(EVERYDAY, before, mixed), intended);
    t.same(unlistedIn(oldCommands), [], "the release's command line works with today's node");
    t.same(unlistedIn(oldNode), [], "today's command line works with the release's node, as during a rolling upgrade");
  }
  // An intended difference may only occur in the seeded calls.
  const found = objections(differences, intended, notesSince(commit)).filter(
    (objection) => runsFurtherCases || !objection.startsWith("listed, but didn't occur"),
  );
  t.same(found.slice(0, 100), [], EXPLAINED);

  const rpcKinds = [...protocol.rpcs.keys()].map((name) => `gRPC ${name} `);
  t.same(
    missingOutcomes(rpcKinds, EVERYDAY, before).sort(),
    Object.keys(UNREACHABLE).sort(),
    "each of the release's public RPCs both succeeded and failed, unless everyday/grpc.ts says why it can't",
  );
  const surprises = EVERYDAY.calls.filter((_, at) => isSuccess(after[at] ?? {}) !== SUCCEEDS[at]);
  t.same(
    surprises.map(({ title }) => title),
    [],
    "each everyday call succeeds or fails as it is meant to",
  );
  for (const part of ["body", "columns", "error"] as const) {
    t.ok(
      before.filter((one) => one.exit !== undefined && one[part] !== undefined).length > 20,
      `the commands' ${part} was recorded`,
    );
  }
  t.ok(
    before.some(({ metrics = {} }) => Object.keys(metrics).length > 50),
    "the metrics were read",
  );
});
