import { Command } from "commander";
import { escapeInvisible } from "../../lib/escape-invisible.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { CSV_COLUMNS } from "../output/csv-columns.js";
import { writeLine, writeRecord } from "../output/output.js";

interface GiveUpOptions extends ConnectionOptions {
  readonly reason: string;
  readonly generatedBy?: string;
}

export function giveUpImportCommand(): Command {
  const command = new Command("give-up-import")
    .description("give up the rest of an unfinished import, so that draws don't skip to its last number (operators)")
    .argument("<prefix>", "the sequence")
    .argument("<number>", "the last number of the import's list, as folio status shows it")
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--generated-by <text>", "your name, for the audit trail");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio give-up-import INV INV2026-9999999 --reason 'a typo in the list'",
  ]).action(async (prefix: string, number: string, options: GiveUpOptions) => {
    const request = { prefix, last_full_number: number, reason: options.reason, generated_by: options.generatedBy };
    const response = await connect(options).call("giveUpImport", request);
    if (options.output === "table") writeLine(`${response.message}.`);
    else writeRecord(options.output, response, CSV_COLUMNS.importGivenUp);
    if (response.warning) process.stderr.write(`Warning: ${escapeInvisible(response.warning)}\n`);
  });
}
