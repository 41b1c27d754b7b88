import { type Command, Option } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import type { Body, Replayable } from "../../api-calls/responses.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { day, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf, optionGroup } from "../base/define-command.js";
import { count } from "../base/option-values.js";
import { addAuthorOptions, addScopeOptions, authorFields, scopeFields } from "../base/scope-options.js";
import { type Effect, remoteWrite } from "../effects.js";
import { DRAW_CODES } from "../exit-codes.js";
import { type OutputFormat, writeLine, writeListing, writeNumbers, writeRecord } from "../output/output.js";
import { writeProperties, writeRows } from "../output/tables.js";
import { confirmNewPrefix, YES_OPTION } from "./confirm-new-prefix.js";

type DrawOptions = ConnectionOptions & OptionsOf<typeof addDrawOptions>;

const addDrawOptions = optionGroup((command: Command) =>
  addScopeOptions(addAuthorOptions(command))
    .option(
      "--document-date <date>",
      "the document's date, such as 2026-12-18 or 18.12.2026; determines the period; default: today",
      day,
    )
    .option("--document-ref <text>", "your document's id; a retry with the same id gets the same number")
    .option("--idempotency-key <key>", "a retry with the same key gets the same response; generated if omitted")
    .option(...YES_OPTION)
    .addOption(new Option("--plain", "print only the numbers, one per line").conflicts("output")),
);

function drawBody(prefix: string, options: DrawOptions) {
  return {
    prefix,
    ...authorFields(options),
    ...scopeFields(options),
    document_date: options.documentDate,
    document_ref: options.documentRef,
  };
}

/** Call options that send an idempotency key, so that the client can retry without drawing twice. */
const keyed = ({ idempotencyKey }: DrawOptions) => ({ repeatability: "keyed", idempotencyKey }) as const;

/** A replayed number looks like a new one. Say so, in case the user gave two documents the same id. */
function noteReplay(body: Replayable<{ readonly document_date?: string }>, options: DrawOptions): void {
  const { documentRef, documentDate, output, plain } = options;
  if (body.replayed !== true || (!plain && output === "json")) return;
  const whose = documentRef === undefined ? "this idempotency key" : `document ${documentRef}`;
  // A replayed response only has a date if that differs from the one in this request.
  const dated = body.document_date === undefined ? "" : `, and is dated ${body.document_date}, not ${documentDate}`;
  process.stderr.write(`not a new number: it was already issued for ${whose}${dated}\n`);
}

const DRAW_EFFECT: Effect = {
  ...remoteWrite("Only run this again with the same --idempotency-key or --document-ref, or it may draw twice"),
  ifUnsaved: "The numbers were drawn: `folio audit PREFIX --newest-first` shows them",
};

// biome-ignore format: several to a line
const DRAWN_CSV = [
  "full_number", "counter", "prefix", "period", "generated_at", "message_id",
  "created", "remaining", "replayed", "document_date", "dated",
];

export function nextCommand() {
  const command = addDrawOptions(
    defineCommand("next", { effect: DRAW_EFFECT, exitCodes: DRAW_CODES })
      .description("draw the next number")
      .argument("<prefix>", "the sequence"),
  );
  return addServerOptions(command, [
    "folio next SG",
    "NUMBER=$(folio next SG --plain)",
    "folio next INV --document-date 2026-11-20 --document-ref 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
  ]).action(async (prefix, given) => {
    await confirmNewPrefix(prefix, given);
    const options = await withDates(prefix, given);
    const body = await connect(options).call("drawNumber", drawBody(prefix, options), keyed(options));
    noteReplay(body, options);
    const isAtTerminal = options.output === "table" && command.getOptionValueSource("output") === "default";
    if (options.plain || isAtTerminal) writeLine(body.full_number);
    else writeRecord(options.output, body, DRAWN_CSV);
  });
}

export function batchCommand() {
  const command = defineCommand("batch", { effect: DRAW_EFFECT, exitCodes: DRAW_CODES })
    .description("draw many numbers at once")
    .argument("<prefix>", "the sequence")
    .argument(
      "<count>",
      "how many numbers to draw, 1 to 1000000; batches larger than 10000 are returned as ranges",
      count,
    )
    .option("--contiguous", "draw one continuous range");
  return addServerOptions(addDrawOptions(command), [
    "folio batch SG 100",
    "folio batch SG 100 --plain > numbers.txt",
  ]).action(async (prefix, amount, given) => {
    if (given.plain && amount > LISTED_MAX) {
      throw new FolioError("VALIDATION_ERROR", `with --plain, count must be an integer from 1 to ${LISTED_MAX}`);
    }
    await confirmNewPrefix(prefix, given);
    const options = await withDates(prefix, given);
    const request = {
      ...drawBody(prefix, options),
      count: amount,
      contiguous: options.contiguous,
      ...expansion(amount),
    };
    const body = await connect(options).call("drawNumbers", request, keyed(options));
    noteReplay(body, options);
    if (options.plain) for (const number of body.full_numbers ?? []) writeLine(number);
    else writeBatch(options.output, body);
  });
}

/** The server lists at most this many numbers. Larger batches must ask for ranges only. */
const LISTED_MAX = 10_000;

function expansion(amount: number): { readonly expand?: false } {
  return amount > LISTED_MAX ? { expand: false } : {};
}

const rangeColumns = [
  ["FIRST", "first_full_number"],
  ["LAST", "last_full_number"],
  ["FIRST COUNTER", "first_counter"],
  ["LAST COUNTER", "last_counter"],
] as const;

/** Writes a batch. CSV lists every number if the response has them. */
function writeBatch(output: OutputFormat, body: Body<"drawNumbers">): void {
  const numbers = body.full_numbers ?? [];
  if (output === "csv" && numbers.length > 0) {
    writeNumbers(numbers);
    return;
  }
  writeListing(output, body, { list: "ranges", columns: rangeColumns }, (ranges) => {
    const lists = ["full_numbers", "ranges"];
    writeProperties(
      body,
      Object.keys(body).filter((name) => !lists.includes(name)),
    );
    writeRows(ranges, rangeColumns);
  });
}
