import { Command } from "commander";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { CSV_COLUMNS } from "../output/csv-columns.js";
import { writeLine, writeRecord } from "../output/output.js";

/**
 * The cluster's time never goes back by itself, so after a leader's clock ran fast it stays ahead until it is set back.
 */
export function clockCommand(): Command {
  return new Command("clock")
    .description("correct the cluster's clock after it ran fast (administrators)")
    .addCommand(setBackCommand())
    .hook("preSubcommand", rejectUnknownCommand);
}

interface SetBackOptions extends ConnectionOptions {
  readonly reason: string;
  readonly clientId?: string;
}

function setBackCommand(): Command {
  const command = new Command("set-back")
    .description("reset cluster time to the leader's clock; correct the clocks of all nodes first")
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio clock set-back --reason 'a wrong time server'",
  ]).action(async ({ reason, clientId, ...options }: SetBackOptions) => {
    const body = await connect(options).call("setClockBack", { reason, client_id: clientId });
    if (options.output === "table") writeLine(body.message);
    else writeRecord(options.output, body, CSV_COLUMNS.clock);
  });
}
