import t from "tap";
import { playInterruptedImport } from "../harness/interrupted-import.js";

// `playInterruptedImport` interrupts `folio import` of a random list, draws numbers, and runs the import again. It
// returns what went wrong. An even seed imports one long list for the tenant "t0"; an odd seed, lists for five tenants.

/** One of each kind. ../more-seeds has ten more. */
const SEEDS = 2;

for (let seed = 1; seed <= SEEDS; seed++) {
  t.test(`an interrupted import repeats no number, and a rerun completes it (seed ${seed})`, async (t) => {
    t.same(await playInterruptedImport(t, seed), []);
  });
}
