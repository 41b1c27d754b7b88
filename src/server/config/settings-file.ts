// Reads the file of `--env`. It uses dotenv, because Node's own parser differs between versions, and silently loses the
// setting after a stray line.
import { parse } from "dotenv";
import { secretFileVariables, secretVariables, variableNames } from "./config.js";
import { plainText } from "./parsers.js";
import { readSmallFile, splitLines } from "./small-file.js";

const BYTES_MAX = 1_048_576;
const SETTINGS: ReadonlySet<string> = new Set([...variableNames, ...secretFileVariables]);
const ASSIGNMENT = /^\s*(?:export\s+)?[\w.-]+\s*=\s*(?<written>.*)$/s;
const QUOTES = ['"', "'", "`"];
const HASH_ADVICE = "put the value in quotes if the # belongs to it, or else add a space before the #";

export interface SettingsFile {
  readonly variables: NodeJS.Dict<string>;
  /** The settings whose value ends at a # that may have been meant as part of it. */
  readonly cutShort: ReadonlySet<string>;
}

/** @throws an Error that says why the file is unusable, without its path */
export function readSettingsFile(path: string): SettingsFile {
  return parseSettings(readSmallFile(path, BYTES_MAX));
}

/**
 * dotenv never fails: it skips what it can't read. A node that lost its keys or its folder that way would be open or
 * empty, so each line that names one of Folio's settings must take effect. Other programs' lines aren't checked.
 * @throws an Error that names the line. It never quotes it, because it may have a key.
 */
export function parseSettings(text: string): SettingsFile {
  if (text.includes("\0")) throw new Error("it contains null bytes: save it with UTF-8 encoding");
  const lines = splitLines(text);
  const variables = parse(lines.join("\n"));
  const cutShort = new Set<string>();
  for (const [name, index] of lastLines(lines)) {
    const problem = findProblem(name, variables[name], lines.slice(index));
    if (problem !== undefined) throw new Error(`${name} in line ${index + 1} ${problem}`);
    if (isCutShort(lines[index] ?? "")) cutShort.add(name);
  }
  return { variables, cutShort };
}

/** For each setting, the index of the last line that names it before any = or #. That line overrides the others. */
function lastLines(lines: readonly string[]): ReadonlyMap<string, number> {
  return new Map(
    lines.flatMap((line, index) => {
      const words = line.replace(/[=#].*/s, "").split(/[^\w.-]+/);
      return words.filter((word) => SETTINGS.has(word)).map((name) => [name, index] as const);
    }),
  );
}

/**
 * @param value as dotenv read it
 * @param lines the setting's line, and all that follow it
 */
function findProblem(name: string, value: string | undefined, lines: readonly string[]): string | undefined {
  const [line = "", ...following] = lines;
  const written = writtenValue(line);
  if (written === undefined) return "is invalid; expected NAME=value, or a comment that starts with #";
  if (value === undefined || !isAsWritten(value, [written, ...following].join("\n"))) {
    return (
      "would not be read as written; expected NAME=value, or NAME='value' if it has a # or a backslash. " +
      "Also check the lines before it for an unclosed quote, or a colon at the end"
    );
  }
  const next = following.find((text) => text.trim() !== "")?.trim() ?? "#";
  if (written === "" && !next.startsWith("#") && !ASSIGNMENT.test(next)) {
    return "is empty, and the next line is no setting: put the value on the same line, or remove that line";
  }
  if (!value.includes("\ufffd")) return undefined;
  // Once the file is saved again, nothing leads to that folder, and an empty one would start the numbers again.
  const folder =
    name === "DATA_DIR" ? `. An earlier version used the folder ${value}: if it exists, rename it first` : "";
  return `is not valid UTF-8: save the file with UTF-8 encoding${folder}`;
}

/** Whether the text starts with this value: up to its first closing quote, or without quotes, up to a # or line break. */
function isAsWritten(value: string, text: string): boolean {
  const quote = QUOTES.find((mark) => text.startsWith(mark));
  if (quote === undefined) return value === text.split(/[#\n]/, 1)[0]?.trim();
  const quoted = text.split(quote, 2)[1];
  return value === (quote === '"' ? quoted?.replaceAll("\\n", "\n") : quoted);
}

/** The text after the =; undefined if the line isn't NAME=value. */
function writtenValue(line: string): string | undefined {
  return ASSIGNMENT.exec(line)?.groups?.["written"];
}

/** Whether an unquoted value ends at a # without a space before it. Password generators use that character. */
function isCutShort(line: string): boolean {
  return !QUOTES.includes(writtenValue(line)?.charAt(0) ?? "") && /^[^#]*[^#\s]#/.test(line);
}

/**
 * A # in a secret leaves a short one that is easy to guess, or none, and the node would then admit callers without one.
 * In DATA_DIR, it leaves the name of another folder, where the node would start empty.
 * @param env without the file's variables
 * @throws an Error that names the variable
 */
export function requireKeysKept(env: NodeJS.ProcessEnv, { variables, cutShort }: SettingsFile): void {
  for (const names of [...secretVariables.map((secret) => [secret, `${secret}_FILE`]), ["DATA_DIR"]]) {
    const cut = names.find((name) => cutShort.has(name) && env[name] === undefined);
    if (cut === undefined) continue;
    if (variables[cut] !== "") throw new Error(`${cut} is cut short, because its value contains #; ${HASH_ADVICE}`);
    if (names.every((name) => plainText(env[name] ?? variables[name] ?? "") === "")) {
      throw new Error(`${cut} is empty, because its value starts with #; ${HASH_ADVICE}`);
    }
  }
}

/** Adds the file's variables to the environment. One that is set already stays, even if it is empty. */
export function addVariables(env: NodeJS.ProcessEnv, { variables }: SettingsFile): void {
  for (const [name, value] of Object.entries(variables)) env[name] ??= value;
}
