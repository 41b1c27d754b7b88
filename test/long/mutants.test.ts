import t from "tap";
import { MUTANTS } from "../simulation/mutants/catalogue.js";
import { hunt } from "../simulation/mutants/hunt.js";
import { QUICK } from "../simulation/mutants/quick.js";

/** Only few seeds show it: the hunt begins where one did. Others will when the runs have changed. */
const FROM: Readonly<Record<string, number>> = { "8": 29, "19a": 88 };
/** Who was made for it. */
const CHECKERS: Readonly<Record<string, string>> = {
  "8": "matchIndex is true",
  "13a": "durable majority",
  "19a": "forwarded once",
};

t.test("bugs planted in a copy are noticed", async (t) => {
  for (const bug of QUICK) {
    const mutant = MUTANTS.find((candidate) => candidate.bug === bug);
    if (mutant === undefined) throw new Error(`there is no mutant ${bug}`);
    const { caught } = await hunt(mutant, { from: FROM[bug] ?? 1, seedsMax: 20 });
    t.ok(caught !== undefined, `${bug}: ${mutant.name}`);
    if (bug in CHECKERS) t.equal(caught?.checker, CHECKERS[bug], bug);
    t.comment(`by ${caught?.checker}, seed ${caught?.seed}: ${caught?.message}`);
  }
});
