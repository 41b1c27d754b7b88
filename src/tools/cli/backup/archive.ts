import { Option } from "@commander-js/extra-typings";
import {
  type Abandonment,
  describeArchive,
  type HistoryFacts,
  localPorts,
  startAfresh,
} from "../../../server/public/recovery.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { defineCommand } from "../base/define-command.js";
import { isInteractive, requireYes } from "../base/prompt.js";
import { LISTING, LOCAL_WRITE } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";
import { addOutputOption, writeJson, writeLine } from "../output/output.js";
import { writeProperties } from "../output/tables.js";
import { asFailure, terminal } from "./terminal.js";

// The commands that work on an archive without restoring it.

const ARGUMENT = ["[archive]", "a folder or s3://bucket/path; default: BACKUP_TO"] as const;

export function archiveCommand() {
  const command = defineCommand("archive", {
    effect: LISTING,
    exitCodes: {
      ...LOCAL_CODES,
      0: "success, even if nothing can be restored",
      1: "the archive could not be read, or the output could not be saved",
    },
  })
    .description("list the histories in an archive, and what can be restored")
    .argument(...ARGUMENT);
  return addOutputOption(command)
    .addHelpText("after", ARCHIVE_HELP)
    .action(async (location, { output }) => {
      // `localPorts` gives the recovery code this machine's files and settings. It has nothing to do with network
      // ports.
      const described = await describeArchive(localPorts(terminal), location).catch(asFailure);
      if (output === "json") return writeJson(described);
      writeHistories(described.histories);
      for (const line of described.advice) writeLine(line);
    });
}

const ARCHIVE_HELP = `
A history is what one cluster has archived, and every restore starts a new one. The archive shows which history was
restored from which, but not which one is production.
This command only reads the objects' names. \`folio restore --dry-run\` checks their contents.

Examples:
  $ folio archive s3://backups/folio`;

function writeHistories(histories: readonly HistoryFacts[]): void {
  for (const history of histories) {
    const ranges = history.restorable_ranges.map(({ from, until }) => `${from} to ${until}`).join(", and ");
    const missing = history.is_complete ? "" : "; later entries are missing";
    writeProperties({
      cluster: history.cluster_id,
      state: describeState(history),
      ...(history.restored_from.length > 0 && { "restored from": history.restored_from.join(", ") }),
      "first entry": history.first_entry_at,
      "last entry": `${history.last_entry_at} (entry ${history.last_index})`,
      "can be restored": ranges === "" ? "no: it has no full backup" : `${ranges}${missing}`,
    });
  }
}

/**
 * Describes a history without claiming that it is or isn't production. The archive can't tell: after a test restore, an
 * idle production cluster looks as if the test had replaced it.
 */
function describeState({ state, replaced_by: successor, restored_from: origins }: HistoryFacts): string {
  if (successor !== null) return `has archived nothing since ${successor} was restored from it`;
  return state === "current" && origins.length > 0 ? "restored, as production or as a test" : state;
}

export function startAfreshCommand() {
  return defineCommand("start-afresh", {
    effect: LOCAL_WRITE,
    exitCodes: { ...LOCAL_CODES, 1: "the archive could not be read or written, or the output could not be saved" },
  })
    .description("give up the histories in an archive, so that a new cluster can start counting from 1")
    .argument(...ARGUMENT)
    .option(
      "--keep <cluster-id>",
      "give up only the histories that compete with this one, and take it back if it was given up",
    )
    .option("-y, --yes", "skip the confirmation prompt")
    .addOption(
      // addOutputOption would default to JSON in a pipe, which would break scripts that read this command's text.
      new Option("-o, --output <format>", "table, or json: what was done").choices(["table", "json"]).default("table"),
    )
    .addHelpText("after", AFRESH_HELP)
    .action(async (location, { keep, yes, output }) => {
      const done = await startAfresh(localPorts(terminal), { location, keep }, yes ? undefined : confirm).catch(
        asFailure,
      );
      if (output === "json") return writeJson({ done });
      for (const sentence of done) writeLine(sentence);
    });
}

const AFRESH_HELP = `
The numbers of a history that was given up may be issued again, so run \`folio archive\` first. No backup is deleted, and
\`folio restore --cluster ID\` can still restore such a history. Waiting or stopped nodes continue within seconds.

Examples:
  $ folio start-afresh s3://backups/folio`;

async function confirm({ location, what, histories, unknownKept }: Abandonment): Promise<void> {
  writeLine(`This would give up ${histories.length > 0 ? "these histories" : what} in ${location}:`);
  writeHistories(histories);
  if (unknownKept !== undefined) writeLine(`Cluster ${unknownKept} has archived nothing here, so no history is kept.`);
  const unchanged = `nothing was changed: confirm with --yes to abandon ${what}`;
  if (!isInteractive()) throw new CommandFailure(exitCode.usage, unchanged);
  await requireYes("Their numbers may then be issued again. Continue?", "nothing was changed");
}
