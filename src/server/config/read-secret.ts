import { errorText } from "../../lib/thrown.js";
import { ConfigError, plainText, quoted } from "./parsers.js";
import { readSmallFile } from "./small-file.js";

const BYTES_MAX = 65_536;

/** The file that NAME_FILE names for the variable NAME; "" if there is none. @throws ConfigError if both are set */
export function secretFileOf(name: string, env: NodeJS.ProcessEnv): string {
  const variable = `${name}_FILE`;
  const path = plainText(env[variable] ?? "");
  if (path === "" || (env[name] ?? "") === "") return path;
  throw new ConfigError(variable, `${variable} is ${quoted(path)}, but ${name} is set too; expected only one of them.`);
}

/** @throws ConfigError, which never shows the contents */
export function readSecretText(variable: string, path: string): string {
  try {
    return readSmallFile(path, BYTES_MAX);
  } catch (error) {
    throw new ConfigError(variable, `${variable} is ${quoted(path)}, which cannot be read: ${errorText(error)}.`);
  }
}
