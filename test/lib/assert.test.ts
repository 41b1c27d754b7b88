import t from "tap";
import { InvariantViolation, invariant, unreachable } from "../../src/lib/assert.js";

t.test("an invariant passes silently when it holds, and throws its description otherwise", (t) => {
  invariant(true, "never shown");
  t.throws(() => invariant(false, "a term never goes back"), new InvariantViolation("a term never goes back"));
  t.throws(() => invariant(false, () => "built only when needed"), new InvariantViolation("built only when needed"));
  t.end();
});

t.test("reaching a supposedly unreachable case violates an invariant", (t) => {
  t.throws(() => unreachable({ kind: "new" } as never), InvariantViolation);
  t.end();
});
