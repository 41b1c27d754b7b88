import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { expectAnswer } from "../endpoint/results.js";
import { requestScope } from "../schema/caller.js";
import { prefixField, previewCountField } from "../schema/fields.js";
import { scopeProperties } from "../schema/requests.js";

const COUNT_DEFAULT = 10;

export const PREVIEW_NUMBERS = defineEndpoint({
  name: "previewNumbers",
  route: "GET /preview/:prefix",
  access: "reader",
  tag: "sequences",
  summary: "Preview the next numbers without drawing them",
  request: { prefix: prefixField, count: Type.Optional(previewCountField), ...scopeProperties },
  response: Type.Object({
    prefix: Type.String(),
    period: Type.String(),
    count: Type.Integer({
      description: "May contain fewer numbers than requested if the sequence is close to its maximum",
    }),
    full_numbers: Type.Array(Type.String()),
  }),
  example: {
    response: { prefix: "INV", period: "2026", count: 2, full_numbers: ["INV2026-0003", "INV2026-0004"] },
  },
  handler: async ({ prefix, count = COUNT_DEFAULT, ...scope }, { backend }) => {
    const query = { kind: "preview", prefix, scope: requestScope(scope), count } as const;
    const { answer } = await backend.query(query, "linearizable");
    const { fullNumbers, period } = expectAnswer(answer, "preview", prefix);
    return { prefix, period, count: fullNumbers.length, full_numbers: [...fullNumbers] };
  },
});
