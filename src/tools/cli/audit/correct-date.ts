import { addServerOptions, connect } from "../base/connection.js";
import { day, withDates } from "../base/dates.js";
import { defineCommand } from "../base/define-command.js";
import { isInteractive, requireYes } from "../base/prompt.js";
import { checkFirst } from "../effects.js";
import { WRITE_CODES } from "../exit-codes.js";
import { writeLine, writeRecord } from "../output/output.js";

const CORRECTED_DATE_CSV = ["full_number", "old_document_date", "document_date", "changed", "warnings"];

export function correctDateCommand() {
  const command = defineCommand("correct-date", {
    effect: checkFirst("find NUMBER"),
    exitCodes: {
      ...WRITE_CODES,
      3: "no such sequence or number",
      4: "a closed period, the number's state or the sequence's rules forbid this date",
    },
  })
    .description("correct a document's date in an open period without changing its number (operators)")
    .argument("<prefix>", "the sequence")
    .argument("<number>", "the document's full number")
    .argument("<date>", "the correct date, such as 2026-11-30, 30.11.2026 or yesterday", day)
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--generated-by <text>", "your name, for the audit trail")
    .option("-y, --yes", "skip the confirmation prompt for suspicious dates");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio correct-date INV INV2026-0042 2026-11-30 --reason 'dated 30 November on paper'",
  ]).action(async (prefix, number, date, options) => {
    const { reason, generatedBy } = options;
    const { documentDate } = await withDates(prefix, { ...options, documentDate: date });
    const request = { prefix, full_number: number, document_date: documentDate, reason, generated_by: generatedBy };
    const client = connect(options);
    // A dry run returns the warnings about a suspicious date.
    const dryRun = () => client.call("correctDate", { ...request, dry_run: true }, { repeatability: "read" });
    const asks = options.yes !== true && isInteractive();
    const warnings = (asks && (await dryRun()).warnings) || [];
    if (warnings.length > 0) await requireYes(`${warnings.join(".\n")}.\nCorrect it anyway?`, "nothing was changed");
    const response = await client.call("correctDate", request);
    if (options.output !== "table") return writeRecord(options.output, response, CORRECTED_DATE_CSV);
    const { full_number: name, old_document_date: from, document_date: to, changed } = response;
    writeLine(changed ? `${name} is now dated ${to} instead of ${from}.` : `${name} is already dated ${to}.`);
    if (warnings.length === 0) for (const warning of response.warnings ?? []) writeLine(`Warning: ${warning}.`);
  });
}
