import { isAbsolute, resolve, sep } from "node:path";
import { hasData } from "../../../raft/data-dir/local-folders.js";
import { ConfigError, quoted } from "../../../server/public/basics.js";
import { type Config, defaultDataDir, misspeltVariables } from "../../../server/public/settings.js";

// A node that starts in the wrong folder finds it empty, and counts from 1. These checks prevent that.

/**
 * A relative path, which the default is too, names another folder in every working directory. A node that joins may
 * use one, because it gets its counters from the cluster. AUTO_REJOIN isn't enough: if all nodes in PEERS start in the
 * wrong directory, they create a second cluster.
 * @throws ConfigError if the node would create a cluster there
 */
export function requireFixedDataDir(
  { dataDir, join, autoRejoin }: Pick<Config, "dataDir" | "join" | "autoRejoin">,
  env: NodeJS.ProcessEnv,
): void {
  if (join.length > 0 || isAbsolute(dataDir) || hasData(dataDir)) return;
  const misspelt = misspeltVariables(env).find(({ meant }) => meant === "DATA_DIR");
  const unset = misspelt === undefined ? "empty" : `empty, although ${misspelt.given} is set`;
  const rejoin = autoRejoin
    ? ` If that data is lost, set DATA_DIR to ${quoted(resolve(dataDir))}, and the node rejoins its cluster.`
    : "";
  throw new ConfigError(
    "DATA_DIR",
    `DATA_DIR is ${env["DATA_DIR"] ? quoted(dataDir) : unset}; expected an absolute path, such as /var/lib/folio. ` +
      `There is no data in ${quoted(dataDir)}, seen from ${quoted(process.cwd())}, and a new cluster would count from 1. ` +
      "If this node has run before, set DATA_DIR to the folder that has its data." +
      rejoin,
  );
}

/**
 * Signs that DATA_DIR was written for a shell but never expanded: ~, $HOME, %APPDATA%, a comment or quotes. Also
 * matches invisible characters.
 */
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
        "only one may: move the outdated folder elsewhere.",
    );
  }
  if (found === undefined && SHELL_SYNTAX.test(withoutWorkingDirectory(meant))) {
    throw new ConfigError(
      "DATA_DIR",
      `DATA_DIR is ${quoted(meant)}; expected a plain path, without ~, variables, quotes or comments.`,
    );
  }
  return found ?? meant;
}

/** The working directory exists, so a $ or a quote in its path is part of a name. */
function withoutWorkingDirectory(path: string): string {
  const start = process.cwd() + sep;
  return path.startsWith(start) ? path.slice(start.length) : path;
}

function commonSpellings(meant: string): readonly string[] {
  // How earlier versions read a settings file that was saved in an encoding such as Windows-1252.
  const misdecoded = meant.replace(/\P{ASCII}/gu, "\ufffd");
  const quotedOnes = [meant, `"${meant}"`, `'${meant}'`];
  return [...quotedOnes.flatMap((text) => [text, `${text}\r`, `${text} `]), ` ${meant}`, misdecoded];
}

/**
 * For a DATA_DIR from the settings file. An earlier version may have missed that line, and kept its data in the default
 * folder. A node that then started in an empty folder would issue its numbers again.
 * @throws ConfigError
 */
export function requireNoDataLeftBehind(dataDir: string, env: NodeJS.ProcessEnv): void {
  const used = defaultDataDir(env["NODE_ID"] || "1");
  if (hasData(dataDir) || !hasData(used)) return;
  throw new ConfigError(
    "DATA_DIR",
    `The data folder ${quoted(dataDir)} is empty, but ${quoted(used)} contains a node's data. ` +
      "If this node has used that default folder, starting empty would repeat numbers. " +
      `Set DATA_DIR to ${quoted(used)}, or move that folder's contents into ${quoted(dataDir)}. ` +
      "If the data isn't this node's, set DATA_DIR in the environment for the first start.",
  );
}
