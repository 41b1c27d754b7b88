import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { withoutUnixProgram } from "../support/probes.js";
import { READING_TIME, singleNodeEnvironment, typed, typist } from "./desk.js";
import { withoutSigningKeys } from "./likeness.js";
import { blocksOf, commandBlocksOf } from "./page.js";

/** The commands for the sequence SHOP on these pages build on each other, so they run in this order. */
const PAGES = ["docs/taking-over.md", "docs/audit.md"] as const;
/** When the commands ran, according to their sample output. */
const SHOWN_TIME = "2026-11-20T08:30:00.000Z";

const skip = withoutUnixProgram("sh") || withoutUnixProgram("curl");

t.test(
  "the documented walkthrough of an invoicing year works, from import to export verification",
  { skip },
  async (t) => {
    // A folder and a running node for the pages' commands. `typist` starts the process that runs `folio` for them, and
    // `typed` runs them in a shell. The node's clock is fixed at READING_TIME.
    const environment = await singleNodeEnvironment(t, await typist(t));
    const [list = ""] = blocksOf(PAGES[0], "csv");
    await writeFile(join(environment.folder, "old.csv"), list);
    const steps = PAGES.flatMap(commandBlocksOf)
      .flat()
      .filter(({ line }) => /\bSHOP\b/.test(line));
    t.ok(steps.length > 10, "the test found the steps in the pages");
    const outcomes = await typed(environment, steps);
    for (const [place, { line, shown }] of steps.entries()) {
      const { code, output = "" } = outcomes[place] ?? {};
      t.equal(code, 0, line, { output });
      const expected = withoutSigningKeys(shown.replaceAll(SHOWN_TIME, READING_TIME));
      if (shown !== "") t.equal(withoutSigningKeys(output.trim()), expected, line);
    }
  },
);
