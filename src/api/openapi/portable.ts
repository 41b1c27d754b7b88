import { problemResponses } from "../schema/responses.js";

/** Rewrites what is valid OpenAPI but breaks common code generators. Requests are still checked against the original schemas. */

type Json = Readonly<Record<string, unknown>>;

/** Other languages' regular expressions have no \uXXXX. The field's description states the same rule. */
const JAVASCRIPT_ONLY = /\\u/;

const PROBLEMS: Readonly<Record<string, readonly [name: string, description: string]>> = {
  400: ["BadRequest", "A field is invalid; `errors` names it. Nothing changed."],
  401: ["Unauthenticated", "The key is missing or unknown."],
  403: ["Forbidden", "The key may not make this call."],
  404: ["NotFound", "There is no such thing."],
  409: ["Conflict", "The current state doesn't allow it. Nothing changed."],
  412: ["PreconditionFailed", "Another version is in force. Nothing changed."],
  422: ["IdempotencyMismatch", "The document or key belongs to a different request. Nothing changed."],
  429: ["RateLimitExceeded", "Nothing changed. Retry after Retry-After seconds."],
  503: ["NotExecuted", "Nothing changed. Retry on any node."],
  504: ["OutcomeUnknown", "It may have happened. Retry a draw with the same document_ref or Idempotency-Key."],
  default: ["OtherError", "Any other error."],
};
const ONLY_OF_CHANGES: ReadonlySet<string> = new Set(["409", "412", "422"]);
const PROBLEM_TYPE = "application/problem+json";

export function portable<Document extends { readonly components?: object }>(document: Document): Document {
  const problem = problemResponses["4xx"].content[PROBLEM_TYPE].schema;
  const content = { [PROBLEM_TYPE]: { schema: { $ref: "#/components/schemas/Problem" } } };
  const responses = Object.values(PROBLEMS).map(([name, description]) => [name, { description, content }]);
  const components = {
    ...document.components,
    schemas: { Problem: problem },
    responses: Object.fromEntries(responses),
  };
  return JSON.parse(JSON.stringify({ ...document, components }), (name, value) => {
    if (name === "pattern" && typeof value === "string" && JAVASCRIPT_ONLY.test(value)) return undefined;
    const isOperation = value?.responses?.["4XX"] !== undefined;
    return isOperation ? { ...value, responses: withExplicitStatuses(name, value.responses) } : value;
  });
}

/** Generators such as orval write code that doesn't compile for the ranges 4XX and 5XX. */
function withExplicitStatuses(method: string, { "4XX": refused, "5XX": _, ...own }: Json): Json {
  const problems = Object.entries(PROBLEMS)
    .filter(([status]) => method !== "get" || !ONLY_OF_CHANGES.has(status))
    .map(([status, [name]]) => [status, { $ref: `#/components/responses/${name}` }]);
  // The token endpoint rejects requests in OAuth's format.
  const other = PROBLEM_TYPE in Object(refused).content ? {} : { 400: refused, 401: refused };
  return { ...Object.fromEntries(problems), ...other, ...own };
}
