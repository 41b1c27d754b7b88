import t from "tap";
import { outcomesOf } from "../../../src/tools/cli/base/define-command.js";
import { allCommands, hasOption, STEPS } from "./harness/command-steps.js";

/** These run until they are stopped, or need PostgreSQL. node-output.slow.test.ts and test/tools/cli/number-rows cover them. */
const ELSEWHERE = ["node", "cluster", "number-rows", "table guard", "table list"];

t.test("every command has an effect and a step, and its advice names real commands and options", async (t) => {
  const commands = await allCommands();
  const names = [...commands.keys()].sort();
  const outcomes = new Map([...commands].map(([name, command]) => [name, outcomesOf(command)]));
  t.same(
    names.filter((name) => outcomes.get(name) === undefined),
    [],
    "each is declared with defineCommand",
  );
  const isListed = (name: string, code = 0) => code in (outcomes.get(name)?.exitCodes ?? {});
  const fitsHelp = (name: string) =>
    isListed(name, STEPS[name]?.code) &&
    isListed(name, STEPS[name]?.behindGateway) &&
    isListed(name, 7) === (outcomes.get(name)?.effect.ifUnknown !== undefined);
  t.same(
    names.filter((name) => !fitsHelp(name)),
    [],
    "each help lists the codes that its step returns",
  );
  t.same([...Object.keys(STEPS), ...ELSEWHERE].sort(), names, "each has a step in harness/command-steps.ts");
  const effects = names.map((name) => outcomes.get(name)?.effect);
  const advised = [...JSON.stringify(effects).matchAll(/`folio ([a-z-]+(?: [a-z][a-z-]+)?)([^`]*)`/g)];
  const isReal = ([, name = "", rest = ""]: string[]) =>
    commands.has(name) && [...rest.matchAll(/--\S+/g)].every(([option]) => hasOption(commands.get(name), option));
  t.ok(advised.length > 0);
  t.same(
    advised.filter((one) => !isReal(one)).map(([text]) => text),
    [],
  );
});
