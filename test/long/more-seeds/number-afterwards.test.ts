import t from "tap";
import { playSeed } from "../../docs/afterwards/seeded.js";
import { withoutPostgres } from "../../support/postgres.js";

// Continues test/long/docs/number-afterwards-seeded.test.ts.

const SEEDS = Number(process.env["FOLIO_RECIPE_SEEDS"] ?? 3);

for (let seed = 2; seed < 2 + SEEDS; seed++) {
  t.test(`the recipe leaves no gap (seed ${seed})`, { skip: withoutPostgres() }, async (t) => {
    t.same(await playSeed(t, seed), []);
  });
}
