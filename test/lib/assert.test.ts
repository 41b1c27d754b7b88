import t from "tap";
import { InvariantViolation, invariant, unreachable } from "../../src/lib/assert.js";

t.test("an invariant check does nothing when its condition holds, and otherwise throws with its description", (t) => {
  invariant(true, "never shown");
  t.throws(() => invariant(false, "a term never goes back"), new InvariantViolation("a term never goes back"));
  t.throws(() => invariant(false, () => "built only when needed"), new InvariantViolation("built only when needed"));
  t.end();
});

t.test("reaching an unreachable case raises an invariant violation", (t) => {
  t.throws(() => unreachable({ kind: "new" } as never), InvariantViolation);
  t.end();
});
