import { readdirSync } from "node:fs";
import { ConfigError, quoted } from "../../node/config/parsers.js";
import { ownNames } from "../../node/data-dir/known-files.js";

/** Only a shell expands ~, $HOME and %APPDATA% or strips comments, and invisible characters are never intended. */
const SHELL_SYNTAX = /^~|\$\{?\w|%\w+%|\s#|^["'“‘]|["'”’]$|\p{C}/u;

/**
 * Finds a node's data folder. A differently spelled folder with data wins over an empty one: Folio 0.1 treated quotes
 * and spaces in DATA_DIR as part of the name, and a node that started empty would issue its numbers again.
 *
 * @param meant DATA_DIR without surrounding quotes and spaces
 * @param written DATA_DIR exactly as set in the environment
 * @throws ConfigError
 */
export function findDataDir(meant: string, written = meant): string {
  if (written === meant && hasData(meant)) return meant;
  const spellings = new Set([meant, written, ...commonSpellings(meant)]);
  const [found, other] = [...spellings].filter(hasData);
  if (found !== undefined && other !== undefined) {
    throw new ConfigError(
      "DATA_DIR",
      `DATA_DIR is ${quoted(written)}, and both ${quoted(found)} and ${quoted(other)} contain a node's data; ` +
        "expected one of them: move the folder with the older numbers away.",
    );
  }
  if (found === undefined && SHELL_SYNTAX.test(meant)) {
    throw new ConfigError(
      "DATA_DIR",
      `DATA_DIR is ${quoted(meant)}; expected a plain path, without ~, variables, quotes or comments.`,
    );
  }
  return found ?? meant;
}

function commonSpellings(meant: string): readonly string[] {
  const quotedOnes = [meant, `"${meant}"`, `'${meant}'`];
  return [...quotedOnes.flatMap((text) => [text, `${text}\r`, `${text} `]), ` ${meant}`];
}

function hasData(folder: string): boolean {
  try {
    return ownNames(readdirSync(folder)).length > 0;
  } catch {
    // Missing or unreadable: opening it reports that.
    return false;
  }
}
