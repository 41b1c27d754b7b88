import { setImmediate as turn } from "node:timers/promises";
import { type Static, Type } from "typebox";
import { invariant } from "../../../lib/assert.js";
import { instantText } from "../../../lib/time.js";
import { isOneSequence, isPattern, isUuid, tenantOf } from "../../../sequence/public/names.js";
import {
  type FoundDocument,
  type FoundNumber,
  type FoundNumbers,
  findDocument,
  findNumber,
  isAbsent,
  searchCounter,
} from "../../../sequence/public/queries.js";
import { documentOf, FOUND_MAX } from "../../../sequence/public/requests.js";
import { recordJson, recordSchema } from "../audit/record-schema.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint, defineRpc } from "../endpoint/endpoint.js";
import { visibleDefinitions } from "../endpoint/restricted-keys.js";
import { queryExisting } from "../endpoint/results.js";
import { foundNumberExample } from "../schema/examples.js";
import {
  counterField,
  FULL_NUMBERS_MAX,
  flagField,
  fullNumberField,
  PAGE_LIMIT_MAX,
  patternField,
  periodField,
  prefixField,
  scopeKeyField,
  textField,
} from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { instant, principalName, seriesPeriod, seriesScope } from "../schema/responses.js";
import { batchMessage } from "./draw.js";
import { batchBody, batchResponse } from "./draw-schemas.js";
import { wrongCheck } from "./resolve-number.js";

/** Local reads don't yield to the event loop by themselves. This many take a few milliseconds. */
const LOOKUPS_PER_TURN = 25;

const foundNumber = Type.Object({
  full_number: Type.String(),
  counter: Type.Integer(),
  prefix: Type.String(),
  tenant: Type.Optional(Type.String({ description: "The tenant in `prefix`, if it has one" })),
  period: seriesPeriod,
  scope_key: seriesScope,
  site: Type.Optional(Type.String({ description: "The site that it was drawn for, if any" })),
  epoch: Type.Integer({ description: "How many times the counter had been restarted" }),
  generated_at: instant,
  message_id: Type.String({ description: "The draw's id in the audit trail" }),
  count: Type.Integer({ description: "How many numbers were drawn at once" }),
  document_ref: Type.String(),
  document_date: Type.String({
    description:
      'The document date sent with the draw, or the corrected date if it was changed later; "" if there is neither',
  }),
  principal: principalName,
  client_id: Type.String(),
  generated_by: Type.String(),
  correlation_id: Type.String(),
  request_id: Type.String(),
  state: Type.String({ description: "issued, reserved, confirmed, released or void" }),
  draw: Type.Optional(recordSchema),
  changes: Type.Array(recordSchema, { description: "Later audit records of this number, oldest first" }),
  imported: Type.Boolean({ description: "Another system issued it, and `generated_at` is the time of its import" }),
  explanations: Type.Array(recordSchema, {
    description: "The explanations of this number or its document, oldest first",
  }),
});

const numberResponse = Type.Object({
  full_number: Type.String({ description: "The full_number or counter in the request" }),
  numbers: Type.Array(foundNumber, {
    description:
      "One entry for each matching draw. There are several if the number was reused or reissued after a forced " +
      "reset, or if several series have it",
  }),
  truncated: Type.Optional(
    Type.Boolean({ description: "Other sequences may also contain this number; use a more specific `prefix`" }),
  ),
});

const documentResponse = Type.Object({
  ...batchResponse.properties,
  state: Type.String({ description: "issued while any of the numbers is unconfirmed, and then confirmed" }),
  imported: Type.Boolean({ description: "Another system issued the numbers, so they are in use whatever their state" }),
});

const documentsResponse = Type.Object({
  sequences: Type.Array(documentResponse, {
    description: "The document's numbers in each sequence, if `prefix` is a pattern",
  }),
});

export const FIND_NUMBERS = defineEndpoint({
  name: "findNumbers",
  route: "GET /numbers",
  access: "reader",
  tag: "sequences",
  summary: "Look up a number (by full_number or counter), or a document's numbers (by prefix and document_ref)",
  request: {
    full_number: optional(fullNumberField, "The number to look up"),
    counter: optional(
      counterField,
      "A counter value to look up instead of full_number. Searches the 50 most recently used series that have reached this value",
    ),
    document_ref: optional(textField, "A document id to look up instead of full_number; requires prefix"),
    prefix: optional(patternField, "Only search this sequence or pattern"),
    period: optional(
      Type.String({ ...periodField, description: "a period as in an audit record, or empty if the series has none" }),
      "Only search for the counter in the series with this period and scope_key; requires counter and one sequence's prefix",
    ),
    scope_key: optional(
      scopeKeyField,
      "The series' scope key as in an audit record, such as site=SG; defaults to none",
    ),
    with_draw: optional(flagField, "Add the audit record of each number's draw, as `draw`; not with document_ref"),
  },
  response: Type.Union([numberResponse, documentResponse, documentsResponse]),
  example: { response: foundNumberExample },
  handler: async (request, context) => {
    const { prefix, counter, full_number: fullNumber, document_ref: documentRef } = request;
    const { backend, readOptions } = context;
    const withDraw = request.with_draw === true;
    const series = namedSeries(request);
    if (withDraw && documentRef !== undefined) throw invalidField("with_draw", "omitted when document_ref is set");
    if (fullNumber !== undefined && documentRef !== undefined) {
      throw invalidField("document_ref", "omitted when full_number is set");
    }
    if (counter !== undefined) {
      if ((fullNumber ?? documentRef) !== undefined)
        throw invalidField("counter", "omitted when full_number or document_ref is set");
      const search = { counter, prefix, ...series, withReasons: true } as const;
      const { answer } = await backend.query(searchCounter, search, "linearizable", readOptions);
      return numbersJson(answer, { field: "counter", fullNumber: String(counter), prefix }, withDraw);
    }
    if (fullNumber !== undefined) {
      const search = { fullNumber, prefix, withReasons: true } as const;
      const { answer } = await backend.query(findNumber, search, "linearizable", readOptions);
      return numbersJson(answer, { field: "full_number", fullNumber, prefix }, withDraw);
    }
    if (documentRef === undefined)
      throw invalidField("document_ref", "set if both full_number and counter are omitted");
    if (prefix === undefined) throw invalidField("prefix", "a sequence or a pattern when document_ref is set");
    return (isPattern(prefix) ? findInPattern : findByDocument)(context, documentRef, prefix);
  },
});

/** @throws Problem if the request names a series, but not its sequence and counter */
function namedSeries(request: { prefix?: string; counter?: number; period?: string; scope_key?: string }) {
  const { prefix, counter, period, scope_key: scopeKey } = request;
  if (period === undefined && scopeKey === undefined) return {};
  if (counter === undefined) throw invalidField("counter", "set when period or scope_key is set");
  if (!isOneSequence(prefix)) throw invalidField("prefix", "one sequence when period or scope_key is set");
  return { series: { period: period ?? "", scopeKey: scopeKey ?? "" } };
}

async function findInPattern(
  { backend, caller, formatter }: EndpointContext,
  documentRef: string,
  pattern: string,
): Promise<Static<typeof documentsResponse>> {
  const page = { after: "", limit: PAGE_LIMIT_MAX, pattern };
  const { definitions, next } = await visibleDefinitions(caller, backend, page, "linearizable");
  if (next !== undefined) throw invalidField("prefix", `a pattern that selects at most ${PAGE_LIMIT_MAX} sequences`);
  const sequences: Static<typeof documentResponse>[] = [];
  let listed = 0;
  for (const [index, { prefix }] of definitions.entries()) {
    if ((index + 1) % LOOKUPS_PER_TURN === 0) await turn();
    const { answer } = await backend.query(findDocument, { prefix, documentRef, withState: true }, "local");
    if (isAbsent(answer) || answer.drawn === undefined) continue;
    listed += answer.drawn.count;
    sequences.push({ ...batchBody(formatter, answer.drawn, listed <= FULL_NUMBERS_MAX), ...stateFields(answer) });
  }
  if (sequences.length > 0) return { sequences };
  throw new Problem("NOT_FOUND", `the document ${documentRef} has no number from ${pattern}`);
}

async function findByDocument(
  { backend, formatter }: EndpointContext,
  documentRef: string,
  prefix: string,
): Promise<Static<typeof documentResponse>> {
  const found = await queryExisting(backend, findDocument, { prefix, documentRef, withState: true }, "linearizable");
  const { drawn } = found;
  if (drawn === undefined) throw new Problem("NOT_FOUND", `the document ${documentRef} has no number from ${prefix}`);
  return { ...batchBody(formatter, drawn, drawn.count <= FULL_NUMBERS_MAX), ...stateFields(found) };
}

function stateFields({ use }: FoundDocument) {
  invariant(use !== undefined, "a lookup that found a document's numbers must have their state");
  return { state: use.state, imported: use.isImported };
}

/** @throws Problem NOT_FOUND if the search found no number */
function numbersJson(
  answer: FoundNumbers,
  { field, fullNumber, prefix }: { field: string; fullNumber: string; prefix: string | undefined },
  withDraw: boolean,
): Static<typeof numberResponse> {
  const { numbers, skipped } = answer;
  const truncated = numbers.length >= FOUND_MAX && !isOneSequence(prefix);
  const toJson = (found: FoundNumber) => ({
    ...foundNumberJson(found),
    ...(withDraw && { draw: recordJson(found.draw) }),
  });
  if (numbers.length > 0)
    return { full_number: fullNumber, numbers: numbers.map(toJson), ...(truncated && { truncated }) };
  // The text has the format of the sequence `wrongCheckOf`, but its check digits are wrong.
  if (answer.wrongCheckOf !== undefined) throw wrongCheck(fullNumber, answer.wrongCheckOf);
  if (skipped !== undefined) {
    const why = (skipped.explanation ?? skipped.changes.at(-1))?.reason;
    const message = `the number ${fullNumber} was never drawn from ${skipped.prefix}: it was skipped${why ? ` (${why})` : ""}`;
    throw new Problem("NOT_FOUND", message, { errors: [{ field, expected: "a number that wasn't skipped", message }] });
  }
  const message = `the number ${fullNumber} was never drawn${prefix === undefined ? "" : ` from ${prefix}`}`;
  const hint = isUuid(fullNumber) ? ". If it is a document's id, send it as document_ref, with a prefix" : "";
  throw new Problem("NOT_FOUND", message + hint);
}

function foundNumberJson({
  fullNumber,
  counter,
  period,
  scopeKey,
  site,
  state,
  draw,
  changes,
  explanations = [],
}: FoundNumber): Static<typeof foundNumber> {
  return {
    full_number: fullNumber,
    counter,
    prefix: draw.prefix,
    ...(tenantOf(draw.prefix) !== "" && { tenant: tenantOf(draw.prefix) }),
    period,
    scope_key: scopeKey,
    ...(site !== "" && { site }),
    epoch: draw.epoch ?? 0,
    generated_at: instantText(draw.time),
    message_id: draw.messageId,
    count: draw.count ?? 1,
    document_ref: documentOf({ draw, changes }),
    document_date: (changes.findLast(({ kind }) => kind === "dateCorrected") ?? draw).documentDate ?? "",
    principal: draw.principal,
    client_id: draw.clientId,
    generated_by: draw.generatedBy,
    correlation_id: draw.correlationId,
    request_id: draw.requestId,
    state,
    changes: changes.map(recordJson),
    imported: draw.kind === "takenOver",
    explanations: explanations.map(recordJson),
  };
}

/** The clients' `find`. Unlike GET /numbers, it doesn't treat a document without numbers as an error. */
export const FIND_DOCUMENT_RPC = defineRpc({
  rpc: "findDocument",
  access: "reader",
  request: { prefix: prefixField, document_ref: Type.String({ ...textField, minLength: 1 }) },
  handler: async ({ prefix, document_ref: documentRef }, { backend, formatter }) => {
    const { answer } = await backend.query(findDocument, { prefix, documentRef, withState: true }, "linearizable");
    if (isAbsent(answer) || answer.drawn === undefined) return { found: false, numbers: undefined };
    return { found: true, numbers: { ...batchMessage(answer.drawn, formatter), ...stateFields(answer) } };
  },
});
