import { systemPause } from "../../../lib/system-clock.js";
import { initialPortalWarnings, typoWarning } from "../../../sequence/public/advice.js";
import { type Definition, NumbersInUse } from "../../../sequence/public/definitions.js";
import { dryRun, NO_ROWS } from "../../../sequence/public/host.js";
import { type Configure, NEWEST_RULES } from "../../../sequence/public/requests.js";
import { provenance } from "../../api/schema/caller.js";
import { Problem, refusalProblem } from "../../api/schema/problem.js";
import { restName } from "../../api/schema/setting-names.js";
import { configureCommand } from "../../api/sequences/configure.js";
import { overlapMessage } from "../../api/sequences/overlap-check.js";
import { withTenantDefault } from "../../api/sequences/tenant-default.js";
import { ZoneCache } from "../../api/sequences/zone-transitions.js";
import type { NodeConfig } from "../../config/config.js";
import { ConfigError } from "../../config/parsers.js";
import { SequencesFileError } from "./read-text.js";
import type { FileSequence } from "./sequences-file.js";

/** The sequences that a new cluster starts with. */
export interface InitialSequences {
  /** Each command creates a sequence, unless it already exists. */
  readonly definitions: readonly Configure[];
  /** All initial members must have the same hash to create a cluster; "" if there are no sequences. */
  readonly hash: string;
  /** What is valid, but probably not intended. */
  readonly warnings: readonly string[];
}

/** The caller that the audit trail records for these definitions. */
const NODE = { principal: "node", requestId: "" };

export const NO_INITIAL_SEQUENCES: InitialSequences = { definitions: [], hash: "", warnings: [] };

/**
 * Reads SEQUENCES_FILE and dry-runs its definitions, so that a mistake stops the node before it creates a cluster.
 * @throws ConfigError
 */
export async function readInitialSequences(
  { sequencesFile: path, timeZone }: Pick<NodeConfig, "sequencesFile" | "timeZone">,
  time: number,
): Promise<InitialSequences> {
  try {
    // Only a new cluster needs the YAML parser.
    const { readSequencesFile } = await import("./sequences-file.js");
    const { sequences, hash } = await readSequencesFile(path);
    const definitions = toCommands(sequences, timeZone);
    const warnings = sequences.flatMap((sequence) => sequence.warnings);
    // Collects the definitions so far, to detect two sequences that could issue the same full number.
    const numbers = new NumbersInUse();
    const defined: Definition[] = [];
    for (const [place, { prefix, result }] of dryRun(NO_ROWS, definitions, { time, rules: NEWEST_RULES }).entries()) {
      const { line } = sequences[place] ?? {};
      if (result.kind === "refused") {
        throw new SequencesFileError(`${prefix}: ${refusalProblem(result, restName).message}`, line);
      }
      const allowsOverlap = definitions[place]?.allowsOverlap;
      const shared = allowsOverlap ? undefined : await numbers.sharedBy(result.definition, systemPause);
      if (shared !== undefined) throw new SequencesFileError(overlapMessage(prefix, shared), line);
      numbers.add(result.definition);
      defined.push(result.definition);
      const typo = typoWarning(result.definition);
      if (typo !== "") warnings.push(`line ${line}: ${typo}`);
    }
    for (const [place, warning] of (await initialPortalWarnings(defined, systemPause)).entries()) {
      if (warning !== "") warnings.push(`line ${sequences[place]?.line}: ${warning}`);
    }
    return { definitions, hash, warnings };
  } catch (error) {
    if (!(error instanceof SequencesFileError)) throw error;
    throw new ConfigError("SEQUENCES_FILE", `SEQUENCES_FILE is ${path}: ${error.message}.`);
  }
}

/**
 * Converts the file's sequences to the commands that create them. `timeZone` is the default for those that set none.
 */
function toCommands(sequences: readonly FileSequence[], timeZone: string): readonly Configure[] {
  const zones = new ZoneCache();
  const author = provenance({ clientId: "SEQUENCES_FILE" }, NODE);
  const common = timeZone === "" ? {} : { timeZone };
  return sequences.map(({ prefix, change: fromFile, lineOf, settings }) => {
    const change = withTenantDefault({ ...common, ...fromFile });
    try {
      const overlap = settings["allow_overlap"] === true && { allowsOverlap: true };
      return { ...configureCommand({ prefix, change, ifAbsent: true }, zones), ...overlap, provenance: author };
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      throw new SequencesFileError(`${prefix}: ${error.message}`, lineOf("time_zone"));
    }
  });
}
