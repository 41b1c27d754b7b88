import { Command } from "commander";
import { checkUnfinished } from "../../imports/unfinished.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { period as periodValue, withDates } from "../base/dates.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { CSV_COLUMNS } from "../output/csv-columns.js";
import { type Listing, writeLine, writeListing, writeRecord } from "../output/output.js";
import { formatCell } from "../output/tables.js";

interface CloseOptions extends ConnectionOptions {
  readonly reason: string;
  readonly hard?: true;
  readonly clientId?: string;
}

export function periodsCommand(): Command {
  return new Command("periods")
    .description("close and reopen accounting periods")
    .addCommand(listCommand())
    .addCommand(closeCommand())
    .addCommand(openCommand())
    .hook("preSubcommand", rejectUnknownCommand);
}

function listCommand(): Command {
  const command = new Command("list").description("list the closed periods").argument("<prefix>", "the sequence");
  return addServerOptions(command, ["folio periods list INV"]).action(
    async (prefix: string, options: ConnectionOptions) => {
      writeListing(options.output, await connect(options).call("listClosings", { prefix }), CLOSINGS);
    },
  );
}

const CLOSINGS: Listing = {
  list: "closings",
  what: "closed periods",
  columns: [
    ["FIRST DAY", "first_day"],
    ["LAST DAY", "last_day"],
    ["MODE", "mode"],
  ],
};

function closeCommand(): Command {
  const command = periodCommand("close")
    .description("close a period so that only administrators can draw numbers for it (operators)")
    .option("--hard", "close the period permanently; only days after today can still be reopened");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio periods close INV 2026-11 --reason 'month-end closing'",
    "FOLIO_API_KEY=admin-demo folio periods close INV 2026 --hard --reason 'audited'",
  ]).action((prefix: string, period: string, options: CloseOptions) =>
    change(prefix, period, options.hard === true ? "hard" : "soft", options),
  );
}

function openCommand(): Command {
  const command = periodCommand("open").description("reopen a closed period (operators)");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio periods open INV 2026-11 --reason 'a late invoice'",
  ]).action((prefix: string, period: string, options: CloseOptions) => change(prefix, period, "open", options));
}

function periodCommand(name: string): Command {
  return new Command(name)
    .argument("<prefix>", "the sequence")
    .argument("<period>", "2026, 2026-Q4, 2026-11, 2026-W47, 2026-11-20 or yesterday", periodValue)
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--client-id <text>", "the client id to record in the audit trail");
}

async function change(prefix: string, typed: string, mode: string, options: CloseOptions): Promise<void> {
  const { period } = await withDates(prefix, { ...options, period: typed });
  const request = { prefix, period, mode, reason: options.reason, client_id: options.clientId };
  const client = connect(options);
  const warnings = mode === "open" ? [] : (await checkUnfinished(client, prefix, period)).warnings;
  for (const warning of warnings) process.stderr.write(`${formatCell(warning)}\n`);
  const body = await client.call("closePeriod", request);
  if (options.output === "table") writeLine(body.message);
  else writeRecord(options.output, body, CSV_COLUMNS.closing);
}
