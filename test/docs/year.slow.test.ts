import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { withoutUnixProgram } from "../support/probes.js";
import { type PageEnvironment, READING_TIME, singleNodeEnvironment, typed, typist } from "./desk.js";
import { withoutSigningKeys } from "./likeness.js";
import { blocksOf, type Command, commandBlocksOf } from "./page.js";

/** The commands for the sequence SHOP on these pages build on each other, so they run in this order. */
const PAGES = ["docs/taking-over.md", "docs/audit.md"] as const;
/** When the commands ran, according to their sample output. */
const SHOWN_TIME = "2026-11-20T08:30:00.000Z";

const skip = withoutUnixProgram("sh") || withoutUnixProgram("curl");

/** A time as reports print it. */
const inMinutes = (time: string): string => time.slice(0, "YYYY-MM-DD hh:mm".length).replace("T", " ");

/** Matches the whole of a sample output. A line with only "…" stands for lines that the page leaves out. */
function patternOf(shown: string): RegExp {
  const text = shown.replaceAll(SHOWN_TIME, READING_TIME).replaceAll(inMinutes(SHOWN_TIME), inMinutes(READING_TIME));
  const literal = withoutSigningKeys(text).replace(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  return new RegExp(`^${literal.replace(/^…$/gm, ".*")}$`, "s");
}

/** Runs the steps, and expects exactly the output that their page shows. */
async function followExactly(t: Test, environment: PageEnvironment, steps: readonly Command[]): Promise<void> {
  const outcomes = await typed(environment, steps);
  for (const [place, { line, shown }] of steps.entries()) {
    const { code, output = "" } = outcomes[place] ?? {};
    t.equal(code, 0, line, { output });
    if (shown !== "") t.match(withoutSigningKeys(output.trim()), patternOf(shown), line);
  }
}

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
    await followExactly(t, environment, steps);
  },
);

t.test(
  "the page of concepts shows the real output for one invoice, from its draw to the close",
  { skip },
  async (t) => {
    const steps = commandBlocksOf("docs/concepts.md").flat();
    t.ok(steps.length > 5, "the test found the steps in the page");
    await followExactly(t, await singleNodeEnvironment(t, await typist(t)), steps);
  },
);
