import t from "tap";
import { playSeed } from "../../docs/afterwards/seeded.js";
import { withoutPgBouncer, withoutPostgres } from "../../support/postgres.js";

const skip = withoutPostgres() || withoutPgBouncer();

// test/long/more-seeds continues with other seeds, and test/long/mutants has the planted bugs.

t.test("number-rows leaves no gap through crashes, an outage, a failover and New Year", { skip }, async (t) => {
  t.same(await playSeed(t, 1), []);
});
