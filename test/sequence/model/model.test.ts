import t from "tap";
import { COMMANDS } from "../../../src/sequence/command.js";
import { SETTING_NAMES } from "../../../src/sequence/definition/definition.js";
import type { LifeRun } from "./life.js";
import { playLives } from "./run.js";

const LIVES = 90;

/** What the lives did successfully: the kinds of commands, and the settings that they changed. */
const produced = new Set<string>();
let abandoned = 0;

function note({ books, isAbandoned }: LifeRun): void {
  if (isAbandoned) abandoned++;
  for (const { command, result } of books.calls) {
    if (result.kind === "refused") continue;
    produced.add(command.kind);
    if (command.kind === "configure") for (const name of Object.keys(command.change)) produced.add(name);
  }
}

t.test("random lives of sequences agree with the ledger", async (t) => {
  const failure = await playLives({ seed: 1, count: LIVES, shrinks: true, onLife: note });
  if (failure === undefined) t.ok(abandoned < LIVES / 20, "few lives end early, in a fault of an older level");
  else t.fail(failure);
});

t.test("the lives use every command and every setting", async (t) => {
  const missing = [...Object.keys(COMMANDS), ...SETTING_NAMES].filter((name) => !produced.has(name));
  t.same(missing, [], "add what is missing to generator.ts or values.ts");
});
