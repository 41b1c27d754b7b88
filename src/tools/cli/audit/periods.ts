import { Command } from "@commander-js/extra-typings";
import { checkUnfinished } from "../../lists/unfinished.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { period as periodValue, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf, type Outcomes } from "../base/define-command.js";
import { checkTenant } from "../base/new-tenant.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { LISTING, PERIOD_WRITE } from "../effects.js";
import { NO_SEQUENCE, SEQUENCE_READ_CODES, TOO_MANY_CLOSINGS, WRITE_CODES } from "../exit-codes.js";
import { type Listing, writeLine, writeListing, writeRecord } from "../output/output.js";
import { formatCell } from "../output/tables.js";

type CloseOptions = ConnectionOptions & OptionsOf<typeof periodCommand>;

export function periodsCommand() {
  return new Command("periods")
    .description("close and reopen accounting periods")
    .addCommand(listCommand())
    .addCommand(closeCommand())
    .addCommand(openCommand())
    .hook("preSubcommand", rejectUnknownCommand);
}

function listCommand() {
  const command = defineCommand("list", { effect: LISTING, exitCodes: SEQUENCE_READ_CODES })
    .description("list the closed periods")
    .argument("<prefix>", "the sequence");
  return addServerOptions(command, ["folio periods list INV"]).action(async (prefix, options) => {
    writeListing(options.output, await connect(options).call("listClosings", { prefix }), CLOSINGS);
  });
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

function closeCommand() {
  const command = periodCommand("close", {
    effect: PERIOD_WRITE,
    exitCodes: { ...WRITE_CODES, 3: NO_SEQUENCE, 4: TOO_MANY_CLOSINGS },
  })
    .description("close a period so that only administrators can draw numbers for it (operators)")
    .option("--hard", "close the period permanently; only days after today can still be reopened");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio periods close INV 2026-11 --reason 'month-end closing'",
    "FOLIO_API_KEY=admin-demo folio periods close INV 2026 --hard --reason 'audited'",
  ]).action((prefix, period, options) => change(prefix, period, options.hard === true ? "hard" : "soft", options));
}

function openCommand() {
  const command = periodCommand("open", {
    effect: PERIOD_WRITE,
    exitCodes: { ...WRITE_CODES, 3: NO_SEQUENCE, 4: `the period is closed permanently, or ${TOO_MANY_CLOSINGS}` },
  }).description("reopen a closed period (operators)");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio periods open INV 2026-11 --reason 'a late invoice'",
  ]).action((prefix, period, options) => change(prefix, period, "open", options));
}

const CLOSING_CSV = ["message", "period", "mode", "first_day", "last_day"];

function periodCommand(name: string, outcomes: Outcomes) {
  return defineCommand(name, outcomes)
    .argument("<prefix>", "the sequence")
    .argument("<period>", "2026, 2026-Q4, 2026-11, 2026-W47, 2026-11-20 or yesterday", periodValue)
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--client-id <text>", "the client id to record in the audit trail");
}

async function change(prefix: string, typed: string, mode: string, options: CloseOptions): Promise<void> {
  const { period } = await withDates(prefix, { ...options, period: typed });
  const request = { prefix, period, mode, reason: options.reason, client_id: options.clientId };
  const client = connect(options);
  const ofTenant = await checkTenant(client, prefix);
  const unfinished = mode === "open" ? [] : (await checkUnfinished(client, prefix, period)).warnings;
  for (const warning of [...ofTenant, ...unfinished]) process.stderr.write(`${formatCell(warning)}\n`);
  const body = await client.call("closePeriod", request);
  if (options.output === "table") writeLine(body.message);
  else writeRecord(options.output, body, CLOSING_CSV);
}
