import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode, exitCodeHelp } from "../../admin/exit-code.js";
import { JournalCheck } from "../../admin/verify/backup.js";
import { CheckpointFault, readCheckpoints, type SignedCheckpoint } from "../../admin/verify/checkpoint.js";
import { ExportCheck, type ExportReport } from "../../admin/verify/export.js";
import { readSnapshotFile, SNAPSHOT_TITLE } from "../../raft/storage/snapshot/file.js";
import { aboutFile, asCommandFailure } from "../base/file-errors.js";
import { choosesOutput, type OutputFormat, writeJson, writeLine } from "../output/output.js";
import { writeRows } from "../output/tables.js";

interface VerifyOptions {
  readonly checkpoint: readonly string[];
  readonly key?: string;
  readonly part?: true;
  readonly output: OutputFormat;
}

/** `folio verify FILE` */
export function verifyCommand(): Command {
  const command = new Command("verify")
    .description("check that an export is unchanged and every number accounted for; needs no running node")
    .argument("<file>", "what `folio export` wrote (NDJSON), or a backup; - for an export on standard input")
    .option("--checkpoint <file>", "the saved output of `folio checkpoints`; may be repeated", added, [])
    .option("--part", "the export was made with --from or --period: it need not begin with the first record")
    .option("--key <public-key>", "only accept checkpoints signed with this key");
  return choosesOutput(command)
    .addHelpText(
      "after",
      `\nExamples:\n  $ folio verify invoices.ndjson --checkpoint INV-checkpoint.json\n${exitCodeHelp}`,
    )
    .action(async (path: string, options: VerifyOptions) => {
      const checkpoints: SignedCheckpoint[] = [];
      for (const file of options.checkpoint) checkpoints.push(...(await checkpointsIn(file, options.key)));
      if (await isBackup(path)) return verifyBackup(path, checkpoints, options.output);
      const report = await check(path, new ExportCheck(checkpoints, options.part === true));
      if (report.prefix === "") {
        const hint = "Only NDJSON exports can be verified, not CSV or xlsx: folio export PREFIX FILE.ndjson";
        throw new CommandFailure(exitCode.usage, `${path} has no records of an export. ${hint}`);
      }
      if (checkpoints.length > 0 && !checkpoints.some(({ prefix }) => prefix === report.prefix)) {
        throw new CommandFailure(exitCode.usage, `none of the checkpoints is of ${report.prefix}`);
      }
      const isSound = report.faults.length === 0 && report.accounts.every(({ missing }) => missing.length === 0);
      if (options.output === "json") writeJson(jsonOf(report, isSound));
      else writeReport(report);
      if (!isSound) process.exitCode = exitCode.conflict;
    });
}

/** The records of all sequences, also of before each had a chain of its own: administrators have them in backups. */
async function verifyBackup(path: string, checkpoints: readonly SignedCheckpoint[], output: OutputFormat) {
  const found = new JournalCheck(checkpoints);
  try {
    for await (const part of readSnapshotFile(createReadStream(path))) {
      if (part.kind === "rows") for (const row of part.rows) found.read(row);
    }
  } catch (error) {
    throw asCommandFailure(aboutFile(path, error));
  }
  const { entries, last, provenTo, faults } = found.end();
  const isSound = faults.length === 0;
  if (!isSound) process.exitCode = exitCode.conflict;
  if (output === "json") {
    const proven = { last_entry: last ?? null, proven_to_entry: provenTo ?? null };
    writeJson({ valid: isSound, entries, ...proven, faults });
    return;
  }
  for (const fault of faults) writeLine(fault);
  if (!isSound) writeLine(`${entries} entries up to ${last ?? 0}, ${faults.length} faults.`);
  else writeVerdict({ what: `${entries} entries`, unit: "entry", provenTo, last: last ?? 0 });
}

/** Prints the verdict, including what the file alone can't prove. */
function writeVerdict(found: {
  readonly what: string;
  readonly unit: string;
  readonly provenTo: number | undefined;
  readonly last: number;
}): void {
  const { what, unit, provenTo, last } = found;
  writeLine(`${what}, complete up to ${unit} ${last}; only a newer checkpoint can show whether more followed.`);
  if (provenTo === undefined) writeLine("No checkpoint: a rewrite of all records would go unnoticed.");
  else if (provenTo === last) writeLine("The checkpoint proves them.");
  else writeLine(`The checkpoint proves those up to ${provenTo}. A rewrite of the later ones would go unnoticed.`);
}

async function isBackup(path: string): Promise<boolean> {
  if (path === "-") return false;
  try {
    const begin = createReadStream(path, { end: SNAPSHOT_TITLE.length - 1, encoding: "latin1" });
    let text = "";
    for await (const piece of begin) text += piece;
    return text === SNAPSHOT_TITLE;
  } catch (error) {
    throw asCommandFailure(aboutFile(path, error));
  }
}

function added(file: string, before: readonly string[]): readonly string[] {
  return [...before, file];
}

async function checkpointsIn(path: string, key: string | undefined): Promise<readonly SignedCheckpoint[]> {
  try {
    return readCheckpoints(await readFile(path, "utf8"), key);
  } catch (error) {
    if (error instanceof CheckpointFault) throw new CommandFailure(exitCode.usage, `${path}: ${error.message}`);
    throw asCommandFailure(aboutFile(path, error));
  }
}

async function check(path: string, found: ExportCheck): Promise<ExportReport> {
  try {
    const input = path === "-" ? process.stdin : createReadStream(path);
    for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) found.read(line);
  } catch (error) {
    throw asCommandFailure(aboutFile(path, error));
  }
  return found.end();
}

function jsonOf({ accounts, faults, ...report }: ExportReport, isSound: boolean): object {
  return {
    valid: isSound,
    prefix: report.prefix,
    records: report.records,
    first_record: report.first ?? null,
    last_record: report.last ?? null,
    proven_to_record: report.provenTo ?? null,
    records_without_proof: report.unproven,
    proven_earlier_records: report.earlier,
    beginning_proven: report.isBeginningProven,
    faults: faults.map(({ kind, line, detail }) => ({ kind, line: line ?? null, detail })),
    series: accounts.map(({ period, scopeKey, epoch, first, last, missing }) => ({
      period,
      scope_key: scopeKey,
      epoch,
      first_counter: first,
      last_counter: last,
      missing: missing.map((range) => ({ first_counter: range.first, last_counter: range.last })),
    })),
  };
}

function writeReport(report: ExportReport): void {
  const { faults, accounts, prefix, records, first, last = 0, provenTo, unproven, earlier, isBeginningProven } = report;
  if (faults.length > 0) {
    writeRows(faults, [
      ["FOUND", "kind"],
      ["LINE", "line"],
      ["WHAT", "detail"],
    ]);
  }
  const series = accounts.map(({ missing, ...account }) => ({
    ...account,
    missing: missing
      .map((range) => (range.first === range.last ? range.first : `${range.first}-${range.last}`))
      .join(", "),
  }));
  if (series.length > 0) {
    writeRows(series, [
      ["PERIOD", "period"],
      ["OF", "scopeKey"],
      ["FROM", "first"],
      ["TO", "last"],
      ["NOT ACCOUNTED FOR", "missing"],
    ]);
  }
  const what = `${prefix}: ${records === 0 ? "no records in a chain" : `records ${first} to ${last}`}`;
  if (faults.length > 0) writeLine(`${what}, ${faults.length} faults.`);
  else if (records === 0) writeLine(`${what}.`);
  else writeVerdict({ what, unit: "record", provenTo, last });
  if (unproven > 0)
    writeLine(`${unproven} earlier records are from before there were chains: nothing here proves them.`);
  if (unproven === 0 && provenTo !== undefined && !isBeginningProven) {
    writeLine("The checkpoint does not show whether there were records from before there were chains.");
  }
  if (earlier > 0) writeLine(`It also proves ${earlier} earlier records, from before there were chains.`);
}
