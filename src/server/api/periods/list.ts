import { Type } from "typebox";
import { dayText } from "../../../sequence/public/definitions.js";
import { listClosings } from "../../../sequence/public/queries.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { prefixField } from "../schema/fields.js";

const closing = Type.Object({
  first_day: Type.String(),
  last_day: Type.String(),
  mode: Type.String({
    description:
      "soft: only administrators can draw numbers for these dates; hard: the dates are permanently closed to all changes",
  }),
});

export const LIST_CLOSINGS = defineEndpoint({
  name: "listClosings",
  route: "GET /periods/:prefix",
  rpc: "listClosings",
  access: "reader",
  tag: "sequences",
  summary: "List the closed date ranges of a sequence",
  request: { prefix: prefixField },
  response: Type.Object({
    prefix: Type.String(),
    closings: Type.Array(closing, { description: "Sorted by date; adjacent ranges are merged" }),
  }),
  example: {
    response: { prefix: "INV", closings: [{ first_day: "2026-01-01", last_day: "2026-11-30", mode: "hard" }] },
  },
  handler: async ({ prefix }, { backend }) => {
    const closings = await queryExisting(backend, listClosings, { prefix }, "linearizable");
    const days = closings.map(({ first, last, mode }) => ({
      first_day: dayText(first),
      last_day: dayText(last),
      mode,
    }));
    return { prefix, closings: days };
  },
});
