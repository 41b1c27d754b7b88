import t from "tap";
import { withoutUnsafeSuggestions } from "../../../src/tools/cli/base/unknown-command.js";
import { folio } from "./harness/command-line.js";

t.test("a mistyped command never suggests a destructive one", async (t) => {
  for (const typed of [
    "rest",
    "rset",
    "voi",
    "recove",
    "relase",
    "config dele",
    "members remov",
    "reset SG 1 --reason r --forc",
  ]) {
    const { code, stderr } = await folio(typed);
    t.equal(code, 2, typed);
    t.notMatch(stderr, /Did you mean/, typed);
  }
  t.match((await folio("nxt SG")).stderr, /\(Did you mean next\?\)/);
  t.match((await folio("next SG --serve x")).stderr, /\(Did you mean --server\?\)/);
});

t.test("a mistyped command still gets suggestions for non-destructive commands", async (t) => {
  const filtered = (names: string) =>
    withoutUnsafeSuggestions(`error: unknown command 'x'\n(Did you mean ${names}?)\n`);
  t.equal(filtered("one of reset, next, list"), "error: unknown command 'x'\n(Did you mean one of next, list?)\n");
  t.equal(filtered("one of void, find"), "error: unknown command 'x'\n(Did you mean find?)\n");
  t.equal(filtered("delete"), "error: unknown command 'x'\n");
  t.equal(withoutUnsafeSuggestions("error: missing argument"), "error: missing argument");
});

t.test("commonly guessed command names suggest the correct command", async (t) => {
  const hints = {
    list: "config list",
    "draw INV": "next PREFIX",
    "new INV": "config set --help",
    start: "cluster",
    history: "audit PREFIX",
    version: "--version",
  };
  for (const [typed, command] of Object.entries(hints)) {
    const { code, stderr } = await folio(typed);
    t.equal(code, 2, typed);
    t.match(stderr, `: npx folio-numbers ${command}\n`, typed);
    t.notMatch(stderr, /Did you mean/, typed);
  }
  t.match((await folio("constructor")).stderr, /unknown command 'constructor'/);
});
