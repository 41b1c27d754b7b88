import { deepStrictEqual } from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseEnv } from "node:util";
import fc from "fast-check";
import t, { type Test } from "tap";
import {
  addVariables,
  parseSettings,
  readSettingsFile,
  requireKeysKept,
} from "../../../src/server/config/settings-file.js";
import { WAYS_TO_SAVE } from "./ways-to-save.js";

/** @returns a function that saves bytes as a file, and reads its variables */
function fileReader(t: Test) {
  const path = join(t.testdir(), ".env");
  return (bytes: Buffer) => {
    writeFileSync(path, bytes);
    return readSettingsFile(path).variables;
  };
}

const RUNS = { seed: 1, numRuns: 1000 };

function textOf(characters: string) {
  return fc.string({ unit: fc.constantFrom(...characters), maxLength: 12 });
}

const CHARACTERS = "abn1 =,:/\\$é";
const QUOTES = ['"', "'", "`"];
const setting = fc.record({
  name: fc.constantFrom("DATA_DIR", "NODE_ID", "API_KEYS", "PORT", "other.program-1"),
  value: fc.oneof(
    textOf(`${CHARACTERS}#"'`)
      .map((text) => text.trim())
      .filter((text) => !/^["']/.test(text)),
    // For dotenv, a backslash before the closing quote may escape it.
    ...QUOTES.map((quote) =>
      textOf(`${CHARACTERS}#\n${QUOTES.join("").replace(quote, "")}`).map((text) => `${quote}${text}.${quote}`),
    ),
  ),
  above: fc.constantFrom("", "\n", "# a comment\n", "#PORT=1\n", "# it's \"quoted\n\n"),
  keyword: fc.constantFrom("", "export "),
  comment: fc.constantFrom("", "# why"),
});
const space = fc.constantFrom("", "", " ", "  ", "\t", "\u00a0");
const untidiness = fc.record({
  line: fc.constantFrom("", "", "  \n", "\t\n", "  # indented\n", "\t#PORT=2\n"),
  indent: space,
  beforeSign: space,
  afterSign: space,
  end: space,
});

/** The same settings as a clean file, and with the whitespace that people leave. */
const files = fc.array(fc.tuple(setting, untidiness), { minLength: 1, maxLength: 6 }).map((entries) => {
  let [clean, untidy] = ["", ""];
  for (const [{ above, keyword, name, value, comment }, { line, indent, beforeSign, afterSign, end }] of entries) {
    // Node.js 24 keeps `export` in the name of an empty variable.
    clean += `${above}${value === "" ? "" : keyword}${name}=${value}${comment}\n`;
    untidy += `${above}${line}${indent}${keyword}${name}${beforeSign}=${afterSign}${value}${end}${comment}\n`;
  }
  return { clean, untidy };
});

t.test("a clean file gives the same values as with Node's --env-file", async (t) => {
  const property = fc.property(files, ({ clean }) => {
    deepStrictEqual(parseSettings(clean).variables, { ...parseEnv(clean) });
  });
  t.doesNotThrow(() => fc.assert(property, RUNS));
  const example = readFileSync(".env.example", "utf8");
  t.strictSame(parseSettings(example).variables, { ...parseEnv(example) });
});

t.test("whitespace, the encoding and the line endings change no value", async (t) => {
  const read = fileReader(t);
  const property = fc.property(files, fc.constantFrom(...Object.values(WAYS_TO_SAVE)), ({ clean, untidy }, save) => {
    deepStrictEqual(read(save(untidy)), parseSettings(clean).variables);
  });
  t.doesNotThrow(() => fc.assert(property, RUNS));
});

t.test("whatever surrounds the line with the keys, it takes effect or the file is rejected", async (t) => {
  const pieces = fc.constantFrom("A", "A=", "API_KEYS=", "=", ":", " ", "\n", "\n", "#", "\\", ...QUOTES);
  const noise = fc.array(pieces, { maxLength: 8 }).map((parts) => parts.join(""));
  const outcomes = new Set<string | undefined>();
  const property = fc.property(noise, noise, (before, after) => {
    try {
      outcomes.add(
        parseSettings(`${before}\nAPI_KEYS=key\n${after.replaceAll("API_KEYS", "B")}`).variables["API_KEYS"],
      );
    } catch (error) {
      outcomes.add(
        /^API_KEYS in line \d+ would not be read as written/.test((error as Error).message) ? "rejected" : "",
      );
    }
  });
  fc.assert(property, { seed: 1, numRuns: 5000 });
  t.same([...outcomes].sort(), ["key", "rejected"]);
});

t.test("quotes keep spaces, line breaks and #, and an unquoted # starts a comment", async (t) => {
  const text = 'API_KEYS=ab#cd\nA="ab#cd"\nB=" one \n  # two\n  \n"\nC=\'a\\nb\'\nD="a\\nb"\nE=`open\nF= \nG=1';
  const expected = { API_KEYS: "ab", A: "ab#cd", B: " one \n  # two\n  \n", C: "a\\nb", D: "a\nb" };
  t.strictSame(parseSettings(text).variables, { ...expected, E: "`open", F: "", G: "1" });
  const windows = "DATA_DIR='C:\\raft\\'\nAPI_KEYS='a,\nb'\n";
  t.strictSame(parseSettings(windows).variables, { DATA_DIR: "C:\\raft\\", API_KEYS: "a,\nb" });
});

t.test("a # is only an error if it cuts a secret or the data folder short, or leaves it empty", async (t) => {
  const check = (text: string, env = {}) => requireKeysKept(env, parseSettings(text));
  for (const name of ["API_KEYS", "ADMIN_API_KEYS", "MONITORING_KEYS", "API_KEYS_FILE", "DATA_DIR"]) {
    t.throws(() => check(`${name}=#9fQ2`), new RegExp(`^${name} is empty, because its value starts with #;`));
    for (const value of ["", "a"]) t.doesNotThrow(() => check(`${name}=#9fQ2`, { [name]: value }), "overridden");
  }
  t.throws(() => check("API_KEYS=a\nAPI_KEYS=#b"));
  for (const name of ["API_KEYS", "ADMIN_API_KEYS", "MONITORING_KEYS", "AUTH_CLIENT_SECRET", "DATA_DIR"]) {
    t.throws(() => check(`${name}=ab#cd`), new RegExp(`^${name} is cut short, because its value contains #;`));
    t.doesNotThrow(() => check(`${name}=ab#cd`, { [name]: "other" }), "overridden");
  }
  const harmless = [
    "API_KEYS= # comment",
    "API_KEYS=a #b",
    "API_KEYS=a\t#b#c",
    'API_KEYS="a#b"',
    "API_KEYS='a'#b",
    "# API_KEYS=a#b",
    "HOST=#b",
    "API_KEYS=#b\nAPI_KEYS=",
    "API_KEYS=#b\nAPI_KEYS_FILE=f",
  ];
  for (const text of harmless) t.doesNotThrow(() => check(text), text);
});

t.test("a setting that wouldn't take effect as written is rejected by its line, without being shown", async (t) => {
  const slips = {
    "is invalid; expected NAME=value": [
      "\nAPI_KEYS hush",
      "\nAPI_KEYS: hush",
      "\nset API_KEYS=hush",
      "\n$env:API_KEYS='hush'",
      "\n- API_KEYS=hush",
      "\n\u200bAPI_KEYS=hush",
      "API_KEYS=hush\nAPI_KEYS: ",
    ],
    "would not be read as written": [
      "environment:\nAPI_KEYS=hush",
      "A='open\nAPI_KEYS=hush\n# for the clerks'",
      "A='C:\\folio\\'\nAPI_KEYS=hush\nB='# none'",
      '\nAPI_KEYS="hush',
      '\nAPI_KEYS="a","hush"',
      "\nAPI_KEYS='hush';",
      '\nAPI_KEYS="hush\\r"',
    ],
    "is empty, and the next line is no setting": ["\nAPI_KEYS=\nhush", "\nAPI_KEYS= \n\n  erp: hush"],
  };
  for (const [problem, texts] of Object.entries(slips)) {
    for (const text of texts) {
      const { message } = t.throws(() => parseSettings(text), text) as unknown as Error;
      t.ok(message.startsWith(`API_KEYS in line 2 ${problem}`), message);
      t.notMatch(message, "hush");
    }
  }
  t.throws(() => parseSettings('API_KEYS=\nA="open\nAPI_KEYS=hush\nB=x"'), /^API_KEYS in line 3 would not be read/);
  for (const name of ["API_KEYS_FILE", "ADMIN_API_KEYS_FILE", "TOKEN_SECRET_FILE", "JWT_ISSUER", "DATA_DIR", "PEERS"]) {
    t.throws(() => parseSettings(`${name} value`), new RegExp(`^${name} in line 1 is invalid`));
  }
});

t.test("a line that names none of Folio's settings costs no setting", async (t) => {
  const text = '[folio]\nPORT=1\n=====\nsome notes\nmy.PORT is 2\nOTHER="a" b\nHOST=\n# API_KEYS: none\nNODE_ID=\n';
  t.has(parseSettings(text).variables, { PORT: "1", HOST: "", NODE_ID: "" });
});

t.test("another encoding is only an error in the value of one of Folio's settings", async (t) => {
  const read = fileReader(t);
  const latin1 = (text: string) => read(Buffer.from(text, "latin1"));
  t.match(latin1("# Schlüssel\nCOMPANY=Müller\nPORT=1 # für alle\n"), { PORT: "1" });
  t.throws(() => latin1("\nDATA_DIR=données\n"), /DATA_DIR in line 2 is not valid UTF-8/);
  t.throws(() => latin1("DATA_DIR=données\n"), /An earlier version used the folder donn\ufffdes/);
  t.throws(() => latin1("API_KEYS_FILE=clés\n"), /API_KEYS_FILE in line 1 is not valid UTF-8/);
});

t.test("a file that is too large is rejected", async (t) => {
  const folder = t.testdir({ large: "#".repeat(1_048_577), largest: "#".repeat(1_048_576) });
  t.throws(() => readSettingsFile(join(folder, "large")), /larger than 1048576 bytes/);
  t.same(readSettingsFile(join(folder, "largest")).variables, {});
});

t.test("UTF-16 without a byte order mark is rejected", async (t) => {
  const read = fileReader(t);
  const unmarked = Buffer.from("API_KEYS=a\r\n", "utf16le");
  t.throws(() => read(unmarked), /null bytes: save it with UTF-8 encoding/);
  // Windows PowerShell's >> appends in UTF-16.
  t.throws(() => read(Buffer.concat([Buffer.from("PORT=1\r\n"), unmarked])), /null bytes/);
});

t.test("the environment takes precedence, even where it is empty", async (t) => {
  const env = { PORT: "1", HOST: "" };
  addVariables(env, parseSettings("PORT=2\nHOST=h\nNODE_ID=3\n"));
  t.strictSame(env, { PORT: "1", HOST: "", NODE_ID: "3" });
});
