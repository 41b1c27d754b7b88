import { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode, exitCodeHelp } from "../../admin/exit-code.js";
import { instantText } from "../../lib/time.js";
import {
  type Archive,
  currentClusters,
  describeCluster,
  firstTime,
  planRetirement,
  retire,
  successorsOf,
} from "../../node/archive/histories.js";
import { type ArchivedCluster, describeFailure, listSegments, restorableEnd } from "../../node/archive/layout.js";
import { restorableFrom } from "../../node/recovery/sources.js";
import { isInteractive, requireYes } from "../base/prompt.js";
import { addOutputOption, type OutputFormat, writeJson, writeLine } from "../output/output.js";
import { writeProperties } from "../output/tables.js";
import { backupTo, openArchive } from "./restore-source.js";

// The commands that work on an archive without restoring it.

const ARGUMENT = ["[archive]", "a folder or s3://bucket/path; default: BACKUP_TO"] as const;

export function archiveCommand(): Command {
  const command = new Command("archive")
    .description("list the histories in an archive, and what can be restored")
    .argument(...ARGUMENT);
  return addOutputOption(command)
    .addHelpText("after", ARCHIVE_HELP)
    .action((text: string | undefined, { output }: { readonly output: OutputFormat }) =>
      withArchive(text, async (archive) => {
        const { target, catalog } = archive;
        const histories = await describeHistories(archive, catalog.clusters);
        const advice = adviceFor(archive, histories);
        if (output === "json") {
          return writeJson({ location: target.name, histories, backup_file: catalog.backupFile ?? null, advice });
        }
        writeHistories(histories);
        for (const line of advice) writeLine(line);
      }),
    );
}

const ARCHIVE_HELP = `
A history is what one cluster has archived, and every restore starts a new one. It is current, replaced by a restore, or given up.
This command only reads the objects' names. \`folio restore --dry-run\` checks their contents.

Examples:
  $ folio archive s3://backups/folio
${exitCodeHelp}`;

async function withArchive(text: string | undefined, run: (archive: Archive) => Promise<void>): Promise<void> {
  const location = text ?? backupTo();
  if (location === "") throw new CommandFailure(exitCode.usage, "specify the archive, or set BACKUP_TO");
  const archive = await openArchive(location);
  try {
    await run(archive);
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    throw new CommandFailure(
      exitCode.unexpected,
      `the archive ${location} can't be read or written: ${describeFailure(error)}`,
    );
  } finally {
    archive.target.close();
  }
}

type Described = Awaited<ReturnType<typeof describeHistory>>;

/** Oldest first. */
function describeHistories(archive: Archive, clusters: readonly ArchivedCluster[]): Promise<Described[]> {
  const sorted = clusters.toSorted((a, b) => firstTime(a) - firstTime(b));
  return Promise.all(sorted.map((cluster) => describeHistory(archive, cluster)));
}

async function describeHistory({ target, catalog }: Archive, cluster: ArchivedCluster) {
  const { id, fulls, end, isRetired, predecessors } = cluster;
  const successor = successorsOf(catalog, cluster).toSorted((a, b) => firstTime(a) - firstTime(b))[0];
  const [from, full] = [restorableFrom([cluster]), fulls.at(-1)];
  const reached = full && restorableEnd(full, await listSegments(target, id, full.index));
  return {
    cluster_id: id,
    state: isRetired ? "given up" : successor === undefined ? "current" : "replaced",
    replaced_by: isRetired ? null : (successor?.id ?? null),
    restored_from: predecessors,
    first_entry_at: instantText(firstTime(cluster)),
    last_entry_at: instantText(end.time),
    last_index: end.index,
    restorable_from: from === undefined ? null : instantText(from),
    restorable_until: reached === undefined ? null : instantText(reached.time),
    is_complete: reached !== undefined && reached.index >= end.index,
  };
}

function writeHistories(histories: readonly Described[]): void {
  for (const history of histories) {
    const { restorable_from: from, restorable_until: until } = history;
    const missing = history.is_complete ? "" : "; later entries are missing";
    writeProperties({
      cluster: history.cluster_id,
      state: history.replaced_by === null ? history.state : `replaced by ${history.replaced_by}`,
      ...(history.restored_from.length > 0 && { "restored from": history.restored_from.join(", ") }),
      "first entry": history.first_entry_at,
      "last entry": `${history.last_entry_at} (entry ${history.last_index})`,
      "can be restored": from === null ? "no: it has no full backup" : `${from} to ${until}${missing}`,
    });
  }
}

/** Only the operator knows which history is production's, so each sentence starts with the case that it is for. */
function adviceFor({ target: { name }, catalog }: Archive, histories: readonly Described[]): readonly string[] {
  const current = currentClusters(catalog);
  if (current.length === 0) {
    const file = catalog.clusters.length === 0 ? catalog.backupFile : undefined;
    if (file === undefined)
      return [`${name} has no current history, so empty nodes may create a cluster that counts from 1.`];
    return [
      `${name} has no history, but it has ${file}. Restore that file, or give it up with \`folio start-afresh ${name}\`.`,
    ];
  }
  const choice = current.length > 1 ? " --cluster ID" : "";
  const skips = current.length > 1 ? " It keeps that cluster's documents, and skips the numbers of the others." : "";
  return [
    ...(current.length > 1 ? [`${current.length} histories are current, and Folio doesn't choose between them.`] : []),
    `If production's data is lost or behind, stop every cluster that uses this archive and run \`folio restore ${name}${choice}\`.${skips}`,
    ...(histories.length > 1
      ? [
          `If production is intact and a test has written here, stop the test and run \`folio start-afresh ${name} --keep ID\` with production's id.`,
          "If one node still has its data from before a restore, let it join the new cluster with an empty folder.",
        ]
      : []),
    "If nodes of a test or a separate cluster wait because of this archive, give them their own BACKUP_TO, or none.",
  ];
}

interface StartAfreshOptions {
  readonly keep?: string;
  readonly yes?: true;
}

export function startAfreshCommand(): Command {
  return new Command("start-afresh")
    .description("give up the histories in an archive, so that a new cluster can start counting from 1")
    .argument(...ARGUMENT)
    .option(
      "--keep <cluster-id>",
      "give up only the histories that compete with this one, and take it back if it was given up",
    )
    .option("--yes", "skip the confirmation prompt")
    .addHelpText("after", AFRESH_HELP)
    .action(async (text: string | undefined, options: StartAfreshOptions) => {
      if (options.keep !== undefined && !/^[0-9a-f]{32}$/.test(options.keep)) {
        throw new CommandFailure(exitCode.usage, "--keep needs a cluster id of 32 hexadecimal digits");
      }
      await withArchive(text, (archive) => startAfresh(archive, options));
    });
}

const AFRESH_HELP = `
The numbers of a history that was given up may be issued again, so run \`folio archive\` first. No backup is deleted, and
\`folio restore --cluster ID\` can still restore such a history. Waiting nodes continue within seconds.

Examples:
  $ folio start-afresh s3://backups/folio
${exitCodeHelp}`;

async function startAfresh(archive: Archive, { keep, yes }: StartAfreshOptions): Promise<void> {
  const { target, catalog } = archive;
  const plan = planRetirement(catalog, keep);
  const { clusters, revived } = plan;
  const what = clusters.length > 0 ? `cluster ${clusters.map(describeCluster).join(", ")}` : plan.backupFile;
  if (what === undefined && revived === undefined) return writeLine(`${target.name} contains nothing to abandon.`);
  if (what !== undefined && yes === undefined) {
    writeLine(`This would give up ${clusters.length > 0 ? "these histories" : what} in ${target.name}:`);
    writeHistories(await describeHistories(archive, clusters));
    if (keep !== undefined && !catalog.clusters.some(({ id }) => id === keep)) {
      writeLine(`Cluster ${keep} has archived nothing here, so no history is kept.`);
    }
    const unchanged = `nothing was changed: confirm with --yes to abandon ${what}`;
    if (!isInteractive()) throw new CommandFailure(exitCode.usage, unchanged);
    await requireYes("Their numbers may then be issued again. Continue?", "nothing was changed");
  }
  await retire(target, plan);
  if (what !== undefined) writeLine(`Abandoned ${what}. Nothing was deleted.`);
  if (revived !== undefined) writeLine(`Cluster ${describeCluster(revived)} is no longer given up.`);
}
