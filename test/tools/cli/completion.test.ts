import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import t, { type Test } from "tap";
import { withoutUnixProgram } from "../../support/probes.js";
import { folio } from "./harness/command-line.js";

/** What is typed, and a word that Tab then offers. */
const TYPED = [
  ["folio ne", "next"],
  ["folio config ref", "refresh-zones"],
  ["folio next INV --document-r", "--document-ref"],
  ["folio config set INV --reset-rule year", "yearly"],
  ["folio audit -o cs", "csv"],
  ["folio demo fail", "failover"],
  ["folio cluster rem", "remove"],
] as const;

/** Runs a shell program in a folder that has the completion script as `./script`. */
async function inShell(t: Test, shell: string, program: string): Promise<string> {
  const { code, stdout, stderr } = await folio(`completion ${shell}`);
  t.equal(code, 0, stderr);
  const cwd = join(t.testdir({ "My Projécts": { script: stdout } }), "My Projécts");
  return (await promisify(execFile)(shell, ["-c", program], { cwd, env: { PATH: process.env["PATH"] } })).stdout;
}

t.test("bash completes commands, options and choices", { skip: withoutUnixProgram("bash") }, async (t) => {
  const tried = TYPED.map(
    ([typed]) => `COMP_WORDS=(${typed}); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)); _folio; echo "\${COMPREPLY[*]}"`,
  );
  const offered = (await inShell(t, "bash", `source ./script\n${tried.join("\n")}`)).split("\n");
  for (const [place, [typed, word]] of TYPED.entries()) t.match(offered[place]?.split(" "), [word], typed);
});

t.test("fish completes commands, options and choices", { skip: withoutUnixProgram("fish") }, async (t) => {
  const tried = TYPED.map(([typed]) => `complete -C '${typed}' | tr '\\n' ' '; echo`);
  const offered = (await inShell(t, "fish", `source ./script\n${tried.join("\n")}`)).split("\n");
  for (const [place, [typed, word]] of TYPED.entries()) t.match(offered[place], word, typed);
});

t.test("zsh completes commands, options and choices", { skip: withoutUnixProgram("zsh") }, async (t) => {
  // zsh only completes in its line editor, so type each line into a pseudo-terminal, with a fake `folio` that prints
  // its completed arguments.
  // Without -u, compinit stops to ask about folders that a group can write to, such as Homebrew's.
  const program = `
zmodload zsh/zpty
zpty editor zsh -f -i
zpty -w editor "autoload -U compinit; compinit -D -u; source ./script; folio() { print -r -- \\"<\\$*>\\" }; echo rea''dy"
zpty -r -m editor line '*ready*'
for typed in ${TYPED.map(([typed]) => `'${typed}'`).join(" ")}; do
  zpty -w -n editor "$typed"$'\\t\\n'
  zpty -r -m editor line '*<[a-z]*>*'
  print -r -- "\${\${line##*<}%%>*}"
done
zpty -d editor`;
  const lines = (await inShell(t, "zsh", program)).split("\n");
  for (const [place, [typed, word]] of TYPED.entries()) t.match(lines[place], word, typed);
});

t.test("completion rejects an unsupported shell", async (t) => {
  const { code, stderr } = await folio("completion csh");
  t.equal(code, 2);
  t.match(stderr, /Allowed choices are bash, zsh, fish/);
});
