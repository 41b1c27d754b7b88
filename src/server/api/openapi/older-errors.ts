// The routes under /sequence send most 400s and 500s in an older service's format. Released documents only listed a
// problem document there, and a second type makes generators rename types that users' programs import. So the default
// document describes that format in words, and /openapi.json?errors=all also lists it.

const MARK = "x-older-errors";

/** Goes into the schema of each such route. */
export const OLDER_ERRORS = {
  [MARK]: true,
  description:
    "A 400 or 500 is usually application/json with `error`, `message` and `timestamp`, as the older service sent it. " +
    "/openapi.json?errors=all has its schema. After a 500, the request may have been executed.",
};

const text = { type: "string" };
const failure = {
  description: "An error in the older service's format, or a problem document, as for a body that isn't JSON.",
  content: {
    "application/json": {
      schema: {
        type: "object",
        required: ["error", "message", "timestamp"],
        properties: { error: text, message: text, timestamp: text },
        additionalProperties: true,
      },
    },
    "application/problem+json": { schema: { $ref: "#/components/schemas/Problem" } },
  },
};

export function withOlderErrors(document: object): object {
  return JSON.parse(JSON.stringify(document), (_name, value) =>
    value?.[MARK] ? { ...value, responses: { ...value.responses, 400: failure, 500: failure } } : value,
  );
}
