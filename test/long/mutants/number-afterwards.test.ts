import t from "tap";
import { RECIPE } from "../../docs/afterwards/books.js";
import { playSeed } from "../../docs/afterwards/seeded.js";
import { withoutPostgres } from "../../support/postgres.js";

/** The code that each bug removes from number-afterwards.mts, and the fault that it causes. */
const BUGS: Readonly<Record<string, readonly [string, RegExp]>> = {
  "draws without the invoice's id": ["documentRef: invoice.id, ", /there is a gap/],
  "ignores the first draw's date": ["drawn.documentDate ?? ", /has the wrong date|is out of date order/],
};

for (const [name, [removed, expected]] of Object.entries(BUGS)) {
  t.test(`a seeded run catches a recipe that ${name}`, { skip: withoutPostgres() }, async (t) => {
    const faults = (await playSeed(t, 1, RECIPE.replace(removed, ""))).join("\n");
    t.match(faults, expected);
    t.match(faults, "reconcile disagrees");
  });
}
