import { readFileSync, statSync } from "node:fs";
import { errorText } from "../lib/thrown.js";
import { ConfigError, plainText, quoted } from "./parsers.js";

const BYTES_MAX = 65_536;

/** The file that NAME_FILE names for the variable NAME; "" if there is none. @throws ConfigError if both are set */
export function secretFileOf(name: string, env: NodeJS.ProcessEnv): string {
  const variable = `${name}_FILE`;
  const path = plainText(env[variable] ?? "");
  if (path === "" || (env[name] ?? "") === "") return path;
  throw new ConfigError(variable, `${variable} is ${quoted(path)}, but ${name} is set too; expected only one of them.`);
}

/** @returns the trimmed lines, including empty ones @throws ConfigError, which never shows the contents */
export function readSecretLines(variable: string, path: string): readonly string[] {
  try {
    if (statSync(path).size > BYTES_MAX) throw new Error(`it is larger than ${BYTES_MAX} bytes`);
    return readFileSync(path, "utf8")
      .split("\n")
      .map((line) => line.trim());
  } catch (error) {
    throw new ConfigError(variable, `${variable} is ${quoted(path)}, which cannot be read: ${errorText(error)}.`);
  }
}
