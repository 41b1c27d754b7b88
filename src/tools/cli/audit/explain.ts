import { FolioError } from "../../../client/error.js";
import { scopeKeyOf } from "../../../sequence/public/definitions.js";
import { normalForms, normalizedScope } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { parseDefinition, readConfig } from "../../api-calls/format-history.js";
import { addServerOptions, connect } from "../base/connection.js";
import { period, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { counter } from "../base/option-values.js";
import { addAuthorOptions, addScopeOptions, authorFields, scopeFields } from "../base/scope-options.js";
import { COUNTER_HELP, counterOrText, withTyped } from "../base/typed-counters.js";
import { checkFirst } from "../effects.js";
import { WRITE_CODES } from "../exit-codes.js";
import { typedNumber, type WhichNumber } from "../numbers/typed-number.js";
import { writeLine, writeRecord } from "../output/output.js";

function declareExplain() {
  const command = defineCommand("explain", {
    effect: checkFirst("audit PREFIX --kind explained --newest-first"),
    exitCodes: {
      ...WRITE_CODES,
      3: "no such sequence, or the number was neither drawn nor skipped",
      4: "the range includes a number that was issued",
    },
  })
    .description("record why numbers were skipped, or add a note to a number, a document or a sequence")
    .argument("<prefix>", "the sequence")
    .argument("[number]", "the full number; omit it to explain a document or the whole sequence")
    .argument("[last-number]", "the end of a range of skipped numbers")
    .requiredOption("--reason <text>", "the explanation (required)")
    .option("--document-ref <text>", "the document to explain")
    .option("--counter <counter>", `a skipped number's counter: ${COUNTER_HELP}`, counterOrText)
    .option("--last-counter <counter>", "with --counter: the end of a range of skipped numbers", counterOrText)
    .option("--period <period>", "the counter's period, such as 2026 or 2026-11; default: the current one", period)
    .option("--epoch <epoch>", "the counter's epoch in `folio gaps -o json`; default: the current one", counter)
    .option("-y, --yes", "confirm digits with two readings; a script needs this for them");
  return addServerOptions(addAuthorOptions(addScopeOptions(command)), [
    "folio explain INV INV2026-0003 --reason 'the form was spoilt'",
    "folio explain INV --counter 7 --last-counter 49 --reason 'set aside for paper invoices'",
  ]);
}

type Options = OptionsOf<typeof declareExplain>;

export function explainCommand() {
  return declareExplain().action(async (prefix, number, lastNumber, options) => {
    requireOneSubject(number, options);
    const client = connect(options);
    const note = { prefix, reason: options.reason, ...authorFields(options) };
    const typed = async (text: string | undefined, option: string, fullNumber: string | undefined) => {
      let which: WhichNumber = { full_number: fullNumber };
      if (text === undefined) return which;
      await withTyped(typedNumber(client, prefix, text, undefined, option), options, async (read) => {
        which = read;
      });
      return which;
    };
    const first = await typed(options.counter, "--counter", number);
    const last = await typed(options.lastCounter, "--last-counter", lastNumber);
    if (last.counter !== undefined && (first.full_number === undefined) !== (last.full_number === undefined))
      throw usage("give both ends as full numbers, or both as counters");
    const body =
      first.full_number === undefined && first.counter !== undefined
        ? await client.call("explainGap", {
            ...note,
            ...(await seriesFields(client, prefix, options)),
            first_counter: first.counter,
            last_counter: last.counter,
          })
        : await client.call("explain", {
            ...note,
            document_ref: options.documentRef,
            full_number: first.full_number,
            last_full_number: last.full_number,
          });
    if (options.output === "table") writeLine(`The explanation is recorded as ${body.message_id}.`);
    else writeRecord(options.output, body, ["message_id"]);
  });
}

/** Rejects options that would be ignored, since the explanation would then be about something else. */
function requireOneSubject(number: string | undefined, options: Options): void {
  if ([number, options.counter, options.documentRef].filter((given) => given !== undefined).length > 1)
    throw usage("specify only one of a full number, --counter and --document-ref");
  if (options.documentRef === "") throw usage("--document-ref is empty");
  const ofCounter = {
    "--last-counter": options.lastCounter,
    "--period": options.period,
    "--epoch": options.epoch,
    "--site": options.site,
    "--partition": options.partition,
    "--document-type": options.documentType,
  };
  const [stray] = Object.entries(ofCounter).find(([, value]) => value !== undefined) ?? [];
  if (stray !== undefined && options.counter === undefined) throw usage(`${stray} requires --counter`);
}

function usage(message: string): FolioError {
  return new FolioError("VALIDATION_ERROR", message);
}

/** Names the series that the options select, as the list of gaps does. */
async function seriesFields(client: Api, prefix: string, options: Options) {
  const { site = "", partition = "", documentType = "", epoch } = options;
  const { scope } = parseDefinition(prefix, await readConfig(client, prefix));
  const given = (await withDates(prefix, options)).period;
  const period = given ?? (await client.call("getStatus", { prefix, ...scopeFields(options) })).period;
  const typed = { site, partition, documentType };
  const values = normalizedScope({ scope: typed, ...normalForms(typed, "") });
  return { period, scope_key: scopeKeyOf(scope, values), epoch };
}
