import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { keysMax } from "../base/option-values.js";
import { CLUSTER_WRITE } from "../effects.js";
import { WRITE_CODES } from "../exit-codes.js";
import { writeLine, writeRecord } from "../output/output.js";

const SETTINGS_CHANGED_CSV = ["message", "auto_create", "idempotency_keys_max", "time_zone"];

export function changeSettingsCommand() {
  const command = defineCommand("change-settings", {
    effect: CLUSTER_WRITE,
    exitCodes: { ...WRITE_CODES, 4: "the idempotency keys in use don't fit below the new maximum" },
  })
    .description("change AUTO_CREATE, IDEMPOTENCY_KEYS_MAX or TIME_ZONE of a running cluster (administrators)")
    .option("--auto-create", "let the first draw of an unknown prefix create its sequence")
    .option("--no-auto-create", "turn --auto-create off")
    .option("--idempotency-keys-max <number>", "how many keys are remembered; more than are in use", keysMax)
    .option("--time-zone <zone>", "the time zone of new sequences, such as Europe/Berlin; existing ones keep theirs")
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio change-settings --no-auto-create --reason 'all sequences are defined'",
  ]).action(async ({ autoCreate, idempotencyKeysMax, timeZone, reason, clientId, ...options }) => {
    if (autoCreate === undefined && idempotencyKeysMax === undefined && timeZone === undefined) {
      throw new CommandFailure(
        exitCode.usage,
        "pass --auto-create, --no-auto-create, --idempotency-keys-max or --time-zone",
      );
    }
    const settings = { auto_create: autoCreate, idempotency_keys_max: idempotencyKeysMax, time_zone: timeZone };
    const body = await connect(options).call("changeSettings", { ...settings, reason, client_id: clientId });
    if (options.output === "table") writeLine(body.message);
    else writeRecord(options.output, body, SETTINGS_CHANGED_CSV);
  });
}
