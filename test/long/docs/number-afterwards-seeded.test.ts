import t from "tap";
import { playSeed } from "../../docs/afterwards/seeded.js";
import { withoutPostgres } from "../../support/postgres.js";

// test/long/more-seeds continues with other seeds, and test/long/mutants has the planted bugs.

t.test("the recipe leaves no gap through crashes, an outage and New Year", { skip: withoutPostgres() }, async (t) => {
  t.same(await playSeed(t, 1), []);
});
