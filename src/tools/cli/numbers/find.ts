import { Option } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { plainCounter } from "../../../sequence/public/formats.js";
import { isUuid } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { drawText, latestDraw } from "../../api-calls/draws.js";
import { errorCode, unless } from "../../api-calls/errors.js";
import type { FoundNumbers } from "../../api-calls/responses.js";
import { addServerOptions, connect } from "../base/connection.js";
import { day, withDates } from "../base/dates.js";
import { defineCommand } from "../base/define-command.js";
import { count } from "../base/option-values.js";
import { addScopeOptions, scopeFields } from "../base/scope-options.js";
import { CHECK } from "../effects.js";
import { READ_CODES, SEQUENCE_READ_CODES } from "../exit-codes.js";
import { type Listing, writeJson, writeLine, writeListing, writeNumbers, writeRecord } from "../output/output.js";
import { writeProperties, writeRows } from "../output/tables.js";

export function previewCommand() {
  const command = defineCommand("preview", {
    effect: CHECK,
    exitCodes: { ...SEQUENCE_READ_CODES, 0: "success, even if a draw would be refused" },
  })
    .description("show the next numbers without drawing them")
    .argument("<prefix>", "the sequence")
    .option("--count <count>", "how many numbers to show", count, 10)
    .option("--document-date <date>", "show the numbers for a document of this date; default: today", day);
  return addServerOptions(addScopeOptions(command), ["folio preview INV", "folio preview INV --count 3"]).action(
    async (prefix, given) => {
      const options = await withDates(prefix, given);
      const request = { prefix, count: options.count, document_date: options.documentDate, ...scopeFields(options) };
      const body = await connect(options).call("previewNumbers", request);
      const numbers = body.full_numbers;
      if (body.refusal) process.stderr.write(`A draw would be refused: ${escapeInvisible(body.refusal)}\n`);
      if (options.output === "json") writeJson(body);
      else if (options.output === "csv") writeNumbers(numbers);
      else for (const number of numbers) writeLine(number);
    },
  );
}

/** `folio find NUMBER`, `folio find PREFIX --document-ref REF` */
export function findCommand() {
  const command = defineCommand("find", {
    effect: CHECK,
    exitCodes: { ...READ_CODES, 3: "no such sequence, number or document" },
  })
    .description("look up a number's details, or the numbers issued for a document")
    .argument("<number-or-prefix>", "the full number, a document's UUID, or the sequence if --document-ref is given")
    .option("--document-ref <text>", "look up the numbers of this document")
    .addOption(
      new Option("--by-counter", "read the argument as a counter, such as 1 for INV2026-0001").conflicts("documentRef"),
    )
    .option("--in <prefix>", "only search this sequence, or a pattern such as 'acme:*'");
  return addServerOptions(command, [
    "folio find INV2026-0001",
    "folio find 1 --by-counter --in INV",
    "folio find INV --document-ref 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
  ]).action(async (subject, options) => {
    const { documentRef, output } = options;
    const client = connect(options);
    const body = await (documentRef !== undefined
      ? client.call("findNumbers", { prefix: subject, document_ref: documentRef })
      : (options.byCounter ? findCounter : findText)(client, subject, options.in));
    if ("truncated" in body)
      process.stderr.write("Other sequences may also contain this number. Narrow the search with --in.\n");
    if (documentRef === undefined) writeListing(output, body, FOUND, writeFound);
    else if (output === "csv") writeNumbers(("full_numbers" in body && body.full_numbers) || []);
    else writeRecord(output, body, [], ["ranges"]);
    if (output === "table" && "numbers" in body) noteReuse(body.numbers);
  });
}

function findCounter(client: Api, text: string, within: string | undefined) {
  const counter = plainCounter(text);
  if (counter === undefined)
    throw new FolioError("VALIDATION_ERROR", `--by-counter needs a counter in digits, such as 17, but got ${text}`);
  return client.call("findNumbers", { counter, prefix: within });
}

/** Looks up a full number, or else a document's UUID. */
function findText(client: Api, text: string, within: string | undefined) {
  return client.call("findNumbers", { full_number: text, prefix: within }).catch((error: unknown) => {
    if (!(error instanceof FolioError) || errorCode(error) !== "NOT_FOUND") throw error;
    if (isUuid(text)) return findDocument(client, text, within);
    const counter = plainCounter(text);
    if (counter === undefined) throw error;
    const hint = `That was a search for a full number. To search for the counter ${counter}, add --by-counter`;
    throw new FolioError("NOT_FOUND", `${error.message}. ${hint}`, { cause: error, requestId: error.requestId });
  });
}

/** Looks a document up without its sequence, and returns the first of its numbers in each one. */
async function findDocument(client: Api, id: string, within: string | undefined) {
  const numbers: FoundNumbers["numbers"] = [];
  // No single pattern selects the sequences with and without a tenant, and a key may be limited to either.
  for (const prefix of within === undefined ? ["*", "*:*"] : [within]) {
    const lookUp = client.call("findNumbers", { prefix, document_ref: id });
    const found = await unless(within === undefined ? ["NOT_FOUND", "FORBIDDEN"] : [], lookUp).catch(
      (error: unknown) => {
        if (within !== undefined || errorCode(error) !== "VALIDATION_ERROR") throw error;
        throw new FolioError(
          "VALIDATION_ERROR",
          `there are too many sequences to search for ${id}: name one with --in`,
        );
      },
    );
    // The endpoint's response has `numbers` only for a search by number, so that test just narrows the type.
    if (found === undefined || "numbers" in found) continue;
    for (const draw of "sequences" in found ? found.sequences : [found]) {
      // Look up the first number's details. A released number can be drawn again, so keep only this document's draw.
      const query = { prefix: draw.prefix, full_number: draw.ranges[0]?.first_full_number };
      const uses = await client.call("findNumbers", query);
      if ("numbers" in uses) numbers.push(...uses.numbers.filter(({ message_id }) => message_id === draw.batch_id));
    }
  }
  if (numbers.length === 0) throw new FolioError("NOT_FOUND", `no number or document matches ${id}`);
  return { document_ref: id, numbers };
}

const FOUND: Listing = {
  list: "numbers",
  columns: [
    ["NUMBER", "full_number"],
    ["SEQUENCE", "prefix"],
    ["DRAWN", "generated_at"],
    ["DOCUMENT", "document_ref"],
    ["BY", "generated_by"],
    ["CLIENT", "client_id"],
    ["PRINCIPAL", "principal"],
    ["MESSAGE ID", "message_id"],
    ["STATE", "state"],
  ],
  // biome-ignore format: several to a line
  names: [
    "full_number", "prefix", "counter", "period", "generated_at", "document_ref", "document_date",
    "generated_by", "client_id", "principal", "correlation_id", "request_id", "message_id", "count", "state",
  ],
};

/** Shows a single match vertically, which leaves room for all its properties. */
function writeFound(numbers: readonly unknown[]): void {
  if (numbers.length === 1) writeProperties(numbers[0]);
  else writeRows(numbers, FOUND.columns);
}

function noteReuse(numbers: FoundNumbers["numbers"]): void {
  const earlier = numbers.filter((found) => latestDraw(found, numbers) !== found);
  for (const latest of new Set(earlier.map((found) => latestDraw(found, numbers)))) {
    const { full_number: number, prefix, message_id: id, state } = latest;
    const note = `${number} of ${prefix} was released and drawn again. Only its latest draw counts: ${id}, ${state}, ${drawText(latest)}`;
    process.stderr.write(`${escapeInvisible(note)}\n`);
  }
}
