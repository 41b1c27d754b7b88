import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import { cliEntry } from "../cluster/harness/folio-cluster.js";
import { RECIPE } from "../docs/afterwards/books.js";
import { playSeed } from "../docs/afterwards/seeded.js";
import { root } from "../docs/page.js";
import { withoutPgBouncer, withoutPostgres } from "../support/postgres.js";

const skip = withoutPostgres() || withoutPgBouncer();
const UTC_TODAY = "new Date().toISOString().slice(0, 10)";

type Change = readonly [right: string, wrong: string];

/** What each bug replaces in the command's bundle and in number-afterwards.mts, and the faults that it causes. */
const BUGS: Readonly<Record<string, { command: readonly Change[]; recipe?: Change; faults: readonly RegExp[] }>> = {
  "draws without the invoice's id": {
    command: [
      ["document_ref: id,", "document_ref: crypto.randomUUID(),"],
      // Otherwise the command takes its own numbers for another cluster's, and stops before the run ends.
      ["draw.imported ||", "true ||"],
    ],
    faults: [/there is a gap/, /reconcile disagrees/],
  },
  "ignores Folio's date": {
    command: [["dated: result.dated", `dated: ${UTC_TODAY}`]],
    faults: [/has the wrong date/, /reconcile disagrees/],
  },
  "sends the date of another zone": {
    command: [["document_ref: id,", `document_ref: id, document_date: ${UTC_TODAY},`]],
    // Otherwise the application's later date would make a chronological sequence reject the command's.
    recipe: ["invoice.dated ?? undefined", UTC_TODAY],
    faults: [/DE\S+ has the wrong date/],
  },
};

/** Copies the bundle to the same depth below package.json, and changes the command's chunk. */
function programWith(t: Test, changes: readonly Change[]): string {
  const top = mkdtempSync(join(root, "dist/mutant-"));
  t.teardown(() => rmSync(top, { recursive: true, force: true }));
  const folder = join(top, "folio");
  cpSync(dirname(cliEntry), folder, { recursive: true });
  const chunks = readdirSync(folder).filter((name) => name.endsWith(".cjs"));
  const read = (name: string) => readFileSync(join(folder, name), "utf8");
  const chunk = String(chunks.find((name) => read(name).includes("//! src/tools/number-rows/draws.ts")));
  for (const [right, wrong] of changes) {
    t.equal(read(chunk).split(right).length, 2, `the command has ${right} once`);
    writeFileSync(join(folder, chunk), read(chunk).replace(right, wrong));
  }
  return join(folder, "main.js");
}

for (const [name, { command, recipe, faults }] of Object.entries(BUGS)) {
  t.test(`a seeded run catches a number-rows that ${name}`, { skip }, async (t) => {
    const code = { recipe: recipe ? RECIPE.replace(...recipe) : RECIPE, program: programWith(t, command) };
    const found = (await playSeed(t, 1, code)).join("\n");
    for (const fault of faults) t.match(found, fault);
  });
}
