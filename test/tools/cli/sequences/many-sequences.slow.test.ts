import { join } from "node:path";
import t, { type Test } from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { tryDefinitions } from "../../../../src/sequence/public/queries.js";
import { groupNotes } from "../../../../src/tools/cli/base/sequence-outcomes.js";
import { WRITE } from "../harness/import-fixture.js";
import { BY_COMPANY, tenantOffice } from "../harness/tenant-office.js";

// A pattern such as *:INV selects every tenant's copy of INV.

/** A list whose rows trigger each of IMPORT_NOTES. */
const LIST = [
  "Company,Invoice no.,Date,Order",
  "acme,INV2026-0003,2025-12-31,a",
  "acme,INV2026-0005,2026-01-20,b",
  "acme,INV2026-0005,2026-01-20,b",
  "acme,INV2026/0006,2026-01-21,c",
];
const IMPORT_NOTES = [
  /creates acme:INV/,
  /outside the period of INV2026-0003/,
  /is in lines 3, 4/,
  /missing: no. 4/,
  /line 5: INV2026\/0006/,
];

/** Each command that takes a pattern, with what it must say. FILE is the list, and FOLDER a new path. */
const COMMANDS: readonly { words: readonly string[]; notes: readonly RegExp[]; isNew?: true }[] = [
  {
    words: ["import", "FILE", ...BY_COMPANY, "--skip-others"],
    notes: [...IMPORT_NOTES, /1 to 2 would be/],
    isNew: true,
  },
  { words: ["import", "FILE", ...BY_COMPANY, "--skip-others", ...WRITE], notes: IMPORT_NOTES, isNew: true },
  { words: ["import", "FILE", ...BY_COMPANY, ...WRITE], notes: IMPORT_NOTES, isNew: true },
  { words: ["reconcile", "FILE", ...BY_COMPANY], notes: [/use --skip-others/] },
  { words: ["close", "2099-01", "--yes", "--folder", "FOLDER"], notes: [/The period isn't over/] },
  { words: ["export", "FOLDER", "--format", "csv"], notes: [/only accepts NDJSON/] },
  { words: ["config set", "--valid-until", "2020-01-01", "--yes"], notes: [/was only valid until/] },
];

for (const { words, notes, isNew } of COMMANDS) {
  t.test(`folio ${words.join(" ")} has the same notes for one sequence and under a pattern`, async (t) => {
    const run = async (t: Test, prefix: string, output: string) => {
      const { script, list, folder, world } = await tenantOffice(t);
      // `isNew` marks the commands that must run before acme has its sequence.
      if (!isNew) world.number("acme:INV");
      const paths: Record<string, string> = { FILE: list(...LIST), FOLDER: join(folder, "out") };
      const [name = "", ...rest] = words;
      return script([...name.split(" "), prefix, ...rest.map((word) => paths[word] ?? word), "-o", output]);
    };
    const one = await run(t, "acme:INV", "table");
    const [table, json] = [await run(t, "*:INV", "table"), await run(t, "*:INV", "json")];
    const listed: readonly string[] = JSON.parse(json.stdout).sequences[0].notes;
    t.same([table.code, json.code], [one.code, one.code]);
    for (const note of notes) t.match(listed.join("\n"), note);
    const lacking = (text: string) => listed.filter((note) => !text.includes(note));
    t.same(lacking(one.stdout + one.stderr), [], "one sequence");
    t.same([...lacking(table.stderr), ...lacking(json.stderr)], [], "the pattern");
  });
}

t.test("notes that differ only in the sequence's name are grouped", async (t) => {
  const prefixes = Array.from({ length: 5000 }, (_, index) => `t${index}:INV`);
  const lines = groupNotes([
    ...prefixes.map((prefix) => [prefix, `${prefix} is old`] as const),
    ["t7:INV", "t7:INV is odd"],
  ]);
  t.match(lines, [/^5000 sequences \(t0:INV, .*t9:INV, …\): SEQUENCE is old$/, "t7:INV: t7:INV is odd"]);
});

t.test("the summary counts what is done, failed, unknown and not reached", async (t) => {
  const { script, world, failCommands } = await tenantOffice(t);
  for (const tenant of ["a", "b", "c", "d", "e"]) world.number(`${tenant}:INV`);
  const lose = (prefix: string) =>
    failCommands((command) =>
      "prefix" in command && command.prefix === prefix
        ? new OperatingFailure("OUTCOME_UNKNOWN", "Timed out.")
        : undefined,
    );
  lose("c:INV");
  const result = await script("config set *:INV --maximum 5 --yes");
  t.match(result, { code: 7, stderr: /5 sequences: 2 done, 0 failed, 1 unknown, 2 not reached\. It is safe to run/ });
  const { sequences, summary } = JSON.parse(result.stdout);
  t.same(
    sequences.map(({ outcome }: { outcome: string }) => outcome),
    ["done", "done", "unknown", "not_reached", "not_reached"],
  );
  t.has(summary, { done: 2, failed: 0, unknown: 1, not_reached: 2 });
  world.number("a:INV");
  const mixed = await script("config set *:INV --maximum 1 --yes");
  t.match(mixed.stderr, /1 done, 1 failed, 1 unknown, 2 not reached\. Fix what failed/);
  lose("INV");
  const shared = await script("config set INV --description new --update-copies --yes");
  t.match(shared.stderr, /5 done, 0 failed, 1 unknown, 0 not reached\. Check INV/);
});

t.test("--update-copies plans all copies in one call, and shows each its own plan", async (t) => {
  const { script, world } = await tenantOffice(t);
  for (const tenant of ["a", "b", "c", "d"]) world.number(`${tenant}:INV`);
  world.configured("b:INV", { description: "its own" });
  world.configured("c:INV", { description: "new" });
  const plans: string[][] = [];
  const query = world.query.bind(world);
  world.query = (asked, fields) => {
    if (Object.is(asked, tryDefinitions))
      plans.push((fields as readonly { prefix: string }[]).map(({ prefix }) => prefix));
    return query(asked, fields);
  };
  const { stdout } = await script("config set INV --description new --update-copies --dry-run -o json");
  t.match(JSON.parse(stdout).sequences, [
    { prefix: "a:INV", outcome: "planned" },
    { prefix: "b:INV", outcome: "skipped", detail: /^left alone/ },
    { prefix: "c:INV", outcome: "skipped", detail: "unchanged" },
    { prefix: "d:INV", outcome: "planned" },
    { prefix: "INV", outcome: "planned" },
  ]);
  t.same(plans, [["INV"], ["a:INV", "c:INV", "d:INV"], ["INV"]]);
});
