import { Command } from "@commander-js/extra-typings";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { CLUSTER_WRITE } from "../effects.js";
import { WRITE_CODES } from "../exit-codes.js";
import { writeLine, writeRecord } from "../output/output.js";

/**
 * The cluster's time never goes back by itself, so after a leader's clock ran fast it stays ahead until it is set back.
 */
export function clockCommand() {
  return new Command("clock")
    .description("correct the cluster's clock after it ran fast (administrators)")
    .addCommand(setBackCommand())
    .hook("preSubcommand", rejectUnknownCommand);
}

const CLOCK_CSV = ["message", "previous_time", "time"];

function setBackCommand() {
  const command = defineCommand("set-back", { effect: CLUSTER_WRITE, exitCodes: WRITE_CODES })
    .description("reset cluster time to the leader's clock; correct the clocks of all nodes first")
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio clock set-back --reason 'a wrong time server'",
  ]).action(async ({ reason, clientId, ...options }) => {
    const body = await connect(options).call("setClockBack", { reason, client_id: clientId });
    if (options.output === "table") writeLine(body.message);
    else writeRecord(options.output, body, CLOCK_CSV);
  });
}
