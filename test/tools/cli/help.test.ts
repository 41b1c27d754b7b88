import t from "tap";
import { folioProgram } from "../../../src/tools/cli/commands.js";
import { folio, restNode } from "./harness/command-line.js";

t.test("folio --help fits in 40 lines of 80 columns", async (t) => {
  const { code, stdout } = await folio("--help");
  const lines = stdout.trimEnd().split("\n");
  t.equal(code, 0);
  t.same(lines.slice(40), []);
  t.same(
    lines.filter((line) => line.length > 80),
    [],
  );
  t.match(stdout, "Exit codes:");
});

t.test("folio --help names every command once, starting with next", async (t) => {
  const { stdout } = await folio("--help");
  const everyday = stdout.match(/(?<=^ {2})[a-z][\w-]*/gm) ?? [];
  const groups = stdout.match(/(?<=^ {2}[A-Z]\w+ +)\S.*/gm) ?? [];
  const named = [...everyday, ...groups.flatMap((group) => group.split(", "))];
  const { commands } = await folioProgram("0.0.0", []);
  t.equal(named[0], "next");
  t.same(named.sort(), commands.map((command) => command.name()).sort());
});

t.test("folio help shows a command's own description, even if the command is loaded on demand", async (t) => {
  t.match((await folio("help restore")).stdout, /^Usage: folio restore .*\n\ncreate a new single-node cluster/);
});

t.test("the help of commands that an operator may run names that role", async (t) => {
  for (const name of ["reset", "apply", "config set", "config delete", "config refresh-zones", "stock import"]) {
    t.match((await folio(`${name} --help`)).stdout, "(operators)", name);
  }
});

t.test("a command's help has its own exit codes, once", async (t) => {
  const codes = async (name: string) => (await folio(`${name} --help`)).stdout.split("Exit codes:").slice(1);
  t.match(await codes("verify"), [/4 {2}a file was altered[^\d]*$/]);
  t.match(await codes("reconcile"), [/4 {2}the list differs/]);
  t.match(await codes("validate"), [/1 {2}a series has a problem/]);
  t.match(await codes("doctor"), [/1 {2}the cluster has problems/]);
});

t.test("the help explains the exit code for a server that lacks the command's endpoint", async (t) => {
  const { url } = await restNode(t);
  const cases = [
    ["events", 3, "the node is too old"],
    ["stock add A 1", 3, "doesn't serve the shop"],
    ["stock history", 2, "doesn't serve the shop"],
    ["stock export", 2, "doesn't serve the shop"],
    ["stock import --samples", 2, "doesn't serve the shop"],
    ["stock allotments", 2, "a REST port"],
  ] as const;
  for (const [line, code, meaning] of cases) {
    t.match(await folio(`${line} --server ${url}/elsewhere`), { code }, line);
    t.match((await folio(`${line} --help`)).stdout, new RegExp(`^ {2}${code} .*${meaning}`, "m"), line);
  }
});
