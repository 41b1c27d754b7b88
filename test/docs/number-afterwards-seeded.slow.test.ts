import t from "tap";
import { withoutPgBouncer, withoutPostgres } from "../support/postgres.js";
import { playSeed } from "./afterwards/seeded.js";

const skip = withoutPostgres() || withoutPgBouncer();

// test/more-seeds continues with other seeds, and test/mutants has the planted bugs.

t.test("number-rows leaves no gap through crashes, an outage, a failover and New Year", { skip }, async (t) => {
  t.same(await playSeed(t, 1), []);
});
