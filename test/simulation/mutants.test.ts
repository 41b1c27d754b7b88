import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import t from "tap";
import { RULE_MUTANTS } from "../sequence/model/mutants.js";
import { MUTANTS } from "./mutants/catalogue.js";
import { CLOCK_MUTANTS } from "./mutants/clock-mutants.js";
import { FLOW_MUTANTS } from "./mutants/flow-mutants.js";
import { replacedOnce } from "./mutants/mirror.js";
import { QUICK } from "./mutants/quick.js";

const COMPILED = join(dirname(fileURLToPath(import.meta.url)), "../..");

t.test("every mutant's patch still applies to its source file", async (t) => {
  for (const { name, patches } of [...MUTANTS, ...RULE_MUTANTS, ...Object.values(FLOW_MUTANTS), ...CLOCK_MUTANTS]) {
    for (const { file, find, replace } of patches) {
      const text = readFileSync(join(COMPILED, file), "utf8");
      t.doesNotThrow(() => replacedOnce(text, { find, replace, where: `${name}, ${file}` }), `${name}: ${file}`);
    }
  }
});

t.test("every planted bug listed in the README is tested", async (t) => {
  const readme = readFileSync(join(COMPILED, "../test/simulation/README.md"), "utf8");
  const shown = [...readme.matchAll(/--mutant (\w+)/g)].map(([, bug = ""]) => bug);
  t.not(shown.length, 0, "the test found the bugs in the README");
  // QUICK lists the mutants that `.ci/run --all` runs.
  for (const bug of shown) t.ok(QUICK.includes(bug), bug);
});
