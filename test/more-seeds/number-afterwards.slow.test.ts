import t from "tap";
import { playSeed } from "../docs/afterwards/seeded.js";
import { withoutPgBouncer, withoutPostgres } from "../support/postgres.js";

const skip = withoutPostgres() || withoutPgBouncer();

// Continues test/docs/number-afterwards-seeded.slow.test.ts.

const SEEDS = Number(process.env["FOLIO_RECIPE_SEEDS"] ?? 3);

for (let seed = 2; seed < 2 + SEEDS; seed++) {
  t.test(`number-rows leaves no gap (seed ${seed})`, { skip }, async (t) => {
    t.same(await playSeed(t, seed), []);
  });
}
