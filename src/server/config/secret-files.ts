import { secretVariables } from "./config.js";
import { KEY_VARIABLES } from "./key-lists.js";
import { ConfigError, quoted } from "./parsers.js";
import { readSecretText, secretFileOf } from "./read-secret.js";

/** UTF-16 without a byte order mark. A few null bytes are no error, because a secret may be random bytes. */
const NULL_AFTER_EACH_CHARACTER = /(?:[^\0]\0){7}/;

/**
 * Reads secrets from files, as containers get them: `TOKEN_SECRET_FILE` names the file with TOKEN_SECRET. Files of API
 * keys have their own syntax, and are left to key-lists.ts.
 * @returns the environment with the files' contents
 * @throws ConfigError, which never shows the contents
 */
export function withSecretFiles(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const read = secretVariables.flatMap((name) => {
    const path = KEY_VARIABLES.some((list) => list === name) ? "" : secretFileOf(name, env);
    return path === "" ? [] : [[name, readSecret(`${name}_FILE`, path)] as const];
  });
  return { ...env, ...Object.fromEntries(read) };
}

function readSecret(variable: string, path: string): string {
  const text = readSecretText(variable, path);
  if (NULL_AFTER_EACH_CHARACTER.test(text)) {
    throw new ConfigError(variable, `${variable} is ${quoted(path)}, which contains null bytes: save it as UTF-8.`);
  }
  // A lone carriage return doesn't end a line here, because it may be one of a secret's random bytes.
  const lines = text.split("\n");
  const filled = lines.map((line) => line.trim()).filter((line) => line !== "");
  // An empty file would silently turn authentication off.
  if (filled.length === 0) throw new ConfigError(variable, `${variable} is ${quoted(path)}, which is empty.`);
  return filled.join(",");
}
