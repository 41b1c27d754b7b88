import t from "tap";
import { RECIPE } from "../../docs/afterwards/books.js";
import { playSeed } from "../../docs/afterwards/seeded.js";
import { withoutPostgres } from "../../support/postgres.js";

const UTC_TODAY = "new Date().toISOString().slice(0, 10)";

/** The code that each bug replaces in number-afterwards.mts, its replacement, and the faults that it causes. */
const BUGS: Readonly<Record<string, readonly [string, string, ...RegExp[]]>> = {
  "draws without the invoice's id": ["documentRef: id, ", "", /there is a gap/, /reconcile disagrees/],
  "ignores Folio's date": ["dated: drawn.dated", `dated: ${UTC_TODAY}`, /has the wrong date/, /reconcile disagrees/],
  "sends the date of another zone": ["dated ?? undefined", `dated ?? ${UTC_TODAY}`, /DE\S+ has the wrong date/],
};

for (const [name, [right, wrong, ...expected]] of Object.entries(BUGS)) {
  t.test(`a seeded run catches a recipe that ${name}`, { skip: withoutPostgres() }, async (t) => {
    const faults = (await playSeed(t, 1, RECIPE.replace(right, wrong))).join("\n");
    for (const fault of expected) t.match(faults, fault);
  });
}
