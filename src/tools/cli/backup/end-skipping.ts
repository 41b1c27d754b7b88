import { escapeInvisible } from "../../../lib/escape-invisible.js";
import type { Api } from "../../api-calls/calls.js";
import type { Body } from "../../api-calls/responses.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { requireConsent } from "../base/prompt.js";
import { REPEATABLE_WRITE } from "../effects.js";
import { WRITE_CODES } from "../exit-codes.js";
import { IMPORT_DEADLINE_MS } from "../import/list-options.js";
import { writeLine, writeRecord } from "../output/output.js";

/** The counters that haven't skipped since a restore below level 18. */
type Pending = Pick<Body<"getSkipping">, "counters" | "more">;

/**
 * Printed whenever the pause ends. Otherwise the user would take an empty list of counters to mean that there is no
 * risk.
 */
const UNKNOWN_COUNTERS =
  "Folio can't know the sequences, tenants, sites and periods that existed only in the lost data. They repeat their numbers unless you import their lists before their next draw. If a lost change of a format, reset rule, scope or range is not redone yet, redo it before that import.\n";

const SKIPPING_ENDED_CSV = ["message", "was_skipping"];

export function endSkippingCommand() {
  const command = defineCommand("end-skipping", { effect: REPEATABLE_WRITE, exitCodes: WRITE_CODES })
    .description(
      "end a restore's pause without the checks of finish-restore; each counter skips the safety distance (administrators)",
    )
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("-y, --yes", "confirm that counters could repeat numbers; a script needs this if any could")
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, [
    "FOLIO_API_KEY=admin-demo folio end-skipping --reason 'all lists are imported'",
  ]).action(async ({ reason, clientId, yes, ...options }) => {
    // The node resumes every sequence, which takes a while if there are many.
    const client = connect(options, IMPORT_DEADLINE_MS);
    const accepted = yes ? "" : await confirm(client);
    const body = await client.call("endSkipping", { reason, client_id: clientId });
    const risk = body.was_skipping ? describeRisk(body) : "";
    if (risk !== "" && risk !== accepted) process.stderr.write(`${risk}Import their lists before their next draw.\n`);
    if (body.was_skipping) process.stderr.write(UNKNOWN_COUNTERS);
    const { message, was_skipping } = body;
    if (options.output === "table") writeLine(message);
    else writeRecord(options.output, options.output === "csv" ? { message, was_skipping } : body, SKIPPING_ENDED_CSV);
  });
}

/** Asks if there is a risk. @returns the risk that the operator accepted */
async function confirm(client: Api): Promise<string> {
  const risk = describeRisk(await client.call("getSkipping", {}));
  if (risk === "") return risk;
  process.stderr.write(risk);
  await requireConsent(
    "End the pause anyway?",
    "nothing was changed: first redo any lost changes to your sequences, and then import their lists with folio finish-restore",
  );
  return risk;
}

/** @returns "" if no existing counter is at risk */
function describeRisk({ counters, more }: Pending): string {
  if (counters.length === 0 && !more) return "";
  const names = counters.map(({ prefix, period, scope_key }) => [prefix, period, scope_key].filter(Boolean).join(" "));
  const lines = [...names, ...(more ? ["(there may be more: the search reached its limit)"] : [])];
  return (
    "These counters haven't skipped yet, and have had no import since the restore. After the pause, they can repeat lost numbers:\n" +
    lines.map((line) => `  ${escapeInvisible(line)}\n`).join("")
  );
}
