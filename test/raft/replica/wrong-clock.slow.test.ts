import t from "tap";
import { type ClockOutcome, clockHistories, playClockHistory } from "../../raft/replica/harness/wrong-clock.js";
import { CLOCK_MUTANTS } from "../../simulation/mutants/clock-mutants.js";
import { withMutatedModule } from "../../simulation/mutants/mirror.js";
import { withFurtherCases } from "../../support/further-cases.js";

type Histories = typeof import("../../raft/replica/harness/wrong-clock.js");
const HISTORIES = "test/raft/replica/harness/wrong-clock.js";

/** Each round has 30 histories. Set FOLIO_CLOCK_ROUNDS to run more. */
const ROUNDS = Number(process.env["FOLIO_CLOCK_ROUNDS"] ?? 1);
const MUTANT_ROUNDS_MAX = 20;

function historiesOf(rounds: number) {
  return Array.from({ length: rounds }, (_, round) => clockHistories(100 * round + 1)).flat();
}

t.test("one wrong clock stamps no entry in the future, and stops no draws", async (t) => {
  const outcomes: ClockOutcome[] = [];
  for (const history of historiesOf(ROUNDS)) outcomes.push(await playClockHistory(history));
  t.same(
    outcomes.flatMap(({ failure }) => failure ?? []),
    [],
  );
  const led = outcomes.filter(({ stampedByWrong }) => stampedByWrong > 0).length;
  const early = outcomes.filter(({ datedEarly }) => datedEarly > 0).length;
  t.ok(led >= outcomes.length / 4, `the wrong clock's node led in ${led} of ${outcomes.length} histories`);
  t.ok(early >= outcomes.length / 10, `a slow clock was one of only two in ${early} histories`);
});

for (const mutant of withFurtherCases([], CLOCK_MUTANTS)) {
  t.test(`the histories detect the bug when ${mutant.name}`, async (t) => {
    const found = await withMutatedModule(mutant, HISTORIES, async (mutated: Histories) => {
      for (const history of historiesOf(MUTANT_ROUNDS_MAX)) {
        const { failure } = await mutated.playClockHistory(history);
        if (failure !== undefined && mutant.failure.test(failure)) return failure;
      }
      return undefined;
    });
    t.ok(found !== undefined, found ?? "no history fails");
  });
}
