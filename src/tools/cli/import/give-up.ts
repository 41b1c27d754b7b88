import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { checkFirst } from "../effects.js";
import { WRITE_CODES } from "../exit-codes.js";
import { writeLine, writeRecord } from "../output/output.js";

const IMPORT_GIVEN_UP_CSV = ["message", "message_id", "warning"];

export function giveUpImportCommand() {
  const command = defineCommand("give-up-import", {
    effect: checkFirst("status PREFIX"),
    exitCodes: {
      ...WRITE_CODES,
      3: "no such sequence, or no unfinished import ends at this number",
      4: "a draw or a restore has already passed its end",
    },
  })
    .description("give up the rest of an unfinished import, so that draws don't skip to its last number (operators)")
    .argument("<prefix>", "the sequence")
    .argument("<number>", "the last number of the import's list, as folio status shows it")
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--generated-by <text>", "your name, for the audit trail");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio give-up-import INV INV2026-9999999 --reason 'a typo in the list'",
  ]).action(async (prefix, number, options) => {
    const request = { prefix, last_full_number: number, reason: options.reason, generated_by: options.generatedBy };
    const response = await connect(options).call("giveUpImport", request);
    if (options.output === "table") writeLine(`${response.message}.`);
    else writeRecord(options.output, response, IMPORT_GIVEN_UP_CSV);
    if (response.warning) process.stderr.write(`Warning: ${escapeInvisible(response.warning)}\n`);
  });
}
