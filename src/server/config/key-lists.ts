// Parses API keys from variables and files. Messages give a key's position but never its text: they end up in logs.

import type { AccessProblem } from "../../lib/access-problem.js";
import { CALLER_NAME_EXPECTED, isCallerName, type NamedKey, NO_SECRET } from "../api/auth/caller-name.js";
import { ConfigError, isPlaceholder, plainList, plainText } from "./parsers.js";
import { readSecretText, secretFileOf } from "./read-secret.js";
import { splitLines } from "./small-file.js";

export const KEY_VARIABLES = ["API_KEYS", "ADMIN_API_KEYS", "MONITORING_KEYS"] as const;
export type KeyVariable = (typeof KEY_VARIABLES)[number];

interface KeyList {
  /** Empty only if the list isn't set. */
  readonly keys: readonly (string | NamedKey)[];
  readonly problems: readonly AccessProblem[];
}

/** Where a list of keys came from, and what was wrong with it. */
export interface KeySource {
  readonly variable: KeyVariable;
  /** "": the keys are in the variable itself. */
  readonly path: string;
  readonly problems: readonly AccessProblem[];
}

const KEY = /^[\x21-\x7e]{1,256}$/;
/** "erp: KEY". Without the space, it is a key that contains a colon. */
const NAMED_KEY = /^(?<name>[^\s:]+):\s+(?<key>.*)$/;
/** What is left of `erp: $UNSET`, `erp: "$UNSET"` or `$UNSET: $UNSET`. */
const ONLY_NAME = /^(?:[A-Za-z0-9][\w.-]{0,62})?:[\s"'“”‘’]*$/;
/** A name and a comment, as `erp: $UNSET #production` leaves. A key that starts with # needs quotes. */
const NAME_AND_COMMENT = /^[\w.-]+:\s+#/;
const KEYS_EXPECTED =
  "keys of 1 to 256 printable ASCII characters, each optionally after a client name, as in erp: KEY";
/** A wrong file, such as a certificate, has a problem on every line. */
const PROBLEMS_MAX = 10;

/** Reads all lists of keys, as the node's configuration has them. @throws ConfigError */
export function readKeyLists(env: NodeJS.ProcessEnv) {
  const keySources: KeySource[] = [];
  const read = (variable: KeyVariable) => {
    const { keys, ...source } = readKeyList(variable, env);
    if (source.path !== "" || source.problems.length > 0) keySources.push(source);
    return keys;
  };
  return {
    apiKeys: read("API_KEYS"),
    adminApiKeys: read("ADMIN_API_KEYS"),
    monitoringKeys: read("MONITORING_KEYS"),
    keySources,
  };
}

/** Reads one list from its variable or its file. @throws ConfigError */
export function readKeyList(variable: KeyVariable, env: NodeJS.ProcessEnv): KeyList & KeySource {
  const path = secretFileOf(variable, env);
  const list = path === "" ? parseVariable(variable, env[variable] ?? "") : readKeyFile(variable, path);
  return { ...list, variable, path };
}

/**
 * An invalid line is left out, so that it can neither keep a removed key alive nor stop the node's next start.
 * @throws ConfigError if the file can't be read
 */
export function readKeyFile(variable: KeyVariable, path: string): KeyList {
  const name = `${variable}_FILE`;
  return combine(
    name,
    splitLines(readSecretText(name, path)).map((line, index) => parseLine(line.trim(), `line ${index + 1} of ${name}`)),
  );
}

function parseVariable(variable: KeyVariable, value: string): KeyList {
  const entries = plainList(value).map((text, index, { length }) => {
    const entry = parseEntry(text, `key ${index + 1} of ${variable}`);
    if (entry !== undefined) return entry;
    const name = NAMED_KEY.exec(text)?.groups?.["name"];
    throw new ConfigError(
      variable,
      name === undefined || isCallerName(name)
        ? `${variable}: key ${index + 1} of ${length} is empty, too long or contains whitespace; expected comma-separated ${KEYS_EXPECTED}.`
        : `${variable}: key ${index + 1} of ${length} has an invalid client name; expected ${CALLER_NAME_EXPECTED}.`,
    );
  });
  return entries.length === 0 ? concat([]) : combine(variable, entries);
}

function parseLine(line: string, position: string): KeyList {
  if (line.startsWith("#")) return concat([]);
  if (line.includes("\0")) return ignored(`${position} contains null bytes`, "save the file as UTF-8");
  const unquoted = plainText(line);
  const parts = unquoted.split(",").map((part) => part.trim());
  // A comment may also follow a comma, as in `erp: KEY, #production`.
  const commentAt = parts.findIndex((part, index) => index > 0 && part.startsWith("#"));
  const listed = commentAt < 0 ? parts : parts.slice(0, commentAt);
  const entries = listed
    .map(plainText)
    .filter((text) => text !== "")
    .map((text) => parseEntry(text, position));
  const hasComment = line === unquoted && listed.some((part) => NAME_AND_COMMENT.test(part));
  // The whole line is left out, or "staging" in `erp: KEY # production, staging` would become a key.
  if (hasComment || !entries.every((entry) => entry !== undefined)) {
    const remedy = `write ${KEYS_EXPECTED}, put comments on their own lines, and quote a key that starts with #`;
    return ignored(`${position} is invalid`, remedy);
  }
  return concat(entries);
}

/** @returns undefined if the text is invalid */
function parseEntry(text: string, position: string): KeyList | undefined {
  // A variable may have several lines, and the second name must not become the secret of the first.
  if (text.split(/\n\s*/).every((line) => ONLY_NAME.test(line))) {
    return ignored(
      `${position} has a name but no secret`,
      "write the secret after the colon and a space, or remove the name",
    );
  }
  const { name, key = text } = NAMED_KEY.exec(text)?.groups ?? {};
  if (!KEY.test(key) || (name !== undefined && !isCallerName(name))) return undefined;
  if (isPlaceholder(plainText(key))) {
    return ignored(
      `${position} is an unresolved placeholder`,
      "make your deployment fill in the secret, or remove the key",
    );
  }
  if (name === undefined) return { keys: [key], problems: [] };
  return { keys: [{ name, key: plainText(key) }], problems: [] };
}

function ignored(what: string, remedy: string): KeyList {
  return { keys: [], problems: [{ cause: "key_ignored", problem: `${what}, so it grants nothing`, remedy }] };
}

function concat(lists: readonly KeyList[]): KeyList {
  return { keys: lists.flatMap(({ keys }) => keys), problems: lists.flatMap(({ problems }) => problems) };
}

/** Joins the entries of a list that is set. */
function combine(name: string, entries: readonly KeyList[]): KeyList {
  const { keys, problems: all } = concat(entries);
  const problems = all.slice(0, PROBLEMS_MAX);
  if (keys.length > 0) return { keys, problems };
  const problem = `${name} has no keys, so it accepts no caller`;
  return { keys: [NO_SECRET], problems: [...problems, { cause: "no_keys", problem, remedy: "add a key to it" }] };
}
