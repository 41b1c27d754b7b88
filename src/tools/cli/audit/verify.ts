import { createInterface } from "node:readline";
import { folioCommand } from "../../../lib/shell-word.js";
import { readSnapshotFile, SNAPSHOT_TITLE } from "../../../raft/offline.js";
import { CLUSTER } from "../../../sequence/public/names.js";
import { expandZone } from "../../../server/public/basics.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { countCells, fingerprint, type PeriodReport, periodName } from "../../api-calls/period-report.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { verifyAuditorFile } from "../../verify/auditor-file.js";
import { BackupCheck } from "../../verify/backup.js";
import {
  CheckpointFault,
  isPublicKey,
  parseCheckpoints,
  type SignedCheckpoint,
  type TrustedKeys,
} from "../../verify/checkpoint.js";
import { ExportCheck, type ExportReport, type Fault } from "../../verify/export.js";
import { isReport, ReportCheck, type SavedReport } from "../../verify/report.js";
import { parseReportFile } from "../../verify/report-file.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { asCommandFailure, explainFileError } from "../base/file-errors.js";
import { shellPath } from "../base/program-name.js";
import { CHECK } from "../effects.js";
import { counted, withActivity } from "../output/activity.js";
import { addOutputOption, writeJson, writeLine } from "../output/output.js";
import { formatCell, writeRows } from "../output/tables.js";
import {
  type Listed,
  listSources,
  openSource,
  openText,
  readStart,
  readZip,
  type Source,
  toSource,
} from "./verify-sources.js";
import {
  collectKeys,
  isTrusted,
  requireSomeKey,
  type Trust,
  trustIn,
  trustInAll,
  writeTrust,
  writeTrustInAll,
} from "./verify-trust.js";

const ENCODINGS = "in UTF-8 or in UTF-16 with a byte order mark";

function declareVerify() {
  const command = defineCommand("verify", {
    effect: CHECK,
    exitCodes: {
      0: "every file is intact",
      1: "a file could not be read, or the output could not be saved",
      2: "invalid command or value, no public key in --key, a missing or unsupported file, a damaged backup or ZIP file, or a --checkpoint file that is invalid, has an untrusted key or is for another sequence",
      4: "a file was altered, is incomplete, or doesn't match its signature or checkpoint, or no signature by --key covers it",
    },
  })
    .description("check that an export or a closed period's audit file is unchanged and complete; works offline")
    .argument(
      "<file>",
      "a file from `folio close`, an NDJSON export, a backup, or a ZIP file of these; - reads standard input",
    )
    .argument("[files...]", "more files, each checked on its own")
    .option(
      "--checkpoint <file>",
      "a file with the saved output of `folio checkpoints`, or a period report; may be repeated",
      collect,
      [],
    )
    .option("--part", "accept a partial export (made with --from or --period)")
    .option(
      "--key <public-key>",
      "require a signature by this key, from `folio checkpoints --keys`; may be repeated, or a comma-separated list",
      collectKeys,
    );
  return addOutputOption(command).addHelpText(
    "after",
    `\nExamples:\n  $ folio verify INV-2026-11.json --key KEY\n  $ folio verify *.json --key KEY1,KEY2,KEY3\n  $ folio verify invoices.ndjson --checkpoint INV-checkpoint.json`,
  );
}

type VerifyOptions = OptionsOf<typeof declareVerify>;

export function verifyCommand() {
  return declareVerify().action(verify);
}

async function verify(first: string, more: readonly string[], options: VerifyOptions): Promise<void> {
  requireSomeKey(options.key);
  const saved: SavedCheckpoints[] = [];
  for (const file of options.checkpoint) saved.push(await loadCheckpoints(file, options.key));
  if (more.length > 0) return verifyMany(listSources([first, ...more]), saved, options);
  const source = await toSource(first);
  const packed = await readZip(source);
  if (packed !== undefined) return verifyMany(packed, saved, options);
  const outcome = await verifyOne(source, saved, options);
  if (!outcome.valid) process.exitCode = exitCode.conflict;
  writeSummary(outcome, [outcome], saved, options);
}

/**
 * Prints the result as JSON, or ends the table. Both name the sequences that have a checkpoint but no file, because
 * a set of valid files can still be incomplete.
 */
function writeSummary(
  result: Outcome,
  files: readonly Outcome[],
  saved: readonly SavedCheckpoints[],
  options: VerifyOptions,
): void {
  const prefixes = new Set(saved.flatMap(({ checkpoints }) => checkpoints.map(({ prefix }) => prefix)));
  // CLUSTER is the prefix of the records about the cluster itself. It is no sequence, so no file is expected for it.
  for (const prefix of [CLUSTER, ...files.map((file) => String(file["prefix"]))]) prefixes.delete(prefix);
  const unused = [...prefixes];
  if (options.output === "json") writeJson({ ...result, unused_checkpoints: unused });
  else if (unused.length > 0) writeLine(`Unused checkpoints: no file was checked against those of ${abridge(unused)}.`);
}

/** Like `verifyOne`, but a file that can't be checked doesn't stop the others. */
async function verifyAmongMany(
  source: Listed,
  saved: readonly SavedCheckpoints[],
  options: VerifyOptions,
): Promise<Outcome> {
  try {
    if (source.failure !== undefined) throw source.failure;
    const outcome = await verifyOne(source, saved, options);
    if (!outcome.valid) process.exitCode = exitCode.conflict;
    return outcome;
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    // A file that was altered matters more than one that couldn't be read.
    if (process.exitCode !== exitCode.conflict) process.exitCode = error.exitCode;
    if (options.output === "table") writeLine(formatCell(error.message));
    return { valid: false, error: error.message, ...trustIn([], options.key) };
  }
}

async function verifyMany(
  sources: Iterable<Listed> | AsyncIterable<Listed>,
  saved: readonly SavedCheckpoints[],
  options: VerifyOptions,
) {
  const isTable = options.output === "table";
  const files: (Outcome & { readonly file: string })[] = [];
  for await (const source of sources) {
    const file = source.path;
    if (isTable) writeLine(`${formatCell(file)}:`);
    files.push({ file, ...(await verifyAmongMany(source, saved, options)) });
    if (isTable) writeLine("");
  }
  const failed = files.filter(({ valid }) => !valid).map(({ file }) => formatCell(file));
  const passed = files.length === 1 ? "The file is valid." : `All ${files.length} files are valid.`;
  if (isTable)
    writeLine(failed.length === 0 ? passed : `${failed.length} of ${files.length} files failed: ${failed.join(", ")}`);
  if (isTable && failed.length === 0) writeTrustInAll(files, options.key);
  writeSummary({ valid: failed.length === 0, files, ...trustInAll(files, options.key) }, files, saved, options);
}

/** A file's result as JSON. */
type Outcome = { readonly valid: boolean } & Trust & Readonly<Record<string, unknown>>;

/** Checks a file, and prints the result if the output is a table. */
async function verifyOne(source: Source, saved: readonly SavedCheckpoints[], options: VerifyOptions): Promise<Outcome> {
  const checkpoints = saved.flatMap((file) => file.checkpoints);
  const start = await readStart(source);
  if (start.startsWith(SNAPSHOT_TITLE)) return verifyBackup(source, checkpoints, options);
  // JSON that doesn't start like an NDJSON export may be a period's report. Anything else is checked as an export.
  const mayBeReport = !EXPORT_START.test(start) && start.trimStart().startsWith("{");
  const { report, checked, notes } = await withActivity("Verifying", async (show) => {
    const verdict = mayBeReport ? await verifyFile(source, checkpoints, options, show) : undefined;
    return verdict ?? verifyExport(source, saved, options);
  });
  if (checkpoints.length > 0 && !checkpoints.some(({ prefix }) => prefix === report.prefix)) {
    throw new CommandFailure(exitCode.usage, `none of the checkpoints belongs to ${report.prefix}`);
  }
  const isIntact = report.faults.length === 0 && report.accounts.every(({ missing }) => missing.length === 0);
  const trust = trustIn(report.signingKeys, options.key);
  const isValid = isIntact && isTrusted(trust);
  if (options.output === "table") {
    writeReport(report);
    for (const note of isValid ? notes : []) writeLine(formatCell(note));
    writeTrust(trust, isValid);
  }
  return {
    ...toJson(report, isValid),
    checked_reports: checked.length,
    fingerprints: isValid ? checked.map(fingerprintOf) : [],
    ...trust,
  };
}

interface SavedCheckpoints {
  readonly checkpoints: readonly SignedCheckpoint[];
  /** The report that they came with. */
  readonly report: SavedReport | undefined;
}

interface Verdict {
  readonly report: ExportReport;
  /** The reports whose figures were computed again. */
  readonly checked: readonly SavedReport[];
  /** Shown if nothing is wrong. */
  readonly notes: readonly string[];
}

const EXPORT_START = /^\{"record":\d+,"message_id"/;

/**
 * Checks an auditor's file from `folio close`: a period's report together with its records.
 * @returns undefined if the file isn't a report
 */
async function verifyFile(
  source: Source,
  others: readonly SignedCheckpoint[],
  options: VerifyOptions,
  show: (count: string) => void,
): Promise<Verdict | undefined> {
  const { path } = source;
  const open = () => counted(openText(source), show);
  const file = await verifyAuditorFile(open, { others, trustedKeys: options.key }).catch((error: unknown) => {
    throw asCommandFailure(explainFileError(path, error));
  });
  if (file === undefined && (await contains(source, '"checkpoints"'))) {
    throw new CommandFailure(exitCode.conflict, `${path} is no longer valid JSON: it was edited or truncated`);
  }
  if (file === undefined || !isReport(file.body)) return undefined;
  const { body, report } = file;
  if (!("records" in body)) {
    const keys = options.key === undefined ? "" : ` --key ${options.key.filter(isPublicKey).join(",")}`;
    const advice = `${folioCommand("export", [String(body["prefix"])])} | folio verify - --checkpoint ${shellPath(path)}${keys}`;
    throw new CommandFailure(
      exitCode.usage,
      `${path} is a report that doesn't include its records. To verify it against an export, run: ${advice}`,
    );
  }
  return { report, checked: [body], notes: report.faults.length > 0 ? [] : confirmation(body) };
}

/**
 * Checks an export's hash chain. If a period's report was passed as --checkpoint, it also recomputes that report's
 * figures from the exported records.
 */
async function verifyExport(
  source: Source,
  saved: readonly SavedCheckpoints[],
  { part }: VerifyOptions,
): Promise<Verdict> {
  const { path } = source;
  const chain = new ExportCheck(
    saved.flatMap((file) => file.checkpoints),
    part === true,
  );
  const zone = (name: string) => expandZone(name).zoneTransitions;
  const reports = saved.flatMap(({ report, checkpoints: [own] }) =>
    report && own ? [{ report, own, check: new ReportCheck(report, own, zone) }] : [],
  );
  try {
    const input = openText(source);
    for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
      const record = chain.read(line);
      if (record !== undefined) for (const { check } of reports) check.read(record);
    }
  } catch (error) {
    throw asCommandFailure(explainFileError(path, error));
  }
  const found = chain.end();
  if (found.prefix === "") {
    const hint = `Only NDJSON exports can be verified, not CSV or xlsx. They must be ${ENCODINGS}. To create one, run: folio export PREFIX FILE.ndjson`;
    throw new CommandFailure(exitCode.usage, `${path} contains no exported records. ${hint}`);
  }
  const relevant = reports.filter(({ own }) => own.prefix === found.prefix);
  // A partial export can only confirm a report if it starts no later than the first record that the report needs.
  const covered = relevant.filter(({ check }) => !part || !((found.first ?? 1) > Math.max(1, check.firstRecord)));
  const faults = relevant
    .flatMap((one) => one.check.end(covered.includes(one)))
    .map((detail): Fault => ({ kind: "figure", line: undefined, detail }));
  const notes = (faults.length > 0 ? [] : relevant).flatMap((one) =>
    covered.includes(one)
      ? confirmation(one.report)
      : ["The report's figures were not checked, because that requires a complete export."],
  );
  return {
    report: { ...found, faults: [...found.faults, ...faults] },
    checked: covered.map((one) => one.report),
    notes,
  };
}

/** Repeats the figures of a report that passed, to compare with the printed page. */
function confirmation(saved: SavedReport): readonly string[] {
  const report = saved as PeriodReport;
  return [
    `The figures for ${periodName(report.period)} match the records. Count: ${countCells(report).join(" (")}).`,
    `Fingerprint: ${fingerprintOf(saved)}`,
  ];
}

function fingerprintOf(saved: SavedReport): string {
  return fingerprint((saved as PeriodReport).checkpoints[0]?.link ?? "");
}

async function contains(source: Source, word: string): Promise<boolean> {
  let text = "";
  for await (const chunk of openText(source)) {
    text = text.slice(-word.length) + chunk.toString("latin1");
    if (text.includes(word)) return true;
  }
  return false;
}

/**
 * Checks a backup. It holds the records of all sequences, including old ones that were written before Folio kept a hash
 * chain for each sequence.
 */
async function verifyBackup(source: Source, checkpoints: readonly SignedCheckpoint[], { output, key }: VerifyOptions) {
  const found = new BackupCheck(checkpoints);
  try {
    for await (const part of readSnapshotFile(openSource(source))) {
      if (part.kind === "rows") for (const row of part.rows) found.read(row);
    }
  } catch (error) {
    throw asCommandFailure(explainFileError(source.path, error));
  }
  const { entries, last, provenTo, signingKeys, faults } = found.end();
  const trust = trustIn(signingKeys, key);
  const isValid = faults.length === 0 && isTrusted(trust);
  if (output === "table") {
    for (const fault of faults) writeLine(fault);
    if (faults.length > 0) writeLine(`${entries} entries up to ${last ?? 0}, ${faults.length} faults.`);
    else writeVerdict({ what: `${entries} entries`, unit: "entry", provenTo, last: last ?? 0 });
    writeTrust(trust, isValid);
  }
  return { valid: isValid, entries, last_entry: last ?? null, proven_to_entry: provenTo ?? null, faults, ...trust };
}

/** Prints the verdict, including what the file alone can't prove. */
function writeVerdict(found: {
  readonly what: string;
  readonly unit: string;
  readonly provenTo: number | undefined;
  readonly last: number;
}): void {
  const { what, unit, provenTo, last } = found;
  writeLine(
    `${what}, complete up to ${unit} ${last}; only a newer checkpoint can show whether more were written later.`,
  );
  if (provenTo === undefined) writeLine("No checkpoint was given, so a rewrite of all records can't be detected.");
  else if (provenTo === last) writeLine("The checkpoint covers all of them.");
  else writeLine(`The checkpoint covers everything up to ${provenTo}. A rewrite of anything later can't be detected.`);
}

function collect(file: string, before: readonly string[]): readonly string[] {
  return [...before, file];
}

async function loadCheckpoints(path: string, keys: TrustedKeys): Promise<SavedCheckpoints> {
  try {
    const { body, hasRepeatedField } = (await parseReportFile(openText({ path }))) ?? {};
    if (body === undefined) {
      throw new CheckpointFault(`invalid JSON: expected a response from GET /checkpoints, ${ENCODINGS}`);
    }
    if (hasRepeatedField) throw new CheckpointFault("a field appears twice, so the file was edited");
    const checkpoints = parseCheckpoints(body, keys);
    return { checkpoints, report: isReport(body) ? body : undefined };
  } catch (error) {
    if (error instanceof CheckpointFault) throw new CommandFailure(exitCode.usage, `${path}: ${error.message}`);
    throw asCommandFailure(explainFileError(path, error));
  }
}

function toJson({ accounts, faults, ...report }: ExportReport, isValid: boolean) {
  return {
    valid: isValid,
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
      ["FAULT", "kind"],
      ["LINE", "line"],
      ["DETAIL", "detail"],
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
      ["SCOPE", "scopeKey"],
      ["FROM", "first"],
      ["TO", "last"],
      ["NOT ACCOUNTED FOR", "missing"],
    ]);
  }
  const what = `${prefix}: ${records === 0 ? "no records in a chain" : `records ${first} to ${last}`}`;
  if (faults.length > 0) writeLine(`${what}, ${faults.length} faults.`);
  else if (records === 0) writeLine(`${what}.`);
  else writeVerdict({ what, unit: "record", provenTo, last });
  if (unproven > 0) writeLine(`${unproven} earlier records predate the hash chain and can't be verified.`);
  if (unproven === 0 && provenTo !== undefined && !isBeginningProven) {
    writeLine("The checkpoint does not show whether any records predate the hash chain.");
  }
  if (earlier > 0) writeLine(`It also covers ${earlier} earlier records that predate the hash chain.`);
}
