import { configureCommand } from "../api/commands/configure.js";
import { sharedSentence } from "../api/shared-numbers.js";
import { restName } from "../api/wire/field-names.js";
import { Problem, problemOfRefusal } from "../api/wire/problem.js";
import { zoneExpander } from "../api/zone-transitions.js";
import type { NodeConfig } from "../config/config.js";
import { ConfigError } from "../config/config-values.js";
import { NEWEST_LEVEL } from "../machine/levels.js";
import type { Configure } from "../sequence/command.js";
import { NumbersInUse } from "../sequence/definition/numbers-in-use.js";
import { NO_ROWS, rehearse } from "../sequence/machine/rehearsal.js";
import { SequencesFileFault } from "../sequences-file/fault.js";
import { type FileSequence, readSequencesFile } from "../sequences-file/sequences-file.js";
import { systemPause } from "../system-ports.js";

/** What a new cluster begins with. */
export interface Beginning {
  /** Each founds a sequence, and leaves one alone that is there. */
  readonly definitions: readonly Configure[];
  /** Equal for all founders, or they do not found; "": no sequences. */
  readonly hash: string;
}

const NODE = { principal: "node", requestId: "" };

export const NOTHING_DEFINED: Beginning = { definitions: [], hash: "" };

/**
 * Reads SEQUENCES_FILE, and tries its definitions out: what is refused now could not be mended once the cluster is founded.
 * @throws ConfigError
 */
export async function readBeginning(
  { sequencesFile: path, timeZone }: Pick<NodeConfig, "sequencesFile" | "timeZone">,
  time: number,
): Promise<Beginning> {
  try {
    const { sequences, hash } = await readSequencesFile(path);
    const definitions = founding(sequences, timeZone);
    const numbers = new NumbersInUse();
    for (const [place, { prefix, result }] of rehearse(NO_ROWS, definitions, { time, level: NEWEST_LEVEL }).entries()) {
      const { line, settings } = sequences[place] ?? {};
      if (result.kind === "refused") {
        throw new SequencesFileFault(`${prefix}: ${problemOfRefusal(result, restName).message}`, line);
      }
      const allowsOverlap = settings?.["allow_overlap"] === true;
      const shared = allowsOverlap ? undefined : await numbers.sharedBy(result.definition, systemPause);
      if (shared !== undefined) throw new SequencesFileFault(sharedSentence(prefix, shared), line);
      numbers.add(result.definition);
    }
    return { definitions, hash };
  } catch (error) {
    if (!(error instanceof SequencesFileFault)) throw error;
    throw new ConfigError("SEQUENCES_FILE", `SEQUENCES_FILE is ${path}: ${error.message}.`);
  }
}

function founding(sequences: readonly FileSequence[], timeZone: string): readonly Configure[] {
  const expand = zoneExpander();
  const common = timeZone === "" ? {} : { timeZone };
  return sequences.map(({ prefix, change: own, line }) => {
    const change = { ...common, ...own };
    try {
      return configureCommand({ prefix, change, ifAbsent: true, clientId: "SEQUENCES_FILE" }, NODE, expand);
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      throw new SequencesFileFault(`${prefix}: ${error.message}`, line);
    }
  });
}
