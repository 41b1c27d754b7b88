import { randomUUID } from "node:crypto";
import { FolioError } from "../../../client/error.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { scopeKeyOf } from "../../../sequence/public/definitions.js";
import { plainCounter } from "../../../sequence/public/formats.js";
import { orShared } from "../../api-calls/audit-reader.js";
import type { Api } from "../../api-calls/calls.js";
import { unless } from "../../api-calls/errors.js";
import { parseDefinition, readConfig } from "../../api-calls/format-history.js";
import { FORCED_RESET_WARNING, widthWarning } from "../../api-calls/reset-warnings.js";
import type { Request } from "../../api-calls/responses.js";
import { currentPeriod, type Resolved, requireCounter } from "../../api-calls/typed-counters.js";
import { addServerOptions, connect } from "../base/connection.js";
import { period, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { checkTenant, LEFT_TO_THE_CHANGE } from "../base/new-tenant.js";
import { version } from "../base/option-values.js";
import { requireConsent } from "../base/prompt.js";
import { addScopeOptions, type ScopeOptions, scopeFields } from "../base/scope-options.js";
import { COUNTER_HELP, counterOrText, withTyped } from "../base/typed-counters.js";
import { remoteWrite } from "../effects.js";
import { NO_SEQUENCE, WRITE_CODES } from "../exit-codes.js";
import { writeRecord } from "../output/output.js";
import { plainPeriod, readNextNumber } from "./next-number.js";

const RESET_CSV = ["success", "message", "old_value", "new_value", "reset_id", "next_full_number"];

function declareReset() {
  const command = defineCommand("reset", {
    effect: remoteWrite(
      "Only run this again with the same --reset-key. If there is none, check with `folio audit PREFIX --kind reset`: " +
        "a second forced reset would repeat the numbers drawn since the first",
    ),
    exitCodes: {
      ...WRITE_CODES,
      3: NO_SEQUENCE,
      4: "it needs --force, a profile or a permanent close forbids it, the version differs, or the key was used for a different reset",
    },
  })
    .description(
      "set a counter (operators); it continues with NEW_VALUE + step, or higher if it still has to skip after a restore or an unfinished import",
    )
    .argument("<prefix>", "the sequence")
    .argument("<new-value>", `the last used number: ${COUNTER_HELP}`, counterOrText)
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option("--force", "allow repeating issued numbers, which forgets all of the series' documents")
    .option(
      "-y, --yes",
      "confirm a value with more digits than the format has, or with two readings; a script needs this for them",
    )
    .option("--expected-version <version>", "fail unless this is the definition's current version", version)
    .option("--reset-key <key>", "running the command again with this key changes nothing; generated if omitted")
    .option("--period <period>", "the period to reset, such as 2026 or 2026-11; default: the current one", period);
  const scoped = addScopeOptions(command).option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(scoped, [
    'FOLIO_API_KEY="$ADMIN_KEY" folio reset SG 1000 --reason "numbers up to 1000 were issued by the old system"',
    "FOLIO_API_KEY=admin-demo folio reset SG 0 --force --reason 'test data'",
  ]);
}

type ResetOptions = OptionsOf<typeof declareReset>;

export function resetCommand() {
  return declareReset().action(async (prefix, text, options) => {
    const client = connect(options);
    const { period } = await withDates(prefix, options);
    for (const warning of await checkTenant(client, prefix)) warn(warning);
    const newValue = plainCounter(text);
    const typed = {
      plain: newValue === undefined ? undefined : { prefix, newValue, period },
      resolve: () => resolveMove(client, { prefix, period }, text, options),
      confirm: (move: Move, isAmbiguous: boolean) => confirm(client, move, isAmbiguous, options),
    };
    await withTyped(typed, options, (move) => reset(client, move, options));
  });
}

async function reset(client: Api, { prefix, newValue, period }: Move, options: ResetOptions): Promise<void> {
  const body = await sendOnce(client, options.resetKey, {
    prefix,
    new_value: newValue,
    reason: options.reason,
    force: options.force,
    expected_version: options.expectedVersion,
    period,
    ...scopeFields(options),
    client_id: options.clientId,
  });
  const next = await readNextNumber(client, prefix, options, period);
  writeRecord(options.output, { ...body, next_full_number: next }, RESET_CSV);
}

/** Sends the reset under a key, so that a retry doesn't reset the counter twice. */
async function sendOnce(client: Api, givenKey: string | undefined, request: Request<"resetCounter">) {
  const key = givenKey ?? randomUUID();
  try {
    return await client.call("resetCounter", { ...request, reset_key: key }, { repeatability: "idempotent" });
  } catch (error) {
    if (error instanceof FolioError && error.code === "OUTCOME_UNKNOWN") error.message += `; its --reset-key is ${key}`;
    throw error;
  }
}

/** @throws CommandFailure unless the text names a counter of the series that is reset */
async function resolveMove(
  client: Api,
  { prefix, period }: Omit<Move, "newValue">,
  text: string,
  { site = "", partition = "", documentType = "" }: ScopeOptions,
): Promise<Resolved<Move>> {
  const config = await readConfig(client, prefix);
  const definition = parseDefinition(prefix, config);
  const scopeKey = scopeKeyOf(definition.scope, { site, partition, documentType });
  const { counter, warning, slot } = requireCounter("the new value", definition, text, {
    period: period ? plainPeriod(period) : await currentPeriod(client, definition, [text], config.time_zone),
    // The reset itself reports a missing scope.
    ...(scopeKey !== `${definition.scope}=` && { scopeKey }),
  });
  // Name the number's period, in case it ends before the reset arrives.
  const value = { prefix, newValue: counter, period: period || slot?.period || undefined };
  return { value, warnings: warning ? [warning] : [] };
}

interface Move {
  readonly prefix: string;
  readonly newValue: number;
  readonly period: string | undefined;
}

/** Says what the reset would cost, and asks about a value that looks mistyped. @throws CommandFailure if declined */
async function confirm(
  client: Api,
  { prefix, newValue, period }: Move,
  isAmbiguous: boolean,
  options: ResetOptions,
): Promise<void> {
  const config = await unless(LEFT_TO_THE_CHANGE, readConfig(client, prefix));
  if (config === undefined) return;
  const request = { ...orShared(prefix), ...scopeFields(options) };
  const status = await unless(LEFT_TO_THE_CHANGE, client.call("getStatus", request));
  // The status only has the current period's counter.
  const current = !period || period === status?.period ? status?.current_counter : undefined;
  if (options.force && (current === undefined || newValue < current)) warn(`Warning: ${FORCED_RESET_WARNING}`);

  const tooWide = widthWarning(config, newValue, current);
  if (tooWide !== undefined) warn(`Warning: ${tooWide}`);
  const isDoubtful = isAmbiguous || (tooWide !== undefined && !options.force);
  if (isDoubtful && !options.yes) await requireConsent(`Reset it anyway, to the counter ${newValue}?`);
}

function warn(line: string): void {
  process.stderr.write(`${escapeInvisible(line)}\n`);
}
