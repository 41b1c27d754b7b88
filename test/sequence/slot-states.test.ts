import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { SLOT_STATES } from "../../src/sequence/state/slot-states.js";

t.test("docs/gaps.md has the table of transitions that the code goes by", (t) => {
  const page = readFileSync(join(import.meta.dirname, "../../../docs/gaps.md"), "utf8");
  const rows = [...page.matchAll(/^\| `(\w+)` \| [^|]+ \| ([^|]*)\|$/gm)];
  const told = Object.fromEntries(
    rows.map(([, state = "", next = ""]) => [state, [...next.matchAll(/\w+/g)].map(String)]),
  );
  // Nobody is told of numbers that are yet to come.
  const { unreached: _, ...states } = SLOT_STATES;
  t.same(told, { ...states, skipped: [] });
  t.end();
});
