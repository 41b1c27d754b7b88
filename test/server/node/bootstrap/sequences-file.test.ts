import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t, { type Test } from "tap";
import { parseSequences, readSequencesFile } from "../../../../src/server/node/bootstrap/sequences-file.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";

async function fileOf(t: Test, content: string | Uint8Array): Promise<string> {
  const folder = temporaryFolder(t);
  const path = join(folder, "sequences.yaml");
  await writeFile(path, content);
  return path;
}

const SAMPLE = `sequences:
  INV:
    format_template: "{PREFIX}{YYYY}-{SEQ:4}"
    reset_rule: yearly
    description: Rechnungen für Zürich
  SG:
`;

t.test("YAML and JSON sequences files give the same result, regardless of order or encoding", async (t) => {
  const { sequences, hash } = parseSequences(SAMPLE);
  t.match(sequences, [
    {
      prefix: "INV",
      change: { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", description: "Rechnungen für Zürich" },
      line: 2,
    },
    { prefix: "SG", change: {}, line: 6 },
  ]);
  const [inv] = sequences;
  const json = JSON.stringify({ sequences: { SG: {}, INV: { ...inv?.settings, scope: null } } }, undefined, "\t");
  const saved = {
    json,
    "a byte-order mark": `\ufeff${SAMPLE}`,
    "Windows line endings": SAMPLE.replaceAll("\n", "\r\n"),
    "classic Mac line endings": SAMPLE.replaceAll("\n", "\r"),
    "UTF-16": Buffer.from(`\ufeff${SAMPLE}`, "utf16le"),
    "UTF-16 with the opposite byte order": Buffer.from(`\ufeff${SAMPLE}`, "utf16le").swap16(),
  };
  for (const [how, content] of Object.entries(saved)) {
    t.equal((await readSequencesFile(await fileOf(t, content))).hash, hash, how);
  }
  t.not(parseSequences(SAMPLE.replace("yearly", "monthly")).hash, hash);
});

t.test("values that look like numbers, dates or booleans stay strings in text fields", (t) => {
  const { sequences } = parseSequences(`sequences:
  007: { description: 2026, separator: "~", padding_length: 04, is_active: False }
  1e3: { description: 2026-01-01, separator: ~ }
  NO: { description: "null", separator: "" }`);
  t.match(sequences, [
    { prefix: "007", change: { description: "2026", separator: "~", padding: 4, isActive: false } },
    { prefix: "1e3", change: { description: "2026-01-01", separator: "~" } },
    { prefix: "NO", change: { description: "null", separator: "" } },
  ]);
  t.end();
});

t.test("sequences may share settings through YAML anchors", (t) => {
  const { sequences } = parseSequences(`sequences:
  A: &yearly { reset_rule: yearly, format_template: "{PREFIX}{YYYY}-{SEQ:4}" }
  B: { <<: *yearly, description: second }`);
  t.match(sequences[1], { prefix: "B", change: { resetRule: "yearly", description: "second" } });
  t.end();
});

const wrong: Readonly<Record<string, readonly [text: string, message: RegExp]>> = {
  "an empty file": ["", /^expected a sequences: key with an entry/],
  "a list": ["- INV\n", /^expected a sequences: key/],
  "no sequence": ["sequences:\n", /^line 1: expected a sequences: key/],
  "an unknown top-level key": ["INV:\n  start: 1\n", /^line 1: unexpected key "INV"; expected a sequences: key/],
  "an invalid prefix": [
    "sequences:\n  A B:\n",
    /^line 2: "A B" is not a valid prefix: a prefix must be 1 to 50 characters/,
  ],
  "a list as a prefix": ["sequences:\n  [A]: {}\n", /^line 1: .* is not a valid prefix/],
  "a string instead of settings": ["sequences:\n  INV: yearly\n", /^line 2: INV: expected settings below it/],
  "an unknown setting": [
    "sequences:\n  INV:\n    start: 1\n    template: x\n",
    /^line 4: INV: "template" is not a valid setting; expected one of format_template, padding_length/,
  ],
  "an invalid number": [
    "sequences:\n  INV:\n    start: 1\n    padding_length: four\n",
    /^line 4: INV: padding_length must be an integer from 0 to/,
  ],
  "an invalid boolean": ["sequences:\n  INV:\n    is_active: yes\n", /^line 3: INV: is_active must be true or false/],
  "an unknown enum value": [
    "sequences:\n  INV:\n    reset_rule: jährlich\n",
    /^line 3: INV: reset_rule must be one of never, daily, weekly, monthly, quarterly, yearly/,
  ],
  "a value that YAML reads as a comment": [
    "sequences:\n  INV:\n    separator: #\n",
    /^line 3: INV: separator has no value; write "" for an empty string/,
  ],
  "a template without quotes": [
    "sequences:\n  INV:\n    format_template: {PREFIX}{SEQ}\n",
    /^line 3: it is not valid YAML .* in quotes/,
  ],
  "a template that is a map": [
    "sequences:\n  INV:\n    format_template: {SEQ}\n",
    /^line 3: INV: format_template must be a string.*put values that begin with .* in quotes/,
  ],
  "a no-break space after a key": ['sequences:\n  INV:\n    start:\u00a05\n    separator: "-"\n', /^line 3: .*U\+00A0/],
  "a no-break space after a prefix": ["sequences:\n  INV:\u00a0\n    start: 5\n", /^line 2: .*U\+00A0/],
  "a no-break space before a number": ["sequences:\n  INV:\n    start: \u202f5\n", /^line 3: .*U\+202F/],
  "no-break spaces as indentation": ["sequences:\n\u00a0\u00a0INV: {}\n", /^line 2: .*U\+00A0/],
  "a mistake beside a harmless no-break space": [
    "sequences:\n  INV:\n    description: No.\u00a01\n    start: x\n",
    /^line 4: INV: start must be/,
  ],
  "a date in words": [
    "sequences:\n  INV:\n    valid_until: 30 Jun 2027\n",
    /^line 3: INV: valid_until must be a date in the format YYYY-MM-DD/,
  ],
  "a range's date in words": [
    "sequences:\n  INV:\n    ranges: [{start: 1, maximum: 5, valid_from: 30 Jun 2027}]\n",
    /valid_from must be a date in the format YYYY-MM-DD/,
  ],
  tabs: ["sequences:\n\tINV:\n", /^line 2: lines must be indented with spaces, not tabs/],
  "a duplicate sequence": ["sequences:\n  INV: {}\n  INV: {}\n", /^line 3: duplicate key/],
  "two documents": ["sequences:\n  INV: {}\n---\na: 1\n", /^line 3: the file must contain only one YAML document/],
  "an undefined alias": ["sequences:\n  INV: *gone\n", /line 2|gone/],
  "a thousand levels of nesting": [`sequences: ${"[".repeat(100_000)}`, /nested too deeply|not valid YAML/],
  "too many": [
    `sequences:\n${Array.from({ length: 1001 }, (_, place) => `  P${place}:\n`).join("")}`,
    /it has 1001 sequences; expected at most 1000/,
  ],
};

for (const [what, [text, message]] of Object.entries(wrong)) {
  t.test(`the error for ${what} names the location and what was expected`, (t) => {
    t.throws(() => parseSequences(text), { name: "SequencesFileError", message });
    t.end();
  });
}

t.test("a missing, oversized or non-UTF-8 sequences file gets a clear error", async (t) => {
  await t.rejects(readSequencesFile("/nowhere/sequences.yaml"), { message: "there is no such file" });
  await t.rejects(readSequencesFile(tmpdir()), { message: "it is a folder, not a file" });
  const latin1 = await fileOf(t, Buffer.from(SAMPLE, "latin1"));
  await t.rejects(readSequencesFile(latin1), { message: "line 5: it is not valid UTF-8: save it with UTF-8 encoding" });
  const replaced = await fileOf(t, SAMPLE.replace("ü", "\ufffd"));
  await t.resolves(readSequencesFile(replaced), "the replacement character itself is valid UTF-8");
  const unmarked = await fileOf(t, Buffer.from(SAMPLE.replace("ü", "u"), "utf16le"));
  await t.rejects(readSequencesFile(unmarked), { message: /UTF-8/ });
  await t.rejects(readSequencesFile(await fileOf(t, "#".repeat(1_048_577))), {
    message: /not be larger than 1048576 bytes/,
  });
});
