import t from "tap";
import { COMMANDS } from "../../../src/sequence/command.js";
import { TESTED_FAMILIES } from "./families.js";
import type { LifeRun } from "./life.js";
import { QUERY_JUDGES } from "./reference/queries.js";
import { playLives } from "./run.js";

const FIRST_UNPLAYED = Math.max(...TESTED_FAMILIES.map(({ lives }) => lives));
const LIVES_MAX = 500;

/** The kinds of commands and queries that succeeded in any life, plus "REST" and "direct". */
const produced = new Set<string>();
/**
 * Counts the general lives, those that ended early, the model's verdicts on results, and the open verdicts, where the
 * model accepts either outcome. Too many that are abandoned or open would make the test meaningless.
 */
const general = { lives: 0, abandoned: 0, verdicts: 0, open: 0 };

function note({ books, judgedQueries }: LifeRun): void {
  for (const kind of judgedQueries) produced.add(kind);
  for (const { command, result, rest } of books.calls) {
    if (result.kind !== "refused") produced.add(command.kind).add(rest === undefined ? "direct" : "REST");
  }
}

function noteGeneral(run: LifeRun): void {
  note(run);
  general.lives++;
  if (run.isAbandoned) general.abandoned++;
  general.verdicts += run.books.verdicts.count;
  general.open += run.books.verdicts.open.length;
}

for (const { family, title, first, lives } of TESTED_FAMILIES) {
  t.test(title, async (t) => {
    const onLife = family === "general" ? noteGeneral : note;
    t.equal(await playLives({ seed: 1, from: first, count: lives - first, family, shrinks: true, onLife }), undefined);
  });
}

t.test("the reference model gives a definite verdict on nearly all random commands", async (t) => {
  const { lives, abandoned, verdicts, open } = general;
  t.ok(abandoned < lives / 10, "few histories end early because of a known bug in an older level");
  t.ok(open < verdicts * 0.03, `${open} of ${verdicts} verdicts accept either outcome`);
});

t.test("the generated histories cover every command and query, both directly and through REST", async (t) => {
  const wanted = [...Object.keys(COMMANDS), ...Object.keys(QUERY_JUDGES), "direct", "REST"];
  const missing = () => wanted.filter((name) => !produced.has(name));
  // The lives above may lack a rare command by chance.
  for (let from = FIRST_UNPLAYED; from < LIVES_MAX && missing().length > 0; from += 10) {
    for (const family of ["general", "focused", "settings"] as const) {
      t.equal(await playLives({ seed: 1, from, count: 10, family, shrinks: true, onLife: note }), undefined);
    }
  }
  t.same(missing(), [], "generator.ts covers every command and query");
});
