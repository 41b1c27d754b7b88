import { Option } from "@commander-js/extra-typings";
import { FolioError, type FolioErrorCode } from "../../../client/error.js";
import { localName } from "../../../sequence/public/names.js";
import {
  type FileEntry,
  parseEntries,
  readTextFile,
  SequencesFileError,
} from "../../../server/public/sequences-file.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode, exitCodeOf } from "../../api-calls/exit-code.js";
import { localDayReader } from "../../api-calls/local-day.js";
import type { Planned } from "../../api-calls/responses.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { canAsk, requireYes } from "../base/prompt.js";
import { confirmReading, needsConsent, writeWarnings } from "../base/typed-counters.js";
import { checkFirst } from "../effects.js";
import { PARTLY_DONE, WRITE_CODES } from "../exit-codes.js";
import { writeCsv, writeJson, writeLine } from "../output/output.js";
import { writeRows } from "../output/tables.js";
import { type FilePlan, planFile } from "./apply-plan.js";
import { checkProtections, confirmPlan, keepProtectionsOption, makeChange, planWarnings } from "./changes.js";

function declareApply() {
  const command = defineCommand("apply", {
    effect: checkFirst("apply FILE --dry-run"),
    exitCodes: {
      ...WRITE_CODES,
      2: "invalid command, file or definition, or not confirmed",
      4: "a definition conflicts with the cluster or changed meanwhile, --check found a difference, or --keep-protections stopped it",
      6: PARTLY_DONE,
    },
  })
    .description("update a cluster's sequences from a file (operators); sequences not in the file are unchanged")
    .argument(
      "<file>",
      "a YAML or JSON file in the format of SEQUENCES_FILE, as from folio config export; - for standard input",
    )
    .option("--dry-run", "only show what would change")
    .addOption(new Option("--check", "like --dry-run, but exit with 4 if a setting differs").implies({ dryRun: true }))
    .option("--update-copies", "pass a shared definition's changes on to the copies that still have its old values")
    .addOption(keepProtectionsOption())
    .option(
      "-y, --yes",
      "skip the confirmation prompts; a script needs this for a range below the counter, a deleted sequence, a removed protection, or digits with two readings",
    )
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio apply sequences.yaml --dry-run",
    "FOLIO_API_KEY=admin-demo folio apply sequences.yaml",
  ]);
}

type ApplyOptions = OptionsOf<typeof declareApply>;

/** `folio apply FILE`: updates a running cluster's definitions to match the file. */
export function applyCommand() {
  return declareApply().action(async (path, options) => {
    const isInput = path === "-";
    const name = isInput ? "standard input" : path;
    try {
      const entries = parseEntries(await readTextFile(isInput ? process.stdin : path));
      await apply(name, entries, options);
    } catch (error) {
      throw error instanceof SequencesFileError
        ? new CommandFailure(exitCode.usage, `${name}: ${error.message}`)
        : error;
    }
  });
}

async function apply(path: string, entries: readonly FileEntry[], options: ApplyOptions): Promise<void> {
  const filePlan = await planFile(entries, options).catch((error: unknown) => {
    throw zoneError(error, entries) ?? error;
  });
  // The output keeps the file's order. The copies that the file doesn't list come last.
  const places = new Map(entries.map(({ prefix }, index) => [prefix, index]));
  const placeOf = (prefix: string) => places.get(prefix) ?? entries.length;
  const plan = filePlan.steps.map(({ planned }) => planned).sort((a, b) => placeOf(a.prefix) - placeOf(b.prefix));
  const rejected = plan.find(({ outcome }) => outcome === "refused");
  const isApplied = rejected === undefined && options.dryRun !== true;
  const client = connect(options);
  writeWarnings(filePlan.warnings);
  for (const planned of plan) writeWarnings(await planWarnings(client, planned));
  if (isApplied) checkProtections(plan, options);
  if (isApplied && needsConsent(options)) await confirm(filePlan, plan, options);
  if (isApplied) await applyChanges(filePlan, options);
  if (options.output === "json") writeJson({ applied: isApplied, sequences: plan });
  else if (options.output === "csv")
    writeCsv(
      planRows(plan),
      COLUMNS.map(([, name]) => name),
    );
  else writePlan(plan, isApplied);
  if (rejected !== undefined) {
    const { prefix, code, detail } = rejected;
    const line = (entries[placeOf(prefix)] ?? entries[placeOf(localName(prefix))])?.line;
    throw new CommandFailure(
      exitCodeOf((code as FolioErrorCode | null) ?? "CONFLICT"),
      `nothing was changed: ${path}, line ${line}: ${prefix}: ${detail}${inheritanceHint(rejected, entries)}`,
    );
  }
  // A dry run shows its plan before it fails.
  if (!isApplied) checkProtections(plan, options);
  const different = differing(plan);
  if (options.check && different.length > 0)
    throw new CommandFailure(exitCode.conflict, `the cluster differs from ${path}: ${abridge(different)}`);
}

/** A new copy can be invalid because of a setting that its own entry doesn't show. */
function inheritanceHint({ prefix, version, code }: Planned, entries: readonly FileEntry[]): string {
  const shared = entries.find((entry) => entry.prefix === localName(prefix) && entry.settings["per_tenant"] === true);
  if (shared === undefined || shared.prefix === prefix || version > 0 || code !== "VALIDATION_ERROR") return "";
  return `. ${prefix} gets the settings of ${shared.prefix} (line ${shared.line}), unless its own entry overrides them`;
}

/** Leaves out a change that only confirms defaults, such as those of a sequence that a draw created. */
function differing(plan: readonly Planned[]): readonly string[] {
  return plan.filter(({ outcome, changes }) => outcome === "created" || changes.length > 0).map(({ prefix }) => prefix);
}

/** A node rejects the whole plan for an unknown time zone, and doesn't say whose it is. */
function zoneError(error: unknown, entries: readonly FileEntry[]): SequencesFileError | undefined {
  if (!(error instanceof FolioError) || error.field !== "time_zone") return undefined;
  for (const { prefix, settings, lineOf } of entries) {
    try {
      localDayReader(String(settings["time_zone"] ?? "UTC"));
    } catch {
      return new SequencesFileError(`${prefix}: ${error.message}`, lineOf("time_zone"));
    }
  }
  return undefined;
}

/** @throws CommandFailure if declined */
async function confirm({ isAmbiguous, copies }: FilePlan, plan: readonly Planned[], options: ApplyOptions) {
  if (isAmbiguous) await confirmReading(options);
  await confirmPlan(plan);
  // Updating the copies can't repeat a number, so a script isn't stopped for it.
  if (!canAsk() || ![...copies.values()].some((shared) => shared.copies.length > 0)) return;
  const changed = differing(plan);
  await requireYes(`Change ${changed.length} sequences (${abridge(changed)})?`, "nothing was changed");
}

/** Applies each change only to the version that was previewed. */
async function applyChanges({ steps, copies }: FilePlan, options: ApplyOptions): Promise<void> {
  for (const step of steps) {
    const { prefix, outcome, version } = step.planned;
    if (outcome === "unchanged") continue;
    await copies.get(prefix)?.beforeSharedChange();
    try {
      await makeChange(step, version, options);
    } catch (error) {
      if (!(error instanceof FolioError)) throw error;
      const sentence = `${prefix}: ${error.message}; other sequences may have been updated, so run the command again to finish`;
      throw new CommandFailure(exitCodeOf(error.code), sentence);
    }
    await copies.get(prefix)?.afterSharedChange();
  }
}

const COLUMNS = [
  ["SEQUENCE", "prefix"],
  ["OUTCOME", "outcome"],
  ["SETTING", "setting"],
  ["FROM", "from"],
  ["TO", "to"],
  ["NEXT NUMBER", "next_full_number"],
] as const;

/** One row for each changed setting. */
function planRows(plan: readonly Planned[]): readonly object[] {
  return plan.flatMap(({ prefix, outcome, changes, next_full_numbers: [next] }): readonly object[] => {
    if (outcome === "unchanged") return [];
    const row = { prefix, outcome, next_full_number: next };
    return changes.length === 0 ? [row] : changes.map((change) => ({ ...row, ...change }));
  });
}

function writePlan(plan: readonly Planned[], isApplied: boolean): void {
  const rows = planRows(plan);
  if (rows.length > 0) writeRows(rows, COLUMNS);
  const same = plan.filter(({ outcome }) => outcome === "unchanged").length;
  const rest = `${same} of ${plan.length} sequences already ${same === 1 ? "matches" : "match"} the file.`;
  writeLine(isApplied || rows.length === 0 ? rest : `${rest} Nothing was changed.`);
}
