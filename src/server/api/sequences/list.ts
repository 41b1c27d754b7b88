import { Type } from "typebox";
import { EMPTY_SCOPE } from "../../../sequence/public/definitions.js";
import { isAbsent, readStatus } from "../../../sequence/public/queries.js";
import type { Backend } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { visibleDefinitions } from "../endpoint/restricted-keys.js";
import { definitionExample } from "../schema/examples.js";
import {
  flagField,
  PAGE_LIMIT_DEFAULT,
  pageLimitField,
  patternField,
  prefixField,
  prefixStartField,
} from "../schema/fields.js";
import { nextDraw, pausedField, refusalFields, refusalProperties } from "../schema/next-refusal.js";
import { optional } from "../schema/purpose.js";
import { nextPage, nullableText } from "../schema/responses.js";
import { definitionJson, definitionResponse } from "./definition-schema.js";
import { portalNotices } from "./portal-notices.js";

const listed = Type.Object({
  ...definitionResponse.properties,
  notice: Type.Optional(
    Type.String({
      description: "What the profile's tax portal rejects or merges; only present when with_notices=true",
    }),
  ),
  status: Type.Optional(
    Type.Object(
      { next_full_number: nullableText, ...refusalProperties, total_generated: Type.Integer(), paused: pausedField },
      { description: "A subset of the GET /status/:prefix response; only present when with_status=true" },
    ),
  ),
});

export const LIST_SEQUENCES = defineEndpoint({
  name: "listSequences",
  route: "GET /sequences",
  access: "reader",
  allowsRestrictedKeys: true,
  tag: "sequences",
  summary: "List the definitions of all sequences",
  request: {
    after: optional(prefixField, "The `next` value from the previous page"),
    prefix: optional(patternField, "Limit the results to this sequence or pattern"),
    starts_with: optional(prefixStartField, "Only include sequences whose prefix starts with this text"),
    limit: Type.Optional(pageLimitField),
    with_status: optional(
      flagField,
      "Include each sequence's status, as for a draw without a site, partition or document type",
    ),
    with_notices: optional(flagField, "Warn of numbers that the tax portal of a sequence's profile rejects or merges"),
  },
  response: Type.Object({ sequences: Type.Array(listed), next: nextPage }),
  example: { response: { sequences: [definitionExample], next: null } },
  handler: async (
    { prefix: pattern, after = "", limit = PAGE_LIMIT_DEFAULT, starts_with: start = "", with_status, with_notices },
    { backend, caller, readOptions },
  ) => {
    const { definitions, next } = await visibleDefinitions(
      caller,
      backend,
      { after, limit, start, pattern },
      "linearizable",
    );
    const noticeOf = await portalNotices(backend, with_notices ? definitions : [], caller, readOptions);
    const sequences = definitions.map((definition) => {
      const notice = noticeOf(definition.prefix);
      return { ...definitionJson(definition), ...(notice && { notice }) };
    });
    if (with_status !== true) return { sequences, next: next ?? null };
    const statuses = await Promise.all(definitions.map(({ prefix }) => shortStatus(backend, prefix)));
    return { sequences: sequences.map((one, index) => ({ ...one, ...statuses[index] })), next: next ?? null };
  },
});

/** A local read is enough: this node has just caught up to read the definitions. */
async function shortStatus(backend: Backend, prefix: string) {
  const { answer } = await backend.query(readStatus, { prefix, scope: EMPTY_SCOPE }, "local");
  // Deleted meanwhile.
  if (isAbsent(answer)) return {};
  const { totalGenerated, isPaused } = answer;
  const { nextFullNumber, refusal } = nextDraw(answer);
  return {
    status: {
      next_full_number: nextFullNumber ?? null,
      ...refusalFields(refusal),
      total_generated: totalGenerated,
      paused: isPaused,
    },
  };
}
