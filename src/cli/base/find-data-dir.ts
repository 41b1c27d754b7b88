import { readdirSync } from "node:fs";
import { ConfigError, quoted } from "../../node/config/parsers.js";
import { ownNames } from "../../node/data-dir/known-files.js";

/** Only a shell expands ~, $HOME and %APPDATA% or strips comments, and invisible characters are never intended. */
const MEANT_OTHERWISE = /^~|\$\{?\w|%\w+%|\s#|^["'“‘]|["'”’]$|\p{C}/u;

/**
 * Where a node's data are. A folder of another spelling that has data wins over an empty one: Folio 0.1 once took each
 * character of DATA_DIR as part of the name, and a node that began anew would hand out its numbers again.
 *
 * @param meant DATA_DIR without the quotes and blanks around it
 * @param written DATA_DIR as it is in the environment
 * @throws ConfigError
 */
export function nodeFolder(meant: string, written = meant): string {
  if (written === meant && hasData(meant)) return meant;
  const spellings = new Set([meant, written, ...commonSpellings(meant)]);
  const [found, other] = [...spellings].filter(hasData);
  if (found !== undefined && other !== undefined) {
    throw new ConfigError(
      "DATA_DIR",
      `DATA_DIR is ${quoted(written)}, and both ${quoted(found)} and ${quoted(other)} hold data of a node; ` +
        "expected one of them: move the folder away whose numbers are the older ones.",
    );
  }
  if (found === undefined && MEANT_OTHERWISE.test(meant)) {
    throw new ConfigError(
      "DATA_DIR",
      `DATA_DIR is ${quoted(meant)}; expected a folder as the system knows it, without ~, variables, quotes or comments.`,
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
