import t from "tap";
import { playInterruptedImport } from "../tools/cli/harness/interrupted-import.js";

// Continues ../cli/interrupted-import.test.ts.

const SEEDS = 12;
/** The highest seed that the last test may try. It stops at the first seed that repeats a number. */
const SEARCHED_SEEDS_MAX = 100;

for (let seed = 3; seed <= SEEDS; seed++) {
  t.test(`an interrupted import repeats no number, and a rerun completes it (seed ${seed})`, async (t) => {
    t.same(await playInterruptedImport(t, seed), []);
  });
}

t.test("interrupted imports do repeat numbers if no list ends are recorded", async (t) => {
  const faults: string[] = [];
  // This proves that the check above can fail. Only even seeds are tried: their list is too long for one call, so an
  // interruption leaves numbers unimported, which a draw by tenant t0 then repeats.
  for (let seed = 2; seed <= SEARCHED_SEEDS_MAX && faults.length === 0; seed += 2) {
    await t.test(`seed ${seed}`, async (t) => void faults.push(...(await playInterruptedImport(t, seed, true))));
  }
  t.match(faults[0], /t0 drew INV20\d\d-\d+, which is in the list/);
});
