import type { Test } from "tap";
import { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import { buildPeriodReport, findPeriod, isAbsent } from "../../../src/sequence/public/queries.js";
import { hasCommit, RELEASED_LEVELS, RELEASES } from "../../cluster/harness/earlier-version.js";
import type { Choice } from "../choice.js";
import { loadRelease } from "./release.js";
import { Replayer, readRecording, THIS_VERSION, type Version } from "./replay.js";

const { commit = "", level = 0 } = RELEASES.at(-1) ?? {};
const skip = !hasCommit(commit) && `this checkout has no history: git fetch --unshallow brings ${commit}`;

/** The recorded logs start on 2020-12-31. */
const PERIODS = ["2020", "2020-12", "2021", "2021-01", "2021-02"];
/** The time of the reports. It is early enough that some reservations in the recorded logs haven't expired yet. */
const NOW = Date.UTC(2020, 11, 31, 12);

/** Releases before 0.14.0 didn't list a jump before a series' first number. */
function withoutFirstJumps(name: string, value: unknown): unknown {
  if (name !== "jumps" || !Array.isArray(value)) return value;
  return value.filter(({ reason }) => !reason.startsWith("the counter began above"));
}

/** 0.24.0 names a query by a field `kind`, which its answer repeats. */
function askingByKind(Released: typeof SequenceQueries) {
  return (replayer: Replayer): Pick<SequenceQueries, "run"> => {
    const queries = Object(replayer.queries(Released));
    return {
      run: async (query, fields, ...rest) => {
        const kind = Object.is(query, findPeriod) ? "period" : "periodReport";
        const answer = await queries.run({ kind, ...fields }, ...rest);
        return answer.kind === kind ? { ...answer, kind: undefined } : answer;
      },
    };
  };
}

/** Replays a log, and returns the report of each sequence and period as JSON. */
async function writeReports(
  version: Version,
  queriesOf: (replayer: Replayer) => Pick<SequenceQueries, "run">,
  entries: readonly string[],
): Promise<string[]> {
  const replayer = new Replayer(version);
  for (const entry of entries) replayer.apply(entry);
  await replayer.flush();
  const queries = queriesOf(replayer);
  const reports: string[] = [];
  for (const prefix of ["A", "B", "A1"]) {
    for (const period of PERIODS) {
      const found = await queries.run(findPeriod, { prefix, period }, NOW, level);
      if (isAbsent(found) || found.days === undefined) continue;
      const { days, calendars } = found;
      const query = {
        prefix,
        days,
        calendars,
        record: Number.MAX_SAFE_INTEGER,
        time: NOW,
      } as const;
      reports.push(JSON.stringify(await queries.run(buildPeriodReport, query, NOW, level), withoutFirstJumps));
    }
  }
  await replayer.finish();
  return reports;
}

/** Compares the period reports of the chosen levels' logs with those that the last release writes. */
export function testReports(t: Test, choose: Choice): void {
  t.test(`reports of the recorded logs are byte for byte those of release ${commit}`, { skip }, async (t) => {
    const release = await loadRelease(commit);
    const all: string[] = [];
    for (const { name, entries } of choose(RELEASED_LEVELS).flatMap((released) => readRecording(released.level).logs)) {
      const reports = await writeReports(THIS_VERSION, (replayer) => replayer.queries(SequenceQueries), entries);
      t.same(reports, await writeReports(release, askingByKind(release.SequenceQueries), entries), name);
      all.push(...reports);
    }
    const lists = ["series", "gaps", "open", "changes", "after_close", "other_periods", "jumps"];
    const alwaysEmpty = lists.filter((list) => !all.some((report) => report.includes(`"${list}":[{`)));
    t.same(alwaysEmpty, []);
  });
}
