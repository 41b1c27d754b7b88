import t from "tap";
import { startStage } from "../client/transactions/seeded.js";
import { withMutatedModule } from "../simulation/mutants/mirror.js";
import { withoutPostgres } from "../support/postgres.js";

type SeededModule = typeof import("../client/transactions/seeded.js");

const SEEDS_MAX = 40;

/** Each bug's file in src/client/transactions, the code that it replaces, its own code, and the fault that it causes. */
const BUGS: Readonly<Record<string, readonly [string, string, string, RegExp]>> = {
  "a failed commit releases its numbers": [
    "run",
    "return draws.rolledBack();",
    "return draws.commitRejected();",
    /is in 2 rows|is saved, but released/,
  ],
  "a rollback releases a stored id's number": [
    "draws",
    "held.filter(({ isStored }) => !isStored)",
    "held",
    /is in 2 rows|is saved, but released/,
  ],
  "the job settles another system's numbers": [
    "settle",
    "entry.clientId !== caller.clientId",
    "false",
    /is saved, but void/,
  ],
};

t.test("the seeded runs catch bugs in FolioTransactions", { skip: withoutPostgres() }, async (t) => {
  const stage = await startStage(t, false);
  for (const [name, [file, find, replace, expected]] of Object.entries(BUGS)) {
    const mutant = { name, bug: name, patches: [{ file: `src/client/transactions/${file}.js`, find, replace }] };
    const search = async ({ playSeed }: SeededModule) => {
      for (let seed = 1; seed <= SEEDS_MAX; seed++) {
        const { faults } = await playSeed(stage, { seed, requests: 12, isRough: true });
        const fault = faults.find((one) => expected.test(one));
        if (fault !== undefined) return `seed ${seed}: ${fault}`;
      }
      return undefined;
    };
    const caught = await withMutatedModule(mutant, "test/client/transactions/seeded.js", search);
    t.ok(caught, `${name} (${caught ?? "not caught"})`);
  }
});
