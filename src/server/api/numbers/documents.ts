import { Type } from "typebox";
import { foldedDocument } from "../../../sequence/public/names.js";
import type { Draw } from "../../../sequence/public/requests.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint, defineRpc, type Fields } from "../endpoint/endpoint.js";
import { expectResult } from "../endpoint/results.js";
import type { Caller } from "../schema/caller.js";
import { drawnExample } from "../schema/examples.js";
import { DAY_EXPECTED, isDay, nameField, prefixField } from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { withPurpose } from "../schema/purpose.js";
import { authorProperties, noExtraProperties } from "../schema/requests.js";
import { restName } from "../schema/setting-names.js";
import { DateOrder } from "./date-order.js";
import { drawCommand, nextBody, nextMessage } from "./draw.js";
import { drawProperties, drawResponse } from "./draw-schemas.js";
import { asOutcome, ITEMS_MAX, listField, listRoute, runList } from "./list-call.js";
import { normalized } from "./resolve-number.js";
import { type DatedDraw, withRetryDates } from "./retry-date.js";

/** This many draws are proposed together. They need no lookup, and usually share one log entry. */
const DRAWS_PER_SLICE = 250;

const listedDocument = Type.Object(
  {
    ...drawProperties,
    document_ref: withPurpose(
      nameField,
      "Your document's UUID, or another id that is never reused. It must occur only once in the list",
    ),
  },
  noExtraProperties,
);

const request = {
  prefix: prefixField,
  documents: listField(
    "documents",
    listedDocument,
    "The documents to number. One without its own client_id, generated_by or correlation_id gets the request's",
  ),
  ...authorProperties,
};
type ListRequest = Fields<typeof request>;

const numberedDocument = Type.Object({
  ...drawResponse.properties,
  replayed: Type.Boolean({ description: "True if the document already had this number" }),
});

export const NUMBER_DOCUMENTS = defineEndpoint({
  ...listRoute,
  name: "numberDocuments",
  route: "POST /documents",
  summary: `Draw a number for each of up to ${ITEMS_MAX} documents`,
  description:
    "Succeeds only if every document has its number. If some are rejected, the others are still numbered: the call " +
    "then fails with the first rejection's code, and `errors` lists every rejected document. In a chronological " +
    "sequence, sort the list by date: a rejection holds back the later dates of its series. It is safe to repeat.",
  request,
  response: Type.Object({
    results: Type.Array(numberedDocument, { description: "Each document's number, in the order of the request" }),
  }),
  example: {
    request: { documents: [{ document_ref: "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10" }] },
    response: { results: [{ ...drawnExample, replayed: false }] },
  },
  handler: async (list, context) => {
    const drawn = await numberDocuments(list, context);
    return { results: drawn.map((one) => Object.assign(nextBody(one, context.formatter), { replayed: one.replayed })) };
  },
});

/** Its results are GetNext's messages, so that clients return the same type as for a single draw. */
export const NUMBER_DOCUMENTS_RPC = defineRpc({
  rpc: "numberDocuments",
  access: listRoute.access,
  request,
  handler: async (list, context) => {
    const drawn = await numberDocuments(list, context);
    return { results: drawn.map((one) => nextMessage(one, context.formatter, context.backend.isLeader)) };
  },
});

async function numberDocuments(list: ListRequest, context: EndpointContext): Promise<DatedDraw[]> {
  const { writeOptions, readOptions } = context;
  const startedMs = performance.now();
  const draws = toDraws(list, context.caller);
  const order = await DateOrder.of(list.prefix, draws, context);
  const backend = withRetryDates(context.backend);
  const runSlice = async (start: number) => {
    // The caller's deadline is for the whole list, and nothing more is drawn for a caller that has disconnected.
    const deadlineMs =
      writeOptions?.deadlineMs && Math.max(1, writeOptions.deadlineMs - (performance.now() - startedMs));
    const options = { ...writeOptions, deadlineMs, isAborted: readOptions.isAborted };
    const propose = (draw: Draw) =>
      backend
        .propose(draw, options)
        .then((result): DatedDraw => expectResult(result, "drawn", restName))
        .catch(asOutcome);
    const slice = draws.slice(start, order.endOfSlice(start, start + DRAWS_PER_SLICE));
    const outcomes = await Promise.all(slice.map((draw, index) => order.obstacle(start + index) ?? propose(draw)));
    for (const [index, outcome] of outcomes.entries())
      if (outcome instanceof Problem) order.noteRejected(start + index);
    return outcomes;
  };
  return runList({ field: "documents", length: draws.length, done: "numbered", runSlice }, context);
}

/** @throws Problem VALIDATION_ERROR if a date doesn't exist, or a document occurs twice */
function toDraws(list: ListRequest, caller: Caller): Draw[] {
  const { prefix, documents, client_id = "", generated_by = "", correlation_id = "" } = list;
  const positions = new Map<string, number>();
  return documents.map((document, position) => {
    const id = foldedDocument(normalized(document.document_ref));
    const earlier = positions.get(id);
    if (earlier !== undefined) {
      const expected = `unique, but documents.${earlier} has the same id, so both would get the same number`;
      throw invalidField(`documents.${position}.document_ref`, expected);
    }
    positions.set(id, position);
    if (document.document_date && !isDay(document.document_date)) {
      throw invalidField(`documents.${position}.document_date`, DAY_EXPECTED);
    }
    const fields = {
      ...document,
      prefix,
      client_id: document.client_id || client_id,
      generated_by: document.generated_by || generated_by,
      correlation_id: document.correlation_id || correlation_id,
    };
    return drawCommand(fields, caller);
  });
}
