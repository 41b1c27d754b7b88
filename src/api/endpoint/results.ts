import { invariant } from "../../lib/assert.js";
import type { Definition } from "../../sequence/definition/definition.js";
import type { Absent, QueryAnswer } from "../../sequence/query.js";
import type { CommandResult, Refused } from "../../sequence/result.js";
import type { Backend, Consistency } from "../backend.js";
import { noSequence, refusalProblem } from "../schema/problem.js";

export type ResultKind = Exclude<CommandResult, Refused>["kind"];

/**
 * Narrows a command's result to the expected kind, and throws a rejection as a problem.
 * @param fieldName translates a field of the command to the request's name for it
 */
export function expectResult<Kind extends ResultKind>(
  result: CommandResult,
  kind: Kind,
  fieldName: (field: string) => string,
): Extract<CommandResult, { readonly kind: Kind }> {
  if (result.kind === "refused") throw refusalProblem(result, fieldName);
  invariant(result.kind === kind, () => `expected a result of kind ${kind}, not ${result.kind}`);
  return result as Extract<CommandResult, { readonly kind: Kind }>;
}

/** Narrows a query's answer to the expected kind. A missing sequence is a 404. */
export function expectAnswer<Kind extends Exclude<QueryAnswer, Absent>["kind"]>(
  answer: QueryAnswer,
  kind: Kind,
  prefix: string,
): Extract<QueryAnswer, { readonly kind: Kind }> {
  if (answer.kind === "absent") throw noSequence(prefix, answer);
  invariant(answer.kind === kind, () => `expected a query result of kind ${kind}, not ${answer.kind}`);
  return answer as Extract<QueryAnswer, { readonly kind: Kind }>;
}

const PAGE_LIMIT = 100;

/** Yields all definitions, or those that a pattern selects. */
export async function* definitionsOf(
  backend: Pick<Backend, "query">,
  pattern?: string,
  consistency: Consistency = "local",
): AsyncGenerator<Definition> {
  for (let after: string | undefined = ""; after !== undefined; ) {
    const { answer } = await backend.query({ kind: "definitions", after, limit: PAGE_LIMIT, pattern }, consistency);
    if (answer.kind !== "definitions") return;
    yield* answer.definitions;
    after = answer.next;
  }
}
